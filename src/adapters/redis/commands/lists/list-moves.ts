// LMOVE and LMPOP, with their relatives RPOPLPUSH, BLMOVE, BLPOP …: they take elements from the first list that has any.
import { loaded, notReady } from "../../../../kv/index";
import type { NotReady, Steps } from "../../../../kv/index";
import type { Arguments } from "../../../../resp/index";
import { ERR_COUNT_ZERO, ERR_KEY_COUNT, ERR_SYNTAX } from "../../errors";
import type { DataContext } from "../../table/data-context";
import { isPassedOver } from "../blocking";
import { NotificationClass, notify } from "../key-events";
import { isPauseDue } from "../many-arguments";
import { openList, saveShortened } from "./list-editor";
import { POP_EVENT, PUSH_EVENT, listEndOf } from "./list-end";
import type { ListEnd } from "./list-end";
import { popMany } from "./lists";

/** The command has found no element, and has not replied. */
export const nothingFound: unique symbol = Symbol("nothing found");
export type NothingFound = typeof nothingFound;

/** Moves an element from the list in argument 1 to the one in argument 2, which may be the same list. */
export function moveElement(
  context: DataContext,
  from: ListEnd,
  to: ListEnd,
): void | NotReady | NothingFound {
  const { args, reply } = context;
  const source = openList(context, 1);
  if (source === notReady) return notReady;
  if (source === undefined) return;
  if (!source.exists) return nothingFound;
  const isSame = args.string(1) === args.string(2);
  const target = isSame ? source : openList(context, 2);
  if (target === notReady) return notReady;
  if (target === undefined) return;
  const element = source.pop(from);
  if (element === notReady || target.push(to, element) === notReady) return notReady;
  if (!isSame) target.save();
  notify(context, NotificationClass.list, PUSH_EVENT[to], target.key);
  saveShortened(context, source, POP_EVENT[from]);
  reply.bulk(element);
}

/** LMOVE source destination LEFT | RIGHT LEFT | RIGHT */
export function lmove(context: DataContext): void | NotReady {
  const { args, reply } = context;
  const from = listEndOf(args, 3);
  const to = listEndOf(args, 4);
  if (from === undefined || to === undefined) return reply.error(ERR_SYNTAX);
  const outcome = moveElement(context, from, to);
  return outcome === nothingFound ? reply.null() : outcome;
}

/** RPOPLPUSH source destination */
export function rpoplpush(context: DataContext): void | NotReady {
  const outcome = moveElement(context, "right", "left");
  return outcome === nothingFound ? context.reply.null() : outcome;
}

/** Which elements LMPOP or BLMPOP takes. */
export interface MultiPop {
  /** The positions of the keys: [firstKey, keysEnd). */
  readonly firstKey: number;
  readonly keysEnd: number;
  readonly end: ListEnd;
  readonly count: number;
}

/** Parses "numkeys key [key …] LEFT | RIGHT [COUNT count]" from argument `at` on. Returns the error if it is wrong. */
export function multiPopOf(args: Arguments, at: number): MultiPop | string {
  const keys = args.bigInteger(at);
  if (keys === undefined || keys < 1n) return ERR_KEY_COUNT;
  const firstKey = at + 1;
  if (keys >= args.count - firstKey) return ERR_SYNTAX;
  const keysEnd = firstKey + Number(keys);
  const end = listEndOf(args, keysEnd);
  if (end === undefined) return ERR_SYNTAX;
  const optionAt = keysEnd + 1;
  if (optionAt === args.count) return { firstKey, keysEnd, end, count: 1 };
  if (!args.isWord(optionAt, "COUNT") || optionAt + 1 === args.count) return ERR_SYNTAX;
  const count = args.bigInteger(optionAt + 1);
  if (count === undefined || count < 1n) return ERR_COUNT_ZERO;
  return optionAt + 2 < args.count ? ERR_SYNTAX : { firstKey, keysEnd, end, count: Number(count) };
}

/** Takes elements from the first list that exists, and replies with its key and the elements. */
export function* popSeveral(context: DataContext, pop: MultiPop): Steps<void | NothingFound> {
  const { reply } = context;
  for (let at = pop.firstKey; at < pop.keysEnd; at++) {
    if (isPassedOver(context, at)) continue;
    if (isPauseDue(at)) yield "pause";
    const list = yield* loaded(() => openList(context, at));
    if (list === undefined) return;
    if (!list.exists) continue;
    reply.array(2);
    reply.bulk(list.key);
    return yield* popMany(context, list, pop.end, pop.count);
  }
  return nothingFound;
}

/** LMPOP numkeys key [key …] LEFT | RIGHT [COUNT count] */
export function* lmpop(context: DataContext): Steps {
  const { args, reply } = context;
  const pop = multiPopOf(args, 1);
  if (typeof pop === "string") return reply.error(pop);
  if ((yield* popSeveral(context, pop)) === nothingFound) reply.nullArray();
}
