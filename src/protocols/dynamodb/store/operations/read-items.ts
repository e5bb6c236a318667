// Reads items by their keys. Several items are read at one moment.
import type { ByteString } from "../../../../base/primitives/index";
import type { Rows } from "../../../../database/dispatch/index";
import { allReady, loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import { Image, MAX_JSON_BYTES } from "../rows/item-rows";
import type { TableName } from "../rows/table";
import { STALE } from "./definitions";
import type { OperationScope, Stale } from "./definitions";

export const MAX_TRANSACTION_BYTES = 4 * 1024 * 1024;
export const TRANSACTION_TOO_LARGE = "Transaction request cannot be larger than 4 MB";
/** The output for items that exceed the limit of a transaction. One item never does. */
export const TOO_LARGE = "tooLarge";

export interface ItemRead {
  readonly table: TableName;
  readonly row: ByteString;
}

/** Reads items by their keys, all at one moment. The output has the value of each row. */
export function* readItems(
  rows: Rows,
  reads: readonly ItemRead[],
  { definitions }: OperationScope,
): Steps<readonly (ByteString | null)[] | Stale | typeof TOO_LARGE> {
  if ((yield* loaded(() => definitions.ofAll(rows, reads))) === null) return STALE;
  const values = yield* loaded(() => allReady(reads.map(({ row }) => rows.get(row))));
  let [size, jsonBytes] = [0, 0];
  for (const value of values) {
    size += value === null ? 0 : Image.decode(value).size;
    jsonBytes += value?.length ?? 0;
  }
  return size > MAX_TRANSACTION_BYTES || jsonBytes > MAX_JSON_BYTES ? TOO_LARGE : values;
}
