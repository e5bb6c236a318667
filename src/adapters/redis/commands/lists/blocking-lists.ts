// BLPOP, BRPOP, BLMPOP, BLMOVE and BRPOPLPUSH: like their namesakes without B, but they wait if there is no element.
import { loaded, notReady } from "../../../../kv/index";
import type { NotReady, Steps } from "../../../../kv/index";
import { ValueType } from "../../../../storage/index";
import { ERR_SYNTAX } from "../../errors";
import type { DataContext, DataFunction } from "../../table/data-context";
import { awaitData, isPassedOver, timeoutOf } from "../blocking";
import { isPauseDue } from "../many-arguments";
import { openList, saveShortened } from "./list-editor";
import { POP_EVENT, listEndOf } from "./list-end";
import type { ListEnd } from "./list-end";
import { moveElement, multiPopOf, nothingFound, popSeveral } from "./list-moves";

/** BLPOP key [key …] timeout */
export function popFirst(end: ListEnd): DataFunction {
  return function* (context) {
    const { args, reply } = context;
    const keysEnd = args.count - 1;
    const timeoutMs = timeoutOf(args, keysEnd);
    if (typeof timeoutMs === "string") return reply.error(timeoutMs);
    for (let at = 1; at < keysEnd; at++) {
      if (isPassedOver(context, at)) continue;
      if (isPauseDue(at)) yield "pause";
      const list = yield* loaded(() => openList(context, at));
      if (list === undefined) return;
      if (!list.exists) continue;
      const element = yield* loaded(() => list.pop(end));
      reply.array(2);
      reply.bulk(list.key);
      reply.bulk(element);
      return saveShortened(context, list, POP_EVENT[end]);
    }
    awaitLists(context, 1, keysEnd, timeoutMs);
  };
}

/** BLMPOP timeout numkeys key [key …] LEFT | RIGHT [COUNT count] */
export function* blmpop(context: DataContext): Steps {
  const { args, reply } = context;
  const pop = multiPopOf(args, 2);
  if (typeof pop === "string") return reply.error(pop);
  const timeoutMs = timeoutOf(args, 1);
  if (typeof timeoutMs === "string") return reply.error(timeoutMs);
  if ((yield* popSeveral(context, pop)) === nothingFound) {
    awaitLists(context, pop.firstKey, pop.keysEnd, timeoutMs);
  }
}

/** BLMOVE source destination LEFT | RIGHT LEFT | RIGHT timeout */
export function blmove(context: DataContext): void | NotReady {
  const { args, reply } = context;
  const from = listEndOf(args, 3);
  const to = listEndOf(args, 4);
  if (from === undefined || to === undefined) return reply.error(ERR_SYNTAX);
  return move(context, from, to, 5);
}

/** BRPOPLPUSH source destination timeout */
export function brpoplpush(context: DataContext): void | NotReady {
  return move(context, "right", "left", 3);
}

function move(context: DataContext, from: ListEnd, to: ListEnd, timeoutAt: number): void | NotReady {
  const { args, reply } = context;
  const timeoutMs = timeoutOf(args, timeoutAt);
  if (typeof timeoutMs === "string") return reply.error(timeoutMs);
  const outcome = moveElement(context, from, to);
  if (outcome === notReady) return notReady;
  if (outcome !== nothingFound) return;
  if (!awaitData(context, { type: ValueType.list, keys: [args.string(1)], timeoutMs })) reply.null();
}

function awaitLists(context: DataContext, from: number, to: number, timeoutMs: number): void {
  const keys = Array.from({ length: to - from }, (_, i) => context.args.string(from + i));
  if (!awaitData(context, { type: ValueType.list, keys, timeoutMs })) context.reply.nullArray();
}
