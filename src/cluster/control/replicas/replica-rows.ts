// The rows and records with which groups remember how they are replicated. README.md describes the formats.
import { Layout } from "../../../base/primitives/index";
import type { ServerConfig } from "../../../base/config/index";
import { MetaField, metaKey } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";
import { GroupRow } from "../group-rows";

const NUMBER = Layout.u32.format(1);
const SUBJECT = "A stored row about the replicas of a shard";

/** The number of voters that each group should have. Without the row, every node keeps every group. */
export const FACTOR_ROW = new GroupRow(metaKey(MetaField.replicationFactor), NUMBER, SUBJECT);
/** The newest epoch of its replica set on which a leader of the group has acted. */
export const EPOCH_ROW = new GroupRow(metaKey(MetaField.replicaEpoch), NUMBER, SUBJECT);

// The first members of a new cluster note its factor in their directories, and the first of them to lead group 1 logs it.
// An upgraded cluster has no such note, so it keeps every group on every node until an administrator sets a factor.

type Config = Pick<ServerConfig, "replicas">;

const RECORD = "first replication factor";
const LEAST_DEFAULT = 3;

/** This node founds a cluster. */
export function noteFirstFactor(
  { replicas }: Config,
  storage: Pick<Storage, "writeMetadata">,
  founders: number,
): void {
  storage.writeMetadata(RECORD, FACTOR_ROW.encode(replicas ?? Math.max(founders, LEAST_DEFAULT)));
}

/** A node that has been alone so far may get --replicas at a later start. */
export function firstFactorOf(
  { replicas }: Config,
  storage: Pick<Storage, "readMetadata">,
): number | undefined {
  const record = storage.readMetadata(RECORD);
  return record === undefined ? undefined : (replicas ?? FACTOR_ROW.decode(record));
}
