// `basalt backup` and `basalt restore`: their arguments, help and output.
import { BasaltError, timeInEra } from "../../base/index";
import { clusterOptions, loadOptions, optionsHelp, readTlsFiles } from "../../config/index";
import { AdminClient } from "../admin-client";
import { separateArguments } from "../arguments";
import { timeText } from "../scaling/balancer-client";
import { complaintOf, usageError } from "../cluster-command";
import type { ClusterCommandLine } from "../cluster-command";
import { ExitCode } from "../serve";
import { ProgressLine, duration, size } from "../transfer/progress-line";
import { bytesOf, checkedManifest, chunksOf } from "./backup-files";
import type { Manifest } from "./backup-files";
import { restoreBackup } from "./restore-backup";
import { RestoreClient } from "./restore-client";
import { takeBackup } from "./take-backup";

type Line = ClusterCommandLine & { readonly isTerminal?: boolean };

interface Run {
  readonly client: AdminClient;
  readonly address: string;
  readonly folder: string;
  readonly progress: ProgressLine;
}

const HELP = {
  backup: `Usage: basalt backup DIR [OPTIONS]

Writes all data of a running cluster, as of one moment, to a new or empty folder: Redis keys, tables, ordered keys, users,
access keys, settings, functions and scripts. Clients go on meanwhile.`,
  restore: `Usage: basalt restore DIR [--check] [OPTIONS]

Loads a backup into a running, empty cluster with any number of nodes and shards. It reads the whole backup first, and
refuses a damaged one. With --check, it does only that, and needs no cluster. If it is interrupted, run it again.`,
} as const;

export function runBackup(words: readonly string[], line: Line): Promise<number> {
  return runWithFolder("backup", words, line, async ({ progress, ...job }) => {
    const manifest = await takeBackup({
      ...job,
      written: (bytes) => progress.show(undefined, () => `${size(bytes)} written`),
    });
    return `Wrote ${describe(manifest)} to ${job.folder} in ${duration(progress.seconds)}.`;
  });
}

export function runRestore(words: readonly string[], line: Line): Promise<number> {
  const rest = words.filter((word) => word !== "--check");
  return runWithFolder("restore", rest, line, async ({ client, address, folder, progress }) => {
    const manifest = await checkedManifest(folder, (bytes, all) =>
      progress.show(bytes / all, () => `${size(bytes)} checked`),
    );
    if (rest.length < words.length) return `${folder} is complete and intact. It has ${describe(manifest)}.`;
    progress.restart();
    const sent = (bytes: number): void =>
      progress.show(bytes / bytesOf(manifest), () => `${size(bytes)} restored`);
    const shards = await restoreBackup({
      client: new RestoreClient(client, address),
      manifest,
      chunksOf: (file) => chunksOf(folder, file),
      sent,
    });
    return `Restored ${describe(manifest)} into ${shardsText(shards)} in ${duration(progress.seconds)}.`;
  });
}

function describe(manifest: Manifest): string {
  return `the data of ${timeText(timeInEra(manifest.clockMs))} (${size(bytesOf(manifest))}, ${shardsText(manifest.shards.length)})`;
}

function shardsText(count: number): string {
  return `${count} ${count === 1 ? "shard" : "shards"}`;
}

/** `run` resolves with the last sentence. */
async function runWithFolder(
  name: keyof typeof HELP,
  words: readonly string[],
  line: Line,
  run: (run: Run) => Promise<string>,
): Promise<number> {
  const progress = new ProgressLine({
    isTerminal: line.isTerminal === true,
    print: (text) => line.print(text),
  });
  progress.postpone();
  let client: AdminClient | undefined;
  try {
    const { given, flags } = separateArguments(words);
    const options = loadOptions(clusterOptions, flags, line, name);
    if (options === "help") {
      line.print(
        `${HELP[name]}\nA node that runs alone needs --grpc-port for this.\n\nOptions:\n${optionsHelp(clusterOptions)}\n`,
      );
      return ExitCode.stopped;
    }
    const [folder, extra] = given;
    if (folder === undefined) throw usageError(`${name} DIR`, "DIR is missing");
    if (extra !== undefined) throw usageError(`${name} DIR`, `\`${extra}\` is one argument too many`);
    client = new AdminClient({ secret: options.clusterSecret, tls: readTlsFiles(options, Date.now()) });
    progress.say(await run({ client, address: options.address, folder, progress }));
    return ExitCode.stopped;
  } catch (error) {
    line.complain(sentenceOf(error));
    return ExitCode.cannotStart;
  } finally {
    client?.close();
  }
}

function sentenceOf(error: unknown): string {
  if (error instanceof Error && "syscall" in error) return `The folder cannot be used: ${error.message}.`;
  if (!(error instanceof BasaltError)) throw error;
  if (error.code === "UNIMPLEMENTED")
    return "Backups need this release on all nodes. Upgrade them, and run: basalt upgrade finish";
  return complaintOf(error);
}
