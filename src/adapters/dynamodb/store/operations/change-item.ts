// Every change of an item passes through `changeItem`. The item and all rows that follow from it are written in one evaluation, so in one batch.
import type { ByteString } from "../../../../base/index";
import type { Rows } from "../../../../dispatch/index";
import { entryRow } from "../rows/item-rows";
import type { Image } from "../rows/item-rows";
import type { Table } from "../rows/table";
import { FORMAT } from "../rows/table-rows";

export interface ItemChange {
  readonly table: Table;
  readonly row: ByteString;
  /** null if the item did not exist. Also null if it was not read, which `needsOldImage` must allow. */
  readonly before: Image | null;
  /** null deletes the item. */
  readonly after: Image | null;
}

/** If not, an item may be replaced or deleted without being read. */
export function needsOldImage(table: Table): boolean {
  return table.indexes.length > 0;
}

/** The caller has checked the new image. This function cannot fail. */
export function changeItem(rows: Rows, { table, row, before, after }: ItemChange): void {
  if (after === null) rows.delete(row);
  else rows.put(row, after.value);
  for (const index of table.indexes) {
    const oldEntry = before === null ? undefined : entryRow(table, index, before.item);
    const newEntry = after === null ? undefined : entryRow(table, index, after.item);
    // If a backfill has not written this entry yet, it will.
    if (oldEntry === newEntry) continue;
    if (oldEntry !== undefined) rows.delete(oldEntry);
    if (newEntry !== undefined) rows.put(newEntry, FORMAT);
  }
}
