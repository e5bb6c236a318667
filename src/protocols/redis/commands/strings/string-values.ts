// Puts whole strings. Up to 64 KiB lie inline in the header row, and a longer string lies in chunks (storage/engine/string-rows.ts).
import type { ByteString } from "../../../../base/primitives/index";
import type { Session } from "../../../../database/kv/index";
import {
  CHUNK_BYTES,
  INLINE_STRING_MAX_BYTES,
  ValueEncoding,
  ValueType,
  changedHeader,
  chunkKey,
  elementPrefix,
  versionBytes,
} from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import { nextHeader } from "../types/stored-value";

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
    last.prefix = elementPrefix(database, key, versionBytes(versionMs, versionCounter));
    last.database = database;
    last.key = key;
    last.versionMs = versionMs;
    last.versionCounter = versionCounter;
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
    session.put(chunkKey(prefix, at / CHUNK_BYTES), source.subarray(valueStart + at, end));
  }
}

/** Puts a string that fits into its header. Without `expiryMs`, the time to live stays. `header` is null for a new string. */
export function putText(
  session: Session,
  database: number,
  key: ByteString,
  header: ValueHeader | null,
  text: ByteString,
  expiryMs?: number,
): void {
  let next = nextHeader(session, header, ValueType.string, ValueEncoding.inline, text.length, text);
  if (expiryMs !== undefined) next = changedHeader(next, { expiryMs });
  if (header === null || header.encoding === ValueEncoding.inline)
    return session.putHeader(database, key, next);
  // If the same incarnation left its header again, it might find old rows.
  session.putHeader(database, key, changedHeader(next, session.newVersion()));
  session.abandonElements(database, key, header);
}
