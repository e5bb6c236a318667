// Commands that find members or count them:  ZSCORE, ZMSCORE, ZRANK, ZREVRANK, ZCOUNT, ZLEXCOUNT and ZSCAN.
import { loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import { MEMBER_ROWS, ValueType } from "../../../../storage/engine/index";
import { formatFloat } from "../../../../formats/resp/index";
import { wrongArity } from "../../dispatch-errors";
import { ERR_SYNTAX } from "../../errors";
import type { DataContext, DataFunction } from "../../table/data-context";
import { eachPart } from "../many-arguments";
import { isSmall, scanCommand } from "../collections/element-scan";
import { ELEMENTS_A_TURN } from "../pace";
import { rangeOf } from "./element-ranges";
import type { RangeKind } from "./element-ranges";
import { memberOf, scoreOf } from "./scores";
import { readSortedSet, viewOf } from "./sorted-set-view";

export function zscore(context: DataContext): void | NotReady {
  const { args, reply } = context;
  const set = readSortedSet(context);
  if (set === notReady) return notReady;
  if (set === undefined) return;
  const score = set === null ? null : set.scoreOf(args.string(2));
  if (score === notReady) return notReady;
  if (score === null) reply.null();
  else reply.double(scoreOf(score));
}

export function zmscore(context: DataContext): void | NotReady | Steps {
  const { reply } = context;
  return replyToEachMember(context, (score) => (score === null ? reply.null() : reply.double(score)));
}

/** Replies with an array that has an element for each member in the arguments. The score of an absent one is null. */
export function replyToEachMember(
  context: DataContext,
  write: (score: number | null) => void,
): void | NotReady | Steps {
  const { args, reply } = context;
  const set = readSortedSet(context);
  if (set === notReady || set === undefined) return set;
  return eachPart(context, 2, (from, to): void | NotReady => {
    let isReady = true;
    if (from === 2) reply.array(args.count - 2);
    for (let i = from; i < to; i++) {
      const score = set === null ? null : set.scoreOf(args.string(i));
      if (score === notReady) isReady = false;
      else write(score === null ? null : scoreOf(score));
    }
    if (!isReady) return notReady;
  });
}

/** ZRANK key member [WITHSCORE], or ZREVRANK, which counts from the highest score. */
export function rank(name: string, isReversed: boolean): DataFunction {
  return (context): void | NotReady => {
    const { args, reply } = context;
    const withScore = args.count > 3;
    if (args.count > 4) return reply.error(wrongArity(name));
    if (withScore && !args.isWord(3, "WITHSCORE")) return reply.error(ERR_SYNTAX);
    const set = readSortedSet(context);
    if (set === notReady) return notReady;
    if (set === undefined) return;
    const member = args.string(2);
    const score = set === null ? null : set.scoreOf(member);
    if (score === notReady) return notReady;
    if (set === null || score === null) return withScore ? reply.nullArray() : reply.null();
    const before = set.countBefore(score + member);
    if (before === notReady) return notReady;
    if (withScore) reply.array(2);
    reply.integer(isReversed ? set.length - 1 - before : before);
    if (withScore) reply.double(scoreOf(score));
  };
}

/** ZCOUNT key min max, and ZLEXCOUNT. */
export function count(kind: RangeKind): DataFunction {
  return (context): void | NotReady => {
    const { args, reply } = context;
    const range = rangeOf(kind, args, 2, 3);
    if (typeof range === "string") return reply.error(range);
    const set = readSortedSet(context);
    if (set === notReady) return notReady;
    if (set === undefined) return;
    if (set === null) return reply.integer(0);
    const ranks = range(set);
    if (ranks === notReady) return notReady;
    reply.integer(Math.max(0, ranks.to - ranks.from));
  };
}

export const zscan = scanCommand({
  type: ValueType.sortedSet,
  namedRows: MEMBER_ROWS,
  shown: (score) => formatFloat(scoreOf(score)),
  partsOf: (element) => [memberOf(element), element],
  *whole({ reader }, value, count, found) {
    if (!isSmall(value.header)) {
      if (count > ELEMENTS_A_TURN) yield "long";
      return false;
    }
    const elements = yield* loaded(() => viewOf(reader, value).slice(0, value.header.length));
    found(elements.map(memberOf), elements);
    return true;
  },
});
