// LMPOP, ZMPOP and the blocking pops: they take elements from the first of several keys that exists.
import type { ByteString } from "../../../../base/primitives/index";
import { loaded } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import type { KeyWait } from "../../blocking/key-wait";
import type { Evaluation } from "../../table/command";
import type { DataContext } from "../../table/data-context";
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
): Evaluation<DataContext> {
  const sourcesOf = (args: Arguments): Sources | string => {
    const to = args.count - 1;
    const timeoutMs = timeoutOf(args, to);
    return typeof timeoutMs === "string" ? timeoutMs : { from: 1, to, timeoutMs };
  };
  return {
    *run(context) {
      const sources = sourcesOf(context.args);
      if (typeof sources === "string") return context.reply.error(sources);
      const value = yield* firstValue(context, kind, sources);
      if (value !== undefined) yield* loaded(() => kind.popOne(context, value, end));
    },
    popWait: (args) => waitOf(args, kind.type, sourcesOf(args)),
  };
}

/** LMPOP numkeys key [key …] end [COUNT count], and ZMPOP. The forms that wait begin with a timeout. */
export function multiPop<Value extends Editor, End extends string>(
  kind: Poppable<Value, End>,
  waits: boolean,
): Evaluation<DataContext> {
  const optionsOf = (args: Arguments): (Sources & { end: End; count: number }) | string => {
    const from = waits ? 3 : 2;
    const keys = args.bigInteger(from - 1);
    if (keys === undefined || keys < 1n) return ERR_KEY_COUNT;
    if (keys >= args.count - from) return ERR_SYNTAX;
    const to = from + Number(keys);
    const end = kind.ends.find((each) => args.isWord(to, each.toUpperCase()));
    if (end === undefined) return ERR_SYNTAX;
    const count = countOption(args, to + 1);
    if (typeof count === "string") return count;
    const timeoutMs = waits ? timeoutOf(args, 1) : undefined;
    return typeof timeoutMs === "string" ? timeoutMs : { from, to, timeoutMs, end, count };
  };
  return {
    *run(context) {
      const { args, reply } = context;
      const options = optionsOf(args);
      if (typeof options === "string") return reply.error(options);
      const value = yield* firstValue(context, kind, options);
      if (value === undefined) return;
      if (Math.min(options.count, value.length) > ELEMENTS_A_TURN) yield "long";
      reply.array(2);
      reply.bulk(value.key);
      yield* kind.popMany(context, value, options.end, options.count);
    },
    popWait: (args) => waitOf(args, kind.type, optionsOf(args)),
  };
}

function waitOf(args: Arguments, type: number, sources: Sources | string): KeyWait | undefined {
  if (typeof sources === "string" || sources.timeoutMs === undefined) return undefined;
  return { type, keys: wordsOf(args, sources.from, sources.to), timeoutMs: sources.timeoutMs };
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
  sources: Sources,
): Steps<Value | undefined> {
  for (let at = sources.from; at < sources.to; at++) {
    if (isPassedOver(context, at)) continue;
    if (isPauseDue(at)) yield "pause";
    if (yield* loaded(() => hasChangedType(context, at, kind.type))) continue;
    const value = yield* loaded(() => kind.open(context, at));
    if (value === undefined || value.exists) return value;
  }
  const wait = waitOf(context.args, kind.type, sources);
  if (wait === undefined || !awaitData(context, wait)) context.reply.nullArray();
  return undefined;
}
