// The rows with which groups remember how they are replicated. README.md describes the formats.
import { BasaltError } from "../../base/index";
import type { ByteString } from "../../base/index";
import { writeRow } from "../../kv/index";
import type { Evaluator } from "../../kv/index";
import { FIRST_GROUP } from "../../routing/index";
import { MetaField, getU32String, metaKey, u32String } from "../../storage/index";
import type { Storage } from "../../storage/index";

type Rows = Pick<Storage, "get">;

const FORMAT = "\x01";
const ROW_BYTES = 5;
const FACTOR_KEY = metaKey(MetaField.replicationFactor);
const EPOCH_KEY = metaKey(MetaField.replicaEpoch);

/** The number of voters that each group should have. undefined: every node keeps every group. */
export function storedFactor(storage: Rows): number | undefined {
  return read(storage, FIRST_GROUP, FACTOR_KEY);
}

/** On the leader of group 1. Resolves with true when the row is committed. */
export function storeFactor(evaluator: Evaluator, factor: number): Promise<boolean> {
  return writeRow(evaluator, FACTOR_KEY, encodeNumberRow(factor));
}

/** The newest epoch of its replica set on which a leader of the group has acted; 0 if there is none. */
export function storedEpoch(storage: Rows, group: number): number {
  return read(storage, group, EPOCH_KEY) ?? 0;
}

export function storeEpoch(evaluator: Evaluator, epoch: number): Promise<boolean> {
  return writeRow(evaluator, EPOCH_KEY, encodeNumberRow(epoch));
}

export function encodeNumberRow(value: number): ByteString {
  return FORMAT + u32String(value);
}

/** Throws BasaltError CORRUPT_ROW. */
export function decodeNumberRow(row: ByteString): number {
  if (row.length === ROW_BYTES && row.startsWith(FORMAT)) return getU32String(row, FORMAT.length);
  throw new BasaltError(
    "CORRUPT_ROW",
    "A stored row about the replicas of a shard cannot be decoded. Restore this node from another copy.",
  );
}

function read(storage: Rows, group: number, key: ByteString): number | undefined {
  const row = storage.get(group, key, "anywhere");
  return typeof row === "string" ? decodeNumberRow(row) : undefined;
}
