// Every change of an item passes through `changeItem`. The item and all rows that follow from it are written in one evaluation, so in one batch.
import type { ByteString } from "../../../../base/primitives/index";
import type { Rows } from "../../../../database/dispatch/index";
import { LAST_EXPIRY_MS } from "../../../../storage/engine/index";
import { entryRow } from "../rows/item-rows";
import type { Image } from "../rows/item-rows";
import { encodeRecord, recordRow } from "../rows/stream-rows";
import type { StreamRecord } from "../rows/stream-rows";
import { keyNamesOf, openStreamOf } from "../rows/table";
import type { Stream, Table } from "../rows/table";
import { FORMAT } from "../rows/table-rows";
import { areEqualItems, attributeOf, itemSize, pickAttributes } from "../values/attribute-values";

export interface ItemChange {
  readonly table: Table;
  readonly row: ByteString;
  /** null if the item did not exist. Also null if it was not read, which `needsOldImage` must allow. */
  readonly before: Image | null;
  /** null deletes the item. */
  readonly after: Image | null;
  /** The time to live deletes it. */
  readonly isExpiry?: boolean;
}

/** As in DynamoDB, a time that is more than five years ago is taken for a mistake, such as a duration. */
const MAX_AGE_MS = 5 * 365.25 * 86_400_000;

/** The first millisecond in which the item has expired. 0 if it never will. */
export function expiryOf({ ttlAttribute }: Table, image: Image, nowMs: number): number {
  if (ttlAttribute === undefined) return 0;
  const ms = 1000 * Number(attributeOf(image.item, ttlAttribute)?.N);
  return ms >= Math.max(0, nowMs - MAX_AGE_MS) && ms < LAST_EXPIRY_MS ? Math.floor(ms) + 1 : 0;
}

/** If not, an item may be replaced or deleted without being read. */
export function needsOldImage(table: Table): boolean {
  return table.indexes.length > 0 || openStreamOf(table) !== undefined;
}

/** The caller has checked the new image. This function cannot fail. Each change of an operation has another `ordinal`. */
export function changeItem(rows: Rows, change: ItemChange, ordinal: number): void {
  const { table, row, before, after } = change;
  if (after === null) rows.delete(row);
  else rows.put(row, after.valueWithExpiry(expiryOf(table, after, rows.nowMs)));
  for (const index of table.indexes) {
    const oldEntry = before === null ? undefined : entryRow(table, index, before.item);
    const newEntry = after === null ? undefined : entryRow(table, index, after.item);
    // If a backfill has not written this entry yet, it will.
    if (oldEntry === newEntry) continue;
    if (oldEntry !== undefined) rows.delete(oldEntry);
    if (newEntry !== undefined) rows.put(newEntry, FORMAT);
  }
  const stream = openStreamOf(table);
  if (stream === undefined) return;
  const record = recordOf(change, stream);
  if (record !== undefined) rows.put(recordRow(stream.id, row, ordinal), encodeRecord(record));
}

/** undefined if the item stays as it is. */
function recordOf(
  { table, before, after, isExpiry }: ItemChange,
  { view }: Stream,
): StreamRecord | undefined {
  const image = after ?? before;
  if (image === null || (before !== null && after !== null && areEqualItems(before.item, after.item)))
    return undefined;
  const keys = pickAttributes(image.item, keyNamesOf(table));
  const oldImage = view.includes("OLD") ? before : null;
  const newImage = view.includes("NEW") ? after : null;
  const removal = isExpiry === true ? "EXPIRE" : "REMOVE";
  return {
    event: after === null ? removal : before === null ? "INSERT" : "MODIFY",
    size: itemSize(keys) + (oldImage?.size ?? 0) + (newImage?.size ?? 0),
    keys,
    before: oldImage?.item,
    after: newImage?.item,
  };
}
