// Introductions: nodes exchange them before they belong to the same cluster. peer.proto explains the fields.
import { FORMAT_VERSION, PROCESS_START } from "./hello";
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

const MEMBER = new MessageFormat({
  node: integer(1),
  incarnation: integer(2),
  address: utf8(3),
  redisAddress: utf8(4),
});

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
});

type Fields = Decoded<typeof INTRODUCTION>;
export type IntroductionMessage = Omit<Fields, "start" | "repair"> &
  Partial<Pick<Fields, "start" | "repair">>;

export function encodeIntroduction(message: Omit<IntroductionMessage, "formatVersion">): Buffer {
  return Buffer.from(INTRODUCTION.encode({ ...message, formatVersion: FORMAT_VERSION }));
}

/** Throws an Error if the bytes are no introduction. */
export function decodeIntroduction(encoded: Buffer): IntroductionMessage {
  return INTRODUCTION.decode(encoded);
}
