// The worker of peer-frames.test.ts. It makes random messages from the schema, damages most of them, and decodes them.
import { deepStrictEqual, ok } from "node:assert";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parentPort, workerData } from "node:worker_threads";
import { Type, Writer, parse } from "protobufjs";
import { AssertionFailure, SeededRandom } from "../../../../../src/base/primitives/index";
import {
  decodeFrame,
  decodeIntroduction,
  encodeEvents,
  encodeHello,
  encodeRaftBatch,
} from "../../../../../src/cluster/messages/index";

export interface FuzzOrder {
  readonly seed: number;
  readonly rounds: number;
}

export interface FuzzResult {
  accepted: number;
  refused: number;
}

const { seed, rounds } = workerData as FuzzOrder;
const random = new SeededRandom(seed);
const { root } = parse(readFileSync(join(__dirname, "../../../../../../src/proto/peer.proto"), "utf8"));
root.resolveAll();
const FRAME = root.lookupType("Frame");
const INTRODUCTION = root.lookupType("Introduction");
const INTEGERS = [127, 128, 2 ** 31, 2 ** 32 - 1, 2 ** 32, 2 ** 53 - 1];
/** The longest message that a caller without the secret can send. */
const FLOOD_BYTES = 256 * 1024;
const result: FuzzResult = { accepted: 0, refused: 0 };
const decode = (bytes: Buffer) => decodeFrame(bytes);

function randomMessage(type: Type): Buffer {
  const writer = Writer.create();
  for (const { id, type: name, resolvedType, repeated } of type.fieldsArray) {
    const count = random.chance(type === FRAME ? 0.2 : 0.6) ? random.between(1, repeated ? 3 : 1) : 0;
    for (let at = 0; at < count; at++) {
      if (resolvedType instanceof Type) writer.uint32(8 * id + 2).bytes(randomMessage(resolvedType));
      else if (name === "bytes" || name === "string")
        writer.uint32(8 * id + 2).bytes(random.bytes(random.below(9)));
      else if (name === "double") writer.uint32(8 * id + 1).double(random.fraction());
      else writer.uint32(8 * id).uint64(random.chance(0.97) ? random.below(3) : random.pick(INTEGERS));
    }
  }
  return Buffer.from(writer.finish());
}

function damaged(bytes: Buffer): Buffer {
  const at = random.below(bytes.length + 1);
  const inserted = random.pick([
    Buffer.alloc(0),
    random.bytes(1),
    Buffer.from("ffffffff0f", "hex"),
    Buffer.alloc(11, 0xff),
    bytes.subarray(at >> 1, at),
  ]);
  const rest = random.chance(0.1) ? Buffer.alloc(0) : bytes.subarray(at + random.below(3));
  return Buffer.concat([bytes.subarray(0, at), inserted, rest]);
}

/** For each field at any depth, a message that repeats it as often as possible. */
function* floods(type: Type): Iterable<Buffer> {
  for (const { id, resolvedType, type: name } of type.fieldsArray) {
    const hasLength = resolvedType instanceof Type || name === "bytes" || name === "string";
    const field = Buffer.from(
      Writer.create()
        .uint32(8 * id + (hasLength ? 2 : 0))
        .uint32(0)
        .finish(),
    );
    yield Buffer.alloc(FLOOD_BYTES - (FLOOD_BYTES % field.length), field);
    if (!(resolvedType instanceof Type)) continue;
    for (const inner of floods(resolvedType))
      yield Buffer.from(
        Writer.create()
          .uint32(8 * id + 2)
          .bytes(inner)
          .finish(),
      );
  }
}

/** Returns undefined if the bytes are refused. A TypeError or a failed assertion would be a mistake of the decoder. */
function attempt<T>(read: (bytes: Buffer) => T, bytes: Buffer): T | undefined {
  try {
    const value = read(bytes);
    result.accepted++;
    return value;
  } catch (error) {
    const isMistake =
      error instanceof TypeError || error instanceof AssertionFailure || /call stack/.test(String(error));
    if (isMistake)
      throw new Error(`seed ${seed}: ${String(error)} for ${bytes.toString("hex", 0, 500)}`, {
        cause: error,
      });
    result.refused++;
    return undefined;
  }
}

/** A frame that is accepted must have usable times, and must mean the same when it is sent on. */
function checkFrame(bytes: Buffer): void {
  const frame = attempt(decode, bytes);
  if (frame === undefined) return;
  const place = `seed ${seed}, frame ${bytes.toString("hex")}`;
  ok([frame.sentMs, frame.echoMs, frame.wallMs].every(Number.isFinite), `a time is not finite: ${place}`);
  const again = decode(encodeRaftBatch(frame));
  for (const part of ["messages", "snapshot", "pulse", "pulseAnswer"] as const)
    deepStrictEqual(again[part], frame[part], `${part}: ${place}`);
  deepStrictEqual(decode(encodeEvents(frame.events)).events, frame.events, `events: ${place}`);
  if (frame.hello !== undefined)
    deepStrictEqual(decode(encodeHello(frame.hello)).hello, frame.hello, `hello: ${place}`);
}

for (let round = 0; round < rounds; round++) {
  const type = random.chance(0.9) ? FRAME : INTRODUCTION;
  let bytes = randomMessage(type);
  for (let damages = random.below(3); damages > 0; damages--) bytes = damaged(bytes);
  if (type === FRAME) checkFrame(bytes);
  else attempt(decodeIntroduction, bytes);
}
for (const bytes of floods(FRAME)) attempt(decode, bytes);
for (const bytes of floods(INTRODUCTION)) attempt(decodeIntroduction, bytes);
// Groups, an old form of protobuf, can nest without end.
attempt(decode, Buffer.alloc(FLOOD_BYTES, 0x7b));
parentPort?.postMessage(result);
