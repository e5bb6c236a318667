// A HyperLogLog in the format of Redis. So GET and SET can carry sketches between Redis and Basalt.
//
//   "HYLL" ‖ encoding u8 (0 dense, 1 sparse) ‖ 3 zeros ‖ cardinality u64 little-endian ‖ registers
//
// The highest bit of the cardinality means that it is out of date. In the dense encoding the registers are 16,384
// numbers of six bits, lowest bits first. In the sparse encoding they are runs of equal registers (sparse-encoding.ts).
//
// The bytes may come from a client (SET), so they cannot be trusted. Every function that reads runs checks whether
// these cover all 16,384 registers, and reports it if not.
import { kernels } from "../../../../storage/addon/index";
import type { ByteString } from "../../../../base/primitives/index";
import { SpareBytes } from "../spare-bytes";
import type { Edit } from "../strings/string-edits";
import { REGISTERS } from "./element-hash";
import { HISTOGRAM_SIZE } from "./estimate";
import { Raised, SKETCH_HEADER_BYTES, emptyRuns, raiseInRuns } from "./sparse-encoding";
import type { RunBytes } from "./sparse-encoding";

export const DENSE_BYTES = SKETCH_HEADER_BYTES + (REGISTERS * 6) / 8;
/** "HYLL" */
const MAGIC = 0x48594c4c;
const ENCODING_AT = 4;
const CARDINALITY_AT = 8;
const DENSE = 0;
const SPARSE = 1;
const STALE = 0x80;
/** A sketch with more changes is written as a whole. */
const MAX_EDITS = 256;

const SKETCH_ROOM = new SpareBytes(DENSE_BYTES);
export const REGISTER_ROOM = new SpareBytes(REGISTERS);
const packed = Buffer.alloc(DENSE_BYTES);

/** Whether Redis would accept a string of `length` bytes as a HyperLogLog. `beginning` is its first part. */
export function isSketch(beginning: Buffer, length: number): boolean {
  if (length < SKETCH_HEADER_BYTES || beginning.readUInt32BE(0) !== MAGIC) return false;
  const encoding = beginning[ENCODING_AT];
  return encoding === SPARSE || (encoding === DENSE && length === DENSE_BYTES);
}

export class Sketch implements RunBytes {
  bytes: Buffer;
  length: number;
  /** undefined while `bytes` are those of a row, which must not change. */
  private room: Buffer | undefined;
  /** The changes of a dense sketch. undefined if there are many, or if it was sparse. */
  edits: Edit[] | undefined;
  hintAt = SKETCH_HEADER_BYTES;
  hintFirst = 0;
  lastRaised = -1;

  /** `isSketch` must be true for the bytes. They are copied before their first change. */
  constructor(bytes: Buffer) {
    this.bytes = bytes;
    this.length = bytes.length;
    this.edits = this.isDense ? [] : undefined;
  }

  /** An empty sketch. It is sparse, and its cardinality is known. */
  static empty(): Sketch {
    const runs = emptyRuns();
    const bytes = Buffer.alloc(SKETCH_HEADER_BYTES + runs.length);
    bytes.writeUInt32BE(MAGIC, 0);
    bytes[ENCODING_AT] = SPARSE;
    bytes.set(runs, SKETCH_HEADER_BYTES);
    return new Sketch(bytes);
  }

  /** Call this before a pause, because the bytes of a row do not outlast it. */
  own(): void {
    if (this.room !== undefined) return;
    this.room = SKETCH_ROOM.take();
    const own = this.length <= DENSE_BYTES ? this.room : Buffer.allocUnsafe(this.length);
    own.set(this.bytes);
    this.bytes = own;
  }

  /** The sketch is not used any more. */
  release(): void {
    if (this.room !== undefined) SKETCH_ROOM.give(this.room);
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
    this.own();
    this.bytes.writeBigInt64LE(BigInt(value), CARDINALITY_AT);
    this.edited(CARDINALITY_AT, 8);
  }

  makeStale(): void {
    // Without any edit, the command would not count as a write.
    if (this.cardinality === undefined && this.edits?.length !== 0) return;
    this.own();
    this.bytes[CARDINALITY_AT + 7]! |= STALE;
    this.edited(CARDINALITY_AT + 7, 1);
  }

  /**
   * Raises a register to `value` if it is lower. The sketch becomes dense if it would exceed `sparseMaxBytes`, or if
   * the sparse encoding cannot hold the value.
   */
  raise(register: number, value: number, sparseMaxBytes: number): Raised {
    if (this.isDense) return this.raiseDense(register, value);
    this.own();
    const outcome = raiseInRuns(this, register, value, sparseMaxBytes);
    if (outcome !== undefined) return outcome;
    return this.toDense() ? this.raiseDense(register, value) : Raised.corrupt;
  }

  /** Returns false, without a change, if the runs do not cover all registers. */
  toDense(): boolean {
    if (this.isDense) return true;
    const registers = new Uint8Array(REGISTERS);
    if (!this.mergeInto(registers)) return false;
    this.setDense(registers);
    return true;
  }

  /** Replaces all registers, and makes the sketch dense. */
  setDense(registers: Uint8Array): void {
    this.own();
    this.bytes.copy(packed, 0, 0, SKETCH_HEADER_BYTES);
    packed[ENCODING_AT] = DENSE;
    kernels().packDense(registers, packed, SKETCH_HEADER_BYTES);
    if (!packed.equals(this.bytes)) this.edits = undefined;
    [this.bytes, this.length] = [this.room!, DENSE_BYTES];
    this.bytes.set(packed);
  }

  /** Raises `registers` to the values of this sketch. Returns false if its runs do not cover all registers. */
  mergeInto(registers: Uint8Array): boolean {
    if (!this.isDense) return kernels().mergeRuns(this.bytes, SKETCH_HEADER_BYTES, this.length, registers);
    kernels().mergeDense(this.bytes, SKETCH_HEADER_BYTES, registers);
    return true;
  }

  private raiseDense(register: number, value: number): Raised {
    if (value <= denseAt(this.bytes, register)) return Raised.no;
    this.own();
    putDense(this.bytes, register, value);
    const bit = register * 6;
    this.edited(SKETCH_HEADER_BYTES + (bit >> 3), (bit & 7) > 2 ? 2 : 1);
    return Raised.yes;
  }

  private edited(offset: number, length: number): void {
    if (this.edits?.length === MAX_EDITS) this.edits = undefined;
    this.edits?.push({ offset, bytes: this.bytes.subarray(offset, offset + length) });
  }
}

const histogram = new Int32Array(HISTOGRAM_SIZE);
const histogramBytes = Buffer.from(histogram.buffer);

/** The number of registers with each value. Valid until the next call. */
export function histogramOf(registers: Uint8Array): Int32Array {
  kernels().countRegisters(registers, histogramBytes);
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
