// APPEND,  GETRANGE (also called SUBSTR) and SETRANGE. On a long string they touch only the chunks that they
// need.
import { loaded } from "../../../../kv/index";
import type { Steps } from "../../../../kv/index";
import { ValueType } from "../../../../storage/index";
import { ERR_NOT_INTEGER, ERR_OFFSET, ERR_STRING_TOO_LONG } from "../../errors";
import type { DataContext } from "../../table/data-context";
import { NotificationClass, notify } from "../key-events";
import { integerWithin } from "../integer-arguments";
import { lookUpOr, placeToChange } from "../lookup";
import { STEP_BYTES } from "../pace";
import { writeArgument } from "./long-strings";
import { replyWithString } from "./string-chunks";
import { putString, writeString } from "./string-values";

/** Whether a string of this size exceeds the limit (proto-max-bulk-len). */
function isTooLong({ server }: DataContext, bytes: number): boolean {
  return bytes > server.settings.maxBulkBytes;
}

export function* append(context: DataContext): Steps {
  const { args, reply, session } = context;
  const valueBytes = args.length(2);
  const place = yield* loaded(() => placeToChange(context, ValueType.string));
  if (place === undefined) return;
  const { database, key, header } = place;
  const offset = header === null ? 0 : header.length;
  if (isTooLong(context, offset + valueBytes)) return reply.error(ERR_STRING_TOO_LONG);
  if (valueBytes > STEP_BYTES) {
    yield* writeArgument(session, database, key, header, offset, args, 2);
  } else if (header === null) {
    putString(session, database, args.buffer, args.start(1), args.end(1), args.start(2), args.end(2), 0);
  } else if (valueBytes === 0) {
    // Redis counts this as a write, which aborts transactions that watch the key.
    session.putHeader(database, key, header);
  } else {
    yield* loaded(() => writeString(session, database, key, header, offset, args.string(2)));
  }
  notify(context, NotificationClass.string, "append", key);
  reply.integer(offset + valueBytes);
}

export function* setrange(context: DataContext): Steps {
  const { args, reply, session } = context;
  const offset = integerWithin(args, 2);
  if (offset === undefined) return reply.error(ERR_NOT_INTEGER);
  if (offset < 0) return reply.error(ERR_OFFSET);
  const valueBytes = args.length(3);
  const place = yield* loaded(() => placeToChange(context, ValueType.string));
  if (place === undefined) return;
  const { database, key, header } = place;
  if (valueBytes === 0) return reply.integer(header === null ? 0 : header.length);
  if (isTooLong(context, offset + valueBytes)) return reply.error(ERR_STRING_TOO_LONG);
  const length =
    valueBytes > STEP_BYTES
      ? yield* writeArgument(session, database, key, header, offset, args, 3)
      : yield* loaded(() => writeString(session, database, key, header, offset, args.string(3)));
  notify(context, NotificationClass.string, "setrange", key);
  reply.integer(length);
}

export function* getrange(context: DataContext): Steps {
  const { args, reader, reply } = context;
  const start = integerWithin(args, 2);
  const end = integerWithin(args, 3);
  if (start === undefined || end === undefined) return reply.error(ERR_NOT_INTEGER);
  const string = yield* loaded(() => lookUpOr(context, ValueType.string, (to) => to.bulk("")));
  if (string === undefined) return;
  const { from, to } = rangeOf(start, end, string.header.length);
  if (from === to) return reply.bulk("");
  yield* replyWithString(reader, reply, string, from, to);
}

/**
 * The bounds of GETRANGE as [from, to) within a string of `length` bytes. Both are inclusive, and count from the end if
 * negative.
 */
export function rangeOf(start: number, end: number, length: number): { from: number; to: number } {
  if (start < 0 && end < 0 && start > end) return { from: 0, to: 0 };
  const from = Math.max(0, start < 0 ? length + start : start);
  const to = Math.min(length, Math.max(0, end < 0 ? length + end : end) + 1);
  return from < to ? { from, to } : { from: 0, to: 0 };
}
