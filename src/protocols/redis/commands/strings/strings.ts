// GET, MGET, SET, and the variants of SET for conditions and for times to live. A SET without conditions
// reads nothing, because it replaces any old value.
import { loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Reader, Steps } from "../../../../database/kv/index";
import type { ReplyWriter } from "../../../../formats/resp/index";
import { ValueEncoding, ValueType, keyExpiryOf } from "../../../../storage/engine/index";
import { ERR_SYNTAX } from "../../errors";
import { useSteps } from "../../table/command";
import type { UseSteps } from "../../table/command";
import type { DataContext, DataFunction } from "../../table/data-context";
import { NotificationClass, notify, tellsEvents } from "../key-events";
import { expiryTime } from "../keys/expiry-time";
import { areHeadersReady, countLookup, isWrongType, lookUpOr, placeToChange } from "../lookup";
import { ELEMENTS_A_TURN, Pace, STEP_BYTES } from "../pace";
import type { StoredValue } from "../types/stored-value";
import { meets } from "./comparisons";
import { putArgument } from "./long-strings";
import { LONG_STRING_BYTES, partsOf, replyWithString } from "./string-chunks";
import { expiryOf, stringOptionsOf } from "./string-options";
import type { StringOptions } from "./string-options";

/** The headers of this many keys are read together. */
export const KEYS_AT_ONCE = 64;
/** The cost of putting a key and a short value in MSET, expressed in bytes of copying. */
export const PAIR_BYTES = 1024;
/** Shorter replies gain more from sharing a system call. */
const LARGE_REPLY_BYTES = 12 * 1024;
const LINE_BREAK = Buffer.from("\r\n", "latin1");
/** The longest frame of a bulk string: "$536870912" and two line ends. */
const BULK_FRAME_BYTES = 14;

// ── GET, MGET ───────────────────────────────────────────────────────────────────────────────────────────────────────

/** GET of a string up to 1 MiB. It creates no text of the value. */
export function getShort(context: DataContext): void | NotReady | UseSteps {
  const { args, connection, reply, session } = context;
  const database = session.database(connection.database);
  const header = session.headerOf(database, args.buffer, args.start(1), args.end(1));
  if (header === notReady) return notReady;
  if (header === null) {
    reply.null();
  } else if (!isWrongType(context, header, ValueType.string)) {
    if (header.encoding !== ValueEncoding.inline) {
      if (header.length > LONG_STRING_BYTES) return useSteps;
      const parts = partsOf(session, { database, key: args.string(1), header }, 0, header.length);
      if (parts === notReady) return notReady;
      replyWithLarge(context, parts);
    } else {
      const { segment, restStart, restEnd } = header;
      if (restEnd - restStart < LARGE_REPLY_BYTES) reply.bulkViewed(segment, restStart, restEnd);
      else replyWithLarge(context, [segment.bytes.subarray(restStart, restEnd)]);
    }
  }
  countLookup(context, header !== null);
}

/** If nothing can hold the reply back, the kernel copies it straight from the hot rows. The command must not fail or start again afterwards. */
function replyWithLarge({ connection, reply }: DataContext, chunks: readonly Buffer[]): void {
  const length = chunks.reduce((sum, chunk) => sum + chunk.length, 0);
  const head = Buffer.from(`$${length}\r\n`, "latin1");
  const parts = [head, ...chunks, LINE_BREAK];
  if (length >= LARGE_REPLY_BYTES && connection.sendsDirectly(parts)) return;
  reply.makeRoom(head.length + length + LINE_BREAK.length);
  for (const part of parts) reply.bytesFrom(part, 0, part.length);
}

/** GET, and GETEX without options. */
export function* get(context: DataContext): Steps {
  const string = yield* loaded(() => lookUpOr(context, ValueType.string, (to) => to.null()));
  if (string === undefined) return;
  yield* replyWithString(context.reader, context.reply, string, 0, string.header.length);
}

/** MGET of short strings whose headers are in memory. It creates no text of a key or a value. */
export function mgetShort(context: DataContext): void | UseSteps {
  const { args, connection, reply, server, session } = context;
  if (args.count > ELEMENTS_A_TURN || tellsEvents(context)) return useSteps;
  const database = session.database(connection.database);
  const mark = reply.length;
  let misses = 0;
  reply.array(args.count - 1);
  for (let i = 1; i < args.count; i++) {
    const header = session.headerOf(database, args.buffer, args.start(i), args.end(i));
    if (header === null) misses++;
    if (header === null || (header !== notReady && header.type !== ValueType.string)) reply.null();
    else if (
      header !== notReady &&
      header.encoding === ValueEncoding.inline &&
      reply.length - mark < STEP_BYTES
    )
      reply.bulkViewed(header.segment, header.restStart, header.restEnd);
    else {
      reply.rollback(mark);
      return useSteps;
    }
  }
  server.statistics.keyspaceMissesTotal += misses;
  server.statistics.keyspaceHitsTotal += args.count - 1 - misses;
}

export function* mget(context: DataContext): Steps {
  const { args, connection, reader, reply } = context;
  const database = reader.database(connection.database);
  const pace = new Pace();
  reply.array(args.count - 1);
  for (let from = 1; from < args.count; from += KEYS_AT_ONCE) {
    const to = Math.min(args.count, from + KEYS_AT_ONCE);
    yield* loaded(() => areHeadersReady(context, database, from, to) || notReady);
    for (let i = from; i < to; i++) {
      const key = args.string(i);
      let header = reader.header(database, key);
      if (header === notReady) header = yield* loaded(() => reader.header(database, key));
      countLookup(context, header !== null, i);
      if (header === null || header.type !== ValueType.string) reply.null();
      else if (header.encoding === ValueEncoding.inline) reply.bulk(header.rest);
      else yield* replyWithString(reader, reply, { database, key, header }, 0, header.length);
      if (pace.isSpent(PAIR_BYTES + (header?.length ?? 0))) yield "pause";
    }
  }
}

// ── SET and its variants ────────────────────────────────────────────────────────────────────────────────────────────

const PLAIN_SET = {
  keepsExpiry: false,
  onlyIfAbsent: false,
  onlyIfPresent: false,
  wantsOld: false,
  comparison: undefined,
  expectedAt: 0,
  timeAt: 0,
} as const;

type Conditions = Pick<StringOptions, keyof typeof PLAIN_SET>;

function replyOk(context: DataContext): void {
  tellSet(context, 1);
  context.reply.ok();
}

function replyOkWithTime(context: DataContext): void {
  tellSet(context, 1, true);
  context.reply.ok();
}

export function set(context: DataContext): void | NotReady | Steps {
  const { args, reply } = context;
  if (args.count === 3) return putArgument(context, 2, 0, false, replyOk);
  const options = stringOptionsOf(args, 3, "set");
  if (options === undefined) return reply.error(ERR_SYNTAX);
  const expiryMs = expiryOf(context, options, "set");
  if (typeof expiryMs === "string") return reply.error(expiryMs);
  return options.wantsOld || options.expectedAt > 0
    ? readAndSet(context, options, expiryMs)
    : setIf(context, options, expiryMs);
}

/** Replies unless the client has got the old value. */
function setIf(context: DataContext, conditions: Conditions, expiryMs: number): void | NotReady | Steps {
  const { args, connection, reply, session } = context;
  const { expectedAt, keepsExpiry, onlyIfAbsent, onlyIfPresent, timeAt, wantsOld } = conditions;
  const readsOld = wantsOld || keepsExpiry || onlyIfAbsent || onlyIfPresent || expectedAt > 0;
  const old = readsOld
    ? session.headerOf(session.database(connection.database), args.buffer, args.start(1), args.end(1))
    : null;
  if (old === notReady) return notReady;
  if (old === null ? onlyIfPresent : onlyIfAbsent) return wantsOld ? undefined : reply.null();
  const done = wantsOld
    ? (): void => tellSet(context, 1, timeAt > 0)
    : timeAt > 0
      ? replyOkWithTime
      : replyOk;
  return putArgument(
    context,
    2,
    old !== null && keepsExpiry ? keyExpiryOf(old) : expiryMs,
    old !== null,
    done,
  );
}

/** The old value is compared or returned first, which may take several turns. */
function* readAndSet(context: DataContext, conditions: Conditions, expiryMs: number): Steps {
  const { reply, session } = context;
  const { comparison, expectedAt, wantsOld } = conditions;
  const place = yield* loaded(() => placeToChange(context, ValueType.string));
  if (place === undefined) return;
  const { header } = place;
  const isMet =
    comparison === undefined ||
    (header === null
      ? !comparison.wantsEqual
      : yield* meets(context, { ...place, header }, comparison, expectedAt));
  if (typeof isMet === "string") return reply.error(isMet);
  if (wantsOld) {
    if (header === null) reply.null();
    else yield* replyWithOld(session, reply, { ...place, header });
    countLookup(context, header !== null);
  } else if (!isMet) reply.null();
  if (isMet) yield* (yield* loaded(() => setIf(context, conditions, expiryMs))) ?? [];
}

/**
 * Replies with a string that the command is about to replace. This reply is not sent in parts: it must wait until the
 * write has committed.
 */
export function* replyWithOld(reader: Reader, reply: ReplyWriter, string: StoredValue): Steps {
  const { length } = string.header;
  if (length > LONG_STRING_BYTES) {
    yield "long";
    reply.makeRoom(length + BULK_FRAME_BYTES);
  }
  yield* replyWithString(reader, reply, string, 0, length);
}

/** Publishes the events of a SET of the key in argument `keyAt`. */
export function tellSet(context: DataContext, keyAt: number, hasTime = false): void {
  if (!tellsEvents(context)) return;
  const key = context.args.string(keyAt);
  notify(context, NotificationClass.string, "set", key);
  if (hasTime) notify(context, NotificationClass.generic, "expire", key);
}

function replyOne(context: DataContext): void {
  tellSet(context, 1);
  context.reply.integer(1);
}

export function setnx(context: DataContext): void | NotReady | Steps {
  const { args, connection, reply, session } = context;
  const old = session.headerOf(
    session.database(connection.database),
    args.buffer,
    args.start(1),
    args.end(1),
  );
  if (old === notReady) return notReady;
  return old === null ? putArgument(context, 2, 0, false, replyOne) : reply.integer(0);
}

/** SETEX and PSETEX. */
export function setWithTime(command: string, unitMs: number): DataFunction {
  return (context) => {
    const { args, reply, session } = context;
    const expiryMs = expiryTime(args, 2, unitMs, session.nowMs, command, true);
    return typeof expiryMs === "string"
      ? reply.error(expiryMs)
      : putArgument(context, 3, expiryMs, false, replyOkWithTime);
  };
}

export function getset(context: DataContext): Steps {
  return readAndSet(context, { ...PLAIN_SET, wantsOld: true }, 0);
}
