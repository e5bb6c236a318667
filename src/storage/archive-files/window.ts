// The file `window` says which moments an archive can restore. It is written after the files that it rests on, so a reader can tell a
// missing file from the end of the log. Its times are the milliseconds of timestamps, which include their era, unless they say otherwise.
// Windows of cluster level 5 may lack all optional fields.
import { BasaltError, HIGHEST_LEVEL } from "../../base/primitives/index";
import type { ArchiveFiles } from "./archive-files";

/** An entry of a shard's log. Two logs that have an entry with the same index and time are the same up to it. */
export interface LogPoint {
  readonly index: number;
  /** The last timestamp up to this entry; 0 if it is not known. */
  readonly ms: number;
}

export interface ShardEnd {
  readonly history?: number | undefined;
  /** The segments reach this entry. Later entries of the span change no data. */
  readonly lastIndex: number;
  readonly lastMs?: number | undefined;
  /** The last of those later entries. */
  readonly idle?: LogPoint | undefined;
  /** From this time on, the shard is certainly removed. */
  readonly removedMs?: number;
}

export interface TimeRange {
  readonly fromMs: number;
  readonly toMs: number;
}

/** All moments of a span lie in one era, and rest on one history of each shard. */
export interface Span extends TimeRange {
  readonly shards: Readonly<Record<string, ShardEnd>>;
  /** The times that the cluster has skipped: it was down, or its clock has jumped. */
  readonly leaps?: readonly TimeRange[];
}

/** The store lacks the entries from `first` to `last`, and so the moments from `fromMs` to `toMs`. */
export interface Hole {
  readonly first: number;
  readonly last: number;
  readonly fromMs: number;
  /** undefined until a base follows the hole. */
  readonly toMs?: number | undefined;
}

export interface Loss extends Hole {
  readonly shard: number;
  readonly history: number;
}

/** The leadership of group 1 that writes the window, and the last entry that it had applied. */
export interface Keeper {
  readonly id: string;
  readonly term: number;
  readonly index: number;
  /** The cluster is idle. Unless that ends, the next write follows after this time. */
  readonly restMs?: number | undefined;
  /** The cluster has stopped this archive, and goes on without it. The next keeper's write removes this mark. */
  readonly hasStopped?: boolean;
}

/** An event that has taken moments out of the window. `atMs` has no era. */
export interface Incident {
  readonly atMs: number;
  readonly cause: "lost" | "history" | "clock";
  readonly text: string;
}

export interface ArchiveWindow {
  readonly cluster: string;
  /** The level that the rows need. */
  readonly level: number;
  /** In the order in which they were written. */
  readonly spans: readonly Span[];
  readonly keeper?: Keeper;
  /** A time without an era that follows the cluster's only slowly. Old moments go by this one. */
  readonly trustedMs?: number;
  /** The number of shards that the cluster had removed. */
  readonly removedShards?: number;
  /** The next span begins no earlier, because a shard was removed that the window has never listed. */
  readonly notBeforeMs?: number | undefined;
  readonly losses?: readonly Loss[];
  /** The names of files that count as missing. */
  readonly damaged?: readonly string[];
  readonly incidents?: readonly Incident[];
  /** The ticket of the standby that has taken this cluster's place, or may take it now. */
  readonly successor?: string | undefined;
  /** The data directories that a recovery has given up. */
  readonly bans?: readonly { readonly node: number; readonly incarnation: number }[] | undefined;
}

/** `problem` says why the file `window` cannot be used. `window` is then its copy, if that can. */
export interface StoredWindow {
  readonly window: ArchiveWindow | undefined;
  readonly version: string | undefined;
  readonly problem?: BasaltError;
}

/** A keeper that holds the window writes it at least this often, unless it rests. */
export const WRITE_EVERY_MS = 2000;
const NAME = "window";
const COPY = "window-copy";
const UNUSABLE = ["ARCHIVE_MISSING", "ARCHIVE_DAMAGED", "ARCHIVE_KEY"];

/** How much longer than usual a running cluster may leave this window as it is. */
export function restOf(window: ArchiveWindow | undefined): number {
  return window?.keeper?.restMs ?? 0;
}

/** Rejects if the store fails, or if the archive is from a later release. */
export async function readWindow(files: ArchiveFiles): Promise<StoredWindow> {
  const stored = await readFile(files, NAME);
  return stored.window === undefined ? { ...stored, window: (await readFile(files, COPY)).window } : stored;
}

/** The window, or else its copy. */
export async function existingWindow(
  files: ArchiveFiles,
): Promise<StoredWindow & { readonly window: ArchiveWindow }> {
  const { window, ...rest } = await readWindow(files);
  if (window !== undefined) return { window, ...rest };
  const { code, message } = rest.problem!;
  throw new BasaltError(
    code,
    code === "ARCHIVE_MISSING" ? `${files.target} has no archive: ${message}` : message,
  );
}

/** Resolves with false if the file no longer has this version. */
export function writeWindow(
  files: ArchiveFiles,
  window: ArchiveWindow,
  version: string | undefined,
): Promise<boolean> {
  return files.replace(NAME, Buffer.from(JSON.stringify(window)), version);
}

export function writeWindowCopy(files: ArchiveFiles, window: ArchiveWindow): Promise<void> {
  const json = Buffer.from(JSON.stringify(window));
  return files.write(COPY, [json], json.length);
}

async function readFile(files: ArchiveFiles, name: string): Promise<StoredWindow> {
  const file = await files.readVersioned(name);
  try {
    if (file === undefined) throw files.missing(name);
    const window = JSON.parse((await file.content()).toString()) as ArchiveWindow;
    if (window.level <= HIGHEST_LEVEL) return { window, version: file.version };
    throw new BasaltError("ARCHIVE_LEVEL", `The archive in ${files.target} is from a later release.`);
  } catch (problem) {
    if (!(problem instanceof BasaltError) || !UNUSABLE.includes(problem.code)) throw problem;
    return { window: undefined, version: file?.version, problem };
  }
}
