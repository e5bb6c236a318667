// Builds and parses the rows of ordered keys. README.md, "Formats", describes them. They are frozen; test/vectors/ordered.json has
// golden vectors.
import {
  BasaltError,
  Layout,
  SLOT_COUNT,
  StoredFormat,
  keyHashOfString,
} from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import {
  Space,
  getU32String,
  groupRowKey,
  packStrings,
  u16String,
  u32String,
  unpackStrings,
} from "../../../storage/engine/index";
import type { RowRange } from "../../../storage/engine/index";
import { TIMESTAMP_BYTES, inverted } from "./timestamps";
import type { Timestamp } from "./timestamps";

const FORMAT = "\x01";
const HEAD = String.fromCharCode(Space.ordered);
const VERSION = String.fromCharCode(Space.orderedVersion);
const INTENT = String.fromCharCode(Space.intent);
const TRANSACTION = String.fromCharCode(Space.clientTransaction);
const LONG_VALUE = String.fromCharCode(Space.orderedValue);
const KEY_END = "\x00\x01";

// ── Keys ──────────────────────────────────────────────────────────────────────────────────────────────────────────────

export function headKey(key: ByteString): ByteString {
  return HEAD + key;
}

export function keyOfHead(row: ByteString): ByteString {
  return row.slice(1);
}

/** The heads of [start, end). An empty end is unbounded. */
export function headsBetween(start: ByteString, end: ByteString): RowRange {
  return { lower: HEAD + start, upper: end === "" ? String.fromCharCode(Space.ordered + 1) : HEAD + end };
}

/** Escaped keys sort like the keys, and none is the beginning of another. */
function escaped(key: ByteString): ByteString {
  return key.replaceAll("\x00", "\x00\xff") + KEY_END;
}

export function versionKey(key: ByteString, written: Timestamp): ByteString {
  return VERSION + escaped(key) + inverted(written);
}

export function keyOfVersion(row: ByteString): ByteString {
  return row.slice(1, -TIMESTAMP_BYTES - KEY_END.length).replaceAll("\x00\xff", "\x00");
}

/** The versions of a key that were written at or before a time, newest first. */
export function versionsUpTo(key: ByteString, time: Timestamp): RowRange {
  const prefix = VERSION + escaped(key);
  return { lower: prefix + inverted(time), upper: prefix.slice(0, -1) + "\x02" };
}

export function intentKey(key: ByteString): ByteString {
  return INTENT + key;
}

export function transactionKey(start: Timestamp): ByteString {
  return TRANSACTION + u16String((keyHashOfString(start) >>> 0) % SLOT_COUNT) + start;
}

export function startOfTransaction(row: ByteString): Timestamp {
  return row.slice(-TIMESTAMP_BYTES);
}

export function longValueKey(key: ByteString, id: Timestamp): ByteString {
  return LONG_VALUE + escaped(key) + id;
}

export function horizonKey(group: number): ByteString {
  return groupRowKey(group, "\x01");
}

/** Group 1 has this row. */
export function lastTimestampKey(group: number): ByteString {
  return groupRowKey(group, "\x02");
}

// ── Contents ──────────────────────────────────────────────────────────────────────────────────────────────────────────

/** A deletion, a short value, or the reference to a long one. It moves unchanged from intent to head to version. */
export type Content = ByteString;

export const DELETED: Content = "\x00";
const SHORT = "\x01";
const LONG = "\x02";

/** A longer value gets a row of its own. Readers accept any length in either form. */
export const SHORT_VALUE_MAX_BYTES = 2048;
/** This much of a head or version has its time, and everything of its content except a short value. */
export const ROW_PREFIX_BYTES = 1 + TIMESTAMP_BYTES + 1 + TIMESTAMP_BYTES + 4;

export function shortContent(value: ByteString): Content {
  return SHORT + value;
}

export function longContent(id: Timestamp, valueBytes: number): Content {
  return LONG + id + u32String(valueBytes);
}

/** The id of a long value's row; undefined for any other content. */
export function longValueId(content: Content): Timestamp | undefined {
  return content[0] === LONG ? content.slice(1, 1 + TIMESTAMP_BYTES) : undefined;
}

export function shortValueOf(content: Content): ByteString {
  return content.slice(1);
}

export function valueBytesOf(content: Content): number {
  return content[0] === LONG ? getU32String(content, 1 + TIMESTAMP_BYTES) : content.length - 1;
}

// ── Values ────────────────────────────────────────────────────────────────────────────────────────────────────────────

/** A head with the time when it was written, or a version with the time when it was replaced. */
export interface Timed {
  readonly time: Timestamp;
  readonly content: Content;
}

export function encodeTimed(time: Timestamp, content: Content): ByteString {
  return FORMAT + time + content;
}

export function decodeTimed(row: ByteString): Timed {
  return { time: row.slice(1, 1 + TIMESTAMP_BYTES), content: contentAt(row, 1 + TIMESTAMP_BYTES) };
}

export interface Intent {
  readonly start: Timestamp;
  /** From then on, other writers may remove the intent. */
  readonly deadline: Timestamp;
  readonly content: Content;
}

export function encodeIntent({ start, deadline, content }: Intent): ByteString {
  return FORMAT + start + deadline + content;
}

export function decodeIntent(row: ByteString): Intent {
  const contentStart = 1 + 2 * TIMESTAMP_BYTES;
  return {
    start: row.slice(1, 1 + TIMESTAMP_BYTES),
    deadline: row.slice(1 + TIMESTAMP_BYTES, contentStart),
    content: contentAt(row, contentStart),
  };
}

const PHASES = ["open", "committed", "rolledBack"] as const;

export interface TransactionState {
  readonly phase: (typeof PHASES)[number];
  /** Only this user may continue the transaction. */
  readonly user: ByteString;
  /** The keys with intents. Empty when the transaction has ended. */
  readonly keys: readonly ByteString[];
}

export function encodeState({ phase, user, keys }: TransactionState): ByteString {
  return FORMAT + String.fromCharCode(PHASES.indexOf(phase)) + packStrings([user, ...keys]);
}

/** Needs only the first two bytes of the row. */
export function phaseOf(row: ByteString): TransactionState["phase"] {
  const phase = PHASES[row.charCodeAt(1)];
  if (row[0] !== FORMAT || phase === undefined) throw corrupt();
  return phase;
}

export function decodeState(row: ByteString): TransactionState {
  const [user, ...keys] = unpackStrings(row.slice(2));
  if (user === undefined) throw corrupt();
  return { phase: phaseOf(row), user, keys };
}

const HORIZON_FIELDS = Layout.of({
  /** Values that were replaced before this time may be gone. */
  time: Layout.bytes(TIMESTAMP_BYTES),
  /** The size of all garbage that the group has deleted so far. */
  collectedBytes: Layout.u64,
});
export const HORIZON = new StoredFormat(HORIZON_FIELDS.format(1), "A stored row of an ordered key");

export function encodeLastTimestamp(time: Timestamp): ByteString {
  return FORMAT + time;
}

/** Decodes a row that comes from outside. Rows of other spaces, and long values, pass. Throws BasaltError CORRUPT_ROW. */
export function checkOrderedRow(key: ByteString, value: ByteString): void {
  if (key[0] === HEAD || key[0] === VERSION) decodeTimed(value);
  else if (key[0] === INTENT) decodeIntent(value);
  else if (key[0] === TRANSACTION) decodeState(value);
}

function contentAt(row: ByteString, at: number): Content {
  const content = row.slice(at);
  const isValid =
    content === DELETED ||
    content[0] === SHORT ||
    (content[0] === LONG && content.length === 1 + TIMESTAMP_BYTES + 4);
  if (row[0] !== FORMAT || !isValid) throw corrupt();
  return content;
}

function corrupt(): BasaltError {
  return new BasaltError(
    "CORRUPT_ROW",
    "A stored row of an ordered key cannot be decoded. Restore this node from another copy.",
  );
}
