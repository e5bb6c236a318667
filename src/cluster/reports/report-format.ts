// The message in which a node reports on itself and on the groups that it leads. README.md in this folder has the layout.
import { ByteReader, putVarint, varintLength } from "../../base/index";
import type { Trouble } from "../health/troubles";

const KIND = 0x18;
const FORMAT = 1;

enum NodeFlag {
  isShort = 1,
  isStopping = 2,
  hasRouter = 4,
  hasTroubles = 8,
}

enum ReplicaFlag {
  isVoter = 1,
  isAnswering = 2,
}

/** A replica, as the leader of its group sees it. */
export interface ReplicaReport {
  readonly node: number;
  readonly isVoter: boolean;
  readonly isAnswering: boolean;
  /** The age of the oldest committed entry that the replica lacks. Less than a second counts as 0. */
  readonly lagMs: number;
}

export interface LedGroup {
  readonly group: number;
  readonly term: number;
  /** An estimate of the space that one replica takes on the disk. */
  readonly bytes: number;
  /** The group's load: rows that its leader has read or written. */
  readonly rowsPerSecond: number;
  /** For how long the group had no leader before this term. 0 after a handover, and in the first term. */
  readonly leaderlessMs: number;
  /** The leader's own replica is among them. */
  readonly replicas: readonly ReplicaReport[];
}

export interface NodeReport {
  readonly node: number;
  /** "" if the node has none. */
  readonly zone: string;
  /** Less than `min-free-disk` is free. */
  readonly isShort: boolean;
  /** The node is about to stop, so it takes no leadership. */
  readonly isStopping: boolean;
  /** Both are 0 if the disk is not measured. */
  readonly diskBytes: number;
  readonly freeBytes: number;
  /** The share of the time in which the JavaScript thread has worked. */
  readonly busyPercent: number;
  /** The idle cores of its machine. */
  readonly spareCores: number;
  /** The share of its Redis commands that may have keys in several shards. */
  readonly multiKeyPercent: number;
  readonly uptimeSeconds: number;
  readonly groups: readonly LedGroup[];
  /** Absent or 0 if it is closed. */
  readonly routerPort?: number;
  /** Absent or empty if there are none. */
  readonly troubles?: readonly Trouble[];
}

export function encodeReport(report: NodeReport): Buffer {
  const { node, diskBytes, freeBytes, busyPercent, spareCores, multiKeyPercent, uptimeSeconds, groups } =
    report;
  const { troubles = [] } = report;
  const flags =
    (troubles.length > 0 ? NodeFlag.hasTroubles : 0) |
    (report.isShort ? NodeFlag.isShort : 0) |
    (report.isStopping ? NodeFlag.isStopping : 0) |
    (report.routerPort ? NodeFlag.hasRouter : 0);
  const zone = Buffer.from(report.zone);
  const numbers = [
    node,
    flags,
    diskBytes,
    freeBytes,
    busyPercent,
    spareCores,
    multiKeyPercent,
    uptimeSeconds,
    groups.length,
  ];
  for (const { group, term, bytes, rowsPerSecond, leaderlessMs, replicas } of groups) {
    numbers.push(group, term, bytes, rowsPerSecond, leaderlessMs, replicas.length);
    for (const { node, isVoter, isAnswering, lagMs } of replicas) {
      numbers.push(
        node,
        (isVoter ? ReplicaFlag.isVoter : 0) | (isAnswering ? ReplicaFlag.isAnswering : 0),
        lagMs,
      );
    }
  }
  if (report.routerPort) numbers.push(report.routerPort);
  if (troubles.length > 0)
    numbers.push(troubles.length, ...troubles.flatMap(({ kind, value }) => [kind, value]));
  const message = Buffer.alloc(numbers.reduce((sum, number) => sum + varintLength(number), 3 + zone.length));
  message.set([KIND, FORMAT, zone.length, ...zone]);
  numbers.reduce((at, number) => putVarint(message, at, number), 3 + zone.length);
  return message;
}

export function isReport(message: Buffer): boolean {
  return message[0] === KIND;
}

/** Returns undefined if the message is cut short or has a later format. Bytes after the last field are skipped. */
export function decodeReport(message: Buffer): NodeReport | undefined {
  if (!isReport(message) || message[1] !== FORMAT) return undefined;
  const zoneEnd = 3 + (message[2] ?? 0);
  const reader = new ByteReader(message, zoneEnd);
  const node = reader.varint();
  const flags = reader.varint();
  const report = {
    node,
    zone: message.toString("utf8", 3, zoneEnd),
    isShort: (flags & NodeFlag.isShort) !== 0,
    isStopping: (flags & NodeFlag.isStopping) !== 0,
    diskBytes: reader.varint(),
    freeBytes: reader.varint(),
    busyPercent: reader.varint(),
    spareCores: reader.varint(),
    multiKeyPercent: reader.varint(),
    uptimeSeconds: reader.varint(),
    groups: listOf(reader, readGroup),
    ...((flags & NodeFlag.hasRouter) !== 0 && { routerPort: reader.varint() }),
    ...((flags & NodeFlag.hasTroubles) !== 0 && { troubles: listOf(reader, readTrouble) }),
  };
  return reader.failed ? undefined : report;
}

function readGroup(reader: ByteReader): LedGroup {
  return {
    group: reader.varint(),
    term: reader.varint(),
    bytes: reader.varint(),
    rowsPerSecond: reader.varint(),
    leaderlessMs: reader.varint(),
    replicas: listOf(reader, readReplica),
  };
}

function readReplica(reader: ByteReader): ReplicaReport {
  const node = reader.varint();
  const flags = reader.varint();
  return {
    node,
    isVoter: (flags & ReplicaFlag.isVoter) !== 0,
    isAnswering: (flags & ReplicaFlag.isAnswering) !== 0,
    lagMs: reader.varint(),
  };
}

function readTrouble(reader: ByteReader): Trouble {
  return { kind: reader.varint(), value: reader.varint() };
}

function listOf<T>(reader: ByteReader, read: (reader: ByteReader) => T): T[] {
  const list: T[] = [];
  for (let left = reader.varint(); left > 0 && !reader.failed; left--) list.push(read(reader));
  return list;
}
