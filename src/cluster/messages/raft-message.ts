// Raft messages as protobuf. The core's objects are written as they are, and received messages are read into new ones.
import type { Reader, Writer } from "protobufjs/minimal";
import { Message, MessageType } from "../../raft/core/index";
import type { Entry, EntryType } from "../../raft/core/index";
import type { GroupMessage, Pulse, PulseAnswer, SnapshotMessage } from "../../raft/host/index";
import {
  DOUBLE_LENGTH,
  bytes,
  bytesLength,
  double,
  integerLength,
  putDouble,
  putInteger,
  readBytes,
  readInteger,
  readNested,
  readReplicaId,
  varint,
} from "./fields";
import {
  MessageFormat,
  binary,
  converted,
  decimal,
  flag,
  integer,
  nested,
  openChoice,
  repeated,
} from "./message-format";
import type { Field } from "./message-format";

const MESSAGE = {
  group: varint(1),
  type: varint(2),
  to: varint(3),
  from: varint(4),
  term: varint(5),
  logTerm: varint(6),
  index: varint(7),
  commit: varint(8),
  vote: varint(9),
  reject: varint(10),
  rejectHint: varint(11),
  entries: bytes(12),
  context: bytes(13),
  stamp: double(14),
} as const;

const ENTRY = { term: varint(1), index: varint(2), type: varint(3), data: bytes(4) } as const;

/** Writes the message after its length. Lengths are computed first, because `Writer.ldelim` would move the payloads once for each level. */
export function writeMessage(writer: Writer, group: number, message: Message): void {
  writer.uint32(messageLength(group, message));
  putInteger(writer, MESSAGE.group, group);
  putInteger(writer, MESSAGE.type, message.type);
  putInteger(writer, MESSAGE.to, message.to);
  putInteger(writer, MESSAGE.from, message.from);
  putInteger(writer, MESSAGE.term, message.term);
  putInteger(writer, MESSAGE.logTerm, message.logTerm);
  putInteger(writer, MESSAGE.index, message.index);
  putInteger(writer, MESSAGE.commit, message.commit);
  putInteger(writer, MESSAGE.vote, message.vote);
  if (message.reject) writer.uint32(MESSAGE.reject).bool(true);
  putInteger(writer, MESSAGE.rejectHint, message.rejectHint);
  for (const entry of message.entries) {
    writer.uint32(MESSAGE.entries).uint32(entryLength(entry));
    writeEntry(writer, entry);
  }
  if (message.context !== null) writer.uint32(MESSAGE.context).bytes(message.context);
  putDouble(writer, MESSAGE.stamp, message.stamp);
}

function writeEntry(writer: Writer, { term, index, type, data }: Entry): void {
  putInteger(writer, ENTRY.term, term);
  putInteger(writer, ENTRY.index, index);
  putInteger(writer, ENTRY.type, type);
  if (data !== null) writer.uint32(ENTRY.data).bytes(data);
}

function messageLength(group: number, message: Message): number {
  const { type, to, from, term, logTerm, index, commit, vote, reject, rejectHint, context, stamp } = message;
  let length = integerLength(group) + integerLength(type) + integerLength(to) + integerLength(from);
  length += integerLength(term) + integerLength(logTerm) + integerLength(index) + integerLength(commit);
  length += integerLength(vote) + integerLength(Number(reject)) + integerLength(rejectHint);
  for (const entry of message.entries) length += bytesLength(entryLength(entry));
  return length + (context === null ? 0 : bytesLength(context.length)) + (stamp === 0 ? 0 : DOUBLE_LENGTH);
}

function entryLength({ term, index, type, data }: Entry): number {
  return (
    integerLength(term) +
    integerLength(index) +
    integerLength(type) +
    (data === null ? 0 : bytesLength(data.length))
  );
}

export function readMessage(reader: Reader): GroupMessage {
  const message = new Message(MessageType.hup, 0);
  let group = 0;
  const entries: Entry[] = [];
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    switch (tag) {
      case MESSAGE.group:
        group = readInteger(reader);
        break;
      case MESSAGE.type:
        message.type = readInteger(reader) as MessageType;
        break;
      case MESSAGE.to:
        message.to = readReplicaId(reader);
        break;
      case MESSAGE.from:
        message.from = readReplicaId(reader);
        break;
      case MESSAGE.term:
        message.term = readInteger(reader);
        break;
      case MESSAGE.logTerm:
        message.logTerm = readInteger(reader);
        break;
      case MESSAGE.index:
        message.index = readInteger(reader);
        break;
      case MESSAGE.commit:
        message.commit = readInteger(reader);
        break;
      case MESSAGE.vote:
        message.vote = readReplicaId(reader);
        break;
      case MESSAGE.reject:
        message.reject = reader.bool();
        break;
      case MESSAGE.rejectHint:
        message.rejectHint = readInteger(reader);
        break;
      case MESSAGE.entries:
        entries.push(readNested(reader, readEntry));
        break;
      case MESSAGE.context:
        message.context = readBytes(reader);
        break;
      case MESSAGE.stamp:
        message.stamp = reader.double();
        break;
      default:
        reader.skipType(tag & 7);
    }
  }
  if (entries.length > 0) message.entries = entries;
  return { group, message };
}

function readEntry(reader: Reader): Entry {
  let term = 0;
  let index = 0;
  let type = 0;
  let data: Uint8Array | null = null;
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    switch (tag) {
      case ENTRY.term:
        term = readInteger(reader);
        break;
      case ENTRY.index:
        index = readInteger(reader);
        break;
      case ENTRY.type:
        type = readInteger(reader);
        break;
      case ENTRY.data:
        data = readBytes(reader);
        break;
      default:
        reader.skipType(tag & 7);
    }
  }
  return { term, index, type: type as EntryType, data };
}

/** The messages of the Raft host follow: pulses, and the transfer of snapshots. */
type LedGroups = NonNullable<Pulse["groups"]>;

const LED_GROUP = new MessageFormat<LedGroups[number]>({ group: integer(1), term: integer(2) });
/** An empty list differs from none. */
const PULSE = new MessageFormat<{ list: number; hasGroups: boolean; groups: LedGroups }>({
  list: integer(1),
  hasGroups: flag(2),
  groups: repeated(nested(3, LED_GROUP)),
});

export function pulseField(number: number): Field<Pulse> {
  return converted(
    nested(number, PULSE),
    ({ list, groups }: Pulse) => ({ list, hasGroups: groups !== undefined, groups: groups ?? [] }),
    ({ list, hasGroups, groups }) => ({ list, groups: hasGroups ? groups : undefined }),
  );
}

export const PULSE_ANSWER = new MessageFormat<PulseAnswer>({
  pulseMs: decimal(1),
  hasList: flag(2),
  exceptions: repeated(integer(3)),
});

/** The kind is undefined if this version does not know it. */
export const SNAPSHOT_PART = new MessageFormat<
  Omit<SnapshotMessage, "kind"> & { kind: SnapshotMessage["kind"] | undefined }
>({
  kind: openChoice(1, ["offer", "position", "chunk", "cancel"]),
  group: integer(2),
  id: integer(3),
  round: integer(4),
  term: integer(5),
  position: integer(6),
  configuration: binary(7),
  bytes: binary(8),
});
