// The replication factor of a new cluster. Its first members note it in their directories, and the first of them to lead group 1 logs it.
// An upgraded cluster has no such note, so it keeps every group on every node until an administrator sets a factor.
import { Level } from "../../base/index";
import type { ServerConfig } from "../../config/index";
import type { Storage } from "../../storage/index";
import { decodeNumberRow, encodeNumberRow } from "./replica-rows";

type Config = Pick<ServerConfig, "replicas">;

const RECORD = "first replication factor";
const LEAST_DEFAULT = 3;

/** This node founds a cluster that begins at `level`. */
export function noteFirstFactor(
  { replicas }: Config,
  storage: Pick<Storage, "writeMetadata">,
  { founders, level }: { readonly founders: number; readonly level: number },
): void {
  if (level >= Level.placement)
    storage.writeMetadata(RECORD, encodeNumberRow(replicas ?? Math.max(founders, LEAST_DEFAULT)));
}

/** A node that has been alone so far may get --replicas at a later start. */
export function firstFactorOf(
  { replicas }: Config,
  storage: Pick<Storage, "readMetadata">,
): number | undefined {
  const record = storage.readMetadata(RECORD);
  return record === undefined ? undefined : (replicas ?? decodeNumberRow(record));
}
