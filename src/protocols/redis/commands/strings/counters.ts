// INCR, DECR, INCRBY, DECRBY and INCRBYFLOAT. Integers have 64 bits. They are numbers while those are exact, and
// bigints beyond. INCRBYFLOAT computes like Redis, in long doubles.
import { bytesOf } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { notReady } from "../../../../database/kv/index";
import type { NotReady } from "../../../../database/kv/index";
import { INT64_MAX, INT64_MIN, bigIntegerOf, safeIntegerOf } from "../../../../formats/resp/index";
import { ValueType } from "../../../../storage/engine/index";
import {
  ERR_DECREMENT_OVERFLOW,
  ERR_INCREMENT_OVERFLOW,
  ERR_NOT_FINITE,
  ERR_NOT_FLOAT,
  ERR_NOT_INTEGER,
} from "../../errors";
import { useSteps } from "../../table/command";
import type { UseSteps } from "../../table/command";
import type { DataContext, DataEvaluation } from "../../table/data-context";
import { NotificationClass, notify, tellsEvents } from "../key-events";
import { isWrongType, placeToChange } from "../lookup";
import {
  LONG_DOUBLE_ZERO,
  TEXT_MAX_BYTES,
  formatLongDouble,
  longDoubleOf,
  sumOfLongDoubles,
} from "./long-double";
import { bytesIn } from "./string-chunks";
import { putText } from "./string-values";

/**
 * Parses a 64-bit integer as strictly as Redis does. Returns undefined if the text is none, and a number wherever that
 * is exact.
 */
export function integerOf(text: ByteString): number | bigint | undefined {
  const length = text.length;
  let at = 0;
  const negative = text.charCodeAt(0) === 0x2d;
  if (negative) at = 1;
  const first = text.charCodeAt(at) - 0x30;
  if (length - at > 15) return longIntegerOf(text);
  // A zero must stand alone, without a sign. For an empty text `first` is NaN, which fails every comparison.
  if (!(first >= 0 && first <= 9) || (first === 0 && length > 1)) return undefined;
  let value = first;
  for (at++; at < length; at++) {
    const digit = text.charCodeAt(at) - 0x30;
    if (digit < 0 || digit > 9) return undefined;
    value = value * 10 + digit;
  }
  return negative ? -value : value;
}

function longIntegerOf(text: ByteString): number | bigint | undefined {
  const bytes = bytesOf(text);
  return safeIntegerOf(bytes, 0, bytes.length) ?? bigIntegerOf(bytes, 0, bytes.length);
}

/** The 64-bit sum; undefined if it overflows. */
export function sumOf(a: number | bigint, b: number | bigint): number | bigint | undefined {
  if (typeof a === "number" && typeof b === "number") {
    const sum = a + b;
    if (Number.isSafeInteger(sum)) return sum;
  }
  const sum = BigInt(a) + BigInt(b);
  return sum < INT64_MIN || sum > INT64_MAX ? undefined : sum;
}

/** INCR and DECR. */
export function stepping(amount: 1 | -1): DataEvaluation {
  return { short: (context) => addShort(context, amount), run: (context) => add(context, amount) };
}

export const INCRBY: DataEvaluation = {
  short(context) {
    const amount = context.args.safeInteger(2);
    return amount === undefined ? useSteps : addShort(context, amount);
  },
  run(context): void | NotReady {
    const { args, reply } = context;
    const amount = args.safeInteger(2) ?? args.bigInteger(2);
    if (amount === undefined) return reply.error(ERR_NOT_INTEGER);
    return add(context, amount);
  },
};

export function decrby(context: DataContext): void | NotReady {
  const { args, reply } = context;
  const amount = args.safeInteger(2) ?? args.bigInteger(2);
  if (amount === undefined) return reply.error(ERR_NOT_INTEGER);
  if (amount === INT64_MIN) return reply.error(ERR_DECREMENT_OVERFLOW);
  return add(context, amount === 0 ? 0 : -amount);
}

/** Changes an existing counter within the safe integers. Creates no string: the new digits come from the reply. */
function addShort(context: DataContext, amount: number): void | NotReady | UseSteps {
  const { args, connection, reply, session } = context;
  const database = session.database(connection.database);
  if (!session.maySplice(database, args.buffer, args.start(1), args.end(1)) || tellsEvents(context))
    return useSteps;
  const row = session.headerOf(database, args.buffer, args.start(1), args.end(1));
  if (row === notReady) return notReady;
  if (row?.type !== ValueType.string) return useSteps;
  const { restStart: from, restEnd: to } = row;
  const value = safeIntegerOf(row.bytes, from, to);
  if (value === undefined || !Number.isSafeInteger(value + amount)) return useSteps;
  const start = reply.length + ":".length;
  reply.integer(value + amount);
  const end = reply.length - "\r\n".length;
  session.putSpliced(row, { length: end - start, from, to, source: reply.memory, start, end });
}

function add(context: DataContext, amount: number | bigint): void | NotReady {
  const { args, reply, session } = context;
  const database = session.database(context.connection.database);
  const key = args.string(1);
  const header = session.header(database, key);
  if (header === notReady) return notReady;
  if (isWrongType(context, header, ValueType.string)) return;
  // The `rest` of a string in chunks is empty, which is no number.
  const value = header === null ? 0 : integerOf(header.rest);
  if (value === undefined) return reply.error(ERR_NOT_INTEGER);
  const sum = sumOf(value, amount);
  if (sum === undefined) return reply.error(ERR_INCREMENT_OVERFLOW);
  putText(session, database, key, header, sum.toString());
  notify(context, NotificationClass.string, "incrby", key);
  reply.integer(sum);
}

export function incrbyfloat(context: DataContext): void | NotReady {
  const { args, reply, session } = context;
  const place = placeToChange(context, ValueType.string);
  if (place === notReady || place === undefined) return place;
  const { database, key, header } = place;
  if (header !== null && header.length > TEXT_MAX_BYTES) return reply.error(ERR_NOT_FLOAT);
  const old = header === null ? undefined : bytesIn(session, place, 0, header.length);
  if (old === notReady) return notReady;
  const value = old === undefined ? LONG_DOUBLE_ZERO : longDoubleOf(old.toString("latin1"));
  const amount = value === undefined ? undefined : longDoubleOf(args.string(2));
  if (value === undefined || amount === undefined) return reply.error(ERR_NOT_FLOAT);
  const sum = sumOfLongDoubles(value, amount);
  if (sum === undefined || sum.infinite) return reply.error(ERR_NOT_FINITE);
  const rest = formatLongDouble(sum);
  putText(session, database, key, header, rest);
  notify(context, NotificationClass.string, "incrbyfloat", key);
  reply.bulk(rest);
}
