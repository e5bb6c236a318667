// Commands on the ends of a list: LPUSH, LPOP and their mirror images. They cost the same for any length.
import { loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import { ValueType } from "../../../../storage/engine/index";
import { wrongArity } from "../../dispatch-errors";
import { ERR_NOT_POSITIVE } from "../../errors";
import type { DataContext, DataFunction } from "../../table/data-context";
import { NotificationClass, notify } from "../key-events";
import type { Poppable } from "../collections/multi-pops";
import { writeReply } from "../nested-replies";
import { ELEMENTS_A_TURN } from "../pace";
import { openList, saveShortened } from "./list-editor";
import type { ListEditor } from "./list-editor";
import { POP_EVENT, PUSH_EVENT } from "./list-end";
import type { ListEnd } from "./list-end";

/** LPUSH key element [element …], or LPUSHX, which adds nothing to a key that does not exist. */
export function push(end: ListEnd, needsList: boolean): DataFunction {
  return (context): void | NotReady | Steps => {
    const { args, reply } = context;
    const list = openList(context);
    if (list === notReady) return notReady;
    if (list === undefined) return;
    if (needsList && !list.exists) return reply.integer(0);
    if (args.count > ELEMENTS_A_TURN) return pushMany(context, list, end);
    for (let i = 2; i < args.count; i++) if (list.push(end, args.string(i)) === notReady) return notReady;
    pushed(context, list, end);
  };
}

function* pushMany(context: DataContext, list: ListEditor, end: ListEnd): Steps {
  const { args } = context;
  for (let i = 2; i < args.count; i++) {
    yield* loaded(() => list.push(end, args.string(i)));
    if (i % ELEMENTS_A_TURN === 0) yield "pause";
  }
  pushed(context, list, end);
}

function pushed(context: DataContext, list: ListEditor, end: ListEnd): void {
  list.save();
  notify(context, NotificationClass.list, PUSH_EVENT[end], list.key);
  context.reply.integer(list.length);
}

/** LPOP key [count] */
export function pop(end: ListEnd): DataFunction {
  return (context): void | NotReady | Steps => {
    const { args, reply } = context;
    if (args.count > 3) return reply.error(wrongArity(end === "left" ? "lpop" : "rpop"));
    const hasCount = args.count === 3;
    const count = hasCount ? args.bigInteger(2) : 1n;
    if (count === undefined || count < 0n) return reply.error(ERR_NOT_POSITIVE);
    const list = openList(context);
    if (list === notReady) return notReady;
    if (list === undefined) return;
    if (!list.exists) return hasCount ? reply.nullArray() : reply.null();
    if (hasCount) return popMany(context, list, end, Number(count));
    const element = list.pop(end);
    if (element === notReady) return notReady;
    reply.bulk(element);
    saveShortened(context, list, POP_EVENT[end]);
  };
}

/** Removes up to `count` elements from an end, and replies with them. */
function* popMany(context: DataContext, list: ListEditor, end: ListEnd, count: number): Steps {
  const { reply } = context;
  const taken = Math.min(count, list.length);
  if (taken > ELEMENTS_A_TURN) yield "long";
  reply.array(taken);
  if (taken === 0) return;
  const [from, to] = end === "left" ? [0, taken] : [list.length - taken, list.length];
  yield* list.eachPage(from, to, end === "right", (elements) => {
    for (const element of elements) reply.bulk(element);
  });
  yield* list.removeRange(from, to);
  saveShortened(context, list, POP_EVENT[end]);
}

export const LISTS: Poppable<ListEditor, ListEnd> = {
  type: ValueType.list,
  ends: ["left", "right"],
  open: openList,
  popMany,
  popOne(context, list, end): void | NotReady {
    const element = list.pop(end);
    if (element === notReady) return notReady;
    writeReply(context.reply, [list.key, element]);
    saveShortened(context, list, POP_EVENT[end]);
  },
};
