// Compresses samples. Times and values are columns of their own, and each stores how its numbers differ from the one before.
//
//   times    10000 20000 30001 40000   differences 10000 10001 9999   stored as 9999, and 1 2 0 in two bits each
//   values   21.5  21.7  21.7  21.6    times ten, then the same way
//
// Values with many decimal places keep only the bytes in which they differ. src/storage/engine/README.md, "Time series", has the format.
import { putVarint, textOf } from "../../../../base/primitives/index";
import type { ByteReader, ByteString } from "../../../../base/primitives/index";

/** In the order of their times, which differ. A time is a safe integer that is not negative. */
export interface Samples {
  readonly times: number[];
  readonly values: number[];
}

export interface Sample {
  readonly timeMs: number;
  readonly value: number;
}

export const MAX_ENCODED_SAMPLES = 4096;

/** The first byte is the number of decimal places, or one of these. */
const Form = { changedBytes: 0xfe, plain: 0xff } as const;
const SCALES = [1, 10, 100, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9];
/** The differences of such integers are safe, and so is the distance between two differences. */
const MAX_SCALED = 2 ** 50;

/** One outlier widens its whole block. */
const BLOCK = 32;
const NEGATIVE = 0x80;
/** Wider numbers would not fit beside the rest of a byte in 32 bits. */
const MAX_WIDTH = 24;
const VARINTS = 0x7f;
export const DOUBLE_BYTES = 8;
const MAX_SAMPLE_BYTES = 20;

const output = Buffer.allocUnsafeSlow(MAX_ENCODED_SAMPLES * MAX_SAMPLE_BYTES);
const double = Buffer.alloc(DOUBLE_BYTES);

export function varintText(value: number): ByteString {
  return value < 0x80 ? String.fromCharCode(value) : textOf(output, 0, putVarint(output, 0, value));
}

export function doubleText(value: number): ByteString {
  return textOf(output, 0, output.writeDoubleBE(value, 0));
}

export function readDouble(input: ByteReader): number {
  const at = input.skip(DOUBLE_BYTES);
  for (let byte = 0; byte < DOUBLE_BYTES; byte++) double[byte] = input.bytes[at + byte] ?? 0;
  return double.readDoubleBE(0);
}

/** The number of samples is not part of the result. */
export function encodeSamples({ times, values }: Samples, isCompressed: boolean): ByteString {
  let at = 1;
  if (!isCompressed) {
    output[0] = Form.plain;
    for (const number of [...times, ...values]) at = output.writeDoubleBE(number, at);
    return textOf(output, 0, at);
  }
  const places = placesOf(values);
  const scaled = places === undefined ? undefined : scaledBy(values, SCALES[places]!);
  output[0] = scaled === undefined ? Form.changedBytes : places!;
  at = putIntegers(times, at);
  return textOf(output, 0, scaled === undefined ? putChangedBytes(values, at) : putIntegers(scaled, at));
}

/** Damaged bytes set `input.failed`, or give other samples. */
export function readSamples(input: ByteReader, count: number): Samples {
  const form = input.u8();
  if (form === Form.plain) {
    const column = (): number[] => Array.from({ length: count }, () => readDouble(input));
    return { times: column(), values: column() };
  }
  const times = readIntegers(input, count, 1);
  if (form === Form.changedBytes) return { times, values: readChangedBytes(input, count) };
  input.failed ||= form >= SCALES.length;
  return { times, values: readIntegers(input, count, SCALES[form] ?? 1) };
}

function placesOf(values: readonly number[]): number | undefined {
  let places = 0;
  let scale = 1;
  for (const value of values) {
    for (; Math.round(value * scale) / scale !== value; scale *= 10)
      if (++places === SCALES.length) return undefined;
  }
  return places;
}

/** Undefined unless each integer gives its value back exactly. */
function scaledBy(values: readonly number[], scale: number): number[] | undefined {
  const integers: number[] = [];
  for (const value of values) {
    const integer = Math.round(value * scale);
    if (Math.abs(integer) > MAX_SCALED || integer / scale !== value || Object.is(value, -0)) return undefined;
    integers.push(integer);
  }
  return integers;
}

/** The first integer is a block by itself, because it differs from 0. */
function putIntegers(integers: readonly number[], start: number): number {
  let at = start;
  for (let from = 0, to = 1; from < integers.length; from = to, to = Math.min(integers.length, to + BLOCK)) {
    const first = from === 0 ? 0 : integers[from - 1]!;
    let least = Infinity;
    let most = -Infinity;
    for (let index = from, before = first; index < to; before = integers[index++]!) {
      const difference = integers[index]! - before;
      if (difference < least) least = difference;
      if (difference > most) most = difference;
    }
    const width = most - least < 2 ** MAX_WIDTH ? 32 - Math.clz32(most - least) : VARINTS;
    output[at] = least < 0 ? width | NEGATIVE : width;
    at = putVarint(output, at + 1, Math.abs(least));
    let bits = 0;
    let bitCount = 0;
    for (let index = from, before = first; index < to && width > 0; before = integers[index++]!) {
      const excess = integers[index]! - before - least;
      if (width === VARINTS) {
        at = putVarint(output, at, excess);
        continue;
      }
      bits |= excess << bitCount;
      for (bitCount += width; bitCount >= 8; bitCount -= 8, bits >>>= 8) output[at++] = bits & 0xff;
    }
    if (bitCount > 0) output[at++] = bits;
  }
  return at;
}

function readIntegers(input: ByteReader, count: number, scale: number): number[] {
  const { bytes } = input;
  const numbers = new Array<number>(count);
  let integer = 0;
  for (let from = 0, to = 1; from < count; from = to, to = Math.min(count, to + BLOCK)) {
    const head = input.u8();
    const width = head & VARINTS;
    const least = head >= NEGATIVE ? -input.varint() : input.varint();
    if (width > MAX_WIDTH) {
      input.failed ||= width !== VARINTS;
      for (let index = from; index < to; index++) {
        integer += least + input.varint();
        numbers[index] = integer / scale;
      }
      continue;
    }
    let at = input.skip(((to - from) * width + 7) >> 3);
    const mask = (1 << width) - 1;
    for (let index = from, bits = 0, bitCount = 0; index < to; index++, bits >>>= width, bitCount -= width) {
      for (; bitCount < width; bitCount += 8) bits |= bytes[at++]! << bitCount;
      integer += least + (bits & mask);
      numbers[index] = scale === 1 ? integer : integer / scale;
    }
  }
  return numbers;
}

/** For each value: the position of its first changed byte and the number of those that follow, in four bits each, and then these bytes. */
function putChangedBytes(values: readonly number[], start: number): number {
  const before = Buffer.alloc(DOUBLE_BYTES);
  let at = start;
  for (const value of values) {
    double.writeDoubleBE(value, 0);
    let from = 0;
    let to = DOUBLE_BYTES;
    while (from < to && double[from] === before[from]) from++;
    while (to > from && double[to - 1] === before[to - 1]) to--;
    output[at++] = (from << 4) | (to - from);
    for (; from < to; from++) {
      output[at++] = double[from]!;
      before[from] = double[from]!;
    }
  }
  return at;
}

function readChangedBytes(input: ByteReader, count: number): number[] {
  const { bytes } = input;
  const values: number[] = [];
  double.fill(0);
  while (values.length < count) {
    const head = input.u8();
    const to = (head >> 4) + (head & 0xf);
    input.failed ||= to > DOUBLE_BYTES;
    for (let from = head >> 4, at = input.skip(head & 0xf); from < to; from++) double[from] = bytes[at++]!;
    values.push(double.readDoubleBE(0));
  }
  return values;
}
