// Deletes the fields of a hash that have expired. A million may expire at once, so one call deletes only some of a large hash.
// Readers skip the others (live-fields.ts), and the sweeper goes on until none is left.
import type { ByteString } from "../../../base/primitives/index";
import {
  changedHeader,
  earlierOf,
  fieldTimesOf,
  firstExpiryOf,
  hasElementRows,
  hasFieldTimes,
  hashInRows,
  keyExpiryOf,
  packedExpiries,
} from "../../../storage/engine/index";
import type { HashContents, ValueHeader } from "../../../storage/engine/index";
import type { RowWriter } from "../batches/held-changes";
import type { Reader } from "../reader";
import { notReady } from "../steps";
import type { NotReady, Page } from "../steps";
import { packFields, rowsOf, unpackFields, writeTime } from "./stored-fields";
import type { StoredHash } from "./stored-fields";

/** A command deletes at most this many expired fields of a large hash that it uses. */
export const FIELDS_EXPIRED_BY_COMMAND = 100;
const PAGE_BYTES = 256 * 1024;

/** Whether the hash may have fields that have expired. */
export function hasDueFields(header: ValueHeader, nowMs: number): boolean {
  return hasFieldTimes(header) && fieldTimesOf(header).firstMs <= nowMs;
}

/**
 * The next time at which a live key changes by itself, or 0. The header tells it, unless it has expired fields that are not deleted yet.
 * Deletes nothing.
 */
export function nextExpiryOf(reader: Reader, hash: StoredHash): number | NotReady {
  const { header } = hash;
  const { nowMs } = reader;
  if (!hasDueFields(header, nowMs)) return firstExpiryOf(header);
  const ms = hasElementRows(header)
    ? nextTimeInRows(reader, hash)
    : packedExpiries(header).reduce((next, each) => (each > nowMs ? earlierOf(next, each) : next), 0);
  return ms === notReady ? notReady : earlierOf(ms, header.expiryMs);
}

function nextTimeInRows(reader: Reader, hash: StoredHash): number | NotReady {
  const rows = rowsOf(hash);
  const upper = rows.inOrder(fieldTimesOf(hash.header).lastMs + 1);
  for (
    let lower: ByteString | undefined = rows.inOrder(reader.nowMs + 1);
    lower !== undefined && lower < upper;
  ) {
    const page: Page | NotReady = reader.scan(lower, upper, {
      maxRows: FIELDS_EXPIRED_BY_COMMAND,
      maxBytes: PAGE_BYTES,
    });
    if (page === notReady) return notReady;
    if (page.keys.length > 0) return rows.partsOf(page.keys[0]!).ms;
    lower = page.next;
  }
  return 0;
}

/** Returns the new header. The key is live, so at least one field stays. Writes nothing before `notReady`. */
export function deleteExpiredFields(
  session: Reader & RowWriter,
  hash: StoredHash,
  maxFields: number,
): ValueHeader | NotReady {
  const { database, key, header } = hash;
  const contents = hasElementRows(header)
    ? deleteRows(session, hash, maxFields)
    : packFields(unpackFields(header, session.nowMs), keyExpiryOf(header));
  if (contents === notReady) return notReady;
  const changed = changedHeader(header, contents);
  session.putHeader(database, key, changed);
  return changed;
}

function deleteRows(
  session: Reader & RowWriter,
  hash: StoredHash,
  maxFields: number,
): HashContents | NotReady {
  const rows = rowsOf(hash);
  const times = fieldTimesOf(hash.header);
  const limits = { maxRows: maxFields + 1, maxBytes: PAGE_BYTES };
  const page = session.scan(rows.first(times), rows.inOrder(times.lastMs + 1), limits);
  if (page === notReady) return notReady;
  let deleted = 0;
  for (const key of page.keys) {
    const { ms, subKey } = rows.partsOf(key);
    if (ms > session.nowMs || deleted === maxFields) break;
    session.delete(rows.prefix + subKey);
    writeTime(session, rows, subKey, ms, 0);
    deleted++;
  }
  const next = page.keys[deleted] ?? page.next;
  const first = next === undefined ? undefined : rows.partsOf(next);
  return hashInRows(hash.header.length - deleted, {
    ...times,
    ...(first !== undefined && { firstMs: first.ms, firstHash: first.hash }),
    count: times.count - deleted,
  });
}
