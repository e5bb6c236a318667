// ZRANGE and its older forms, ZRANGESTORE, and the commands that remove a range. A range in the middle of a large set is
// found in O(log N).
import { loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import { ERR_BYLEX_SCORES, ERR_NOT_INTEGER, ERR_RANK_LIMIT, ERR_SYNTAX } from "../../errors";
import type { DataContext, DataFunction } from "../../table/data-context";
import { integerWithin } from "../integer-arguments";
import { FIRST_PAGE_ELEMENTS, eachParts } from "../collections/counted-tree/leaf-parts";
import { COPIED_A_TURN, ELEMENTS_A_TURN, combinedATurn } from "../pace";
import { replyCount, replyWithParts } from "./element-replies";
import { isWorthRebuilding } from "../prepared-write";
import { rangeOf } from "./element-ranges";
import type { ElementRange, RangeKind, Ranks } from "./element-ranges";
import { storeSortedSet } from "./sorted-set-builder";
import { openSortedSet, saveShortened } from "./sorted-set-editor";
import type { SortedSetEditor } from "./sorted-set-editor";
import { readSortedSet } from "./sorted-set-view";
import type { SortedSetView } from "./sorted-set-view";

/** A capped set or a sliding window loses about one element at a time. */
const REMOVED_ONE_BY_ONE = 3;

/** The options that follow from the name of a command. ZRANGE and ZRANGESTORE take them as arguments. */
interface Form {
  readonly kind?: RangeKind | undefined;
  readonly isReversed?: boolean | undefined;
}

interface Selection {
  readonly range: ElementRange;
  readonly isReversed: boolean;
  readonly withScores: boolean;
  readonly offset: number;
  /** Negative for all. */
  readonly limit: number;
}

/** The arguments behind the key at `keyAt`, or the error to reply with. */
function selectionOf(
  args: Arguments,
  keyAt: number,
  form: Form,
  mayReplyScores: boolean,
): Selection | string {
  let { kind, isReversed } = form;
  let withScores = false;
  let offset = 0;
  let limit = -1;
  for (let i = keyAt + 3; i < args.count; i++) {
    if (mayReplyScores && args.isWord(i, "WITHSCORES")) {
      withScores = true;
    } else if (args.isWord(i, "LIMIT") && i + 2 < args.count) {
      const first = integerWithin(args, i + 1);
      const count = integerWithin(args, i + 2);
      if (first === undefined || count === undefined) return ERR_NOT_INTEGER;
      offset = first;
      limit = count;
      i += 2;
    } else if (isReversed === undefined && args.isWord(i, "REV")) {
      isReversed = true;
    } else if (kind === undefined && args.isWord(i, "BYLEX")) {
      kind = "member";
    } else if (kind === undefined && args.isWord(i, "BYSCORE")) {
      kind = "score";
    } else {
      return ERR_SYNTAX;
    }
  }
  kind ??= "rank";
  isReversed ??= false;
  if (limit !== -1 && kind === "rank") return ERR_RANK_LIMIT;
  if (withScores && kind === "member") return ERR_BYLEX_SCORES;
  const swaps = isReversed && kind !== "rank";
  const range = rangeOf(kind, args, keyAt + (swaps ? 2 : 1), keyAt + (swaps ? 1 : 2), isReversed);
  if (typeof range === "string") return range;
  if (kind !== "rank") return { range, isReversed, withScores, offset, limit };
  return { range: isReversed ? mirrored(range) : range, isReversed, withScores, offset: 0, limit };
}

/** Ranks that count from the highest score. */
function mirrored(range: ElementRange): ElementRange {
  return (set) => {
    const ranks = range(set);
    return ranks === notReady ? notReady : { from: set.length - ranks.to, to: set.length - ranks.from };
  };
}

/** The ranks of the selected elements. */
function selectedRanks(
  set: SortedSetView,
  { range, isReversed, offset, limit }: Selection,
): Ranks | NotReady {
  const ranks = range(set);
  if (ranks === notReady) return notReady;
  const { from, to } = ranks;
  const count = offset < 0 ? 0 : Math.max(0, to - from - offset);
  const taken = limit < 0 ? count : Math.min(count, limit);
  const start = isReversed ? to - offset - taken : from + offset;
  return taken === 0 ? { from: 0, to: 0 } : { from: start, to: start + taken };
}

export function range(kind?: RangeKind, isReversed?: boolean): DataFunction {
  const form = { kind, isReversed };
  return (context): void | NotReady | Steps => {
    const { args, reply } = context;
    const selection = selectionOf(args, 1, form, true);
    if (typeof selection === "string") return reply.error(selection);
    const set = readSortedSet(context);
    if (set === notReady) return notReady;
    if (set === undefined) return;
    if (set === null) return reply.array(0);
    const ranks = selectedRanks(set, selection);
    if (ranks === notReady) return notReady;
    const { from, to } = ranks;
    const { isReversed, withScores } = selection;
    const isShort = to - from <= ELEMENTS_A_TURN && set.isLight(from, to, FIRST_PAGE_ELEMENTS);
    if (isShort === notReady) return notReady;
    if (!isShort) return replyInPages(context, set, ranks, selection);
    const parts = from < to ? set.parts(from, to) : [];
    if (parts === notReady) return notReady;
    replyCount(reply, to - from, withScores);
    replyWithParts(reply, parts, isReversed, withScores);
  };
}

function* replyInPages(
  { reply }: DataContext,
  set: SortedSetView,
  { from, to }: Ranks,
  { isReversed, withScores }: Selection,
): Steps {
  if (to - from > COPIED_A_TURN / 2) yield "long";
  replyCount(reply, to - from, withScores);
  yield* eachParts(set, from, to, isReversed, (parts) =>
    replyWithParts(reply, parts, isReversed, withScores),
  );
}

/** ZRANGESTORE destination source min max [BYSCORE | BYLEX] [REV] [LIMIT offset count] */
export function* zrangestore(context: DataContext): Steps {
  const { args, reply } = context;
  const selection = selectionOf(args, 2, {}, false);
  if (typeof selection === "string") return reply.error(selection);
  const set = yield* loaded(() => readSortedSet(context, 2));
  if (set === undefined) return;
  const ranks = set === null ? { from: 0, to: 0 } : yield* loaded(() => selectedRanks(set, selection));
  if (ranks.to - ranks.from > combinedATurn(context.connection)) yield "long";
  yield* storeSortedSet(context, args.string(1), "zrangestore", function* (builder) {
    if (set === null) return;
    yield* set.eachPage(ranks.from, ranks.to, false, (elements) => {
      for (const element of elements) builder.add(element);
    });
  });
}

/** ZREMRANGEBYRANK, ZREMRANGEBYSCORE and ZREMRANGEBYLEX */
export function removeRange(kind: RangeKind): DataFunction {
  const event = `zremrangeby${kind === "member" ? "lex" : kind}`;
  return (context): void | NotReady | Steps => {
    const { args, reply } = context;
    const elementRange = rangeOf(kind, args, 2, 3);
    if (typeof elementRange === "string") return reply.error(elementRange);
    const set = openSortedSet(context);
    if (set === notReady || set === undefined) return set;
    const ranks = set.exists ? elementRange(set) : { from: 0, to: 0 };
    if (ranks === notReady) return notReady;
    const count = ranks.to - ranks.from;
    if (count <= 0) return reply.integer(0);
    if (count > REMOVED_ONE_BY_ONE) return removeMany(context, set, ranks, event);
    for (let left = count; left > 0; left--) if (set.removeAt(ranks.from) === notReady) return notReady;
    saveShortened(context, set, event);
    reply.integer(count);
  };
}

function* removeMany(context: DataContext, set: SortedSetEditor, { from, to }: Ranks, event: string): Steps {
  if (Math.min(to - from, set.length - to + from) > ELEMENTS_A_TURN) yield "long";
  yield* set.removeRange(from, to, isWorthRebuilding(context, to - from, set.length));
  saveShortened(context, set, event);
  context.reply.integer(to - from);
}
