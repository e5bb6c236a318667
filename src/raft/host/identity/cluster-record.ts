// The cluster to which a data directory belongs. The record is synced to the directory's metadata before the node votes
// for the first time. README.md in the folder above describes the format.
import { BasaltError, Layout, bytesOf, murmur3 } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { NodeId } from "../../core/index";

/** A cluster with one shard. */
const FORMAT = 1;
/** The number of shards stands behind the head. */
const SHARDED_FORMAT = 2;

/** Nodes by id, each with the incarnation of its data directory. */
export type Incarnations = ReadonlyMap<NodeId, number>;

export interface ClusterRecord {
  /** 16 hexadecimal digits. */
  readonly clusterId: string;
  /** The nodes that founded the cluster. */
  readonly founders: Incarnations;
  /** The number of Raft groups over which the founders spread the keys. */
  readonly shards: number;
  /** The incarnation of this directory. A copy that is opened has another one, and so it recognises itself. */
  readonly incarnation: number;
  /** Whether all first members have synced this record. Before that, no node may vote. */
  readonly isFounded: boolean;
}

const { u8, u16, u64 } = Layout;
const FOUNDERS = Layout.of({ node: u64, incarnation: u64 })
  .list()
  .as<Incarnations>(
    (founders) =>
      Array.from(founders, ([node, incarnation]) => ({ node, incarnation })).sort(
        (one, other) => one.node - other.node,
      ),
    (founders) => new Map(founders.map(({ node, incarnation }) => [node, incarnation])),
  );
const RECORD = Layout.of({ format: u8.choice([FORMAT, SHARDED_FORMAT], FORMAT), isFounded: Layout.flag })
  .and({ id: Layout.bytes(8), incarnation: u64, count: u16 })
  .andIf(({ format }) => format === SHARDED_FORMAT, { shards: u16 })
  .and({ founders: FOUNDERS });

/** The id of a cluster follows from its first members, so they need not agree on one. Incarnations are random. */
export function clusterIdOf(founders: Incarnations, shards = 1): string {
  const bytes = bytesOf(FOUNDERS.encode(founders) + (shards === 1 ? "" : u16.encode(shards)));
  return [1, 2].map((seed) => murmur3(bytes, 0, bytes.length, seed).toString(16).padStart(8, "0")).join("");
}

export function encodeClusterRecord(record: ClusterRecord): ByteString {
  const format = record.shards === 1 ? FORMAT : SHARDED_FORMAT;
  const id = Buffer.from(record.clusterId, "hex").toString("latin1").padEnd(8, "\0");
  return RECORD.encode({ ...record, format, id, count: record.founders.size });
}

/** Throws BasaltError CORRUPT_METADATA. */
export function decodeClusterRecord(text: ByteString): ClusterRecord {
  const record = RECORD.decode(text);
  if (record === undefined || record.shards === 0 || record.count !== record.founders.size) {
    throw new BasaltError(
      "CORRUPT_METADATA",
      "The data directory does not say to which cluster it belongs: the record is damaged. Remove this node from the cluster, and add it again with an empty directory.",
    );
  }
  const { id, founders, shards = 1, incarnation, isFounded } = record;
  return { clusterId: bytesOf(id).toString("hex"), founders, shards, incarnation, isFounded };
}
