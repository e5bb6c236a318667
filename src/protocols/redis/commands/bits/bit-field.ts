// Reads and writes integers of 1 to 64 bits at any bit offset of a string, and handles overflow. Fields of up to 32
// bits are numbers. Wider ones are bigints, so they are exact.
import { INT64_MAX } from "../../../../formats/resp/index";

/** Signed types have 1 to 64 bits, unsigned ones 1 to 63. */
export interface FieldType {
  readonly isSigned: boolean;
  readonly bits: number;
}

export type FieldValue = number | bigint;
export type Overflow = "wrap" | "saturate" | "fail";

/** Access to single bytes. */
export interface ByteAccess {
  get(at: number): number;
  set(at: number, byte: number): void;
}

const NUMBER_BITS = 32;

export function readField(bytes: ByteAccess, { isSigned, bits }: FieldType, offset: number): FieldValue {
  if (bits <= NUMBER_BITS) {
    const value = readBits(bytes, offset, bits);
    return isSigned && value >= 2 ** (bits - 1) ? value - 2 ** bits : value;
  }
  const high = readBits(bytes, offset, bits - NUMBER_BITS);
  const low = readBits(bytes, offset + bits - NUMBER_BITS, NUMBER_BITS);
  const value = (BigInt(high) << BigInt(NUMBER_BITS)) | BigInt(low);
  return isSigned ? BigInt.asIntN(bits, value) : value;
}

/** `value` must fit the type. */
export function writeField(bytes: ByteAccess, { bits }: FieldType, offset: number, value: FieldValue): void {
  if (bits <= NUMBER_BITS) {
    const number = Number(value);
    return writeBits(bytes, offset, bits, number < 0 ? number + 2 ** bits : number);
  }
  const unsigned = BigInt.asUintN(bits, BigInt(value));
  writeBits(bytes, offset, bits - NUMBER_BITS, Number(unsigned >> BigInt(NUMBER_BITS)));
  writeBits(bytes, offset + bits - NUMBER_BITS, NUMBER_BITS, Number(BigInt.asUintN(NUMBER_BITS, unsigned)));
}

/**
 * Computes value + increment for a field. If the sum does not fit, `overflow` decides: the result may wrap or saturate,
 * or be undefined, which means that nothing is written. For BITFIELD SET, the increment is 0.
 */
export function fitted(
  type: FieldType,
  value: FieldValue,
  increment: FieldValue,
  overflow: Overflow,
): FieldValue | undefined {
  const { isSigned, bits } = type;
  if (bits <= NUMBER_BITS && typeof value === "number" && typeof increment === "number") {
    const sum = value + increment;
    const limit = 2 ** (isSigned ? bits - 1 : bits);
    if (sum < limit && sum >= (isSigned ? -limit : 0)) return sum;
  }
  const max = 2n ** BigInt(isSigned ? bits - 1 : bits) - 1n;
  const min = isSigned ? -max - 1n : 0n;
  // Like Redis, treat a negative value as an unsigned one of 64 bits.
  const old = isSigned ? BigInt(value) : BigInt.asUintN(64, BigInt(value));
  const sum = old + BigInt(increment);
  // Redis computes the room above a value in 64 bits. Where that overflows, a value far below the range counts as far
  // above it.
  const isAbove = sum > max || (bits < 64 && max - old > INT64_MAX);
  if (!isAbove && sum >= min) return sum;
  if (overflow === "wrap") return isSigned ? BigInt.asIntN(bits, sum) : BigInt.asUintN(bits, sum);
  if (overflow === "saturate") return isAbove ? max : min;
  return undefined;
}

/** Reads up to 32 bits from bit `offset` on, highest first. */
function readBits(bytes: ByteAccess, offset: number, bits: number): number {
  let value = 0;
  for (let at = offset, left = bits; left > 0;) {
    const inByte = at % 8;
    const taken = Math.min(8 - inByte, left);
    const part = (bytes.get(Math.floor(at / 8)) >> (8 - inByte - taken)) & (0xff >> (8 - taken));
    value = value * 2 ** taken + part;
    at += taken;
    left -= taken;
  }
  return value;
}

function writeBits(bytes: ByteAccess, offset: number, bits: number, value: number): void {
  let rest = value;
  for (let end = offset + bits, left = bits; left > 0;) {
    const toEnd = end % 8 || 8;
    const taken = Math.min(toEnd, left);
    const shift = 8 - toEnd;
    const mask = (0xff >> (8 - taken)) << shift;
    const at = Math.floor((end - 1) / 8);
    const part = rest % 2 ** taken;
    bytes.set(at, (bytes.get(at) & ~mask) | (part << shift));
    rest = (rest - part) / 2 ** taken;
    end -= taken;
    left -= taken;
  }
}
