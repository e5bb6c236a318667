// Reads the vectors of documents and queries. Whatever their type, they are searched as 32-bit floats.

import { bytesOf } from "../../base/index";
import type { ByteString } from "../../base/index";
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
  return prepared(spec, read(new Uint8Array(bytesOf(blob)).buffer));
}

export function vectorOfList(spec: VectorSpec, list: readonly unknown[]): Float32Array | string {
  if (list.length !== spec.dimensions || !list.every((each) => typeof each === "number"))
    return `the vector is not an array of ${spec.dimensions} numbers`;
  return prepared(spec, Float32Array.from(list));
}

/** For the cosine, a vector gets the length 1. So the inner product is enough. */
function prepared({ metric }: VectorSpec, vector: Float32Array): Float32Array | string {
  let squares = 0;
  for (let at = 0; at < vector.length; at++) squares += vector[at]! * vector[at]!;
  if (!Number.isFinite(squares)) return "the vector has a number that is not finite";
  if (metric === "IP" && squares > MAX_SQUARES) return "the vector is too long for distances of 32 bits";
  if (metric !== "COSINE" || squares === 0) return vector;
  const length = Math.sqrt(squares);
  return vector.map((each) => each / length);
}
