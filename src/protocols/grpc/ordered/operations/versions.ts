// How a key gets a new version, and how the version of a time is found. All operations on keys share this.
//
// Example: k is set to "a" at 10, to "b" at 20, deleted at 30, and set to "c" at 40.
//
//   head         written 40                 "c"
//   versions     written 20, replaced 30    "b"
//                written 10, replaced 20    "a"
//                written  0, replaced 30    deleted       the marker of the last deletion
//
// A read at 25 finds "b". A read at 35 finds "b", too, but that was replaced by then, so the key is absent.
import { assert } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import type { Rows } from "../../../../database/dispatch/index";
import { loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import { COMMIT_TIME, versionBytes } from "../../../../storage/engine/index";
import type { Lifetimes } from "../limits";
import {
  DELETED,
  HORIZON,
  SHORT_VALUE_MAX_BYTES,
  decodeIntent,
  decodeTimed,
  encodeTimed,
  headKey,
  horizonKey,
  intentKey,
  longContent,
  longValueId,
  longValueKey,
  shortContent,
  shortValueOf,
  versionKey,
  versionsUpTo,
} from "../row-formats";
import type { Content, Intent, Timed } from "../row-formats";
import { ZERO_TIME, clockValueOf, timestampAt } from "../timestamps";
import type { Timestamp } from "../timestamps";

export function headOf(rows: Rows, key: ByteString): Timed | null | NotReady {
  const row = rows.get(headKey(key));
  return row === notReady || row === null ? row : decodeTimed(row);
}

export function intentOf(rows: Rows, key: ByteString): Intent | null | NotReady {
  const row = rows.get(intentKey(key));
  return row === notReady || row === null ? row : decodeIntent(row);
}

/** The state of a key, as a writer needs it. */
export interface KeyState {
  readonly key: ByteString;
  readonly head: Timed | null;
  readonly intent: Intent | null;
}

export function stateOf(rows: Rows, key: ByteString): KeyState | NotReady {
  const head = headOf(rows, key);
  const intent = intentOf(rows, key);
  return head === notReady || intent === notReady ? notReady : { key, head, intent };
}

export function isLive(rows: Rows, { deadline }: Intent): boolean {
  return timestampAt(rows.stampMs) < deadline;
}

/** The content for a value, or for a deletion. Writes the row of a long value. */
export function storeValue(rows: Rows, key: ByteString, value: ByteString | null): Content {
  if (value === null) return DELETED;
  if (value.length <= SHORT_VALUE_MAX_BYTES) return shortContent(value);
  const { versionMs, versionCounter } = rows.newVersion();
  const id = versionBytes(versionMs, versionCounter);
  rows.put(longValueKey(key, id), value);
  return longContent(id, value.length);
}

/** No row refers to this content any more. */
export function dropValue(rows: Rows, key: ByteString, content: Content): void {
  const id = longValueId(content);
  if (id !== undefined) rows.delete(longValueKey(key, id));
}

export function dropIntent(rows: Rows, key: ByteString, { content }: Intent): void {
  rows.delete(intentKey(key));
  dropValue(rows, key, content);
}

export function writeHead(rows: Rows, { key, head }: KeyState, content: Content): void {
  if (head !== null && head.content !== DELETED) {
    rows.put(versionKey(key, head.time), encodeTimed(COMMIT_TIME, head.content));
  }
  // The marker leads the collector to the deleted head, so it never has to scan the heads.
  if (content === DELETED) rows.put(versionKey(key, ZERO_TIME), encodeTimed(COMMIT_TIME, DELETED));
  rows.put(headKey(key), encodeTimed(COMMIT_TIME, content));
}

const ONE_ROW = { maxRows: 1, maxBytes: 1024 * 1024 } as const;

/** The content of a key at a time, which has passed `admitRead`. */
export function contentAt(
  rows: Rows,
  key: ByteString,
  head: Timed | null,
  at: Timestamp,
): Content | NotReady {
  if (head === null) return DELETED;
  if (at === ZERO_TIME || head.time <= at) return head.content;
  const range = versionsUpTo(key, at);
  // A page is empty if its row was deleted a moment ago. Further rows may follow.
  for (let lower: ByteString | undefined = range.lower; lower !== undefined;) {
    const page = rows.scan(lower, range.upper, ONE_ROW);
    if (page === notReady) return notReady;
    const [row] = page.values;
    if (row !== undefined) {
      const { time: replaced, content } = decodeTimed(row);
      return at < replaced ? content : DELETED;
    }
    lower = page.next;
  }
  return DELETED;
}

/** `content` is no deletion. */
export function valueOf(rows: Rows, key: ByteString, content: Content): ByteString | NotReady {
  const id = longValueId(content);
  if (id === undefined) return shortValueOf(content);
  const value = rows.get(longValueKey(key, id));
  assert(value !== null, "a long value exists as long as a row refers to it");
  return value;
}

export interface ReadTime {
  /** `ZERO_TIME` reads the current values. */
  readonly at: Timestamp;
  /** A client has chosen the time. Otherwise it comes from the clock of a group. */
  readonly isClients: boolean;
}

export const READ_STATUSES = ["read", "future", "compacted"] as const;
export type ReadStatus = (typeof READ_STATUSES)[number];

/** Makes sure that the group of `key` will never change what it shows at a time, and that it still has those versions. */
export function* admitRead(
  rows: Rows,
  key: ByteString,
  { at, isClients }: ReadTime,
  { retentionMs }: Lifetimes,
): Steps<ReadStatus> {
  if (at === ZERO_TIME) return "read";
  const time = clockValueOf(at);
  if (isClients && rows.isFuture(time)) return "future";
  // The versions may still exist. But the answer should not depend on when the collector last ran.
  if (isClients && time.ms < rows.stampMs - retentionMs) return "compacted";
  yield* rows.closeTime(time);
  const horizon = yield* loaded(() => rows.get(horizonKey(rows.groupOf(headKey(key)))));
  return horizon !== null && at < HORIZON.decode(horizon).time ? "compacted" : "read";
}
