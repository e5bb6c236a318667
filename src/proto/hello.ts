// The first frame on each stream: the node that connects, and the purpose of the stream.
import { MessageFormat, integer, maybe, nested, openChoice, repeated, utf8 } from "./message-format";
import { PROCESS_START } from "./process-start";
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

const GROUP_LOG = new MessageFormat<GroupLog>({
  group: integer(1),
  lastIndex: integer(2),
  generation: integer(3),
});

export const HELLO = new MessageFormat<Hello>({
  formatVersion: integer(1),
  clusterId: utf8(2),
  from: integer(3),
  to: integer(4),
  lane: openChoice(5, ["urgent", "bulk", "commands", "transactions"]),
  secret: utf8(6),
  incarnation: integer(7),
  address: utf8(8),
  redisAddress: utf8(9),
  lastIndex: integer(10),
  highestLevel: integer(12),
  clusterLevel: integer(13),
  otherLogs: repeated(nested(11, GROUP_LOG)),
  start: maybe(20, PROCESS_START),
});
