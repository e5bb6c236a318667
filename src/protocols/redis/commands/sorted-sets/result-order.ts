// Sorts a result, usually by score and then by member. A large result is sorted in many short steps: first runs of a thousand
// items, then each two neighbouring runs are merged, and so on.
import type { ByteString } from "../../../../base/primitives/index";
import type { Steps } from "../../../../database/kv/index";
import { ELEMENTS_A_TURN, Pace } from "../pace";
import type { ScoredMember } from "./member-source";

/** Equal infinities have no difference, but NaN, which then leaves the decision to the members. */
function compare(a: ScoredMember, b: ScoredMember): number {
  return a.score - b.score || (a.member < b.member ? -1 : 1);
}

/**
 * Visits the elements of a sorted set with these members, each as score ‖ member. They are not collected, because that would double the
 * memory of the result.
 */
export function* eachSorted(
  members: readonly ScoredMember[],
  bytesOf: (score: number) => ByteString,
  visit: (element: ByteString) => void,
): Steps {
  const pace = new Pace();
  for (const { member, score } of yield* sorted(members, compare)) {
    visit(bytesOf(score) + member);
    if (pace.isSpentByItem(member.length)) yield "pause";
  }
}

/** Equal items keep their order. */
export function* sorted<Item>(
  items: readonly Item[],
  compareItems: (a: Item, b: Item) => number,
): Steps<readonly Item[]> {
  if (items.length <= ELEMENTS_A_TURN) return items.slice().sort(compareItems);
  let runs: Item[][] = [];
  for (let from = 0; from < items.length; from += ELEMENTS_A_TURN) {
    if (from > 0) yield "pause";
    runs.push(items.slice(from, from + ELEMENTS_A_TURN).sort(compareItems));
  }
  while (runs.length > 1) {
    const merged: Item[][] = [];
    for (let at = 0; at < runs.length; at += 2) {
      const [run, next] = [runs[at]!, runs[at + 1]];
      merged.push(next === undefined ? run : yield* mergeOf(run, next, compareItems));
    }
    runs = merged;
  }
  return runs[0] ?? [];
}

function* mergeOf<Item>(
  a: readonly Item[],
  b: readonly Item[],
  compareItems: (a: Item, b: Item) => number,
): Steps<Item[]> {
  if (compareItems(a.at(-1)!, b[0]!) <= 0) return a.concat(b);
  const merged: Item[] = [];
  let [atA, atB] = [0, 0];
  while (atA < a.length || atB < b.length) {
    const isA = atB === b.length || (atA < a.length && compareItems(a[atA]!, b[atB]!) <= 0);
    merged.push(isA ? a[atA++]! : b[atB++]!);
    if (merged.length % ELEMENTS_A_TURN === 0) yield "pause";
  }
  return merged;
}
