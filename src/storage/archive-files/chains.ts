// A chain is the log of one shard in one history, as far as the store has it. It is found backwards, from the end that the window names.
// Each segment names the time at which the one before it ends. So the walk passes by the files of any other log with the same indexes.
//
// Example: the window ends with entry 40 at time 900. A directory was put back to entry 10, and so two files begin with entry 11.
//
//   1–10 at 100 ─┬─ 11–20 at 300
//                └─ 11–20 at 700 ── 21–40 at 900, after 700          the chain is the lower line
import { BasaltError } from "../../base/primitives/index";
import type { ArchiveFiles } from "./archive-files";
import { folderOf } from "./file-names";
import type { Listing, ShardFile } from "./file-names";
import type { ArchiveWindow, Hole, Span } from "./window";

export interface Chain {
  readonly shard: number;
  readonly history: number;
  readonly bases: readonly ShardFile[];
  /** In the log's order. They may overlap. */
  readonly segments: readonly ShardFile[];
  /** In the log's order. Pruning leaves one at the beginning. */
  readonly holes: readonly Hole[];
  /** The time that the log must have at some of its entries, by their indexes. A reader compares them with the contents. */
  readonly times: ReadonlyMap<number, number>;
}

/** The histories of a shard that the window uses, oldest first. */
export function historiesOf(spans: readonly Span[], shard: number): readonly number[] {
  const all = spans.flatMap(({ shards }) => (shard in shards ? (shards[shard]!.history ?? 0) : []));
  return all.filter((history, at) => all.lastIndexOf(history) === at);
}

export function shardsOf(spans: readonly Span[]): readonly number[] {
  return [...new Set(spans.flatMap(({ shards }) => Object.keys(shards).map(Number)))];
}

/** The spans that rest on a history of a shard. */
export function spansOf(
  spans: readonly Span[],
  { shard, history }: Pick<Chain, "shard" | "history">,
): readonly Span[] {
  return spans.filter(({ shards }) => shard in shards && (shards[shard]!.history ?? 0) === history);
}

/** The window must use this history. */
export function chainOf(
  listing: Listing,
  { spans, damaged = [] }: Pick<ArchiveWindow, "spans" | "damaged">,
  shard: number,
  history: number,
): Chain {
  const isUsable = (file: ShardFile): boolean =>
    file.history === history && !file.isPartial && !damaged.includes(file.name);
  const bases = listing.bases.filter(isUsable);
  const { lastIndex, lastMs = 0 } = spansOf(spans, { shard, history }).at(-1)!.shards[shard]!;
  const times = new Map(bases.map(({ last, lastMs }) => [last, lastMs]));
  const segments = walkBack(listing.segments.filter(isUsable), lastIndex, lastMs, times);
  const holes: Hole[] = [];
  let reached = { last: 0, lastMs: 0 };
  for (const { first, last, lastMs } of [...segments, { first: lastIndex + 1, last: 0, lastMs: 0 }]) {
    if (first > reached.last + 1) {
      const base = bases.find((each) => each.last >= first - 1);
      holes.push({ first: reached.last + 1, last: first - 1, fromMs: reached.lastMs, toMs: base?.lastMs });
    }
    reached = { last, lastMs: lastMs || reached.lastMs };
  }
  return { shard, history, bases, segments, holes, times };
}

/** The newest base that has nothing from the millisecond `ms` or later. */
export function baseBefore({ bases }: Chain, ms: number): ShardFile | undefined {
  return bases.findLast(({ lastMs }) => lastMs < ms);
}

/** The holes that take some moments of this span away. A later entry than the span's last one changes none of its data. */
export function holesIn({ shard, holes }: Pick<Chain, "shard" | "holes">, span: Span): readonly Hole[] {
  const { lastIndex, removedMs = Infinity } = span.shards[shard]!;
  const lastMs = Math.min(span.toMs, removedMs);
  return holes.filter(
    ({ first, fromMs, toMs = Infinity }) => first <= lastIndex && fromMs <= lastMs && toMs >= span.fromMs,
  );
}

export function holeError(files: ArchiveFiles, shard: number, { first, last }: Hole): BasaltError {
  const base =
    first === 1 ? `, or a file in ${files.pathOf(folderOf(shard, "bases"))} that replaces them` : "";
  return new BasaltError(
    "ARCHIVE_MISSING",
    `${files.pathOf(folderOf(shard, "segments"))} lacks the file with the entries ${first} to ${last}${base}.`,
  );
}

/** `all` is sorted by the last entries. Adds the times of the links to `times`. */
function walkBack(
  all: readonly ShardFile[],
  lastIndex: number,
  lastMs: number,
  times: Map<number, number>,
): readonly ShardFile[] {
  const found: ShardFile[] = [];
  /** Of the passed files that may be used in part, the one that begins first. */
  let cover: ShardFile | undefined;
  let [wanted, wantedMs, at] = [lastIndex, lastMs, all.length - 1];
  while (wanted > 0) {
    let exact: ShardFile | undefined;
    for (; at >= 0 && all[at]!.last >= wanted; at--) {
      const file = all[at]!;
      if (file.last > wanted && file.link?.isJoined !== false) cover = earlier(cover, file);
      else if (file.last === wanted && areSameTime(file.lastMs, wantedMs)) exact = earlier(exact, file);
    }
    if (cover !== undefined && cover.first > wanted) cover = undefined;
    const next = exact === undefined || cover?.link?.isJoined === true ? earlier(exact, cover) : exact;
    if (next !== undefined) found.push(next);
    if (next !== undefined && wantedMs !== 0) times.set(wanted, wantedMs);
    // Before a hole, any file may continue the chain.
    wanted = next === undefined ? (all[at]?.last ?? 0) : next.first - 1;
    wantedMs = next?.link?.previousMs ?? 0;
  }
  return found.reverse();
}

function earlier(one: ShardFile | undefined, other: ShardFile | undefined): ShardFile | undefined {
  return one === undefined || (other !== undefined && other.first < one.first) ? other : one;
}

/** 0 stands for a time that is not known. */
export function areSameTime(oneMs: number, otherMs: number): boolean {
  return oneMs === otherMs || oneMs === 0 || otherMs === 0;
}
