// Ranges of a sorted set: by rank, by score or by member. Each kind is converted to two ranks, so one way of reading and
// removing serves them all.
//
//   by rank      0 -1            like indexes of an array; negative ones count from the end
//   by score     (1.5 +inf       "(" leaves the bound itself out
//   by member    [a (c  - +      "[" and "(" begin a bound; "-" and "+" are beyond every member
//
// A range by member assumes that the members ascend with their ranks, as in Redis. They do if all scores are equal.
import type { ByteString } from "../../../../base/primitives/index";
import { notReady } from "../../../../database/kv/index";
import type { NotReady } from "../../../../database/kv/index";
import { floatOf, isDecimal } from "../../../../formats/resp/index";
import type { Arguments } from "../../../../formats/resp/index";
import { ERR_NOT_INTEGER, ERR_RANGE_MEMBER, ERR_RANGE_SCORE } from "../../errors";
import { integerWithin } from "../integer-arguments";
import { MAX_HEAVY_ROWS } from "../collections/counted-tree/leaf-parts";
import { SCORE_BYTES, bytesAfter, memberOf, storedScore } from "./scores";
import type { SortedSetView } from "./sorted-set-view";

/** The elements with the ranks from `from` up to, but not including, `to`. */
export interface Ranks {
  readonly from: number;
  readonly to: number;
}

/** Finds the ranks of a range in a set that is not empty. `from` may exceed `to`. */
export type ElementRange = (set: SortedSetView) => Ranks | NotReady;
export type RangeKind = "rank" | "score" | "member";

/** The range in the arguments `minAt` and `maxAt`, or the error to reply with. */
export function rangeOf(
  kind: RangeKind,
  args: Arguments,
  minAt: number,
  maxAt: number,
  isReversed = false,
): ElementRange | string {
  if (kind === "rank") return rankRange(args, minAt, maxAt);
  return kind === "score" ? scoreRange(args, minAt, maxAt) : memberRange(args, minAt, maxAt, isReversed);
}

function rankRange(args: Arguments, firstAt: number, lastAt: number): ElementRange | string {
  const first = integerWithin(args, firstAt);
  const last = integerWithin(args, lastAt);
  if (first === undefined || last === undefined) return ERR_NOT_INTEGER;
  return ({ length }) => ({
    from: Math.max(0, first < 0 ? first + length : first),
    to: Math.min(length, (last < 0 ? last + length : last) + 1),
  });
}

function scoreRange(args: Arguments, minAt: number, maxAt: number): ElementRange | string {
  const min = scoreBoundAt(args, minAt);
  const max = scoreBoundAt(args, maxAt);
  if (min === undefined || max === undefined) return ERR_RANGE_SCORE;
  return (set) => {
    const from = countBelowScore(set, min.score, min.isExclusive);
    const to = countBelowScore(set, max.score, !max.isExclusive);
    return from === notReady || to === notReady ? notReady : { from, to };
  };
}

/** The number of elements with a lower score. Includes those with this score if `withBound`. */
function countBelowScore(set: SortedSetView, score: number, withBound: boolean): number | NotReady {
  if (score === (withBound ? Infinity : -Infinity)) return withBound ? set.length : 0;
  return set.countBefore(withBound ? bytesAfter(storedScore(score)) : storedScore(score));
}

function scoreBoundAt(args: Arguments, at: number): ReturnType<typeof scoreBound> {
  const score = args.safeInteger(at);
  if (score !== undefined) return { score, isExclusive: false };
  if (args.isWord(at, "-INF")) return { score: -Infinity, isExclusive: false };
  return args.isWord(at, "+INF") ? { score: Infinity, isExclusive: false } : scoreBound(args.string(at));
}

const LEADING_SPACE = /^[ \t-\r]+/;

/** Like Redis, accepts what C's strtod accepts, up to the first zero byte. That includes no text at all, which is 0. */
function scoreBound(text: ByteString): { score: number; isExclusive: boolean } | undefined {
  const isExclusive = text.startsWith("(");
  const end = text.indexOf("\0");
  const number = text.slice(isExclusive ? 1 : 0, end < 0 ? text.length : end);
  if (number === "") return { score: 0, isExclusive };
  const trimmed = number.replace(LEADING_SPACE, "");
  // A number beyond the doubles is infinite or 0 here.
  const score = isDecimal(trimmed) ? Number(trimmed) : floatOf(trimmed);
  return score === undefined ? undefined : { score, isExclusive };
}

interface MemberBound {
  /** Undefined for "-" and "+", which are beyond every member. */
  readonly member: ByteString | undefined;
  readonly isHighest: boolean;
  readonly isExclusive: boolean;
}

/** Redis walks through a set of up to this many elements, and searches in a larger one. */
const WALKED_ELEMENTS = 128;

function memberRange(
  args: Arguments,
  minAt: number,
  maxAt: number,
  isReversed: boolean,
): ElementRange | string {
  const min = memberBound(args.string(minAt));
  const max = memberBound(args.string(maxAt));
  if (min === undefined || max === undefined) return ERR_RANGE_MEMBER;
  return (set) => {
    const first = set.slice(0, 1);
    const last = set.slice(set.length - 1, set.length);
    if (first === notReady || last === notReady) return notReady;
    const score = first[0]!.slice(0, SCORE_BYTES);
    const isOneScore = last[0]!.startsWith(score);
    const walks = !isOneScore && set.length <= WALKED_ELEMENTS && set.isLight(0, set.length, MAX_HEAVY_ROWS);
    if (walks === notReady) return notReady;
    if (walks) return walkedRanks(set, min, max, isReversed);
    const below = (bound: MemberBound, withBound: boolean): number | NotReady =>
      isOneScore ? countBelow(set, score, bound, withBound) : searchBelow(set, bound, withBound);
    const from = below(min, min.isExclusive);
    const to = below(max, !max.isExclusive);
    return from === notReady || to === notReady ? notReady : { from, to };
  };
}

/** Whether the member of an element comes before a bound. The bound itself does if `withBound`. */
function isBelow(element: ByteString, { member, isHighest }: MemberBound, withBound: boolean): boolean {
  if (member === undefined) return isHighest;
  return withBound ? memberOf(element) <= member : memberOf(element) < member;
}

/**
 * Walks to the first member within the nearer bound, and on to the first one beyond the other bound. This gives Redis's
 * result even if the members do not ascend.
 */
function walkedRanks(
  set: SortedSetView,
  min: MemberBound,
  max: MemberBound,
  isReversed: boolean,
): Ranks | NotReady {
  const elements = set.slice(0, set.length);
  if (elements === notReady) return notReady;
  const isTooLow = (rank: number): boolean => isBelow(elements[rank]!, min, min.isExclusive);
  const isTooHigh = (rank: number): boolean => !isBelow(elements[rank]!, max, !max.isExclusive);
  if (isTooLow(set.length - 1) || isTooHigh(0)) return { from: 0, to: 0 };
  let [from, to] = [0, set.length];
  if (isReversed) {
    while (isTooHigh(to - 1)) to--;
    for (from = to; from > 0 && !isTooLow(from - 1);) from--;
  } else {
    while (isTooLow(from)) from++;
    for (to = from; to < set.length && !isTooHigh(to);) to++;
  }
  return { from, to };
}

/** Like `countBelow`, for elements with different scores: a binary search over the ranks. */
function searchBelow(set: SortedSetView, bound: MemberBound, withBound: boolean): number | NotReady {
  if (bound.member === undefined) return bound.isHighest ? set.length : 0;
  let [low, high] = [0, set.length];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    const found = set.slice(middle, middle + 1);
    if (found === notReady) return notReady;
    if (isBelow(found[0]!, bound, withBound)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The number of elements before a bound. Includes the bound itself if `withBound`. */
function countBelow(
  set: SortedSetView,
  score: ByteString,
  { member, isHighest }: MemberBound,
  withBound: boolean,
): number | NotReady {
  if (member === undefined) return isHighest ? set.length : 0;
  return set.countBefore(score + member + (withBound ? "\0" : ""));
}

function memberBound(text: ByteString): MemberBound | undefined {
  const first = text[0];
  if (first === "(" || first === "[") {
    return { member: text.slice(1), isHighest: false, isExclusive: first === "(" };
  }
  const isWhole = text.length === 1 || text[1] === "\0";
  if (!isWhole || (first !== "-" && first !== "+")) return undefined;
  return { member: undefined, isHighest: first === "+", isExclusive: true };
}
