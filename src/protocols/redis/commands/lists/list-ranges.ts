// Commands that read elements of a list: LRANGE, LINDEX and LPOS.
import { loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import type { Arguments, ReplyWriter } from "../../../../formats/resp/index";
import { ValueType } from "../../../../storage/engine/index";
import {
  ERR_COUNT_NEGATIVE,
  ERR_MAXLEN_NEGATIVE,
  ERR_NOT_INTEGER,
  ERR_NOT_NEGATABLE,
  ERR_RANK_ZERO,
  ERR_SYNTAX,
} from "../../errors";
import type { DataContext } from "../../table/data-context";
import { eachParts } from "../collections/counted-tree/leaf-parts";
import { replyWithPart } from "../collections/packed-elements";
import { integerWithin } from "../integer-arguments";
import { lookUp } from "../lookup";
import { COPIED_A_TURN } from "../pace";
import { writeReply } from "../nested-replies";
import { indexesOf, rangeWithin } from "./list-search";
import { viewOf } from "./list-view";
import type { ListView } from "./list-view";

/** The list in argument 1; null if there is none. Returns undefined after replying that the key holds another type. */
function viewedList(context: DataContext): ListView | null | undefined | NotReady {
  const list = lookUp(context, ValueType.list);
  return list === notReady || !list ? list : viewOf(context.reader, list);
}

/** LRANGE key start stop */
export function lrange(context: DataContext): void | NotReady | Steps {
  const { args, reply } = context;
  const first = integerWithin(args, 2);
  const last = integerWithin(args, 3);
  if (first === undefined || last === undefined) return reply.error(ERR_NOT_INTEGER);
  const list = viewedList(context);
  if (list === notReady) return notReady;
  if (list === undefined) return;
  if (list === null) return reply.array(0);
  const { from, to } = rangeWithin(list.length, first, last);
  return replyWithRange(reply, list, from, to);
}

function* replyWithRange(reply: ReplyWriter, list: ListView, from: number, to: number): Steps {
  if (to - from > COPIED_A_TURN) yield "long";
  reply.array(to - from);
  yield* eachParts(list, from, to, false, (parts) => {
    for (const part of parts) replyWithPart(reply, part);
  });
}

/** LINDEX key index */
export function lindex(context: DataContext): void | NotReady {
  const { args, reply } = context;
  const list = viewedList(context);
  if (list === notReady) return notReady;
  if (list === undefined) return;
  if (list === null) return reply.null();
  const index = integerWithin(args, 2);
  if (index === undefined) return reply.error(ERR_NOT_INTEGER);
  const at = index < 0 ? index + list.length : index;
  if (at < 0 || at >= list.length) return reply.null();
  const element = list.at(at);
  if (element === notReady) return notReady;
  reply.bulk(element);
}

interface PositionOptions {
  /** Matches to skip before the first one that counts. */
  readonly skipped: number;
  readonly isReversed: boolean;
  /** Undefined if the reply is a single index. */
  readonly count: number | undefined;
  /** How many elements are compared. */
  readonly maxCompared: number;
}

/** The options of LPOS, or the error to reply with. */
function positionOptionsOf(args: Arguments): PositionOptions | string {
  let rank = 1n;
  let count: number | undefined;
  let maxCompared = Infinity;
  for (let i = 3; i < args.count; i += 2) {
    if (i + 1 === args.count) return ERR_SYNTAX;
    const value = args.bigInteger(i + 1);
    if (args.isWord(i, "RANK")) {
      if (value === undefined) return ERR_NOT_INTEGER;
      if (value === -(2n ** 63n)) return ERR_NOT_NEGATABLE;
      if (value === 0n) return ERR_RANK_ZERO;
      rank = value;
    } else if (args.isWord(i, "COUNT")) {
      if (value === undefined || value < 0n) return ERR_COUNT_NEGATIVE;
      count = value === 0n ? Infinity : Number(value);
    } else if (args.isWord(i, "MAXLEN")) {
      if (value === undefined || value < 0n) return ERR_MAXLEN_NEGATIVE;
      maxCompared = value === 0n ? Infinity : Number(value);
    } else {
      return ERR_SYNTAX;
    }
  }
  const isReversed = rank < 0n;
  return { skipped: Number(isReversed ? -rank : rank) - 1, isReversed, count, maxCompared };
}

/** LPOS key element [RANK rank] [COUNT matches] [MAXLEN elements] */
export function* lpos(context: DataContext): Steps {
  const { args, reply } = context;
  const options = positionOptionsOf(args);
  if (typeof options === "string") return reply.error(options);
  const list = yield* loaded(() => viewedList(context));
  if (list === undefined) return;
  const { count, isReversed, skipped, maxCompared } = options;
  let found: readonly number[] = [];
  if (list !== null) {
    if (Math.min(list.length, maxCompared) > COPIED_A_TURN) yield "long";
    found = yield* indexesOf(list, args.string(2), { limit: count ?? 1, isReversed, skipped, maxCompared });
  }
  if (count !== undefined) {
    writeReply(reply, found);
  } else if (found.length > 0) {
    reply.integer(found[0]!);
  } else {
    reply.null();
  }
}
