// `basalt backup` and `basalt restore`: their arguments, help and output.
import { timeInEra } from "../../base/index";
import { badOption, clusterOptions } from "../../config/index";
import { withCluster } from "../cluster-client";
import type { ClusterClient } from "../cluster-client";
import { ProgressLine } from "../progress-line";
import { subcommand } from "../subcommand";
import type { Described, Subcommand } from "../subcommand";
import { duration, size, timeText } from "../texts";
import { bytesOf, checkedManifest, chunksOf } from "./backup-files";
import type { Manifest } from "./backup-files";
import { restoreBackup } from "./restore-backup";
import { RestoreClient } from "./restore-client";
import { takeBackup } from "./take-backup";

export const BACKUP = folderCommand(
  {
    usage: "DIR [OPTIONS]",
    description: `Writes all data of a running cluster, as of one moment, to a new or empty folder: Redis keys, tables, ordered keys, users,
access keys, settings, functions and scripts. Clients go on meanwhile.`,
  },
  async ({ admin: client, address }, folder, progress) => {
    const written = (bytes: number): void => progress.show(undefined, () => `${size(bytes)} written`);
    const manifest = await takeBackup({ client, address, folder, written });
    return `Wrote ${describe(manifest)} to ${folder} in ${duration(progress.seconds)}.`;
  },
);

export const RESTORE = folderCommand(
  {
    usage: "DIR [--check] [OPTIONS]",
    description: `Loads a backup into a running, empty cluster with any number of nodes and shards. It reads the whole backup first, and
refuses a damaged one. If it is interrupted, run it again.`,
    switches: { "--check": "only read the backup; this needs no cluster" },
  },
  async ({ admin, address, call }, folder, progress) => {
    const manifest = await checkedManifest(folder, (bytes, all) =>
      progress.show(bytes / all, () => `${size(bytes)} checked`),
    );
    if (call.switches.has("--check"))
      return `${folder} is complete and intact. It has ${describe(manifest)}.`;
    progress.restart();
    const shards = await restoreBackup({
      client: new RestoreClient(admin, address),
      manifest,
      chunksOf: (file) => chunksOf(folder, file),
      sent: (bytes) => progress.show(bytes / bytesOf(manifest), () => `${size(bytes)} restored`),
    });
    return `Restored ${describe(manifest)} into ${shardsText(shards)} in ${duration(progress.seconds)}.`;
  },
);

function describe(manifest: Manifest): string {
  return `the data of ${timeText(timeInEra(manifest.clockMs))} (${size(bytesOf(manifest))}, ${shardsText(manifest.shards.length)})`;
}

function shardsText(count: number): string {
  return `${count} ${count === 1 ? "shard" : "shards"}`;
}

/** `run` resolves with the last sentence. */
function folderCommand(
  help: Omit<Described<typeof clusterOptions>, "options">,
  run: (cluster: ClusterClient, folder: string, progress: ProgressLine) => Promise<string>,
): Subcommand {
  const ifOlder = (): string =>
    "Backups need this release on all nodes. Upgrade them, and run: basalt upgrade finish";
  return subcommand({
    ...help,
    epilogue: "A node that runs alone needs --grpc-port for this.",
    options: clusterOptions,
    argument: "DIR",
    run: (call, folder) =>
      withCluster(call, { ifOlder }, async (cluster) => {
        const progress = new ProgressLine(call);
        progress.postpone();
        progress.say(await run(cluster, folder, progress).catch(explainFolder));
      }),
  });
}

function explainFolder(error: unknown): never {
  if (!(error instanceof Error && "syscall" in error)) throw error;
  throw badOption(`The folder cannot be used: ${error.message}.`, error);
}
