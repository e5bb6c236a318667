// APPEND,  GETRANGE (also called SUBSTR) and SETRANGE. On a long string they touch only the chunks that they
// need.
import type { ByteString } from "../../../../base/primitives/index";
import { notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import { ValueType } from "../../../../storage/engine/index";
import { ERR_NOT_INTEGER, ERR_OFFSET, ERR_STRING_TOO_LONG } from "../../errors";
import type { DataContext } from "../../table/data-context";
import { NotificationClass, notify } from "../key-events";
import { integerWithin } from "../integer-arguments";
import { lookUpOr, placeToChange } from "../lookup";
import { STEP_BYTES } from "../pace";
import type { ValuePlace } from "../types/stored-value";
import { writeArgument } from "./long-strings";
import { replyWithString } from "./string-chunks";
import { editString, putExpiry } from "./string-edits";
import { putString } from "./string-values";

/** Whether a string of this size exceeds the limit (proto-max-bulk-len). */
function isTooLong({ server }: DataContext, bytes: number): boolean {
  return bytes > server.settings.maxBulkBytes;
}

export function append(context: DataContext): void | NotReady | Steps {
  const { args, reply, session } = context;
  const place = placeToChange(context, ValueType.string);
  if (place === notReady || place === undefined) return place;
  const { database, key, header } = place;
  const length = (header === null ? 0 : header.length) + args.length(2);
  if (isTooLong(context, length)) return reply.error(ERR_STRING_TOO_LONG);
  if (header === null && length <= STEP_BYTES) {
    putString(session, database, args.buffer, args.start(1), args.end(1), args.start(2), args.end(2), 0);
  } else if (header !== null && args.length(2) === 0) {
    // Redis counts this as a write, which aborts transactions that watch the key.
    if (putExpiry(context, { database, key, header }, header.expiryMs) === notReady) return notReady;
  } else return write(context, place, length - args.length(2), "append");
  answer(context, key, "append", length);
}

export function setrange(context: DataContext): void | NotReady | Steps {
  const { args, reply } = context;
  const offset = integerWithin(args, 2);
  if (offset === undefined) return reply.error(ERR_NOT_INTEGER);
  if (offset < 0) return reply.error(ERR_OFFSET);
  const place = placeToChange(context, ValueType.string);
  if (place === notReady || place === undefined) return place;
  if (args.length(3) === 0) return reply.integer(place.header === null ? 0 : place.header.length);
  if (isTooLong(context, offset + args.length(3))) return reply.error(ERR_STRING_TOO_LONG);
  return write(context, place, offset, "setrange");
}

/** Writes the last argument into a string at `offset`, and replies. */
function write(
  context: DataContext,
  place: ValuePlace,
  offset: number,
  event: string,
): void | NotReady | Steps {
  const { args, session } = context;
  const { database, key, header } = place;
  const at = args.count - 1;
  if (args.length(at) > STEP_BYTES) {
    return (function* (): Steps {
      answer(context, key, event, yield* writeArgument(session, database, key, header, offset, args, at));
    })();
  }
  const next = editString(context, place, [
    { offset, bytes: args.buffer.subarray(args.start(at), args.end(at)) },
  ]);
  return next === notReady ? notReady : answer(context, key, event, next.length);
}

function answer(context: DataContext, key: ByteString, event: string, length: number): void {
  notify(context, NotificationClass.string, event, key);
  context.reply.integer(length);
}

export function getrange(context: DataContext): void | NotReady | Steps {
  const { args, reader, reply } = context;
  const start = integerWithin(args, 2);
  const end = integerWithin(args, 3);
  if (start === undefined || end === undefined) return reply.error(ERR_NOT_INTEGER);
  const string = lookUpOr(context, ValueType.string, (to) => to.bulk(""));
  if (string === notReady || string === undefined) return string;
  const { from, to } = rangeOf(start, end, string.header.length);
  return replyWithString(reader, reply, string, from, to);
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
