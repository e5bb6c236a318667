// Introductions: nodes exchange them before they belong to the same cluster. peer.proto explains the fields.
import { Reader, Writer } from "protobufjs/minimal";
import { bytes, putFields, readFields, readNested, varint } from "./fields";
import { FORMAT_VERSION } from "./hello";
import { readProcessStart, writeProcessStart } from "./process-start";
import type { ProcessStart } from "./process-start";

export interface Member {
  readonly node: number;
  readonly incarnation: number;
  readonly address: string;
  readonly redisAddress: string;
}

export interface IntroductionMessage {
  readonly formatVersion: number;
  readonly secret: string;
  readonly node: number;
  readonly incarnation: number;
  readonly clusterId: string;
  readonly isFounded: boolean;
  readonly shards: number;
  /** As in a hello. */
  readonly highestLevel: number;
  readonly clusterLevel: number;
  readonly members: readonly Member[];
  readonly nodes: readonly Member[];
  readonly start?: ProcessStart | undefined;
  readonly repair?: "release" | "return" | undefined;
}

/** In the order of their numbers. */
const REPAIRS = [undefined, "release", "return"] as const;

const INTEGERS = {
  formatVersion: varint(1),
  node: varint(3),
  incarnation: varint(4),
  isFounded: varint(6),
  shards: varint(9),
  highestLevel: varint(10),
  clusterLevel: varint(11),
  repair: varint(21),
} as const;
const TEXTS = { secret: bytes(2), clusterId: bytes(5) } as const;
const LISTS = { members: bytes(7), nodes: bytes(8) } as const;
const START = bytes(20);

const MEMBER_INTEGERS = { node: varint(1), incarnation: varint(2) } as const;
const MEMBER_TEXTS = { address: bytes(3), redisAddress: bytes(4) } as const;

export function encodeIntroduction(message: Omit<IntroductionMessage, "formatVersion">): Buffer {
  const writer = Writer.create();
  const isFounded = message.isFounded ? 1 : 0;
  const shards = message.shards === 1 ? 0 : message.shards;
  const repair = REPAIRS.indexOf(message.repair);
  putFields(writer, INTEGERS, TEXTS, {
    ...message,
    formatVersion: FORMAT_VERSION,
    isFounded,
    shards,
    repair,
  });
  for (const list of ["members", "nodes"] as const) {
    for (const member of message[list]) {
      writer.uint32(LISTS[list]).fork();
      putFields(writer, MEMBER_INTEGERS, MEMBER_TEXTS, member);
      writer.ldelim();
    }
  }
  writeProcessStart(writer, START, message.start);
  return Buffer.from(writer.finish());
}

/** Throws an Error if the bytes are no introduction. */
export function decodeIntroduction(encoded: Buffer): IntroductionMessage {
  const lists = { members: new Array<Member>(), nodes: new Array<Member>() };
  const told: { start?: ProcessStart } = {};
  const fields = readFields(Reader.create(encoded), INTEGERS, TEXTS, (tag, reader) => {
    if (tag === START) told.start = readProcessStart(reader);
    const list = tag === LISTS.members ? lists.members : tag === LISTS.nodes ? lists.nodes : undefined;
    list?.push(readNested(reader, (nested) => readFields(nested, MEMBER_INTEGERS, MEMBER_TEXTS)));
    return list !== undefined || tag === START;
  });
  // Earlier releases know only one shard, and do not send the number.
  const shards = Math.max(1, fields.shards);
  return {
    ...fields,
    ...lists,
    ...told,
    isFounded: fields.isFounded === 1,
    shards,
    repair: REPAIRS[fields.repair],
  };
}
