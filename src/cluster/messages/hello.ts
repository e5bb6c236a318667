// The first frame on each stream: the node that connects, and the purpose of the stream. Introductions come even earlier.
import {
  MessageFormat,
  converted,
  flag,
  integer,
  maybe,
  nested,
  openChoice,
  repeated,
  utf8,
} from "./message-format";
import type { Decoded } from "./message-format";

/** Nodes with different versions refuse each other, so it stays as it is. New messages need a level instead (base/primitives/terms/level.ts). */
export const FORMAT_VERSION = 3;

export type LaneName = "urgent" | "bulk" | "commands" | "transactions";

const GROUP_LOG = new MessageFormat({
  group: integer(1),
  lastIndex: integer(2),
  /** Of the sender's replica. If it has retired that, the next one. */
  generation: integer(3),
});

const MILESTONE = new MessageFormat({ index: integer(1), term: integer(2), ms: integer(3) });
const GROUP_HISTORY = new MessageFormat({
  group: integer(1),
  milestones: repeated(nested(2, MILESTONE)),
  uncommitted: maybe(3, MILESTONE),
});

/** Names one process of a node, and the earlier starts on its data directory. peer.proto explains the fields. */
export const PROCESS_START = new MessageFormat({
  number: integer(1),
  count: integer(2),
  marks: repeated(integer(3)),
});
export type ProcessStart = Decoded<typeof PROCESS_START>;

const HELLO_FIELDS = new MessageFormat({
  formatVersion: integer(1),
  clusterId: utf8(2),
  from: integer(3),
  to: integer(4),
  /** undefined: a lane that this version does not know. */
  lane: openChoice<LaneName>(5, ["urgent", "bulk", "commands", "transactions"]),
  secret: utf8(6),
  /** The incarnation of the sender's data directory. */
  incarnation: integer(7),
  /** The sender's addresses for other nodes and for Redis clients, as "host:port". */
  address: utf8(8),
  redisAddress: utf8(9),
  /** The last entry in the sender's log of group 1. */
  lastIndex: integer(10),
  /** The highest level that the sender's release can run, and the level of its cluster. 0 if the release knows no levels. */
  highestLevel: integer(12),
  clusterLevel: integer(13),
  /** The last entries of the other groups. */
  otherLogs: repeated(nested(11, GROUP_LOG)),
  start: maybe(20, PROCESS_START),
  /** The newest committed entries of each group. */
  histories: repeated(nested(22, GROUP_HISTORY)),
});

/** For the fields that earlier releases do not send. */
type WithOptional<T, Name extends keyof T> = Omit<T, Name> & Partial<Pick<T, Name>>;
export type Hello = WithOptional<Decoded<typeof HELLO_FIELDS>, "start" | "histories">;
export const HELLO: MessageFormat<Hello> = HELLO_FIELDS;

/** Why the sender refuses the receiver. peer.proto explains the fields. */
const OBJECTION = new MessageFormat({
  incarnation: integer(1),
  group: integer(2),
  generation: integer(3),
  acknowledgedIndex: integer(4),
  histories: repeated(nested(5, GROUP_HISTORY)),
});

const MEMBER = new MessageFormat({
  node: integer(1),
  incarnation: integer(2),
  address: utf8(3),
  redisAddress: utf8(4),
});

/** Nodes exchange introductions before they belong to the same cluster. peer.proto explains the fields. */
const INTRODUCTION = new MessageFormat({
  formatVersion: integer(1),
  secret: utf8(2),
  node: integer(3),
  incarnation: integer(4),
  clusterId: utf8(5),
  isFounded: flag(6),
  // Earlier releases know only one shard, and do not send the number.
  shards: converted(
    integer(9),
    (shards: number) => (shards === 1 ? 0 : shards),
    (shards) => Math.max(1, shards),
  ),
  highestLevel: integer(10),
  clusterLevel: integer(11),
  repair: openChoice(21, ["release", "return"] as const),
  members: repeated(nested(7, MEMBER)),
  nodes: repeated(nested(8, MEMBER)),
  start: maybe(20, PROCESS_START),
  objection: maybe(22, OBJECTION),
  nextGroup: integer(23),
  isCallerUnknown: flag(24),
});

export type IntroductionMessage = WithOptional<
  Decoded<typeof INTRODUCTION>,
  "start" | "repair" | "objection" | "nextGroup" | "isCallerUnknown"
>;

export function encodeIntroduction(message: Omit<IntroductionMessage, "formatVersion">): Buffer {
  return Buffer.from(INTRODUCTION.encode({ ...message, formatVersion: FORMAT_VERSION }));
}

/** Throws an Error if the bytes are no introduction. */
export function decodeIntroduction(encoded: Buffer): IntroductionMessage {
  return INTRODUCTION.decode(encoded);
}
