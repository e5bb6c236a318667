// The sparse encoding of a HyperLogLog's registers: runs of equal registers, in order.
//
//   00nnnnnn             ZERO:  n + 1 registers (up to 64) are 0
//   01nnnnnn nnnnnnnn    XZERO: n + 1 registers (up to 16384) are 0
//   1vvvvvnn             VAL:   n + 1 registers (up to 4) are v + 1 (up to 32)
//
// Raising a register splits its run. Then neighbouring VAL runs of one value are joined. Example, in the notation of
// PFDEBUG DECODE:
//
//   empty                   Z:16384
//   raise register 5 to 3   z:5 v:3,1 Z:16378          split into three runs
//   raise register 6 to 3   z:5 v:3,2 Z:16377          split, then joined with the run of register 5
//   raise register 5 to 7   z:5 v:7,1 v:3,1 Z:16377    split
//
// Different runs could describe the same registers. The code splits and joins exactly as Redis does, so that the bytes
// are equal.
import { REGISTERS } from "./element-hash";

export const SKETCH_HEADER_BYTES = 16;

/** The result of raising a register. */
export const Raised = { no: 0, yes: 1, corrupt: 2 } as const;
export type Raised = (typeof Raised)[keyof typeof Raised];

/** The bytes of a sparse sketch: a header of 16 bytes, then the runs. */
export interface RunBytes {
  /** May be longer than the sketch, so that it can grow. */
  bytes: Buffer;
  length: number;
  /**
   * When registers are raised in ascending order, the search need not start at the first run. For a register above
   * `lastRaised`, it starts at the run at `hintAt`, whose first register is `hintFirst`. This run precedes that of
   * `lastRaised`, unless it is the first of all.
   */
  hintAt: number;
  hintFirst: number;
  lastRaised: number;
}

const VALUE_FLAG = 0x80;
const LONG_ZEROS_FLAG = 0x40;
const ZEROS_MAX = 64;
const VALUES_MAX = 4;
export const SPARSE_VALUE_MAX = 32;
/** The number of runs that are checked for joining. The first one precedes the change. */
const JOIN_RUNS = 5;

const isValue = (opcode: number): boolean => (opcode & VALUE_FLAG) !== 0;
const isLongZeros = (opcode: number): boolean =>
  (opcode & (VALUE_FLAG | LONG_ZEROS_FLAG)) === LONG_ZEROS_FLAG;
const valueIn = (opcode: number): number => ((opcode >> 2) & 0x1f) + 1;
const countIn = (opcode: number): number => (opcode & 3) + 1;

/** The runs of an empty sketch. */
export function emptyRuns(): number[] {
  return zeros(REGISTERS);
}

function zeros(count: number): number[] {
  if (count <= ZEROS_MAX) return [count - 1];
  return [LONG_ZEROS_FLAG | ((count - 1) >> 8), (count - 1) & 0xff];
}

function values(value: number, count: number): number {
  return VALUE_FLAG | ((value - 1) << 2) | (count - 1);
}

/** The number of registers in the run at `at`. A missing second byte counts as zero. */
function spanAt(bytes: Buffer, at: number, end: number): number {
  const opcode = bytes[at]!;
  if (isValue(opcode)) return countIn(opcode);
  const count = opcode & 0x3f;
  return (isLongZeros(opcode) ? (count << 8) | (at + 1 < end ? bytes[at + 1]! : 0) : count) + 1;
}

/** The runs as PFDEBUG DECODE shows them. They need not cover the registers. */
export function runTexts({ bytes, length }: RunBytes): string[] {
  const texts: string[] = [];
  for (let at = SKETCH_HEADER_BYTES; at < length; at += isLongZeros(bytes[at]!) ? 2 : 1) {
    const opcode = bytes[at]!;
    const count = spanAt(bytes, at, length);
    if (isValue(opcode)) texts.push(`v:${valueIn(opcode)},${count}`);
    else texts.push(`${isLongZeros(opcode) ? "Z" : "z"}:${count}`);
  }
  return texts;
}

/** Raises a register. Returns undefined if the sketch must become dense first. */
export function raiseInRuns(
  sketch: RunBytes,
  register: number,
  value: number,
  maxBytes: number,
): Raised | undefined {
  if (value > SPARSE_VALUE_MAX) return undefined;
  const { bytes, length: end } = sketch;
  // Find the run of the register, and remember the two runs before it.
  const resumes = register > sketch.lastRaised;
  let at = resumes ? sketch.hintAt : SKETCH_HEADER_BYTES;
  let first = resumes ? sketch.hintFirst : 0;
  let before = at;
  let beforeFirst = first;
  let secondBefore = at;
  let secondFirst = first;
  let span = 0;
  let passed = 0;
  for (; at < end; passed++) {
    span = spanAt(bytes, at, end);
    if (register < first + span) break;
    secondBefore = before;
    secondFirst = beforeFirst;
    before = at;
    beforeFirst = first;
    at += isLongZeros(bytes[at]!) ? 2 : 1;
    first += span;
  }
  if (at >= end) return Raised.corrupt;

  const opcode = bytes[at]!;
  let runs: number[];
  const left = register - first;
  const right = first + span - 1 - register;
  if (isValue(opcode)) {
    const old = valueIn(opcode);
    if (old >= value) return Raised.no;
    runs = [values(value, 1)];
    if (left > 0) runs.unshift(values(old, left));
    if (right > 0) runs.push(values(old, right));
  } else {
    runs = [values(value, 1)];
    if (left > 0) runs.unshift(...zeros(left));
    if (right > 0) runs.push(...zeros(right));
  }
  const replaced = Math.min(isLongZeros(opcode) ? 2 : 1, end - at);
  const growth = runs.length - replaced;
  if (growth > 0 && end + growth > maxBytes) return undefined;
  splice(sketch, at, replaced, runs);
  join(sketch, before);
  // This register's run may have been joined with the run before it. The next join has to see the neighbour of that
  // run, too. So the next search starts two runs earlier.
  const isKnown = passed >= 2;
  sketch.hintAt = isKnown ? secondBefore : SKETCH_HEADER_BYTES;
  sketch.hintFirst = isKnown ? secondFirst : 0;
  sketch.lastRaised = register;
  return Raised.yes;
}

function splice(sketch: RunBytes, at: number, replaced: number, runs: readonly number[]): void {
  const { length } = sketch;
  const newLength = length + runs.length - replaced;
  if (newLength > sketch.bytes.length) {
    const roomy = Buffer.alloc(Math.max(newLength, Math.ceil(length * 1.5)));
    sketch.bytes.copy(roomy, 0, 0, length);
    sketch.bytes = roomy;
  }
  const { bytes } = sketch;
  bytes.copyWithin(at + runs.length, at + replaced, length);
  bytes.set(runs, at);
  sketch.length = newLength;
}

/**
 * Joins neighbouring VAL runs with the same value, if one run can hold them. Checks only the first runs from `at` on.
 */
function join(sketch: RunBytes, at: number): void {
  const { bytes } = sketch;
  for (let looked = 0; at < sketch.length && looked < JOIN_RUNS; looked++) {
    const opcode = bytes[at]!;
    const next = at + 1 < sketch.length ? bytes[at + 1]! : 0;
    if (!isValue(opcode) || !isValue(next) || valueIn(opcode) !== valueIn(next)) {
      at += isLongZeros(opcode) ? 2 : 1;
      continue;
    }
    const count = countIn(opcode) + countIn(next);
    if (count > VALUES_MAX) {
      at++;
      continue;
    }
    bytes.copyWithin(at, at + 1, sketch.length);
    bytes[at] = values(valueIn(opcode), count);
    sketch.length--;
  }
}
