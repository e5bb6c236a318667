// HINCRBY and HINCRBYFLOAT. They compute like INCRBY and INCRBYFLOAT.
import type { ByteString } from "../../../../base/primitives/index";
import { notReady } from "../../../../database/kv/index";
import type { NotReady } from "../../../../database/kv/index";
import { ValueType } from "../../../../storage/engine/index";
import {
  ERR_HASH_VALUE_NOT_FLOAT,
  ERR_HASH_VALUE_NOT_INTEGER,
  ERR_INCREMENT_NOT_FINITE,
  ERR_INCREMENT_OVERFLOW,
  ERR_NOT_FINITE,
  ERR_NOT_FLOAT,
  ERR_NOT_INTEGER,
} from "../../errors";
import type { DataContext } from "../../table/data-context";
import { refusesNames } from "../collections/long-names";
import { NotificationClass, notify } from "../key-events";
import { placeToChange } from "../lookup";
import { integerOf, sumOf } from "../strings/counters";
import { LONG_DOUBLE_ZERO, formatLongDouble, longDoubleOf, sumOfLongDoubles } from "../strings/long-double";
import { convertIfBusy } from "../collections/busy-values";
import { changeValue } from "./hash-access";

/**
 * Replaces the value of the field by the result of `change`, which gets null for a missing field. It returns undefined if
 * it has replied with an error. Otherwise this returns the new value.
 */
function changeField(
  context: DataContext,
  event: string,
  change: (old: ByteString | null) => ByteString | undefined,
): ByteString | undefined | NotReady {
  const { args, session } = context;
  const hash = placeToChange(context, ValueType.hash);
  if (hash === notReady) return notReady;
  if (hash === undefined || refusesNames(context, 2, 2)) return undefined;

  const value = changeValue(session, hash, args.string(2), change);
  if (value === notReady || value === undefined) return value;
  convertIfBusy(context, hash, 1);
  notify(context, NotificationClass.hash, event, hash.key);
  return value;
}

export function hincrby(context: DataContext): void | NotReady {
  const { args, reply } = context;
  const amount = args.safeInteger(3) ?? args.bigInteger(3);
  if (amount === undefined) return reply.error(ERR_NOT_INTEGER);
  let sum: number | bigint | undefined;
  const outcome = changeField(context, "hincrby", (old) => {
    const value = old === null ? 0 : integerOf(old);
    sum = value === undefined ? undefined : sumOf(value, amount);
    if (sum === undefined)
      reply.error(value === undefined ? ERR_HASH_VALUE_NOT_INTEGER : ERR_INCREMENT_OVERFLOW);
    return sum?.toString();
  });
  if (outcome === notReady) return notReady;
  if (sum !== undefined) reply.integer(sum);
}

export function hincrbyfloat(context: DataContext): void | NotReady {
  const { args, reply } = context;
  const amount = longDoubleOf(args.string(3));
  if (amount === undefined) return reply.error(ERR_NOT_FLOAT);
  if (amount.infinite) return reply.error(ERR_INCREMENT_NOT_FINITE);
  const outcome = changeField(context, "hincrbyfloat", (old) => {
    const value = old === null ? LONG_DOUBLE_ZERO : longDoubleOf(old);
    const sum = value === undefined ? undefined : sumOfLongDoubles(value, amount);
    if (sum !== undefined && !sum.infinite) return formatLongDouble(sum);
    reply.error(value === undefined ? ERR_HASH_VALUE_NOT_FLOAT : ERR_NOT_FINITE);
    return undefined;
  });
  if (outcome === notReady) return notReady;
  if (outcome !== undefined) reply.bulk(outcome);
}
