// The rows of a group's outboxes. README.md has their layouts.
import { Layout, StoredFormat, prefixEnd } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { Space } from "../../../storage/engine/index";
import type { RowRange } from "../../../storage/engine/index";

const HEAD_PREFIX = String.fromCharCode(Space.outbox, 1);
const RECORD_PREFIX = String.fromCharCode(Space.outbox, 2);

/** The physical database in which a flush or a swap has left streams behind. */
export const STRANDED_ROW = String.fromCharCode(Space.outbox, 3);
export const STRANDED = new StoredFormat(Layout.u32.format(1), "The database of stranded feeds");

/** A position is the number of bytes that the outbox has ever had before it. The records from `start` to `end` are not delivered. */
export const HEAD = new StoredFormat(
  Layout.of({ start: Layout.u48, end: Layout.u48, isOverflowing: Layout.flag }).format(1),
  "The head of a feed's outbox",
);

export function headKey(feed: ByteString): ByteString {
  return HEAD_PREFIX + feed;
}

/** The key of the record that begins at a position. */
export function recordKey(feed: ByteString, position: number): ByteString {
  return RECORD_PREFIX + feed + Layout.u48.encode(position);
}

export function recordRange(feed: ByteString, from = 0): RowRange {
  return { lower: recordKey(feed, from), upper: prefixEnd(RECORD_PREFIX + feed)! };
}

export type RecordBody =
  /** A packed string for each entry, which has its fields and values as packed strings. */
  | { readonly kind: "entries"; readonly entries: ByteString }
  /** It becomes an entry when all these groups have delivered everything before it. */
  | {
      readonly kind: "barrier";
      readonly name: ByteString;
      readonly groups: readonly number[];
      readonly fields: ByteString;
    }
  /** Keys have arrived from another group. Later records wait until that group has delivered up to this position. */
  | { readonly kind: "after"; readonly group: number; readonly position: number }
  | { readonly kind: "gap" };

export type OutboxRecord = RecordBody & { readonly timeMs: number };

const FORMAT = "\x01";
const KINDS = ["entries", "barrier", "after", "gap"] as const;
const RECORD_HEAD = new StoredFormat(
  Layout.of({ timeMs: Layout.u48, kind: Layout.u8.choice(KINDS, 1) }).format(FORMAT.charCodeAt(0)),
  "A record of a feed's outbox",
);
const RECORD_HEAD_BYTES = 8;
const BARRIER = new StoredFormat(
  Layout.of({ name: Layout.text(Layout.u8), groups: Layout.u32.list(Layout.u16), fields: Layout.bytes() }),
  "A barrier in a feed's outbox",
);
const AFTER = new StoredFormat(
  Layout.of({ group: Layout.u32, position: Layout.u48 }),
  "A move in a feed's outbox",
);

export function encodeRecord(body: RecordBody, timeMs: number): ByteString {
  const head = RECORD_HEAD.encode({ timeMs, kind: body.kind });
  if (body.kind === "entries") return head + body.entries;
  if (body.kind === "barrier") return head + BARRIER.encode(body);
  return body.kind === "after" ? head + AFTER.encode(body) : head;
}

/** Throws BasaltError CORRUPT_ROW. */
export function decodeRecord(row: ByteString): OutboxRecord {
  const { timeMs, kind } = RECORD_HEAD.decode(row.slice(0, RECORD_HEAD_BYTES));
  const body = row.slice(RECORD_HEAD_BYTES);
  if (kind === "entries") return { kind, timeMs, entries: body };
  if (kind === "barrier") return { kind, timeMs, ...BARRIER.decode(body) };
  return kind === "after" ? { kind, timeMs, ...AFTER.decode(body) } : { kind, timeMs };
}
