// Writes strings of more than 1 MiB. Their chunks go straight from the request's buffer into the batch. They are
// staged: logged ahead of the header that will name them. So a value of hundreds of MB is never in memory twice.
import type { ByteString } from "../../../../base/primitives/index";
import { loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Reader, Session, Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import {
  CHUNK_BYTES,
  ValueEncoding,
  changedHeader,
  chunkKey,
  patchesKey,
} from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import type { DataContext } from "../../table/data-context";
import { tellsEvents } from "../key-events";
import { Pace, STEP_BYTES } from "../pace";
import type { ValuePlace } from "../types/stored-value";
import { copyRows } from "../pages";
import { bytesIn } from "./string-chunks";
import { CHANGED_INLINE_MAX_BYTES } from "./string-edits";
import { chunkedHeader, elementsOf, putString } from "./string-values";

/**
 * APPEND and SETRANGE change the present incarnation if the argument is short, or much shorter than the string. All its
 * chunks then wait in the open batch. Otherwise they write a new incarnation, which can be staged: a batch of 40 MB would
 * hold up the event loop for half a second.
 */
const IN_PLACE_BYTES = 4 * 1024 * 1024;
const IN_PLACE_SHARE = 1 / 8;

/**
 * Replaces the key in argument 1 by the string in argument `value`, and then calls `done`. Only a string of more than 1 MiB has steps.
 * `isRead`: the command has read the old value anyway, so its rows are deleted at once.
 */
export function putArgument(
  context: DataContext,
  value: number,
  expiryMs: number,
  isRead: boolean,
  done: (context: DataContext) => void,
): void | NotReady | Steps {
  const { args, connection, session } = context;
  const database = session.database(connection.database);
  const isLong = args.length(value) > STEP_BYTES;
  const readsOld = isRead || (!isLong && replacesRows(session, database, args, 1, value));
  // Most puts need no text of their key.
  const key = readsOld || isLong || session.hasLocks || tellsEvents(context) ? args.string(1) : undefined;
  const header = readsOld ? session.header(database, key!) : null;
  if (header === notReady) return notReady;
  if (isLong) return putLongArgument(context, { database, key: key!, header }, value, expiryMs, done);
  if (key !== undefined && session.beforePut(database, key) === notReady) return notReady;
  putShortArgument(session, database, args, 1, value, expiryMs);
  if (header !== null) session.abandonElements(database, key!, header);
  done(context);
}

function* putLongArgument(
  context: DataContext,
  { database, key, header: old }: ValuePlace,
  value: number,
  expiryMs: number,
  done: (context: DataContext) => void,
): Steps {
  const { args, session } = context;
  yield "long";
  const header = chunkedHeader(session, args.length(value), expiryMs);
  yield* putChunks(
    session,
    elementsOf(database, key, header),
    args.buffer,
    args.start(value),
    args.end(value),
  );
  yield* loaded(() => session.beforePut(database, key));
  session.putHeader(database, key, header);
  if (old !== null) session.abandonElements(database, key, old);
  done(context);
}

/** Whether a put probably replaces a string in chunks. Left to the sweeper's search, the old chunks of busy keys would fill the disk. */
function replacesRows(
  session: Session,
  database: number,
  args: Arguments,
  key: number,
  value: number,
): boolean {
  const length = args.length(value);
  if (length <= CHANGED_INLINE_MAX_BYTES) return false;
  return length > CHUNK_BYTES || session.hadElements(database, args.buffer, args.start(key), args.end(key));
}

export function putShortArgument(
  session: Session,
  database: number,
  args: Arguments,
  key: number,
  value: number,
  expiryMs: number,
): void {
  const { buffer } = args;
  const keyEnd = args.end(key);
  putString(session, database, buffer, args.start(key), keyEnd, args.start(value), args.end(value), expiryMs);
}

/**
 * Stages the chunks of every argument of more than 1 MiB among the pairs of key and value in the arguments [from, to).
 * Returns their headers, by the key's place.
 */
export function* stageLongValues(
  session: Session,
  database: number,
  args: Arguments,
  { from, to }: { readonly from: number; readonly to: number },
): Steps<ReadonlyMap<number, ValueHeader>> {
  const headers = new Map<number, ValueHeader>();
  for (let i = from; i < to; i += 2) {
    if (args.length(i + 1) <= STEP_BYTES) continue;
    yield "long";
    const header = chunkedHeader(session, args.length(i + 1), 0);
    headers.set(i, header);
    const prefix = elementsOf(database, args.string(i), header);
    yield* putChunks(session, prefix, args.buffer, args.start(i + 1), args.end(i + 1));
  }
  return headers;
}

/**
 * Writes argument `value`, which has more than 1 MiB, into a string at `offset`. `header` is null for a new string. A
 * gap before `offset` becomes zeros, and the time to live stays. Returns the new length.
 */
export function* writeArgument(
  session: Session,
  database: number,
  key: ByteString,
  header: ValueHeader | null,
  offset: number,
  args: Arguments,
  value: number,
): Steps<number> {
  yield "long";
  const valueBytes = args.length(value);
  const length = Math.max(header === null ? 0 : header.length, offset + valueBytes);
  const isChunked = header !== null && header.encoding !== ValueEncoding.inline;
  const isPatched = header?.encoding === ValueEncoding.patched;
  const isInPlace = isChunked && valueBytes <= Math.max(IN_PLACE_BYTES, length * IN_PLACE_SHARE);
  const next = isChunked
    ? changedHeader(header, isInPlace ? { length } : { length, ...session.newVersion() })
    : chunkedHeader(session, length, header === null ? 0 : header.expiryMs);
  const step = isInPlace ? "pause" : "stage";
  const prefix = elementsOf(database, key, next);
  const old = { database, key, header };
  const first = Math.floor(offset / CHUNK_BYTES);
  const last = Math.floor((offset + valueBytes - 1) / CHUNK_BYTES);
  const pace = new Pace();

  // The first and the last chunk keep some old bytes. A change in place reads both before it writes anything.
  const end = offset + valueBytes;
  const before = yield* loaded(() => textIn(session, old, first * CHUNK_BYTES, offset));
  const after = yield* loaded(() => textIn(session, old, end, Math.min(length, (last + 1) * CHUNK_BYTES)));
  if (!isInPlace) yield* copyChunks(session, old, prefix, 0, first);
  for (let chunk = first; chunk <= last; chunk++) {
    const start = chunk * CHUNK_BYTES;
    const from = Math.max(offset, start);
    const to = Math.min(end, start + CHUNK_BYTES);
    const at = args.start(value) - offset;
    const bytes = args.buffer.toString("latin1", at + from, at + to);
    session.put(
      chunkKey(prefix, chunk),
      (chunk === first ? before : "") + bytes + (chunk === last ? after : ""),
    );
    if (isInPlace && isPatched) session.delete(patchesKey(prefix, chunk));
    if (pace.isSpent(CHUNK_BYTES)) yield step;
  }
  if (!isInPlace) yield* copyChunks(session, old, prefix, last + 1, Math.ceil(length / CHUNK_BYTES));
  yield* loaded(() => session.beforePut(database, key));
  if (!isInPlace || length !== header.length) session.putHeader(database, key, next);
  if (!isInPlace && header !== null) session.abandonElements(database, key, header);
  return length;
}

function textIn(reader: Reader, string: ValuePlace, from: number, to: number): ByteString | NotReady {
  const bytes = bytesIn(reader, string, from, to);
  return bytes === notReady ? notReady : bytes.toString("latin1");
}

/** Stages copies of the chunks [from, to) of a string under a prefix that no header names yet. */
function* copyChunks(
  session: Session,
  { database, key, header }: ValuePlace,
  target: ByteString,
  from: number,
  to: number,
): Steps {
  if (header === null || from >= to) return;
  if (header.encoding === ValueEncoding.inline) {
    if (from === 0 && header.length > 0) session.put(chunkKey(target, 0), header.rest);
    return;
  }
  const prefix = elementsOf(database, key, header);
  yield* copyRows(session, session, prefix, target, {
    lower: chunkKey(prefix, from),
    upper: chunkKey(prefix, to),
  });
  yield "stage";
}

/** Puts the bytes [from, to) of `source` as the chunks of a string that no header names yet. */
export function* putChunks(
  session: Session,
  prefix: ByteString,
  source: Buffer,
  from: number,
  to: number,
): Steps {
  const pace = new Pace();
  let chunk = 0;
  for (let at = from; at < to; at += CHUNK_BYTES) {
    session.put(chunkKey(prefix, chunk++), source.subarray(at, Math.min(to, at + CHUNK_BYTES)));
    if (pace.isSpent(CHUNK_BYTES)) yield "stage";
  }
}
