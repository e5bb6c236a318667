// A HyperLogLog in the format of Redis. So GET and SET can carry sketches between Redis and Basalt.
//
//   "HYLL" ‖ encoding u8 (0 dense, 1 sparse) ‖ 3 zeros ‖ cardinality u64 little-endian ‖ registers
//
// The highest bit of the cardinality means that it is out of date. In the dense encoding the registers are 16,384
// numbers of six bits, lowest bits first. In the sparse encoding they are runs of equal registers (sparse-encoding.ts).
//
// The bytes may come from a client (SET), so they cannot be trusted. Every function that reads runs checks whether
// these cover all 16,384 registers, and reports it if not.
import type { ByteString } from "../../../../base/index";
import { REGISTERS } from "./element-hash";
import { HISTOGRAM_SIZE } from "./estimate";
import { Raised, SKETCH_HEADER_BYTES, eachRun, emptyRuns, raiseInRuns } from "./sparse-encoding";
import type { RunBytes } from "./sparse-encoding";

export const DENSE_BYTES = SKETCH_HEADER_BYTES + (REGISTERS * 6) / 8;
const MAGIC = "HYLL";
const ENCODING_AT = 4;
const CARDINALITY_AT = 8;
const DENSE = 0;
const SPARSE = 1;
const STALE = 0x80;

/** Whether Redis would accept a string of `length` bytes as a HyperLogLog. `beginning` is its first part. */
export function isSketch(beginning: ByteString, length: number): boolean {
  if (length < SKETCH_HEADER_BYTES || !beginning.startsWith(MAGIC)) return false;
  const encoding = beginning.charCodeAt(ENCODING_AT);
  return encoding === SPARSE || (encoding === DENSE && length === DENSE_BYTES);
}

export class Sketch implements RunBytes {
  bytes: Buffer;
  length: number;
  hintAt = SKETCH_HEADER_BYTES;
  hintFirst = 0;
  lastRaised = -1;

  private constructor(bytes: Buffer, length: number) {
    this.bytes = bytes;
    this.length = length;
  }

  /** An empty sketch. It is sparse, and its cardinality is known. */
  static empty(): Sketch {
    const runs = emptyRuns();
    const bytes = Buffer.alloc(SKETCH_HEADER_BYTES + runs.length);
    bytes.write(MAGIC, 0, "latin1");
    bytes[ENCODING_AT] = SPARSE;
    bytes.set(runs, SKETCH_HEADER_BYTES);
    return new Sketch(bytes, bytes.length);
  }

  /** Parses a string for which `isSketch` is true. */
  static of(text: ByteString): Sketch {
    const bytes = Buffer.from(text, "latin1");
    return new Sketch(bytes, bytes.length);
  }

  get isDense(): boolean {
    return this.bytes[ENCODING_AT] === DENSE;
  }

  text(): ByteString {
    return this.bytes.toString("latin1", 0, this.length);
  }

  /** The stored cardinality, as a signed 64-bit integer; undefined if it is out of date. */
  get cardinality(): number | bigint | undefined {
    if ((this.bytes[CARDINALITY_AT + 7]! & STALE) !== 0) return undefined;
    const value = this.bytes.readBigInt64LE(CARDINALITY_AT);
    return value <= BigInt(Number.MAX_SAFE_INTEGER) ? Number(value) : value;
  }

  keepCardinality(value: number | bigint): void {
    this.bytes.writeBigInt64LE(BigInt(value), CARDINALITY_AT);
  }

  makeStale(): void {
    this.bytes[CARDINALITY_AT + 7]! |= STALE;
  }

  /**
   * Raises a register to `value` if it is lower. The sketch becomes dense if it would exceed `sparseMaxBytes`, or if
   * the sparse encoding cannot hold the value.
   */
  raise(register: number, value: number, sparseMaxBytes: number): Raised {
    if (this.isDense) return this.raiseDense(register, value);
    const outcome = raiseInRuns(this, register, value, sparseMaxBytes);
    if (outcome !== undefined) return outcome;
    return this.toDense() ? this.raiseDense(register, value) : Raised.corrupt;
  }

  /** Returns false, without a change, if the runs do not cover all registers. */
  toDense(): boolean {
    if (this.isDense) return true;
    const dense = Buffer.alloc(DENSE_BYTES);
    this.bytes.copy(dense, 0, 0, SKETCH_HEADER_BYTES);
    dense[ENCODING_AT] = DENSE;
    const covered = eachRun(this, (first, count, value) => {
      if (value === 0) return;
      for (let register = first; register < first + count; register++) putDense(dense, register, value);
    });
    if (!covered) return false;
    this.bytes = dense;
    this.length = DENSE_BYTES;
    return true;
  }

  /** Raises `registers` to the values of this sketch. Returns false if its runs do not cover all registers. */
  mergeInto(registers: Uint8Array): boolean {
    if (!this.isDense) {
      return eachRun(this, (first, count, value) => {
        for (let register = first; register < first + count; register++) {
          if (value > registers[register]!) registers[register] = value;
        }
      });
    }
    for (let register = 0; register < REGISTERS; register++) {
      const value = denseAt(this.bytes, register);
      if (value > registers[register]!) registers[register] = value;
    }
    return true;
  }

  /** The number of registers with each value; undefined if the runs do not cover all registers. */
  histogram(): Int32Array | undefined {
    if (this.isDense) {
      const registers = new Uint8Array(REGISTERS);
      this.mergeInto(registers);
      return histogramOf(registers);
    }
    const histogram = new Int32Array(HISTOGRAM_SIZE);
    const covered = eachRun(this, (_, count, value) => {
      histogram[value]! += count;
    });
    return covered ? histogram : undefined;
  }

  private raiseDense(register: number, value: number): Raised {
    if (value <= denseAt(this.bytes, register)) return Raised.no;
    putDense(this.bytes, register, value);
    return Raised.yes;
  }
}

export function histogramOf(registers: Uint8Array): Int32Array {
  const histogram = new Int32Array(HISTOGRAM_SIZE);
  for (let register = 0; register < registers.length; register++) histogram[registers[register]!]!++;
  return histogram;
}

/**
 * The six bits of a register may lie in two bytes. After the last register there is no second byte, and none is needed.
 */
function denseAt(bytes: Buffer, register: number): number {
  const bit = register * 6;
  const at = SKETCH_HEADER_BYTES + (bit >> 3);
  return ((bytes[at]! | ((bytes[at + 1] ?? 0) << 8)) >> (bit & 7)) & 63;
}

function putDense(bytes: Buffer, register: number, value: number): void {
  const bit = register * 6;
  const at = SKETCH_HEADER_BYTES + (bit >> 3);
  const shift = bit & 7;
  bytes[at] = (bytes[at]! & ~(63 << shift)) | (value << shift);
  if (shift > 2) bytes[at + 1] = (bytes[at + 1]! & ~(63 >> (8 - shift))) | (value >> (8 - shift));
}
