// Looks up the members of one collection in another, page by page, for intersections, unions and differences.
//
// A packed collection is unpacked once. Large ones all have the same order of hashes, so they are merged. If the other one is far larger,
// the members of a page are looked up in it together.
import type { ByteString } from "../../../../base/index";
import { allReady, loaded } from "../../../../kv/index";
import type { NamedRows, Reader, Run, Steps } from "../../../../kv/index";
import { PackedCursor, u32String } from "../../../../storage/index";
import { contentBehind } from "./named-elements";
import { eachRun } from "./named-runs";
import type { MemberPage } from "./named-runs";

/** In a collection that is more than this many times as large, lookups are faster than a merge. */
const MAX_MERGED_RATIO = 8;

/** The contents of a packed collection by their names, or the rows of a large one. */
export type Members =
  | ReadonlyMap<ByteString, ByteString>
  | { readonly rows: NamedRows; readonly length: number };

/** For some names of a page, by their ranks in it: the content that `members` has for each, or null. */
export function* contentsAmong(
  reader: Reader,
  { names, run, total }: MemberPage,
  ranks: readonly number[],
  members: Members,
): Steps<readonly (ByteString | null)[]> {
  if (!("rows" in members)) return ranks.map((rank) => members.get(names[rank]!) ?? null);
  const { rows, length } = members;
  // Members with equal hashes are all compared with one another. So a run that has nothing else is not merged.
  if (run === undefined || length > MAX_MERGED_RATIO * total || run.hashAt(0) === run.hashAt(run.count - 1))
    return yield* loaded(() =>
      allReady(ranks.map((rank) => contentBehind(reader, rows.prefix, names[rank]!))),
    );
  const found = names.map((): ByteString | null => null);
  yield* eachRun(reader, rows, u32String(run.hashAt(0)), (other) => merge(run, names, other, found));
  return ranks.length === names.length ? found : ranks.map((rank) => found[rank]!);
}

/** Notes the contents that `other` has for the names of `run`. Returns false if later runs have none. */
function merge(run: Run, names: readonly ByteString[], other: Run, found: (ByteString | null)[]): boolean {
  const { count } = run;
  const otherCount = other.count;
  if (otherCount === 0) return true;
  const width = other.hasContents ? 2 : 1;
  const cursor = new PackedCursor(other.packed);
  let passed = 0;
  let [own, rank] = [run.countBelow(other.hashAt(0)), 0];
  while (own < count && rank < otherCount) {
    const hash = other.hashAt(rank);
    const order = run.hashAt(own) - hash;
    if (order !== 0) {
      // Without a branch, which the processor could not predict.
      own += Number(order < 0);
      rank += Number(order > 0);
      continue;
    }
    cursor.skip(width * (rank - passed));
    cursor.next();
    let equal = own;
    while (equal < count && run.hashAt(equal) === hash && !cursor.is(names[equal]!)) equal++;
    if (width === 2) cursor.next();
    if (equal < count && run.hashAt(equal) === hash) found[equal] = width === 2 ? cursor.text : "";
    passed = ++rank;
  }
  return own < count;
}
