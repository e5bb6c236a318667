// A timestamp is a value of the hybrid logical clock: milliseconds u48 ‖ counter u16. A JavaScript number would round it. So clients
// get a `bigint`, and operations use its 8 big-endian bytes, which compare like the numbers.
import type { ByteString } from "../../../base/primitives/index";
import { getU32String, u32String, versionBytes } from "../../../storage/engine/index";

export type Timestamp = ByteString;

export const TIMESTAMP_BYTES = 8;
/** Before every write. In a request it stands for "now". */
export const ZERO_TIME: Timestamp = "\0".repeat(TIMESTAMP_BYTES);

export function timestampOf(number: bigint): Timestamp {
  return number === 0n
    ? ZERO_TIME
    : u32String(Number(number >> 32n)) + u32String(Number(number & 0xffff_ffffn));
}

export function numberOf(time: Timestamp): bigint {
  return (BigInt(getU32String(time, 0)) << 32n) | BigInt(getU32String(time, 4));
}

/** The first timestamp of a millisecond. */
export function timestampAt(ms: number): Timestamp {
  return versionBytes(Math.max(0, ms), 0);
}

export function clockValueOf(time: Timestamp): { readonly ms: number; readonly counter: number } {
  const low = getU32String(time, 4);
  return { ms: getU32String(time, 0) * 0x1_0000 + (low >>> 16), counter: low & 0xffff };
}

export function later(one: Timestamp, other: Timestamp): Timestamp {
  return one > other ? one : other;
}

/** Sorts newest first. Inverting twice gives the timestamp back. */
export function inverted(time: Timestamp): ByteString {
  return u32String(~getU32String(time, 0)) + u32String(~getU32String(time, 4));
}
