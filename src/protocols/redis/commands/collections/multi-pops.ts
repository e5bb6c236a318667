// LMPOP, ZMPOP and the blocking pops: they take elements from the first of several keys that exists.
import type { ByteString } from "../../../../base/primitives/index";
import { loaded } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import type { DataContext, DataFunction } from "../../table/data-context";
import { ERR_COUNT_ZERO, ERR_KEY_COUNT, ERR_SYNTAX } from "../../errors";
import { awaitData, hasChangedType, isPassedOver, timeoutOf } from "../blocking";
import { isPauseDue, wordsOf } from "../many-arguments";
import { ELEMENTS_A_TURN } from "../pace";

interface Editor {
  readonly key: ByteString;
  readonly exists: boolean;
  readonly length: number;
}

/** How elements are taken from a type with two ends. */
export interface Poppable<Value extends Editor, End extends string> {
  readonly type: number;
  /** In upper case, these are the words that name them in commands. */
  readonly ends: readonly End[];
  /** Returns undefined after replying that the key holds another type. */
  open(context: DataContext, keyAt: number): Value | undefined | NotReady;
  /** Removes one element, and replies with the key and the element. */
  popOne(context: DataContext, value: Value, end: End): void | NotReady;
  /** Removes up to `count` elements, and replies with an array of them. */
  popMany(context: DataContext, value: Value, end: End, count: number): Steps;
}

/** The keys in the arguments [from, to). Without a timeout, the command does not wait for them. */
interface Sources {
  readonly from: number;
  readonly to: number;
  readonly timeoutMs: number | undefined;
}

/** BLPOP key [key …] timeout, BZPOPMIN and their mirror images. */
export function blockingPop<Value extends Editor, End extends string>(
  kind: Poppable<Value, End>,
  end: End,
): DataFunction {
  return function* (context) {
    const { args, reply } = context;
    const to = args.count - 1;
    const timeoutMs = timeoutOf(args, to);
    if (typeof timeoutMs === "string") return reply.error(timeoutMs);
    const value = yield* firstValue(context, kind, { from: 1, to, timeoutMs });
    if (value !== undefined) yield* loaded(() => kind.popOne(context, value, end));
  };
}

/** LMPOP numkeys key [key …] end [COUNT count], and ZMPOP. The forms that wait begin with a timeout. */
export function multiPop<Value extends Editor, End extends string>(
  kind: Poppable<Value, End>,
  waits: boolean,
): DataFunction {
  return function* (context) {
    const { args, reply } = context;
    const from = waits ? 3 : 2;
    const keys = args.bigInteger(from - 1);
    if (keys === undefined || keys < 1n) return reply.error(ERR_KEY_COUNT);
    if (keys >= args.count - from) return reply.error(ERR_SYNTAX);
    const to = from + Number(keys);
    const end = kind.ends.find((each) => args.isWord(to, each.toUpperCase()));
    if (end === undefined) return reply.error(ERR_SYNTAX);
    const count = countOption(args, to + 1);
    if (typeof count === "string") return reply.error(count);
    const timeoutMs = waits ? timeoutOf(args, 1) : undefined;
    if (typeof timeoutMs === "string") return reply.error(timeoutMs);

    const value = yield* firstValue(context, kind, { from, to, timeoutMs });
    if (value === undefined) return;
    if (Math.min(count, value.length) > ELEMENTS_A_TURN) yield "long";
    reply.array(2);
    reply.bulk(value.key);
    yield* kind.popMany(context, value, end, count);
  };
}

/** Parses "[COUNT count]", which ends the command. Returns the error if it is wrong. */
function countOption(args: Arguments, at: number): number | string {
  if (at === args.count) return 1;
  if (!args.isWord(at, "COUNT") || at + 1 === args.count) return ERR_SYNTAX;
  const count = args.bigInteger(at + 1);
  if (count === undefined || count < 1n) return ERR_COUNT_ZERO;
  return at + 2 < args.count ? ERR_SYNTAX : Number(count);
}

/** The first value that exists. Returns undefined if the command has replied, or has begun to wait. */
function* firstValue<Value extends Editor>(
  context: DataContext,
  kind: Pick<Poppable<Value, never>, "type" | "open">,
  { from, to, timeoutMs }: Sources,
): Steps<Value | undefined> {
  for (let at = from; at < to; at++) {
    if (isPassedOver(context, at)) continue;
    if (isPauseDue(at)) yield "pause";
    if (yield* loaded(() => hasChangedType(context, at, kind.type))) continue;
    const value = yield* loaded(() => kind.open(context, at));
    if (value === undefined || value.exists) return value;
  }
  const waits =
    timeoutMs !== undefined &&
    awaitData(context, { type: kind.type, keys: wordsOf(context.args, from, to), timeoutMs });
  if (!waits) context.reply.nullArray();
  return undefined;
}
