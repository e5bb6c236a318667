// Fields of protobuf messages. A field begins with its tag: its number and its wire type. Readers compare whole tags, so
// a known number with an unexpected type is skipped like an unknown field.
import type { Reader, Writer } from "protobufjs/minimal";
import { maxReplicaId, textOf, varintLength, writeText } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";

/** Tags of the wire types in use. Integers, booleans and enums are `varint`; text and messages are `bytes`, too. */
export const varint = (field: number): number => field << 3;
export const double = (field: number): number => (field << 3) | 1;
export const bytes = (field: number): number => (field << 3) | 2;

const LONGEST_VARINT = 10;
const MAX_UINT32 = 0xffff_ffff;

/** The lengths of whole fields whose numbers are below 16, so that their tags have one byte. */
export const DOUBLE_LENGTH = 9;
export const integerLength = (value: number): number => (value === 0 ? 0 : 1 + varintLength(value));
export const bytesLength = (count: number): number => 1 + varintLength(count) + count;

/** Proto3 does not write fields that are zero. */
export function putInteger(writer: Writer, tag: number, value: number): void {
  if (value !== 0) writeInteger(writer.uint32(tag), value);
}

/** `Writer.uint64` allocates an object, which small values do not need. */
export function writeInteger(writer: Writer, value: number): void {
  if (value <= MAX_UINT32) writer.uint32(value);
  else writer.uint64(value);
}

export function putDouble(writer: Writer, tag: number, value: number): void {
  if (value !== 0) writer.uint32(tag).double(value);
}

/**
 * Reads a varint that must be a safe integer, as all integers of these messages except replica ids are. `Reader.uint64` would allocate an
 * object for each.
 */
export function readInteger(reader: Reader): number {
  return readUpTo(reader, Number.MAX_SAFE_INTEGER);
}

function readUpTo(reader: Reader, max: number): number {
  let value = 0;
  let scale = 1;
  for (let read = 0; read < LONGEST_VARINT && reader.pos < reader.len; read++) {
    const byte = reader.buf[reader.pos++]!;
    value += (byte & 0x7f) * scale;
    if (byte < 0x80) {
      if (value <= max) return value;
      throw new RangeError("an integer is larger than 2^53");
    }
    scale *= 0x80;
  }
  throw new RangeError("an integer has no end");
}

export function readReplicaId(reader: Reader): number {
  return readUpTo(reader, maxReplicaId(reader.buf[reader.pos] ?? 0));
}

export function writeUnsigned64(writer: Writer, value: bigint): void {
  writer.uint64({ low: Number(value & 0xffff_ffffn), high: Number(value >> 32n), unsigned: true });
}

export function readUnsigned64(reader: Reader): bigint {
  let value = 0n;
  for (let read = 0; read < LONGEST_VARINT && reader.pos < reader.len; read++) {
    const byte = reader.buf[reader.pos++]!;
    value |= BigInt(byte & 0x7f) << BigInt(7 * read);
    if (byte >= 0x80) continue;
    if (value >> 64n === 0n) return value;
    throw new RangeError("an integer has more than 64 bits");
  }
  throw new RangeError("an integer has no end");
}

/** Reads a time. One that is not finite would spoil every lease and clock that is computed from it. */
export function readTime(reader: Reader): number {
  const ms = reader.double();
  if (!Number.isFinite(ms)) throw new RangeError("a time is not finite");
  return ms;
}

/** Reads bytes as a view of the frame. */
export function readBytes(reader: Reader): Buffer {
  // A reader of a Buffer returns Buffers.
  return reader.bytes() as Buffer;
}

/** Reads bytes as a string, without a view in between. */
export function readText(reader: Reader): ByteString {
  const length = readInteger(reader);
  const { pos } = reader.skip(length);
  return textOf(reader.buf as Buffer, pos - length, pos);
}

/** Writes a string in which each character stands for one byte. */
export function writeTextField(writer: Writer, tag: number, text: ByteString): void {
  const { buf, pos } = writer.uint32(tag).uint32(text.length);
  if (Buffer.isBuffer(buf) && pos + text.length <= buf.length) {
    writeText(text, buf, pos);
    writer.pos += text.length;
  } else {
    // The writer has to grow.
    writer.raw(Buffer.from(text, "latin1"));
  }
}

/** Reads a nested message. `read` must read until `reader.len`. */
export function readNested<T>(reader: Reader, read: (reader: Reader) => T): T {
  const length = readInteger(reader);
  const { len } = reader;
  if (length > len - reader.pos) throw new RangeError("a message ends behind its frame");
  reader.len = reader.pos + length;
  const value = read(reader);
  reader.len = len;
  return value;
}

/** Skips a field that the reader does not know. The library alone would cut a long tag or length to 32 bits. */
export function skipField(reader: Reader, tag: number): void {
  if (tag < varint(1) || tag > MAX_UINT32) throw new RangeError("a field has an invalid number");
  const wireType = tag & 7;
  if (wireType === bytes(0)) reader.skip(readInteger(reader));
  else reader.skipType(wireType);
}

export function nameOfValue<T>(names: readonly T[], number: number): T {
  const name = names[number];
  if (name === undefined) throw new RangeError(`an enum has no value ${number}`);
  return name;
}
