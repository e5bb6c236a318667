// ZPOPMIN, ZPOPMAX and ZMPOP remove the elements with the lowest or the highest scores, and reply with them.
import type { ByteString } from "../../../../base/index";
import { loaded, notReady } from "../../../../kv/index";
import type { NotReady, Steps } from "../../../../kv/index";
import type { Arguments, ReplyWriter } from "../../../../resp/index";
import { ERR_COUNT_ZERO, ERR_KEY_COUNT, ERR_NOT_POSITIVE, ERR_SYNTAX } from "../../errors";
import type { DataContext, DataEvaluation } from "../../table/data-context";
import { isPassedOver } from "../blocking";
import { isPauseDue } from "../many-arguments";
import { memberOf, scoreOf } from "./scores";
import { openSortedSet, saveShortened } from "./sorted-set-editor";
import type { SortedSetEditor } from "./sorted-set-editor";
import { ELEMENTS_A_TURN } from "./sorted-set-view";

const POP_EVENT = { min: "zpopmin", max: "zpopmax" } as const;
export type SetEnd = keyof typeof POP_EVENT;

/** The command has found no element, and has not replied. */
export const nothingFound: unique symbol = Symbol("nothing found");
export type NothingFound = typeof nothingFound;

function replyPairs(reply: ReplyWriter, elements: readonly ByteString[], isNested: boolean): void {
  for (const element of elements) {
    if (isNested) reply.array(2);
    reply.bulk(memberOf(element));
    reply.double(scoreOf(element));
  }
}

/** Removes one element, and replies with its member and its score. `before` writes the parts of the reply before them. */
export function popOne(
  context: DataContext,
  set: SortedSetEditor,
  end: SetEnd,
  before: () => void,
): void | NotReady {
  const element = set.pop(end === "max");
  if (element === notReady) return notReady;
  before();
  replyPairs(context.reply, [element], false);
  saveShortened(context, set, POP_EVENT[end]);
}

/** Removes up to `count` elements, and replies with them as pairs. */
export function* popMany(
  context: DataContext,
  set: SortedSetEditor,
  end: SetEnd,
  count: number,
  isNested: boolean,
): Steps {
  const { reply } = context;
  const { length } = set;
  const taken = Math.min(count, length);
  if (taken > ELEMENTS_A_TURN) yield "long";
  reply.array(isNested ? taken : 2 * taken);
  if (taken === 0) return;
  const isHighest = end === "max";
  const [from, to] = isHighest ? [length - taken, length] : [0, taken];
  yield* set.eachPage(from, to, isHighest, (elements) => replyPairs(reply, elements, isNested));
  yield* set.removeRange(from, to);
  saveShortened(context, set, POP_EVENT[end]);
}

/** ZPOPMIN key [count], and ZPOPMAX */
export function pop(end: SetEnd): DataEvaluation {
  return {
    mayChangeHeld: ({ count }) => count === 2,
    run(context): void | NotReady | Steps {
      const { args, reply } = context;
      if (args.count > 3) return reply.error(ERR_SYNTAX);
      const count = args.count === 3 ? args.bigInteger(2) : undefined;
      if (args.count === 3 && (count === undefined || count < 0n)) return reply.error(ERR_NOT_POSITIVE);
      const set = openSortedSet(context);
      if (set === notReady) return notReady;
      if (set === undefined) return;
      if (!set.exists) return reply.array(0);
      if (count !== undefined) return popMany(context, set, end, Number(count), reply.protocol === 3);
      return popOne(context, set, end, () => reply.array(2));
    },
  };
}

/** Which elements ZMPOP or BZMPOP takes. */
export interface MultiPop {
  /** The positions of the keys: [firstKey, keysEnd). */
  readonly firstKey: number;
  readonly keysEnd: number;
  readonly end: SetEnd;
  readonly count: number;
}

/** Parses "numkeys key [key …] MIN | MAX [COUNT count]" from argument `at` on. Returns the error if it is wrong. */
export function multiPopOf(args: Arguments, at: number): MultiPop | string {
  const keys = args.bigInteger(at);
  if (keys === undefined || keys < 1n) return ERR_KEY_COUNT;
  const firstKey = at + 1;
  if (keys >= args.count - firstKey) return ERR_SYNTAX;
  const keysEnd = firstKey + Number(keys);
  const end = args.isWord(keysEnd, "MIN") ? "min" : args.isWord(keysEnd, "MAX") ? "max" : undefined;
  if (end === undefined) return ERR_SYNTAX;
  const optionAt = keysEnd + 1;
  if (optionAt === args.count) return { firstKey, keysEnd, end, count: 1 };
  if (!args.isWord(optionAt, "COUNT") || optionAt + 1 === args.count) return ERR_SYNTAX;
  const count = args.bigInteger(optionAt + 1);
  if (count === undefined || count < 1n) return ERR_COUNT_ZERO;
  return optionAt + 2 < args.count ? ERR_SYNTAX : { firstKey, keysEnd, end, count: Number(count) };
}

/** Takes elements from the first sorted set that exists, and replies with its key and the elements. */
export function* popSeveral(context: DataContext, pop: MultiPop): Steps<void | NothingFound> {
  const { reply } = context;
  for (let at = pop.firstKey; at < pop.keysEnd; at++) {
    if (isPassedOver(context, at)) continue;
    if (isPauseDue(at)) yield "pause";
    const set = yield* loaded(() => openSortedSet(context, at));
    if (set === undefined) return;
    if (!set.exists) continue;
    if (Math.min(pop.count, set.length) > ELEMENTS_A_TURN) yield "long";
    reply.array(2);
    reply.bulk(set.key);
    return yield* popMany(context, set, pop.end, pop.count, true);
  }
  return nothingFound;
}

export function* zmpop(context: DataContext): Steps {
  const { args, reply } = context;
  const pop = multiPopOf(args, 1);
  if (typeof pop === "string") return reply.error(pop);
  if ((yield* popSeveral(context, pop)) === nothingFound) reply.nullArray();
}
