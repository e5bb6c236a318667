// Reads the vectors of documents and queries. They are stored in their own type, or FLOAT64 as FLOAT32, and compared as 32-bit floats.

import { bytesOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { VectorSpec } from "./definition";

/** The inner product of longer vectors could be no number. */
const MAX_SQUARES = 8e37;
const SCRATCH = Buffer.alloc(4);

function halfFloat(bits: number): number {
  const [exponent, fraction] = [(bits >> 10) & 0x1f, (bits & 0x3ff) / 1024];
  const size =
    exponent === 0 ? fraction * 2 ** -14 : exponent === 0x1f ? NaN : (1 + fraction) * 2 ** (exponent - 15);
  return bits & 0x8000 ? -size : size;
}

function brainFloat(bits: number): number {
  SCRATCH.writeUInt16LE(bits, 2);
  return SCRATCH.readFloatLE();
}

function halfFloatBits(number: number): number {
  const size = Math.abs(number);
  const exponent = Math.max(-14, Math.floor(Math.log2(size)));
  const bits = Math.min(0x7c00, (exponent + 14) * 1024 + Math.round(size * 2 ** (10 - exponent)));
  return number < 0 ? bits | 0x8000 : bits;
}

function brainFloatBits(number: number): number {
  return (new Uint32Array(Float32Array.of(number).buffer)[0]! + 0x8000) >>> 16;
}

function exactly(integers: Int8Array | Uint8Array, list: readonly number[]): Buffer | undefined {
  return list.every((each, at) => each === integers[at]) ? Buffer.from(integers.buffer) : undefined;
}

/** Writes numbers in a type of less than 32 bits. */
const NARROW_TYPES: Partial<Record<VectorSpec["type"], (list: readonly number[]) => Buffer | undefined>> = {
  FLOAT16: (list) => Buffer.from(Uint16Array.from(list, halfFloatBits).buffer),
  BFLOAT16: (list) => Buffer.from(Uint16Array.from(list, brainFloatBits).buffer),
  INT8: (list) => exactly(Int8Array.from(list), list),
  UINT8: (list) => exactly(Uint8Array.from(list), list),
};

type Reading = readonly [bytes: number, read: (bytes: ArrayBuffer) => Float32Array];

const TYPES: Readonly<Record<VectorSpec["type"], Reading>> = {
  FLOAT32: [4, (bytes) => new Float32Array(bytes)],
  FLOAT64: [8, (bytes) => new Float32Array(new Float64Array(bytes))],
  FLOAT16: [2, (bytes) => Float32Array.from(new Uint16Array(bytes), halfFloat)],
  BFLOAT16: [2, (bytes) => Float32Array.from(new Uint16Array(bytes), brainFloat)],
  INT8: [1, (bytes) => new Float32Array(new Int8Array(bytes))],
  UINT8: [1, (bytes) => new Float32Array(new Uint8Array(bytes))],
};

/** Returns a sentence if the blob is no such vector. */
export function vectorOfBlob(spec: VectorSpec, blob: ByteString): Float32Array | string {
  const [bytes, read] = TYPES[spec.type];
  const expected = bytes * spec.dimensions;
  if (blob.length !== expected) return `the vector has ${blob.length} bytes instead of ${expected}`;
  const buffer = new ArrayBuffer(expected);
  Buffer.from(buffer).write(blob, "latin1");
  return prepared(spec, read(buffer));
}

/** The bytes that an index stores for the blob of a hash, or for an array of JSON. Returns a sentence if that is no such vector. */
export function storedVectorOf(
  spec: VectorSpec,
  given: ByteString | readonly unknown[],
): Uint8Array | string {
  const narrow = NARROW_TYPES[spec.type];
  if (
    typeof given !== "string" &&
    (given.length !== spec.dimensions || !given.every((each) => typeof each === "number"))
  )
    return `the vector is not an array of ${spec.dimensions} numbers`;
  if (narrow === undefined) {
    const vector =
      typeof given === "string" ? vectorOfBlob(spec, given) : prepared(spec, Float32Array.from(given));
    return typeof vector === "string" ? vector : new Uint8Array(vector.buffer);
  }
  const bytes = typeof given === "string" ? bytesOf(given) : narrow(given);
  if (bytes === undefined) return `the vector has a number that is no ${spec.type}`;
  // The length of a narrow vector is corrected when it is compared, which needs the same room as an inner product.
  const checked = vectorOfBlob(
    spec.metric === "COSINE" ? { ...spec, metric: "IP" } : spec,
    bytes.toString("latin1"),
  );
  return typeof checked === "string" ? checked : bytes;
}

/** For the cosine, a vector gets the length 1. So the inner product is enough. */
function prepared({ metric }: VectorSpec, vector: Float32Array): Float32Array | string {
  let squares = 0;
  for (let at = 0; at < vector.length; at++) {
    // This turns -0 into 0. Copies of a vector are recognized by their bytes.
    vector[at]! += 0;
    squares += vector[at]! * vector[at]!;
  }
  if (!Number.isFinite(squares)) return "the vector has a number that is not finite";
  if (metric === "IP" && squares > MAX_SQUARES) return "the vector is too long for distances of 32 bits";
  if (metric !== "COSINE" || squares === 0) return vector;
  const length = Math.sqrt(squares);
  for (let at = 0; at < vector.length; at++) vector[at]! /= length;
  return vector;
}
