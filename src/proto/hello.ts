// The first frame on each stream: the node that connects, and the purpose of the stream.
import type { Reader, Writer } from "protobufjs/minimal";
import { bytes, putFields, readFields, readNested, varint } from "./fields";
import { readProcessStart, writeProcessStart } from "./process-start";
import type { ProcessStart } from "./process-start";

/** Nodes with different versions refuse each other, so it stays as it is. New messages need a level instead (base/level.ts). */
export const FORMAT_VERSION = 3;

export type LaneName = "urgent" | "bulk" | "commands" | "transactions";

export interface Hello {
  readonly formatVersion: number;
  readonly clusterId: string;
  readonly from: number;
  readonly to: number;
  /** undefined: a lane that this version does not know. */
  readonly lane: LaneName | undefined;
  readonly secret: string;
  /** The incarnation of the sender's data directory. */
  readonly incarnation: number;
  /** The sender's addresses for other nodes and for Redis clients, as "host:port". */
  readonly address: string;
  readonly redisAddress: string;
  /** The last entry in the sender's log of group 1. */
  readonly lastIndex: number;
  /** The same for the other groups. */
  readonly otherLogs: readonly GroupLog[];
  /** The highest level that the sender's release can run, and the level of its cluster. 0 if the release knows no levels. */
  readonly highestLevel: number;
  readonly clusterLevel: number;
  /** Earlier releases tell none. */
  readonly start?: ProcessStart | undefined;
}

export interface GroupLog {
  readonly group: number;
  readonly lastIndex: number;
  /** Of the sender's replica. If it has retired that, the next one. */
  readonly generation: number;
}

/** In the order of their numbers. */
const LANES = [undefined, "urgent", "bulk", "commands", "transactions"] as const;

const INTEGERS = {
  formatVersion: varint(1),
  from: varint(3),
  to: varint(4),
  lane: varint(5),
  incarnation: varint(7),
  lastIndex: varint(10),
  highestLevel: varint(12),
  clusterLevel: varint(13),
} as const;
const TEXTS = { clusterId: bytes(2), secret: bytes(6), address: bytes(8), redisAddress: bytes(9) } as const;
const OTHER_LOGS = bytes(11);
const START = bytes(20);
const GROUP_LOG = { group: varint(1), lastIndex: varint(2), generation: varint(3) } as const;

export function writeHello(writer: Writer, hello: Hello): void {
  putFields(writer, INTEGERS, TEXTS, { ...hello, lane: LANES.indexOf(hello.lane) });
  for (const log of hello.otherLogs) {
    writer.uint32(OTHER_LOGS).fork();
    putFields(writer, GROUP_LOG, {}, log);
    writer.ldelim();
  }
  writeProcessStart(writer, START, hello.start);
}

export function readHello(reader: Reader): Hello {
  const otherLogs: GroupLog[] = [];
  const told: { start?: ProcessStart } = {};
  const fields = readFields(reader, INTEGERS, TEXTS, (tag, rest) => {
    if (tag === START) told.start = readProcessStart(rest);
    if (tag !== OTHER_LOGS) return tag === START;
    otherLogs.push(readNested(rest, (nested) => readFields(nested, GROUP_LOG, {})));
    return true;
  });
  return { ...fields, ...told, otherLogs, lane: LANES[fields.lane] };
}
