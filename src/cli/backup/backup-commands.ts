// `basalt backup` and `basalt restore`: their arguments, help and output.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { timeInEra } from "../../base/primitives/index";
import { badOption, clusterOptions, restoreOptions } from "../../base/config/index";
import { withCluster } from "../cluster-client";
import type { ClusterClient } from "../cluster-client";
import { ProgressLine, duration, size, timeText } from "../../tools/terminal/index";
import { subcommand } from "../subcommand";
import type { Outcome } from "../subcommand";
import {
  RestoreClient,
  bytesOf,
  checkedManifest,
  chunksOf,
  restoreBackup,
  takeBackup,
} from "../../tools/folder-backup/index";
import type { Manifest } from "../../tools/folder-backup/index";

const OF_ARCHIVES = ["dir", "keys", "db", "table", "as", "into", "s3Endpoint", "keyFile"] as const;

export const BACKUP = subcommand({
  usage: "DIR [OPTIONS]",
  description: `Writes all data of a running cluster, as of one moment, to a new or empty folder: Redis keys, tables, ordered keys, users,
access keys, settings, functions and scripts. Clients go on meanwhile.`,
  options: clusterOptions,
  argument: "DIR",
  run: (call, folder) =>
    withProgress(call, async ({ admin: client, address }, progress) => {
      const written = (bytes: number): void => progress.show(undefined, () => `${size(bytes)} written`);
      const manifest = await takeBackup({ client, address, folder, written });
      return `Wrote ${describe(manifest)} to ${folder} in ${duration(progress.seconds)}.`;
    }),
});

export const RESTORE = subcommand({
  usage: `DIR [--check] [OPTIONS]
       basalt restore FROM (--at TIME | --before ENTRY) [--dir DIR]
       basalt restore FROM (--at TIME | --before ENTRY) (--keys PATTERN [--db N] | --table NAME) --into ADDRESS [--dry-run]`,
  description: `Loads a backup into a running, empty cluster with any number of nodes and shards. It reads the whole backup first, and
refuses a damaged one. If it is interrupted, run it again.

With --at or --before, FROM is the archive of \`basalt archive\`: s3://BUCKET/PREFIX or a folder. The command builds a new data
directory with that moment of all shards, and needs no cluster. With --into, it brings only some keys or one table back into a
live cluster. They replace keys and items of the same name, and all others stay. Missing search indexes come back
with their keys. The command names what it leaves out.`,
  options: restoreOptions,
  switches: {
    "--check": "only read the backup; this needs no cluster",
    "--dry-run": "with --into: only show what would be replaced",
    "--keep-expired": "with --keys: keys that have expired since come back, too, without a time to live",
    "--evict": "with --keys: a live cluster with an eviction policy may evict other keys to make room",
  },
  argument: "DIR",
  async run(call, from) {
    const { options, switches } = call;
    if ((options.at ?? options.before) !== undefined) {
      if (switches.has("--check")) throw badOption(`To check an archive, run: basalt archive verify ${from}`);
      return (await import("./restore-from-archive.js")).restoreFromArchive(call, from).catch(explainFolder);
    }
    const isArchive = from.startsWith("s3://") || existsSync(join(from, "window"));
    const hasSwitch = ["--keep-expired", "--evict", "--dry-run"].some((name) => switches.has(name));
    if (isArchive || hasSwitch || OF_ARCHIVES.some((key) => options[key] !== undefined))
      throw badOption("A restore from an archive needs its moment. Give --at or --before.");
    return withProgress(call, (cluster, progress) => restoreFolder(cluster, from, progress));
  },
});

async function restoreFolder(
  { admin, address, call }: ClusterClient,
  folder: string,
  progress: ProgressLine,
): Promise<string> {
  const manifest = await checkedManifest(folder, (bytes, all) =>
    progress.show(bytes / all, () => `${size(bytes)} checked`),
  );
  if (call.switches.has("--check")) return `${folder} is complete and intact. It has ${describe(manifest)}.`;
  progress.restart();
  const shards = await restoreBackup({
    client: new RestoreClient(admin, address),
    manifest,
    chunksOf: (file) => chunksOf(folder, file),
    sent: (bytes) => progress.show(bytes / bytesOf(manifest), () => `${size(bytes)} restored`),
  });
  return `Restored ${describe(manifest)} into ${shardsText(shards)} in ${duration(progress.seconds)}.`;
}

function describe(manifest: Manifest): string {
  return `the data of ${timeText(timeInEra(manifest.clockMs))} (${size(bytesOf(manifest))}, ${shardsText(manifest.shards.length)})`;
}

function shardsText(count: number): string {
  return `${count} ${count === 1 ? "shard" : "shards"}`;
}

/** `run` resolves with the last sentence. */
function withProgress(
  call: ClusterClient["call"],
  run: (cluster: ClusterClient, progress: ProgressLine) => Promise<string>,
): Promise<Outcome> {
  return withCluster(call, async (cluster) => {
    const progress = new ProgressLine(call);
    progress.postpone();
    progress.say(await run(cluster, progress).catch(explainFolder));
  });
}

function explainFolder(error: unknown): never {
  if (!(error instanceof Error && "syscall" in error)) throw error;
  throw badOption(`The folder cannot be used: ${error.message}.`, error);
}
