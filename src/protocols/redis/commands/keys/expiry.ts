// EXPIRE, TTL and their variants, and PERSIST. The time to live is in the header row. A time in the past deletes the
// key.
import type { ByteString } from "../../../../base/primitives/index";
import { notReady } from "../../../../database/kv/index";
import type { NotReady } from "../../../../database/kv/index";
import { keyExpiryOf } from "../../../../storage/engine/index";
import { ERR_EXPIRE_GT_LT, ERR_EXPIRE_NX, unsupportedOption } from "../../errors";
import type { DataContext, DataFunction } from "../../table/data-context";
import { convertIfLongAndBusy } from "../collections/busy-values";
import { NotificationClass, notify } from "../key-events";
import { countLookup } from "../lookup";
import { putExpiry } from "../strings/string-edits";
import { definitionOf } from "../types/value-types";
import { expiryTime, permitted } from "./expiry-time";
import type { Conditions, TimeUnit } from "./expiry-time";

/** The options after the time, or the error to reply with. */
function conditionsOf(context: DataContext): Conditions | string {
  const { args } = context;
  const conditions = { onlyWithout: false, onlyWith: false, onlyLater: false, onlyEarlier: false };
  for (let i = 3; i < args.count; i++) {
    if (args.isWord(i, "NX")) conditions.onlyWithout = true;
    else if (args.isWord(i, "XX")) conditions.onlyWith = true;
    else if (args.isWord(i, "GT")) conditions.onlyLater = true;
    else if (args.isWord(i, "LT")) conditions.onlyEarlier = true;
    else return unsupportedOption(args.string(i));
  }
  const { onlyWithout, onlyWith, onlyLater, onlyEarlier } = conditions;
  if (onlyWithout && (onlyWith || onlyLater || onlyEarlier)) return ERR_EXPIRE_NX;
  if (onlyLater && onlyEarlier) return ERR_EXPIRE_GT_LT;
  return conditions;
}

export function expire(command: ByteString, { unitMs, isRelative }: TimeUnit): DataFunction {
  return (context): void | NotReady => {
    const { args, reply, session } = context;
    const conditions = args.count > 3 ? conditionsOf(context) : undefined;
    if (typeof conditions === "string") return reply.error(conditions);
    const expiryMs = expiryTime(args, 2, unitMs, isRelative ? session.nowMs : 0, command, false);
    if (typeof expiryMs === "string") return reply.error(expiryMs);
    const database = session.database(context.connection.database);
    const key = args.string(1);
    const header = session.header(database, key);
    if (header === notReady) return notReady;
    if (
      header === null ||
      (conditions !== undefined && !permitted(conditions, keyExpiryOf(header), expiryMs))
    ) {
      return reply.integer(0);
    }
    if (expiryMs <= session.nowMs) {
      session.removeHeader(database, key, header);
      notify(context, NotificationClass.generic, "del", key);
    } else {
      const value = { database, key, header };
      if (putExpiry(context, value, expiryMs) === notReady) return notReady;
      convertIfLongAndBusy(context, value, definitionOf(header).convertToRows);
      notify(context, NotificationClass.generic, "expire", key);
    }
    reply.integer(1);
  };
}

/** TTL and its variants. Seconds are rounded. */
export function ttl({ unitMs, isRelative }: TimeUnit): DataFunction {
  return (context): void | NotReady => {
    const { args, reader, reply } = context;
    const header = reader.header(reader.database(context.connection.database), args.string(1));
    if (header === notReady) return notReady;
    countLookup(context, header !== null);
    if (header === null) return reply.integer(-2);
    const expiryMs = keyExpiryOf(header);
    if (expiryMs === 0) return reply.integer(-1);
    const ms = isRelative ? expiryMs - reader.nowMs : expiryMs;
    reply.integer(unitMs === 1 ? ms : Math.floor((ms + 500) / unitMs));
  };
}

export function persist(context: DataContext): void | NotReady {
  const { args, reply, session } = context;
  const database = session.database(context.connection.database);
  const key = args.string(1);
  const header = session.header(database, key);
  if (header === notReady) return notReady;
  if (header === null || keyExpiryOf(header) === 0) return reply.integer(0);
  if (putExpiry(context, { database, key, header }, 0) === notReady) return notReady;
  notify(context, NotificationClass.generic, "persist", key);
  reply.integer(1);
}
