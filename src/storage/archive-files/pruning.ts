// Deletes the files that a window no longer needs. That window must be in the store already, so that no reader expects them.
import { timeInEra } from "../../base/primitives/index";
import type { ArchiveFiles } from "./archive-files";
import { baseBefore, spansOf } from "./chains";
import type { Chain } from "./chains";
import type { Listing, ShardFile } from "./file-names";
import type { Span } from "./window";

export interface Pruning {
  readonly spans: readonly Span[];
  /** One for each history of the shard that the spans use. */
  readonly chains: readonly Chain[];
  /** The history that the shard is writing, which the window may not have yet. undefined for a removed shard. */
  readonly current: number | undefined;
  /** Without an era. A history that the window does not use goes when all its files are older. */
  readonly horizonMs: number;
}

const PARALLEL_DELETIONS = 16;

/** The files of one shard that can go. */
export function needlessFiles(listing: Listing, pruning: Pruning): readonly ShardFile[] {
  const { spans, chains, current, horizonMs } = pruning;
  const all = [...listing.bases, ...listing.segments];
  const kept = new Set([current, ...chains.map(({ history }) => history)]);
  for (const { history, lastMs } of all) if (timeInEra(lastMs) >= horizonMs) kept.add(history);
  return [
    ...all.filter(({ history }) => !kept.has(history)),
    ...chains.flatMap((chain) => needlessIn(listing, chain, spans)),
  ];
}

export async function deleteAll(files: ArchiveFiles, needless: readonly ShardFile[]): Promise<void> {
  for (let at = 0; at < needless.length; at += PARALLEL_DELETIONS)
    await Promise.all(needless.slice(at, at + PARALLEL_DELETIONS).map(({ name }) => files.delete(name)));
}

/** Those before the base that the window's start needs, and those that a joined segment replaces. */
function needlessIn(listing: Listing, chain: Chain, spans: readonly Span[]): readonly ShardFile[] {
  const firstKept =
    baseBefore(chain, Math.min(...spansOf(spans, chain).map(({ fromMs }) => fromMs)))?.last ?? 0;
  const joined = chain.segments.filter(({ link }) => link?.isJoined === true);
  const used = new Set(chain.segments.map(({ name }) => name));
  let at = 0;
  const isReplaced = ({ name, first, last }: ShardFile): boolean => {
    while (at < joined.length && joined[at]!.last < last) at++;
    return !used.has(name) && first >= (joined[at]?.first ?? Infinity);
  };
  const isOwn = ({ history }: ShardFile): boolean => history === chain.history;
  return [
    ...listing.bases.filter((base) => isOwn(base) && base.last < firstKept),
    ...listing.segments.filter((file) => isOwn(file) && (file.last <= firstKept || isReplaced(file))),
  ];
}
