// Frames: everything that nodes send each other. peer.proto is the schema. The code writes and reads the fields directly,
// because generated classes would cost another copy of every message. A test compares it with the schema.
import { Reader, Writer } from "protobufjs/minimal";
import { lengthOf, readEvent, writeEvent } from "./command-event";
import type { CommandEvent } from "./command-event";
import { bytes, double, putDouble, readBytes, readNested, readTime } from "./fields";
import { readHello, writeHello } from "./hello";
import type { Hello } from "./hello";
import { readPulse, readPulseAnswer, writePulse, writePulseAnswer } from "./pulse";
import type { Pulse, PulseAnswer } from "./pulse";
import { readMessage, writeMessage } from "./raft-message";
import type { GroupedMessage, RaftMessage } from "./raft-message";
import { readSnapshotPart, writeSnapshotPart } from "./snapshot-part";
import type { SnapshotPart } from "./snapshot-part";
import { readTransactionEvent, writeTransactionEvent } from "./transaction-event";
import type { SentTransactionEvent, TransactionEvent } from "./transaction-event";

export interface RaftBatch<M extends RaftMessage> {
  readonly sentMs: number;
  readonly echoMs: number;
  readonly wallMs: number;
  readonly messages: readonly GroupedMessage<M>[];
  /** Part of the transfer of a snapshot. */
  readonly snapshot?: SnapshotPart | undefined;
  readonly pulse?: Pulse | undefined;
  readonly pulseAnswer?: PulseAnswer | undefined;
}

/** A received frame. Which fields it has depends on the lane; the others are empty. */
export interface Frame<M extends RaftMessage> extends RaftBatch<M> {
  readonly hello: Hello | undefined;
  readonly events: readonly CommandEvent[];
  readonly transactions: readonly TransactionEvent[];
  readonly part: Buffer | undefined;
  readonly lastPart: Buffer | undefined;
}

/** Usual lengths of a message and of an entry without their payloads. If they are longer, the writer grows. */
const MESSAGE_BYTES = 128;
const ENTRY_BYTES = 32;

const FRAME = {
  hello: bytes(1),
  sentMs: double(2),
  echoMs: double(3),
  wallMs: double(4),
  messages: bytes(5),
  events: bytes(6),
  part: bytes(7),
  lastPart: bytes(8),
  snapshot: bytes(9),
  transactions: bytes(10),
  pulse: bytes(11),
  pulseAnswer: bytes(12),
} as const;

export function encodeHello(hello: Hello): Buffer {
  const writer = writerOf(MESSAGE_BYTES);
  writer.uint32(FRAME.hello).fork();
  writeHello(writer, hello);
  return finished(writer.ldelim());
}

/** `messages`: those of the batch that this frame carries. `allocate` returns at least as many bytes as it is asked for. */
export function encodeRaftBatch(
  batch: RaftBatch<RaftMessage>,
  messages = batch.messages,
  allocate?: (bytes: number) => Buffer,
): Buffer {
  const { sentMs, echoMs, wallMs, snapshot, pulse, pulseAnswer } = batch;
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
  if (snapshot !== undefined) {
    writer.uint32(FRAME.snapshot).fork();
    writeSnapshotPart(writer, snapshot);
    writer.ldelim();
  }
  if (pulse !== undefined) {
    writer.uint32(FRAME.pulse).fork();
    writePulse(writer, pulse);
    writer.ldelim();
  }
  if (pulseAnswer !== undefined) {
    writer.uint32(FRAME.pulseAnswer).fork();
    writePulseAnswer(writer, pulseAnswer);
    writer.ldelim();
  }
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

/** Throws an Error if the bytes are no frame. `create` returns an empty Raft message. */
export function decodeFrame<M extends RaftMessage>(encoded: Buffer, create: () => M): Frame<M> {
  const reader = Reader.create(encoded);
  const readGrouped = (nested: Reader): GroupedMessage<M> => readMessage(nested, create);
  const messages: GroupedMessage<M>[] = [];
  const events: CommandEvent[] = [];
  const transactions: TransactionEvent[] = [];
  let sentMs = 0;
  let echoMs = 0;
  let wallMs = 0;
  let hello: Hello | undefined;
  let part: Buffer | undefined;
  let lastPart: Buffer | undefined;
  let snapshot: SnapshotPart | undefined;
  let pulse: Pulse | undefined;
  let pulseAnswer: PulseAnswer | undefined;
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    switch (tag) {
      case FRAME.hello:
        hello = readNested(reader, readHello);
        break;
      case FRAME.sentMs:
        sentMs = readTime(reader);
        break;
      case FRAME.echoMs:
        echoMs = readTime(reader);
        break;
      case FRAME.wallMs:
        wallMs = readTime(reader);
        break;
      case FRAME.messages:
        messages.push(readNested(reader, readGrouped));
        break;
      case FRAME.events:
        events.push(readNested(reader, readEvent));
        break;
      case FRAME.part:
        part = readBytes(reader);
        break;
      case FRAME.lastPart:
        lastPart = readBytes(reader);
        break;
      case FRAME.snapshot:
        snapshot = readNested(reader, readSnapshotPart);
        break;
      case FRAME.transactions:
        transactions.push(readNested(reader, readTransactionEvent));
        break;
      case FRAME.pulse:
        pulse = readNested(reader, readPulse);
        break;
      case FRAME.pulseAnswer:
        pulseAnswer = readNested(reader, readPulseAnswer);
        break;
      default:
        reader.skipType(tag & 7);
    }
  }
  return {
    sentMs,
    echoMs,
    wallMs,
    messages,
    snapshot,
    pulse,
    pulseAnswer,
    hello,
    events,
    transactions,
    part,
    lastPart,
  };
}
