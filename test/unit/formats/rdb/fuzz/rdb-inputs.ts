// Makes hostile values and dump files for the fuzz tests. Holds no test.
import type { SeededRandom } from "../../../../../src/base/primitives/index";
import {
  Crc64,
  PAYLOAD_END_BYTES,
  RdbOutput,
  RdbType,
  payloadEnd,
} from "../../../../../src/formats/rdb/index";

const MIB = 1024 * 1024;
/** Bytes that begin long lengths, encoded strings and ends. */
const SPECIAL = [0x00, 0x01, 0x3f, 0x40, 0x7f, 0x80, 0x81, 0xc0, 0xc2, 0xc3, 0xe0, 0xf0, 0xf4, 0xfe, 0xff];
const LENGTHS = [0, 1, 63, 64, 0xffff, 16 * MIB, 512 * MIB, 2 ** 31, 2 ** 32 - 1];

/** An argument of RESTORE with a right checksum. `value` begins with its type. */
export function sealed(value: Buffer): string {
  return Buffer.concat([value, payloadEnd(new Crc64().add(value))]).toString("latin1");
}

export function unsealed(payload: Buffer): Buffer {
  return payload.subarray(0, -PAYLOAD_END_BYTES);
}

export function written(write: (output: RdbOutput) => void): Buffer {
  const output = new RdbOutput(false);
  write(output);
  return Buffer.from(output.take());
}

/** A copy with up to three changes. */
export function mutated(bytes: Buffer, random: SeededRandom): Buffer {
  let result = Buffer.from(bytes);
  for (let left = 1 + random.below(3); left > 0 && result.length > 0; left--) {
    // Heads and tails have the lengths, and the groups of a stream.
    const near = random.below(Math.min(result.length, 120));
    const at = random.pick([near, result.length - 1 - near, random.below(result.length)]);
    const [before, after] = [result.subarray(0, at), result.subarray(at)];
    const changes = [
      () => [before, Buffer.of(after[0]! ^ (1 << random.below(8))), after.subarray(1)],
      () => [before, Buffer.of(random.pick(SPECIAL)), after.subarray(1)],
      () => [before, Buffer.of(random.below(256)), after.subarray(1)],
      () => [before, written((output) => output.length(random.pick(LENGTHS))), after.subarray(1)],
      () => [before, Buffer.alloc(8, 0xff), after.subarray(8)],
      () => [before, Buffer.of(0x81), Buffer.alloc(8, 0xff), after.subarray(1)],
      () => [before, after.subarray(0, random.below(40)), after],
      () => [before, after.subarray(random.below(40))],
      () => [Buffer.of(random.below(23)), result.subarray(1)],
    ];
    result = Buffer.concat(random.pick(changes)());
  }
  return result;
}

/** A compressed string: `head`, then `unit` repeated until there are `bytes` more, then `tail`. */
export function compressed(head: Buffer, unit: Buffer, bytes: number, tail = Buffer.alloc(0)): Buffer {
  const literal = (part: Buffer): Buffer => Buffer.from([...part].flatMap((byte) => [0, byte]));
  const matches = Math.floor((bytes - unit.length) / 264);
  const rest = Buffer.from(
    Array.from(
      { length: bytes - unit.length - 264 * matches },
      (_, at) => unit[(264 * matches + at) % unit.length]!,
    ),
  );
  const packed = Buffer.concat([
    literal(Buffer.concat([head, unit])),
    Buffer.alloc(3 * matches, Buffer.of(0xe0, 0xff, unit.length - 1)),
    literal(Buffer.concat([rest, tail])),
  ]);
  const lengths = written((output) => {
    output.length(packed.length);
    output.length(head.length + bytes + tail.length);
  });
  return Buffer.concat([Buffer.of(0xc3), lengths, packed]);
}

function u32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(value);
  return bytes;
}

/** A compressed listpack with one element of this length. */
function listpackWith(bytes: number): Buffer {
  const head = Buffer.concat([u32(bytes + 16), Buffer.of(1, 0, 0xf0), u32(bytes)]);
  return compressed(head, Buffer.from("x"), bytes, Buffer.of(0, 0, 0, 0, 0xff));
}

/** Values of a few megabytes, in which one string unpacks to far more than Basalt stores. */
export function bombs(): readonly (readonly [name: string, value: Buffer])[] {
  const long = compressed(Buffer.alloc(0), Buffer.from("x"), 512 * MIB);
  const value = (...parts: (number | Buffer)[]): Buffer =>
    Buffer.concat(parts.map((part) => (typeof part === "number" ? Buffer.of(part) : part)));
  const id = value(16, Buffer.alloc(16, 1));
  return [
    ["element of a list", value(RdbType.list, 1, long)],
    ["plain part of a list", value(RdbType.listQuicklist2, 1, 1, long)],
    ["packed part of a list", value(RdbType.listQuicklist2, 1, 2, long)],
    ["member of a set", value(RdbType.set, 1, long)],
    ["field", value(RdbType.hash, 1, long, 0)],
    ["value of a field", value(RdbType.hash, 1, 0, long)],
    ["member of a sorted set", value(RdbType.sortedSet, 1, long, Buffer.alloc(8))],
    ["intset", value(RdbType.setIntset, long)],
    ["element of a listpack", value(RdbType.setListpack, listpackWith(17 * MIB))],
    ["id of a stream's part", value(RdbType.stream, 1, long)],
    ["part of a stream", value(RdbType.stream, 1, id, long)],
    ["name of a group", value(RdbType.stream, 0, 0, 0, 0, 1, long)],
    ["name of a consumer", value(RdbType.stream, 0, 0, 0, 0, 1, 0, 0, 0, 0, 1, long)],
  ];
}

/** A stream of 700 kB with five million entries, which all have the same id. */
export function crowdedStream(): Buffer {
  const small = (...values: number[]): Buffer => Buffer.from(values.flatMap((value) => [value, 1]));
  const [first, entry] = [small(0, 0, 1, 7, 0), small(2, 0, 0, 7, 4, 2, 0, 0, 7, 4)];
  const bytes = entry.length * 2_500_000;
  const head = Buffer.concat([u32(7 + first.length + bytes), Buffer.of(0, 0), first]);
  const listpack = compressed(head, entry, bytes, Buffer.of(0xff));
  return Buffer.concat([Buffer.of(RdbType.stream, 1, 16), Buffer.alloc(16, 1), listpack]);
}
