// Frames: everything that nodes send each other. peer.proto is the schema. The code writes and reads the fields directly,
// because generated classes would cost another copy of every message. A test compares it with the schema.
import { Reader, Writer } from "protobufjs/minimal";
import type { GroupMessage, PeerBatch, Pulse, PulseAnswer, SnapshotMessage } from "../../raft/host/index";
import { lengthOf, readEvent, writeEvent } from "./command-event";
import type { CommandEvent } from "./command-event";
import { bytes, double, putDouble, readBytes, readNested, readTime } from "./fields";
import { HELLO } from "./hello";
import type { Hello } from "./hello";
import { nested } from "./message-format";
import { PULSE_ANSWER, SNAPSHOT_PART, pulseField, readMessage, writeMessage } from "./raft-message";
import { readTransactionEvent, writeTransactionEvent } from "./transaction-event";
import type { SentTransactionEvent, TransactionEvent } from "./transaction-event";

export type RaftBatch = Omit<PeerBatch, "from" | "to" | "lane">;

/** A received frame. Which fields it has depends on the lane; the others are empty. */
export class Frame implements RaftBatch {
  sentMs = 0;
  echoMs = 0;
  wallMs = 0;
  timeMs: number | undefined;
  readonly messages: GroupMessage[] = [];
  readonly events: CommandEvent[] = [];
  readonly transactions: TransactionEvent[] = [];
  snapshot: SnapshotMessage | undefined;
  pulse: Pulse | undefined;
  pulseAnswer: PulseAnswer | undefined;
  hello: Hello | undefined;
  part: Buffer | undefined;
  lastPart: Buffer | undefined;
  padding: Buffer | undefined;
}

/** Usual lengths of a message and of an entry without their payloads. If they are longer, the writer grows. */
const MESSAGE_BYTES = 128;
const ENTRY_BYTES = 32;

const FRAME = {
  sentMs: double(2),
  echoMs: double(3),
  wallMs: double(4),
  messages: bytes(5),
  events: bytes(6),
  part: bytes(7),
  lastPart: bytes(8),
  transactions: bytes(10),
  padding: bytes(13),
  timeMs: double(14),
} as const;
/** These are rare enough for tables of fields. */
const RARE = {
  hello: nested(1, HELLO),
  snapshot: nested(9, SNAPSHOT_PART),
  pulse: pulseField(11),
  pulseAnswer: nested(12, PULSE_ANSWER),
} as const;

export function encodeHello(hello: Hello): Buffer {
  const writer = writerOf(MESSAGE_BYTES);
  RARE.hello.write(writer, { start: undefined, ...hello });
  return finished(writer);
}

/** `messages`: those of the batch that this frame carries. `allocate` returns at least as many bytes as it is asked for. */
export function encodeRaftBatch(
  batch: RaftBatch,
  messages = batch.messages,
  allocate?: (bytes: number) => Buffer,
): Buffer {
  const { sentMs, echoMs, wallMs, timeMs, snapshot, pulse, pulseAnswer } = batch;
  let payloadBytes =
    snapshot === undefined ? 0 : MESSAGE_BYTES + snapshot.configuration.length + snapshot.bytes.length;
  for (const { message } of messages) {
    payloadBytes += MESSAGE_BYTES;
    for (const { data } of message.entries) payloadBytes += ENTRY_BYTES + (data?.length ?? 0);
  }
  const writer = writerOf(payloadBytes, allocate);
  putDouble(writer, FRAME.sentMs, sentMs);
  putDouble(writer, FRAME.echoMs, echoMs);
  putDouble(writer, FRAME.wallMs, wallMs);
  for (const { group, message } of messages) writeMessage(writer.uint32(FRAME.messages), group, message);
  if (snapshot !== undefined) RARE.snapshot.write(writer, snapshot);
  if (pulse !== undefined) RARE.pulse.write(writer, pulse);
  if (pulseAnswer !== undefined) RARE.pulseAnswer.write(writer, pulseAnswer);
  if (timeMs !== undefined) putDouble(writer, FRAME.timeMs, timeMs);
  return finished(writer);
}

export function encodeEvents(events: readonly CommandEvent[]): Buffer {
  let payloadBytes = 0;
  for (const event of events) payloadBytes += MESSAGE_BYTES + lengthOf(event);
  const writer = writerOf(payloadBytes);
  for (const event of events) {
    writer.uint32(FRAME.events).fork();
    writeEvent(writer, event);
    writer.ldelim();
  }
  return finished(writer);
}

/** `payloadBytes`: the approximate length of all rows and effects. */
export function encodeTransactions(events: readonly SentTransactionEvent[], payloadBytes: number): Buffer {
  const writer = writerOf(payloadBytes + MESSAGE_BYTES * events.length);
  for (const event of events) {
    writer.uint32(FRAME.transactions).fork();
    writeTransactionEvent(writer, event);
    writer.ldelim();
  }
  return finished(writer);
}

export function encodePart(part: Buffer, isLast: boolean): Buffer {
  const writer = writerOf(part.length + ENTRY_BYTES);
  return finished(writer.uint32(isLast ? FRAME.lastPart : FRAME.part).bytes(part));
}

export function encodePadding(padding: Buffer): Buffer {
  const writer = writerOf(padding.length + ENTRY_BYTES);
  return finished(writer.uint32(FRAME.padding).bytes(padding));
}

/** A writer that need not grow if the frame has at most this length. */
function writerOf(bytes: number, allocate?: (bytes: number) => Buffer): Writer {
  const writer = Writer.create();
  writer.buf = allocate?.(bytes) ?? Buffer.allocUnsafe(bytes);
  return writer;
}

function finished(writer: Writer): Buffer {
  // The frame is a view of the writer's buffer, which `writerOf` has made a Buffer.
  return writer.finish(true) as Buffer;
}

/** Throws an Error if the bytes are no frame. */
export function decodeFrame(encoded: Buffer): Frame {
  const reader = Reader.create(encoded);
  const frame = new Frame();
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    switch (tag) {
      case RARE.hello.tag:
        frame.hello = RARE.hello.read(reader, RARE.hello.absent);
        break;
      case FRAME.sentMs:
        frame.sentMs = readTime(reader);
        break;
      case FRAME.echoMs:
        frame.echoMs = readTime(reader);
        break;
      case FRAME.wallMs:
        frame.wallMs = readTime(reader);
        break;
      case FRAME.timeMs:
        frame.timeMs = readTime(reader);
        break;
      case FRAME.messages:
        frame.messages.push(readNested(reader, readMessage));
        break;
      case FRAME.events:
        frame.events.push(readNested(reader, readEvent));
        break;
      case FRAME.part:
        frame.part = readBytes(reader);
        break;
      case FRAME.lastPart:
        frame.lastPart = readBytes(reader);
        break;
      case FRAME.padding:
        frame.padding = readBytes(reader);
        break;
      case RARE.snapshot.tag: {
        const { kind, ...part } = RARE.snapshot.read(reader, RARE.snapshot.absent);
        frame.snapshot = kind && { kind, ...part };
        break;
      }
      case FRAME.transactions:
        frame.transactions.push(readNested(reader, readTransactionEvent));
        break;
      case RARE.pulse.tag:
        frame.pulse = RARE.pulse.read(reader, RARE.pulse.absent);
        break;
      case RARE.pulseAnswer.tag:
        frame.pulseAnswer = RARE.pulseAnswer.read(reader, RARE.pulseAnswer.absent);
        break;
      default:
        reader.skipType(tag & 7);
    }
  }
  return frame;
}
