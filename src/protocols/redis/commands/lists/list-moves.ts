// LMOVE and RPOPLPUSH, and their forms with B, which wait if there is no element.
import { notReady } from "../../../../database/kv/index";
import type { NotReady } from "../../../../database/kv/index";
import { ValueType } from "../../../../storage/engine/index";
import { ERR_SYNTAX } from "../../errors";
import type { DataContext } from "../../table/data-context";
import { awaitData, hasChangedType, timeoutOf } from "../blocking";
import { NotificationClass, notify } from "../key-events";
import { openList, saveShortened } from "./list-editor";
import { POP_EVENT, PUSH_EVENT, listEndOf } from "./list-end";
import type { ListEnd } from "./list-end";

/** The command has found no element, and has not replied. */
const nothingFound: unique symbol = Symbol("nothing found");
type NothingFound = typeof nothingFound;

/** Moves an element from the list in argument 1 to the one in argument 2, which may be the same list. */
function moveElement(context: DataContext, from: ListEnd, to: ListEnd): void | NotReady | NothingFound {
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
  const isOtherType = hasChangedType(context, 1, ValueType.list);
  if (isOtherType === notReady) return notReady;
  const outcome = isOtherType ? nothingFound : moveElement(context, from, to);
  if (outcome === notReady) return notReady;
  if (outcome !== nothingFound) return;
  if (!awaitData(context, { type: ValueType.list, keys: [args.string(1)], timeoutMs })) reply.null();
}
