// The format of a hash whose fields expire. README.md, "Hashes with expiring fields", describes its bytes.
//
// The expiry in the header is the time at which the key ceases to exist: its own, or that of the last field if all fields
// expire. So code that only asks whether a key exists needs to know nothing about fields.
//
// A large hash keeps the rows of its fields as they are. The times lie beside them, in the *companion* of its incarnation:
//
//   version     field a → "1"      field b → "2"
//   companion   time of b → 1500   (1500, b) → nothing      the second kind is sorted by time
import { putU64, textOf } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import { VERSION_BYTES, getU32String, u32String } from "./keys";
import { ValueEncoding, ValueType, changedHeader, corruptRow } from "./value-header";
import type { ValueHeader } from "./value-header";

const FORMAT = 1;
const At = {
  firstMs: 1,
  firstHash: 9,
  lastMs: 13,
  lastHash: 21,
  keyExpiryMs: 25,
  count: 33,
  end: 41,
} as const;
const TIME_BYTES = 8;
/** No clock value has this bit before the year 6429. */
const COMPANION_BIT = 0x80;
const BY_FIELD = "\x01";
const BY_TIME = "\x02";

/** The facts about the expiring fields of a hash. Times are milliseconds since the epoch. */
export interface FieldTimes {
  /** No field expires earlier. In a large hash, the field that had this time may be gone. */
  readonly firstMs: number;
  /** No field that expires at `firstMs` has a lower hash. A search starts here, after the rows that were deleted. */
  readonly firstHash: number;
  readonly lastMs: number;
  /** The hash of one field that expires at `lastMs`. That time stays the last while this field keeps it. */
  readonly lastHash: number;
  /** The expiry that EXPIRE has given to the key. 0 if there is none. */
  readonly keyExpiryMs: number;
  /** The number of fields that have a time. */
  readonly count: number;
}

/** The parts of a header that depend on the fields. */
export type HashContents = Pick<ValueHeader, "type" | "encoding" | "expiryMs" | "length" | "rest">;

export function timeBytes(ms: number): ByteString {
  return u32String(Math.floor(ms / 2 ** 32)) + u32String(ms >>> 0);
}

export function timeIn(text: ByteString, at: number): number {
  return getU32String(text, at) * 2 ** 32 + getU32String(text, at + 4);
}

export function hasFieldTimes({ encoding }: ValueHeader): boolean {
  return encoding === ValueEncoding.packedWithTimes || encoding === ValueEncoding.elementsWithTimes;
}

/** For any header. Throws BasaltError CORRUPT_ROW. */
export function fieldTimesOf(header: ValueHeader): FieldTimes {
  if (!hasFieldTimes(header)) return noFieldTimes(header.expiryMs);
  const { rest } = header;
  if (rest.length < At.end || rest.charCodeAt(0) !== FORMAT) throw corruptRow("the times of a hash's fields");
  return {
    firstMs: timeIn(rest, At.firstMs),
    firstHash: getU32String(rest, At.firstHash),
    lastMs: timeIn(rest, At.lastMs),
    lastHash: getU32String(rest, At.lastHash),
    keyExpiryMs: timeIn(rest, At.keyExpiryMs),
    count: timeIn(rest, At.count),
  };
}

export function noFieldTimes(keyExpiryMs: number): FieldTimes {
  return { firstMs: 0, firstHash: 0, lastMs: 0, lastHash: 0, keyExpiryMs, count: 0 };
}

/** The facts after one more field has got a time. Hashes are those of sub-keys, and 0 in a small hash. */
export function withFieldTime(times: FieldTimes, ms: number, hash = 0): FieldTimes {
  const isLast = times.count === 0 || ms > times.lastMs;
  const isFirst = times.count === 0 || ms <= times.firstMs;
  return {
    firstMs: isFirst ? ms : times.firstMs,
    firstHash: isFirst ? 0 : times.firstHash,
    lastMs: isLast ? ms : times.lastMs,
    lastHash: isLast ? hash : times.lastHash,
    keyExpiryMs: times.keyExpiryMs,
    count: times.count + 1,
  };
}

/** The earlier of two expiries, where 0 means never. */
export function earlierOf(a: number, b: number): number {
  return a === 0 || b === 0 ? a + b : Math.min(a, b);
}

/** The first time at which the key or one of its fields may expire. 0 if none does. */
export function firstExpiryOf(header: ValueHeader): number {
  return hasFieldTimes(header) ? earlierOf(header.expiryMs, fieldTimesOf(header).firstMs) : header.expiryMs;
}

/** The expiry that TTL shows. 0 if there is none. */
export function keyExpiryOf(header: ValueHeader): number {
  return hasFieldTimes(header) ? fieldTimesOf(header).keyExpiryMs : header.expiryMs;
}

/** Changes the expiry that TTL shows, for a value of any type. */
export function withKeyExpiry(header: ValueHeader, keyExpiryMs: number): ValueHeader {
  if (!hasFieldTimes(header)) return changedHeader(header, { expiryMs: keyExpiryMs });
  const times = { ...fieldTimesOf(header), keyExpiryMs };
  return changedHeader(header, withTimes(header.encoding, header.length, times, header.rest.slice(At.end)));
}

function withTimes(encoding: number, length: number, times: FieldTimes, tail: ByteString): HashContents {
  const { firstMs, firstHash, lastMs, lastHash, keyExpiryMs, count } = times;
  const first = timeBytes(firstMs) + u32String(firstHash);
  const others = timeBytes(lastMs) + u32String(lastHash) + timeBytes(keyExpiryMs) + timeBytes(count);
  const rest = String.fromCharCode(FORMAT) + first + others + tail;
  const expiryMs = earlierOf(keyExpiryMs, count === length ? lastMs : 0);
  return { type: ValueType.hash, encoding, expiryMs, length, rest };
}

/** A hash in its header row. `packed` has the fields and values, and `expiries` a time or 0 for each field. */
export function packedHash(
  packed: ByteString,
  expiries: readonly number[],
  keyExpiryMs: number,
): HashContents {
  const { length } = expiries;
  let [firstMs, lastMs, count] = [0, 0, 0];
  for (const ms of expiries) {
    firstMs = earlierOf(firstMs, ms);
    lastMs = Math.max(lastMs, ms);
    count += Number(ms !== 0);
  }
  if (count > 0) {
    const bytes = Buffer.allocUnsafe(length * TIME_BYTES);
    expiries.forEach((ms, at) => putU64(bytes, at * TIME_BYTES, ms));
    const times = { firstMs, firstHash: 0, lastMs, lastHash: 0, keyExpiryMs, count };
    return withTimes(ValueEncoding.packedWithTimes, length, times, textOf(bytes, 0, bytes.length) + packed);
  }
  return {
    type: ValueType.hash,
    encoding: ValueEncoding.packed,
    expiryMs: keyExpiryMs,
    length,
    rest: packed,
  };
}

/** A hash whose fields have rows of their own. */
export function hashInRows(length: number, times: FieldTimes): HashContents {
  if (times.count > 0) return withTimes(ValueEncoding.elementsWithTimes, length, times, "");
  const expiryMs = times.keyExpiryMs;
  return { type: ValueType.hash, encoding: ValueEncoding.elements, expiryMs, length, rest: "" };
}

/** The time or 0 for each field of a hash that lies in its header row. */
export function packedExpiries({ encoding, length, rest }: ValueHeader): number[] {
  const hasTimes = encoding === ValueEncoding.packedWithTimes;
  const expiries: number[] = [];
  for (let at = 0; at < length; at++) expiries.push(hasTimes ? timeIn(rest, At.end + at * TIME_BYTES) : 0);
  return expiries;
}

/** The header that the hash would have if no field had a time. It includes the fields that have expired. */
export function withoutFieldTimes(header: ValueHeader): ValueHeader {
  if (!hasFieldTimes(header)) return header;
  const isPacked = header.encoding === ValueEncoding.packedWithTimes;
  return changedHeader(header, {
    encoding: isPacked ? ValueEncoding.packed : ValueEncoding.elements,
    expiryMs: keyExpiryOf(header),
    rest: isPacked ? header.rest.slice(At.end + header.length * TIME_BYTES) : "",
  });
}

/** The prefix of the companion's rows. `prefix` is the element prefix of the incarnation. */
export function companionOf(prefix: ByteString): ByteString {
  const at = prefix.length - VERSION_BYTES;
  return (
    prefix.slice(0, at) + String.fromCharCode(prefix.charCodeAt(at) | COMPANION_BIT) + prefix.slice(at + 1)
  );
}

/** The version of the header that owns the rows with this version in their keys. */
export function owningVersion(version: ByteString): ByteString {
  return String.fromCharCode(version.charCodeAt(0) & ~COMPANION_BIT) + version.slice(1);
}

/** The keys of the rows of a large hash. A `subKey` is that of a field's own row (named-rows.ts). */
export class FieldRows {
  private readonly byField: ByteString;
  private readonly byTime: ByteString;

  constructor(readonly prefix: ByteString) {
    const companion = companionOf(prefix);
    this.byField = companion + BY_FIELD;
    this.byTime = companion + BY_TIME;
  }

  /** The row whose value is the time of a field. */
  timeOf(subKey: ByteString): ByteString {
    return this.byField + subKey;
  }

  /** The row of a field in the order of times. Without a sub-key, the bound before all fields of that time. */
  inOrder(ms: number, subKey: ByteString = ""): ByteString {
    return this.byTime + timeBytes(ms) + subKey;
  }

  /** No row in the order of times lies before this bound. */
  first({ firstMs, firstHash }: FieldTimes): ByteString {
    return this.inOrder(firstMs, u32String(firstHash));
  }

  /** Splits the key of a row in the order of times. */
  partsOf(key: ByteString): { readonly ms: number; readonly hash: number; readonly subKey: ByteString } {
    const at = this.byTime.length;
    return {
      ms: timeIn(key, at),
      hash: getU32String(key, at + TIME_BYTES),
      subKey: key.slice(at + TIME_BYTES),
    };
  }
}
