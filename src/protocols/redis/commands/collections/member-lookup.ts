// Looks up the members of one collection in another, page by page, for intersections, unions and differences.
//
// A packed collection is unpacked once. Large ones all have the same order of hashes, so they are merged. If the other one is far larger,
// the members of a page are looked up in it together.
import { writeText } from "../../../../base/primitives/index";
import type { ByteString, ViewedBytes } from "../../../../base/primitives/index";
import { allReady, loaded } from "../../../../database/kv/index";
import type { NamedRows, Reader, Run, Steps } from "../../../../database/kv/index";
import { PackedCursor, u32String } from "../../../../storage/engine/index";
import { contentBehind } from "./named-elements";
import { eachRun, ranksOf } from "./named-runs";
import type { MemberPage } from "./named-runs";

/** In a collection that is more than this many times as large, lookups are faster than a merge. */
const MAX_MERGED_RATIO = 8;

/** Room for the hashes of two runs or pages. */
const COPIED = roomFor(8192);

/** The contents of a packed collection by their names, or the rows of a large one. */
export type Members =
  | ReadonlyMap<ByteString, ByteString>
  | { readonly rows: NamedRows; readonly length: number };

/** The members of a page that another collection has, too: their ranks in ascending order, and its content for each. */
export interface Matches {
  readonly ranks: number[];
  readonly contents: ByteString[];
}

/** Looks for the members with these ranks, or for all. */
export function* matchesAmong(
  reader: Reader,
  page: MemberPage,
  ranks: readonly number[] | undefined,
  members: Members,
): Steps<Matches> {
  const { count, run, total } = page;
  // Members with equal hashes are all compared with one another. So a run that has nothing else is not merged.
  const isMerged = run !== undefined && run.hashAt(0) !== run.hashAt(count - 1);
  if (isMerged && "rows" in members && members.length <= MAX_MERGED_RATIO * total) {
    const found: Matches = { ranks: [], contents: [] };
    yield* eachRun(reader, members.rows, u32String(run.hashAt(0)), (other) => merge(run, other, found));
    if (ranks === undefined) return found;
    const wanted = new Set(ranks);
    return present(
      found.ranks,
      found.contents.map((content, at) => (wanted.has(found.ranks[at]!) ? content : null)),
    );
  }
  const asked = ranks ?? ranksOf(page);
  const names = page.namesAt(asked);
  if (!("rows" in members))
    return present(
      asked,
      names.map((name) => members.get(name) ?? null),
    );
  const { prefix } = members.rows;
  return present(
    asked,
    yield* loaded(() => allReady(names.map((name) => contentBehind(reader, prefix, name)))),
  );
}

function present(ranks: readonly number[], contents: readonly (ByteString | null)[]): Matches {
  return {
    ranks: ranks.filter((_, at) => contents[at] !== null),
    contents: contents.filter((content) => content !== null),
  };
}

/** The ranks for which `matchesAmong` has found nothing. */
export function unmatched(
  page: MemberPage,
  ranks: readonly number[] | undefined,
  matches: Matches,
): number[] {
  let next = 0;
  return (ranks ?? ranksOf(page)).filter((rank) => {
    const isMatch = matches.ranks[next] === rank;
    if (isMatch) next++;
    return !isMatch;
  });
}

/** Adds the members of `run` that `other` has. Returns false if later runs have none. */
function merge(run: Run, other: Run, found: Matches): boolean {
  const { count } = run;
  const otherCount = other.count;
  if (otherCount === 0) return true;
  const hashes = hashesOf(run, other);
  const hashAt = (rank: number): number => hashes.getUint32(rank * 4);
  const cursor = new PackedCursor(run.packed);
  const otherCursor = new PackedCursor(other.packed);
  let own = run.countBelow(other.hashAt(0));
  for (let rank = 0, passed = 0, otherPassed = 0; own < count && rank < otherCount;) {
    const hash = hashAt(count + rank);
    const ownHash = hashAt(own);
    if (ownHash !== hash) {
      // Without a branch, which the processor could not predict.
      const isLower = Number(ownHash < hash);
      own += isLower;
      rank += 1 - isLower;
      continue;
    }
    cursor.skip((own - passed) << Number(run.hasContents));
    otherCursor.skip((rank - otherPassed) << Number(other.hasContents));
    otherCursor.next();
    const name = otherCursor.text;
    const content = other.hasContents && otherCursor.next() ? otherCursor.text : "";
    const candidate = new PackedCursor(run.packed, cursor.end);
    for (let equal = own; equal < count && hashAt(equal) === hash; equal++) {
      if (candidate.next() && candidate.is(name)) {
        // Equal hashes are in the order of the rows' keys in both runs.
        found.ranks.push(equal);
        found.contents.push(content);
      }
      if (run.hasContents) candidate.next();
    }
    passed = own;
    otherPassed = ++rank;
  }
  return own < count;
}

/** The hashes of both runs, one behind the other. They are read from a string four times as slowly. Valid until the next call. */
function hashesOf(run: Run, other: Run): DataView {
  const size = run.hashes.length + other.hashes.length;
  const copied = size > COPIED.bytes.length ? roomFor(size) : COPIED;
  writeText(run.hashes, copied.bytes, 0);
  writeText(other.hashes, copied.bytes, run.hashes.length);
  return copied.view;
}

function roomFor(size: number): ViewedBytes {
  const bytes = Buffer.allocUnsafeSlow(size);
  return { bytes, view: new DataView(bytes.buffer) };
}
