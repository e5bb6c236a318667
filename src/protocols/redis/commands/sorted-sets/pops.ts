// ZPOPMIN, ZPOPMAX and ZMPOP remove the elements with the lowest or the highest scores, and reply with them.
import { notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import { ValueType } from "../../../../storage/engine/index";
import { ERR_NOT_POSITIVE, ERR_SYNTAX } from "../../errors";
import type { DataContext, DataFunction } from "../../table/data-context";
import type { Poppable } from "../collections/multi-pops";
import { ELEMENTS_A_TURN } from "../pace";
import { isWorthRebuilding } from "../prepared-write";
import { replyElements } from "./element-replies";
import { openSortedSet, saveShortened } from "./sorted-set-editor";
import type { SortedSetEditor } from "./sorted-set-editor";

const POP_EVENT = { min: "zpopmin", max: "zpopmax" } as const;
export type SetEnd = keyof typeof POP_EVENT;

/** Removes one element, and replies with its member and its score. `before` writes the parts of the reply before them. */
function popOne(
  context: DataContext,
  set: SortedSetEditor,
  end: SetEnd,
  before: () => void,
): void | NotReady {
  const element = set.removeAt(end === "max" ? set.length - 1 : 0);
  if (element === notReady) return notReady;
  before();
  replyElements(context.reply, [element], true, false);
  saveShortened(context, set, POP_EVENT[end]);
}

/** Removes up to `count` elements, and replies with them as pairs. */
function* popMany(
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
  yield* set.eachPage(from, to, isHighest, (elements) => replyElements(reply, elements, true, isNested));
  yield* set.removeRange(from, to, isWorthRebuilding(context, taken, length));
  saveShortened(context, set, POP_EVENT[end]);
}

/** ZPOPMIN key [count], and ZPOPMAX */
export function pop(end: SetEnd): DataFunction {
  return (context): void | NotReady | Steps => {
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
  };
}

export const SORTED_SETS: Poppable<SortedSetEditor, SetEnd> = {
  type: ValueType.sortedSet,
  ends: ["min", "max"],
  open: openSortedSet,
  popMany: (context, set, end, count) => popMany(context, set, end, count, true),
  popOne: (context, set, end) =>
    popOne(context, set, end, () => {
      context.reply.array(3);
      context.reply.bulk(set.key);
    }),
};
