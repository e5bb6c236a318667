// ZRANDMEMBER draws ranks, so it costs O(log N) for each member of a large set.
import type { ByteString, SeededRandom } from "../../../../base/primitives/index";
import { loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import type { DataContext } from "../../table/data-context";
import { ELEMENTS_A_TURN, Pace } from "../pace";
import { MAX_HEAVY_ROWS } from "../collections/counted-tree/leaf-parts";
import { pairsRefusal, randomCountOf } from "../collections/random-count";
import { replyCount, replyElements } from "./element-replies";
import { memberOf } from "./scores";
import { readSortedSet } from "./sorted-set-view";
import type { SortedSetView } from "./sorted-set-view";

/** More different ranks than this are not drawn one by one. */
const DRAWN_RANKS_MAX = 10_000;

/** ZRANDMEMBER key [count [WITHSCORES]]. A negative count allows repetition. */
export function* zrandmember(context: DataContext): Steps {
  const { args, connection, reply } = context;
  const { random } = connection;
  const hasCount = args.count > 2;
  const withScores = args.count > 3;
  const count = hasCount ? randomCountOf(args) : 1;
  if (typeof count === "string") return reply.error(count);
  const error = pairsRefusal(args, "WITHSCORES");
  if (error !== undefined) return reply.error(error);
  const set = yield* loaded(() => readSortedSet(context));
  if (set === undefined) return;
  if (set === null) return hasCount ? reply.array(0) : reply.null();
  if (Math.abs(count) > ELEMENTS_A_TURN) yield "long";
  if (!hasCount) {
    const rank = random.below(set.length);
    const [element] = yield* loaded(() => set.slice(rank, rank + 1));
    return reply.bulk(memberOf(element!));
  }
  replyCount(reply, count < 0 ? -count : Math.min(count, set.length), withScores);
  const answer = (elements: readonly ByteString[]): void => replyElements(reply, elements, withScores);
  if (count < 0) yield* drawn(set, -count, random, answer);
  else if (count >= set.length) yield* set.eachPage(0, set.length, false, answer);
  else if (count > DRAWN_RANKS_MAX) yield* sampled(set, count, random, answer);
  else yield* eachAt(set, differentRanks(set.length, count, random), answer);
}

type Visitor = (elements: readonly ByteString[]) => void;

/** Draws elements that may repeat. */
function* drawn(set: SortedSetView, count: number, random: SeededRandom, visit: Visitor): Steps {
  for (let left = count; left > 0; left -= ELEMENTS_A_TURN) {
    if (left < count) yield "pause";
    const length = Math.min(left, ELEMENTS_A_TURN);
    yield* eachAt(
      set,
      Array.from({ length }, () => random.below(set.length)),
      visit,
    );
  }
}

/** Draws `count` different ranks below `length`: Floyd's algorithm. */
function differentRanks(length: number, count: number, random: SeededRandom): number[] {
  const ranks = new Set<number>();
  for (let highest = length - count; highest < length; highest++) {
    const rank = random.below(highest + 1);
    ranks.add(ranks.has(rank) ? highest : rank);
  }
  return [...ranks];
}

/** Visits the elements with these ranks. */
function* eachAt(set: SortedSetView, ranks: readonly number[], visit: Visitor): Steps {
  for (let from = 0; from < ranks.length;) {
    if (from > 0) yield "pause";
    const some = ranks.slice(from, from + ELEMENTS_A_TURN);
    const elements: ByteString[] = yield* loaded(() => elementsAt(set, some));
    visit(elements);
    from += elements.length;
  }
}

/** If the elements are large, only the first ones. */
function elementsAt(set: SortedSetView, ranks: readonly number[]): ByteString[] | NotReady {
  const elements: ByteString[] = [];
  const pace = new Pace();
  let missing = 0;
  for (const rank of ranks) {
    const found = set.slice(rank, rank + 1);
    if (found === notReady) {
      if (++missing === MAX_HEAVY_ROWS) break;
      continue;
    }
    elements.push(found[0]!);
    if (pace.isSpent(found[0]!.length)) break;
  }
  return missing === 0 ? elements : notReady;
}

/** Draws a large part of the set: takes each element with the probability that gives `count` in the end. */
function* sampled(set: SortedSetView, count: number, random: SeededRandom, visit: Visitor): Steps {
  let wanted = count;
  let left = set.length;
  yield* set.eachPage(0, set.length, false, (elements) => {
    visit(
      elements.filter(() => {
        const isTaken = random.below(left--) < wanted;
        if (isTaken) wanted--;
        return isTaken;
      }),
    );
    return wanted > 0;
  });
}
