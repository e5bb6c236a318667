// BITFIELD and BITFIELD_RO read and change several integers within a string. Of a long string, they read only the
// chunks that hold these integers, a few at a time.
import type { ByteString } from "../../../../base/primitives/index";
import { loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import { CHUNK_BYTES, ValueType } from "../../../../storage/engine/index";
import {
  ERR_BITFIELD_OVERFLOW,
  ERR_BITFIELD_RO,
  ERR_BITFIELD_TYPE,
  ERR_BIT_OFFSET,
  ERR_NOT_INTEGER,
  ERR_SYNTAX,
} from "../../errors";
import type { DataContext } from "../../table/data-context";
import { NotificationClass, notify } from "../key-events";
import { countLookup, isWrongType, placeOfKey } from "../lookup";
import { integerOf } from "../strings/counters";
import { fitted, readField, writeField } from "./bit-field";
import type { FieldType, FieldValue, Overflow } from "./bit-field";
import { FieldBytes } from "./field-bytes";

/** Chunks that are read and changed together. */
const CHUNKS_A_STEP = 16;
const OPERATIONS_A_STEP = 1000;

interface Operation {
  readonly kind: "get" | "set" | "incrby";
  readonly type: FieldType;
  /** The number of its first bit. */
  readonly offset: number;
  /** 0 for a GET. */
  readonly amount: FieldValue;
  readonly overflow: Overflow;
}

// ── Arguments ───────────────────────────────────────────────────────────────────────────────────────────────────────

/** The operations in order, or the error to reply with. */
function* operationsOf({ args, server }: DataContext): Steps<Operation[] | string> {
  const maxBits = server.settings.maxBulkBytes * 8;
  const operations: Operation[] = [];
  let overflow: Overflow = "wrap";
  for (let i = 2; i < args.count; i++) {
    const following = args.count - i - 1;
    if (args.isWord(i, "OVERFLOW") && following >= 1) {
      const chosen = overflowOf(args, ++i);
      if (chosen === undefined) return ERR_BITFIELD_OVERFLOW;
      overflow = chosen;
      continue;
    }
    const kind = kindOf(args, i, following);
    if (kind === undefined) return ERR_SYNTAX;
    const type = typeOf(args.string(i + 1));
    if (type === undefined) return ERR_BITFIELD_TYPE;
    const offset = offsetOf(args, i + 2, type.bits, maxBits);
    if (offset === undefined) return ERR_BIT_OFFSET;
    let amount: FieldValue | undefined = 0;
    if (kind !== "get") amount = args.safeInteger(i + 3) ?? args.bigInteger(i + 3);
    if (amount === undefined) return ERR_NOT_INTEGER;
    operations.push({ kind, type, offset, amount, overflow });
    i += kind === "get" ? 2 : 3;
    if (operations.length % OPERATIONS_A_STEP === 0) yield "pause";
  }
  return operations;
}

function kindOf(args: Arguments, index: number, following: number): Operation["kind"] | undefined {
  if (args.isWord(index, "GET") && following >= 2) return "get";
  if (args.isWord(index, "SET") && following >= 3) return "set";
  return args.isWord(index, "INCRBY") && following >= 3 ? "incrby" : undefined;
}

function overflowOf(args: Arguments, index: number): Overflow | undefined {
  if (args.isWord(index, "WRAP")) return "wrap";
  if (args.isWord(index, "SAT")) return "saturate";
  return args.isWord(index, "FAIL") ? "fail" : undefined;
}

/** A type is "i" or "u" and a number of bits. Like Redis, ignore everything after a zero byte. */
function typeOf(text: ByteString): FieldType | undefined {
  const match = /^([iu])([1-9][0-9]?)(?:\0|$)/.exec(text);
  if (match === null) return undefined;
  const isSigned = match[1] === "i";
  const bits = Number(match[2]);
  return bits <= (isSigned ? 64 : 63) ? { isSigned, bits } : undefined;
}

/** An offset is the number of a bit. After "#" it is the number of a field of this width. */
function offsetOf(args: Arguments, index: number, bits: number, maxBits: number): number | undefined {
  const text = args.string(index);
  let offset = args.safeInteger(index);
  if (text.startsWith("#")) offset = multipliedOffset(text.slice(1), bits);
  return offset !== undefined && offset >= 0 && offset < maxBits ? offset : undefined;
}

/** Like Redis, multiply in 64 bits and ignore an overflow. */
function multipliedOffset(text: ByteString, bits: number): number | undefined {
  const number = integerOf(text);
  return number === undefined ? undefined : Number(BigInt.asIntN(64, BigInt(number) * BigInt(bits)));
}

// ── Commands ────────────────────────────────────────────────────────────────────────────────────────────────────────

export function* bitfield(context: DataContext, isReadOnly: boolean): Steps {
  const { reply } = context;
  const operations = yield* operationsOf(context);
  if (typeof operations === "string") return reply.error(operations);
  const hasWrites = operations.some(writes);
  if (hasWrites && isReadOnly) return reply.error(ERR_BITFIELD_RO);
  const place = yield* loaded(() => placeOfKey(context));
  const { key, header } = place;
  if (isWrongType(context, header, ValueType.string)) return;
  if (!hasWrites) countLookup(context, header !== null);

  const bytes = new FieldBytes(context, place);
  const length = bytesOf(operations);
  let isChanged = false;
  reply.array(operations.length);
  for (let from = 0, to = 0; from < operations.length; from = to) {
    to = endOfStep(operations, from);
    const step = operations.slice(from, to);
    yield* loaded(() => bytes.open(step.map(rangeOf)));
    for (const operation of step) {
      if (execute(context, bytes, operation, length > (header?.length ?? 0))) isChanged = true;
    }
    if (hasWrites) yield* loaded(() => bytes.flush(length));
    if (to < operations.length) yield "pause";
  }
  if (isChanged) notify(context, NotificationClass.string, "setbit", key);
}

function writes({ kind }: Operation): boolean {
  return kind !== "get";
}

/** The end of the group of operations that begins at `from` and runs in one step. They lie in few chunks. */
function endOfStep(operations: readonly Operation[], from: number): number {
  const chunks = new Set<number>();
  let to = from;
  for (; to < operations.length && to - from < OPERATIONS_A_STEP; to++) {
    const { offset, type } = operations[to]!;
    chunks.add(Math.floor(offset / 8 / CHUNK_BYTES));
    chunks.add(Math.floor((offset + type.bits - 1) / 8 / CHUNK_BYTES));
    if (chunks.size > CHUNKS_A_STEP) break;
  }
  return Math.max(to, from + 1);
}

/** The bytes in which a field lies. */
function rangeOf({ offset, type }: Operation): { from: number; to: number } {
  return { from: Math.floor(offset / 8), to: Math.ceil((offset + type.bits) / 8) };
}

/** The least length of the string after all writing operations; 0 if there are none. */
function bytesOf(operations: readonly Operation[]): number {
  let bytes = 0;
  for (const operation of operations) if (writes(operation)) bytes = Math.max(bytes, rangeOf(operation).to);
  return bytes;
}

/**
 * Executes an operation and replies. Returns true if it changed the string. Every write counts as a change if the
 * string becomes longer.
 */
function execute(
  { reply }: DataContext,
  bytes: FieldBytes,
  operation: Operation,
  isLonger: boolean,
): boolean {
  const { kind, type, offset, amount, overflow } = operation;
  const old = readField(bytes, type, offset);
  if (kind === "get") {
    reply.integer(old);
    return false;
  }
  const value = kind === "set" ? fitted(type, amount, 0, overflow) : fitted(type, old, amount, overflow);
  if (value === undefined) {
    reply.null();
    return false;
  }
  writeField(bytes, type, offset, value);
  reply.integer(kind === "set" ? old : value);
  return isLonger || BigInt(value) !== BigInt(old);
}
