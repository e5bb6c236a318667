// INCREX: an increment with bounds and a time to live. It replies with the new value, and with the increment that it has applied.
import type { ByteString } from "../../../../base/primitives/index";
import { loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import { INT64_MAX, INT64_MIN } from "../../../../formats/resp/index";
import type { Arguments, ReplyWriter } from "../../../../formats/resp/index";
import { ValueType } from "../../../../storage/engine/index";
import { ERR_SYNTAX } from "../../errors";
import type { DataContext } from "../../table/data-context";
import { NotificationClass, notify } from "../key-events";
import { TIME_UNITS, expiryTime } from "../keys/expiry-time";
import { placeToChange } from "../lookup";
import { integerOf } from "./counters";
import {
  LONG_DOUBLE_MAX,
  TEXT_MAX_BYTES,
  formatLongDouble,
  isBelow,
  longDoubleOf,
  negated,
  sumOfLongDoubles,
} from "./long-double";
import type { LongDouble } from "./long-double";
import { bytesIn } from "./string-chunks";
import { putText } from "./string-values";

/** Integers of 64 bits, or long doubles. A sum or difference may lie beyond `lowest` and `highest`. */
interface Arithmetic<Value> {
  readonly event: string;
  /** Ends the error for a text that `parse` refuses. */
  readonly isNot: string;
  readonly tooFar: string;
  readonly lowest: Value;
  readonly highest: Value;
  parse(text: ByteString): Value | undefined;
  sum(one: Value, other: Value): Value;
  negated(value: Value): Value;
  isBelow(one: Value, other: Value): boolean;
  text(value: Value): ByteString;
  reply(to: ReplyWriter, value: Value): void;
}

const INTEGERS: Arithmetic<bigint> = {
  event: "incrby",
  isNot: "an integer or out of range",
  tooFar: "ERR applied increment would overflow",
  lowest: INT64_MIN,
  highest: INT64_MAX,
  parse(text) {
    const value = integerOf(text);
    return value === undefined ? undefined : BigInt(value);
  },
  sum: (one, other) => one + other,
  negated: (value) => -value,
  isBelow: (one, other) => one < other,
  text: String,
  reply: (to, value) => to.integer(value),
};

const FLOATS: Arithmetic<LongDouble> = {
  event: "incrbyfloat",
  isNot: "a valid float",
  tooFar: "ERR applied increment would be Infinity",
  lowest: negated(LONG_DOUBLE_MAX),
  highest: LONG_DOUBLE_MAX,
  parse: longDoubleOf,
  // At most one of them is infinite.
  sum: (one, other) => sumOfLongDoubles(one, other)!,
  negated,
  isBelow,
  text: formatLongDouble,
  reply: (to, value) =>
    to.protocol === 3 ? to.raw(`,${formatLongDouble(value)}\r\n`) : to.bulk(formatLongDouble(value)),
};

/** Each option fills one place, and no place is filled twice. */
const PLACES = {
  BYINT: "amount",
  BYFLOAT: "amount",
  LBOUND: "lower",
  UBOUND: "upper",
  EX: "time",
  PX: "time",
  EXAT: "time",
  PXAT: "time",
  PERSIST: "time",
  SATURATE: "saturates",
  ENX: "keepsTime",
} as const;

type Word = keyof typeof PLACES;
/** `at` is the position of the option's value. */
type Options = Partial<Record<(typeof PLACES)[Word], { readonly word: Word; readonly at: number }>>;

const WORDS = Object.keys(PLACES) as readonly Word[];

/** Undefined for a syntax error. */
function optionsOf(args: Arguments): Options | undefined {
  const options: Options = {};
  for (let at = 2; at < args.count; at++) {
    const word = WORDS.find((each) => args.isWord(at, each));
    if (word === undefined || options[PLACES[word]] !== undefined) return undefined;
    const hasValue = word !== "PERSIST" && word !== "SATURATE" && word !== "ENX";
    if (hasValue && ++at === args.count) return undefined;
    options[PLACES[word]] = { word, at };
  }
  return options.keepsTime !== undefined && options.time?.word === "PERSIST" ? undefined : options;
}

/** INCREX key [BYFLOAT amount | BYINT amount] [SATURATE] [LBOUND lower] [UBOUND upper] [EX … | PERSIST] [ENX] */
export function increx(context: DataContext): void | Steps {
  const options = optionsOf(context.args);
  if (options === undefined) return context.reply.error(ERR_SYNTAX);
  return options.amount?.word === "BYFLOAT" ? add(context, options, FLOATS) : add(context, options, INTEGERS);
}

function notNumber(name: string, { isNot }: Pick<Arithmetic<unknown>, "isNot">): string {
  return `ERR ${name} is not ${isNot}`;
}

function isBeyond<Value>(
  math: Arithmetic<Value>,
  value: Value,
  lower = math.lowest,
  upper = math.highest,
): boolean {
  return math.isBelow(value, lower) || math.isBelow(upper, value);
}

interface Terms<Value> {
  readonly amount: Value;
  readonly lower: Value;
  readonly upper: Value;
  /** 0 for PERSIST. Undefined if the time to live stays. */
  readonly expiryMs: number | undefined;
}

/** The values of the options, or the error to reply with. */
function termsOf<Value>(
  { args, session }: DataContext,
  options: Options,
  math: Arithmetic<Value>,
): Terms<Value> | string {
  const parsed = (at: number): Value | undefined =>
    args.length(at) > TEXT_MAX_BYTES ? undefined : math.parse(args.string(at));
  const amount = options.amount === undefined ? math.parse("1") : parsed(options.amount.at);
  if (amount === undefined) return notNumber("Increment", math);
  if (isBeyond(math, amount)) return "ERR BYFLOAT increment cannot be Infinity";
  const lower = options.lower === undefined ? math.lowest : parsed(options.lower.at);
  if (lower === undefined) return notNumber("LBOUND", math);
  const upper = options.upper === undefined ? math.highest : parsed(options.upper.at);
  if (upper === undefined) return notNumber("UBOUND", math);
  if (math.isBelow(upper, lower)) return "ERR LBOUND can't be greater than UBOUND";
  const { time, keepsTime } = options;
  if (time === undefined && keepsTime !== undefined) return "ERR ENX flag requires an expiration";
  if (time === undefined || time.word === "PERSIST") return { amount, lower, upper, expiryMs: time && 0 };
  const { unitMs, isRelative } = TIME_UNITS[time.word as keyof typeof TIME_UNITS];
  const expiryMs = expiryTime(args, time.at, unitMs, isRelative ? session.nowMs : 0, "increx", true);
  return typeof expiryMs === "string" ? expiryMs : { amount, lower, upper, expiryMs };
}

function* add<Value>(context: DataContext, options: Options, math: Arithmetic<Value>): Steps {
  const { reply, session } = context;
  const terms = termsOf(context, options, math);
  if (typeof terms === "string") return reply.error(terms);
  const place = yield* loaded(() => placeToChange(context, ValueType.string));
  if (place === undefined) return;
  const { database, key, header } = place;
  if (header !== null && header.length > TEXT_MAX_BYTES) return reply.error(notNumber("value", math));
  const old = math.parse(
    header === null
      ? "0"
      : (yield* loaded(() => bytesIn(session, place, 0, header.length))).toString("latin1"),
  );
  if (old === undefined) return reply.error(notNumber("value", math));
  if (isBeyond(math, old)) return reply.error("ERR value cannot be Infinity");
  const answer = (value: Value): void => {
    reply.array(2);
    math.reply(reply, value);
    math.reply(reply, math.sum(value, math.negated(old)));
  };

  let sum = math.sum(old, terms.amount);
  if (isBeyond(math, sum) || isBeyond(math, sum, terms.lower, terms.upper)) {
    if (options.saturates === undefined) return answer(old);
    sum = math.isBelow(sum, terms.lower) ? terms.lower : math.isBelow(terms.upper, sum) ? terms.upper : sum;
  }
  if (isBeyond(math, math.sum(sum, math.negated(old)))) return reply.error(math.tooFar);
  answer(sum);

  const oldExpiryMs = header?.expiryMs ?? 0;
  const expiryMs = options.keepsTime !== undefined && oldExpiryMs !== 0 ? undefined : terms.expiryMs;
  if (expiryMs !== undefined && expiryMs !== 0 && expiryMs <= session.nowMs) {
    if (header === null) return;
    session.removeHeader(database, key, header);
    return notify(context, NotificationClass.generic, "del", key);
  }
  putText(session, database, key, header, math.text(sum), expiryMs);
  notify(context, NotificationClass.string, math.event, key);
  if (expiryMs !== undefined && (expiryMs !== 0 || oldExpiryMs !== 0))
    notify(context, NotificationClass.generic, expiryMs === 0 ? "persist" : "expire", key);
}
