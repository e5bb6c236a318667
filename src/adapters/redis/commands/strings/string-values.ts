// How strings are stored. Up to 64 KiB are inline in the header row. A longer string lies in chunks of 64 KiB, in rows
// of their own: chunk n has the key "element prefix ‖ n (u32)".
//
// A chunk may be short or absent. The missing bytes are zeros. So padding costs nothing, and a change writes only the
// chunks that it touches. Example: a string of 150,000 bytes after SETRANGE key 400000 "x":
//
//   header         length 400,001
//   chunks 0, 1    65,536 bytes each
//   chunk 2        18,928 bytes; the others are zeros
//   chunks 3–5     absent: all zeros
//   chunk 6        6,784 zeros and "x"
//
// The command has written only chunk 6 and the header.
//
// Long values are processed chunk by chunk, because V8 has no strings of 512 MiB.
import type { ByteString } from "../../../../base/index";
import { notReady } from "../../../../kv/index";
import type { NotReady, Reader, Session } from "../../../../kv/index";
import {
  ELEMENT_KEY_PREFIX_BYTES,
  INLINE_STRING_MAX_BYTES,
  VERSION_BYTES,
  ValueEncoding,
  ValueType,
  elementPrefix,
  getU32String,
  u32String,
  versionBytes,
} from "../../../../storage/index";
import type { ValueHeader } from "../../../../storage/index";
import { nextHeader } from "../types/stored-value";
import type { ValuePlace } from "../types/stored-value";

/**
 * **Never change this.** It is part of the format on disk: with another size, the long strings that are already stored
 * would become unreadable. The length from which strings are stored in chunks is INLINE_STRING_MAX_BYTES.
 */
export const CHUNK_BYTES = 64 * 1024;
/** The limits of one read of a long command. */
export const CHUNK_PAGE = { maxRows: 64, maxBytes: 1024 * 1024 } as const;

export const ZEROS = "\0".repeat(CHUNK_BYTES);

/** The prefix that `elementsOf` has returned last. Many commands in a row often use the same collection. */
const last = { database: -1, key: "", versionMs: 0, versionCounter: 0, prefix: "" };

/** The prefix of all row keys of a value. */
export function elementsOf(
  database: number,
  key: ByteString,
  { versionMs, versionCounter }: Pick<ValueHeader, "versionMs" | "versionCounter">,
): ByteString {
  const isLast =
    versionMs === last.versionMs &&
    versionCounter === last.versionCounter &&
    database === last.database &&
    key === last.key;
  if (!isLast) {
    const prefix = elementPrefix(database, key, versionBytes(versionMs, versionCounter));
    Object.assign(last, { database, key, versionMs, versionCounter, prefix });
  }
  return last.prefix;
}

/** The same, for later use: the row of the header may be gone by then. */
export function elementsLater(
  database: number,
  key: ByteString,
  header: ValueHeader | null,
): () => ByteString {
  const version = { versionMs: header?.versionMs ?? 0, versionCounter: header?.versionCounter ?? 0 };
  return () => elementsOf(database, key, version);
}

/** Extracts the number of a chunk from its row key. `keyBytes` is the length of the user key. */
export function chunkNumber(rowKey: ByteString, keyBytes: number): number {
  return getU32String(rowKey, ELEMENT_KEY_PREFIX_BYTES + keyBytes + VERSION_BYTES);
}

/** A header for a new incarnation in chunks. */
export function chunkedHeader(session: Session, length: number, expiryMs: number): ValueHeader {
  return { ...nextHeader(session, null, ValueType.string, ValueEncoding.chunked, length, ""), expiryMs };
}

/** Puts a string from argument bytes, as a new incarnation. The caller takes care of the old value. */
export function putString(
  session: Session,
  database: number,
  source: Buffer,
  keyStart: number,
  keyEnd: number,
  valueStart: number,
  valueEnd: number,
  expiryMs: number,
): void {
  const length = valueEnd - valueStart;
  if (length <= INLINE_STRING_MAX_BYTES) {
    session.putInlineString(database, source, keyStart, keyEnd, source, valueStart, valueEnd, expiryMs);
    return;
  }
  const key = source.toString("latin1", keyStart, keyEnd);
  const header = chunkedHeader(session, length, expiryMs);
  session.putHeader(database, key, header);
  const prefix = elementsOf(database, key, header);
  for (let at = 0; at < length; at += CHUNK_BYTES) {
    const end = Math.min(valueEnd, valueStart + at + CHUNK_BYTES);
    session.put(prefix + u32String(at / CHUNK_BYTES), source.subarray(valueStart + at, end));
  }
}

/** Puts a string that fits into its header. The time to live and the incarnation stay. `header` is null for a new string. */
export function putText(
  session: Session,
  database: number,
  key: ByteString,
  header: ValueHeader | null,
  text: ByteString,
): void {
  session.putHeader(
    database,
    key,
    nextHeader(session, header, ValueType.string, ValueEncoding.inline, text.length, text),
  );
}

/** The bytes of one chunk, without trailing zeros that were never written. */
export function chunkOf(
  reader: Reader,
  { database, key, header }: ValuePlace,
  number: number,
): ByteString | NotReady {
  if (header === null) return "";
  if (header.encoding === ValueEncoding.inline) return number === 0 ? header.rest : "";
  return reader.get(elementsOf(database, key, header) + u32String(number)) ?? "";
}

/**
 * Writes `value`, which is not empty, into a string at `offset`. `header` is null for a new string. A gap before
 * `offset` becomes zeros. The time to live and the incarnation stay. Returns the new length.
 */
export function writeString(
  session: Session,
  database: number,
  key: ByteString,
  header: ValueHeader | null,
  offset: number,
  value: ByteString,
): number | NotReady {
  const end = offset + value.length;
  const oldLength = header === null ? 0 : header.length;
  const length = Math.max(oldLength, end);
  if (length <= INLINE_STRING_MAX_BYTES) {
    putText(session, database, key, header, spliced(header === null ? "" : header.rest, offset, value));
    return length;
  }

  // All reads precede all writes. The first and the last chunk may keep some old bytes beside the new ones.
  const first = Math.floor(offset / CHUNK_BYTES);
  const last = Math.floor((end - 1) / CHUNK_BYTES);
  const wasChunked = header !== null && header.encoding === ValueEncoding.chunked;
  let firstOld: ByteString | null | NotReady = null;
  let lastOld: ByteString | null | NotReady = null;
  if (wasChunked) {
    const prefix = elementsOf(database, key, header);
    const endShows = end % CHUNK_BYTES !== 0 && end < oldLength;
    if (offset % CHUNK_BYTES !== 0 || (first === last && endShows))
      firstOld = session.get(prefix + u32String(first));
    if (first !== last && endShows) lastOld = session.get(prefix + u32String(last));
    if (firstOld === notReady || lastOld === notReady) return notReady;
  } else if (header !== null && first === 0) {
    firstOld = header.rest;
  }

  const next = nextHeader(session, header, ValueType.string, ValueEncoding.chunked, length, "");
  const prefix = elementsOf(database, key, next);
  if (!wasChunked && header !== null && first > 0 && header.length > 0)
    session.put(prefix + u32String(0), header.rest);
  if (!wasChunked || length !== oldLength) session.putHeader(database, key, next);
  for (let chunk = first; chunk <= last; chunk++) {
    const start = chunk * CHUNK_BYTES;
    const from = Math.max(offset, start);
    const to = Math.min(end, start + CHUNK_BYTES);
    const old = chunk === first ? firstOld : chunk === last ? lastOld : null;
    session.put(
      prefix + u32String(chunk),
      spliced(old ?? "", from - start, value.slice(from - offset, to - offset)),
    );
  }
  return length;
}

/** Overwrites `old` with `value` at `offset`. A gap becomes zeros. */
function spliced(old: ByteString, offset: number, value: ByteString): ByteString {
  if (offset === old.length) return old + value;
  if (offset > old.length) return old + ZEROS.slice(0, offset - old.length) + value;
  return old.slice(0, offset) + value + old.slice(offset + value.length);
}
