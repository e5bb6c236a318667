// BZPOPMIN, BZPOPMAX and BZMPOP: like their namesakes without B, but they wait if there is no element.
import { loaded } from "../../../../kv/index";
import type { Steps } from "../../../../kv/index";
import { ValueType } from "../../../../storage/index";
import type { DataContext, DataFunction } from "../../table/data-context";
import { awaitData, isPassedOver, timeoutOf } from "../blocking";
import { isPauseDue } from "../many-arguments";
import { multiPopOf, nothingFound, popOne, popSeveral } from "./pops";
import type { SetEnd } from "./pops";
import { openSortedSet } from "./sorted-set-editor";

/** BZPOPMIN key [key …] timeout, and BZPOPMAX */
export function popFirst(end: SetEnd): DataFunction {
  return function* (context) {
    const { args, reply } = context;
    const keysEnd = args.count - 1;
    const timeoutMs = timeoutOf(args, keysEnd);
    if (typeof timeoutMs === "string") return reply.error(timeoutMs);
    for (let at = 1; at < keysEnd; at++) {
      if (isPassedOver(context, at)) continue;
      if (isPauseDue(at)) yield "pause";
      const set = yield* loaded(() => openSortedSet(context, at));
      if (set === undefined) return;
      if (!set.exists) continue;
      return yield* loaded(() =>
        popOne(context, set, end, () => {
          reply.array(3);
          reply.bulk(set.key);
        }),
      );
    }
    awaitSortedSets(context, 1, keysEnd, timeoutMs);
  };
}

/** BZMPOP timeout numkeys key [key …] MIN | MAX [COUNT count] */
export function* bzmpop(context: DataContext): Steps {
  const { args, reply } = context;
  const pop = multiPopOf(args, 2);
  if (typeof pop === "string") return reply.error(pop);
  const timeoutMs = timeoutOf(args, 1);
  if (typeof timeoutMs === "string") return reply.error(timeoutMs);
  if ((yield* popSeveral(context, pop)) === nothingFound) {
    awaitSortedSets(context, pop.firstKey, pop.keysEnd, timeoutMs);
  }
}

function awaitSortedSets(context: DataContext, from: number, to: number, timeoutMs: number): void {
  const keys = Array.from({ length: to - from }, (_, i) => context.args.string(from + i));
  if (!awaitData(context, { type: ValueType.sortedSet, keys, timeoutMs })) context.reply.nullArray();
}
