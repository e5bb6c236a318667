// The names of an archive's bases and segments. They say what a file holds, and sort by history, and then by the log's order.
import type { ArchiveFiles } from "./archive-files";

/** A base has the rows as of entry `last`, and `first` is 1. A segment has the entries from `first` to `last`. */
export interface FileFacts {
  /** 0 for the history without a name, which is the only one below cluster level 6. */
  readonly history: number;
  readonly first: number;
  readonly last: number;
  /** The milliseconds of the last timestamp up to entry `last`; 0 if they are not known. */
  readonly lastMs: number;
  /** Segments have it from cluster level 6 on. */
  readonly link?: SegmentLink | undefined;
}

export interface SegmentLink {
  /** The `lastMs` of the segment before this one. */
  readonly previousMs: number;
  readonly bytes: number;
  /** It replaces several segments. */
  readonly isJoined: boolean;
}

export interface ShardFile extends FileFacts {
  readonly name: string;
  /** An upload that has not ended, or whose process has. */
  readonly isPartial: boolean;
}

/** The files of a shard, in the order of their names. */
export type Listing = Readonly<Record<FileKind, readonly ShardFile[]>>;
export type FileKind = "bases" | "segments";

const SHARD_PREFIX = "shard-";
const DIGITS = 16;
const NAME =
  /^(?:h(\d{16})-)?(\d{16})-(\d{1,16})-(\d{1,16})(?:-(\d{1,16})-(\d{1,16})(-joined)?)?(\..*\.partial)?$/;

export function fileName(shard: number, kind: FileKind, facts: FileFacts): string {
  const { history, first, last, lastMs, link } = facts;
  const rest = link === undefined ? "" : `-${link.previousMs}-${link.bytes}${link.isJoined ? "-joined" : ""}`;
  return `${folderOf(shard, kind)}/${prefixOf(history)}${padded(last)}-${first}-${lastMs}${rest}`;
}

export function folderOf(shard: number, kind: FileKind): string {
  return `${SHARD_PREFIX}${shard}/${kind}`;
}

/** All histories, with the partial files. Files of other programs are skipped. */
export async function listingOf(files: ArchiveFiles, shard: number): Promise<Listing> {
  const listing = { bases: [] as ShardFile[], segments: [] as ShardFile[] };
  for (const kind of ["segments", "bases"] as const)
    for await (const file of filesOf(files, shard, kind, "")) listing[kind].push(file);
  return listing;
}

/** The same for all shards, in one listing. `cold` has the names of the files that cannot be read at present. */
export async function listingOfAll(
  files: ArchiveFiles,
): Promise<{ readonly of: (shard: number) => Listing; readonly cold: ReadonlySet<string> }> {
  const [folders, cold] = [new Map<string, ShardFile[]>(), new Set<string>()];
  for await (const { name, isCold } of files.listTree(SHARD_PREFIX)) {
    const folder = name.slice(0, name.lastIndexOf("/"));
    const file = fileOf(folder, name.slice(folder.length + 1));
    if (file === undefined) continue;
    if (!folders.has(folder)) folders.set(folder, []);
    folders.get(folder)!.push(file);
    if (isCold) cold.add(name);
  }
  const of = (shard: number): Listing => ({
    bases: folders.get(folderOf(shard, "bases")) ?? [],
    segments: folders.get(folderOf(shard, "segments")) ?? [],
  });
  return { of, cold };
}

/** The complete file of a history with the highest entry, if that is not before `index`. */
export async function lastFileOf(
  files: ArchiveFiles,
  shard: number,
  kind: FileKind,
  from: { readonly history: number; readonly index: number },
): Promise<ShardFile | undefined> {
  return (await filesFrom(files, shard, kind, from)).at(-1);
}

/** The complete files of a history that end with entry `index` or a later one. */
export async function filesFrom(
  files: ArchiveFiles,
  shard: number,
  kind: FileKind,
  { history, index }: { readonly history: number; readonly index: number },
): Promise<readonly ShardFile[]> {
  const found: ShardFile[] = [];
  for await (const file of filesOf(files, shard, kind, prefixOf(history) + padded(index))) {
    if (file.history !== history) break;
    if (!file.isPartial) found.push(file);
  }
  return found;
}

async function* filesOf(
  files: ArchiveFiles,
  shard: number,
  kind: FileKind,
  after: string,
): AsyncGenerator<ShardFile, void, void> {
  const folder = folderOf(shard, kind);
  for await (const name of files.list(folder, after)) {
    const file = fileOf(folder, name);
    if (file !== undefined) yield file;
  }
}

function fileOf(folder: string, name: string): ShardFile | undefined {
  const [, history = 0, last, first, lastMs, previousMs, bytes, joined, partial] = NAME.exec(name) ?? [];
  if (last === undefined) return undefined;
  const link = { previousMs: Number(previousMs), bytes: Number(bytes), isJoined: joined !== undefined };
  return {
    name: `${folder}/${name}`,
    history: Number(history),
    first: Number(first),
    last: Number(last),
    lastMs: Number(lastMs),
    link: previousMs === undefined ? undefined : link,
    isPartial: partial !== undefined,
  };
}

function prefixOf(history: number): string {
  return history === 0 ? "" : `h${padded(history)}-`;
}

function padded(index: number): string {
  return String(index).padStart(DIGITS, "0");
}
