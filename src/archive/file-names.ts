// The names of an archive's bases and segments. They say what a file holds, and sort by the log's order.
import type { ArchiveFiles } from "./archive-files";

/** A base has the rows as of entry `last`, and `first` is 1. A segment has the entries from `first` to `last`. */
export interface ShardFile {
  readonly name: string;
  readonly first: number;
  readonly last: number;
  /** The milliseconds of the last timestamp in it. */
  readonly lastMs: number;
  /** An upload that has not ended, or whose process has. */
  readonly isPartial: boolean;
}

export type FileKind = "bases" | "segments";

const DIGITS = 16;
const NAME = /^(\d{16})-(\d{1,16})-(\d{1,16})(\..*\.partial)?$/;

export function fileName(
  shard: number,
  kind: FileKind,
  { first, last, lastMs }: Pick<ShardFile, "first" | "last" | "lastMs">,
): string {
  return `${folderOf(shard, kind)}/${padded(last)}-${first}-${lastMs}`;
}

export function folderOf(shard: number, kind: FileKind): string {
  return `shard-${shard}/${kind}`;
}

/** The complete files that end after the entry `after`, by their last entries. */
export async function* filesOf(
  files: ArchiveFiles,
  shard: number,
  kind: FileKind,
  after = -1,
): AsyncGenerator<ShardFile, void, void> {
  for await (const file of uploadsOf(files, shard, kind, after)) if (!file.isPartial) yield file;
}

/** The same with the partial ones. Files of other programs are skipped. */
export async function* uploadsOf(
  files: ArchiveFiles,
  shard: number,
  kind: FileKind,
  after = -1,
): AsyncGenerator<ShardFile, void, void> {
  const folder = folderOf(shard, kind);
  for await (const name of files.list(folder, after < 0 ? "" : padded(after + 1))) {
    const [, last, first, lastMs, partial] = NAME.exec(name) ?? [];
    if (last === undefined) continue;
    const numbers = { first: Number(first), last: Number(last), lastMs: Number(lastMs) };
    yield { name: `${folder}/${name}`, ...numbers, isPartial: partial !== undefined };
  }
}

/** The newest base that has nothing from the millisecond `ms` or later. */
export async function baseBefore(
  files: ArchiveFiles,
  shard: number,
  ms: number,
): Promise<ShardFile | undefined> {
  let newest: ShardFile | undefined;
  for await (const base of filesOf(files, shard, "bases")) if (base.lastMs < ms) newest = base;
  return newest;
}

function padded(index: number): string {
  return String(index).padStart(DIGITS, "0");
}
