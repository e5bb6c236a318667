// The capacity units that DynamoDB would charge for a change. Basalt reports them, and throttles nothing.
import { entryRow } from "../rows/item-rows";
import type { Image } from "../rows/item-rows";
import { projectedItem } from "../rows/table";
import type { Index, Table } from "../rows/table";
import { areEqualItems, itemSize } from "../values/attribute-values";
import type { ItemChange } from "./change-item";

export interface Units {
  readonly table: number;
  readonly indexes: readonly (Pick<Index, "name" | "kind"> & { readonly units: number })[];
}

function unitsOf(bytes: number): number {
  return Math.max(1, Math.ceil(bytes / 1024));
}

export function writeUnits({ table, before, after }: ItemChange): Units {
  const indexes = table.indexes
    .map((index) => ({ name: index.name, kind: index.kind, units: indexUnits(table, index, before, after) }))
    .filter(({ units }) => units > 0);
  return { table: unitsOf(Math.max(before?.size ?? 0, after?.size ?? 0)), indexes };
}

function indexUnits(table: Table, index: Index, ...images: readonly (Image | null)[]): number {
  const [before, after] = images.map((image) => {
    const row = image === null ? undefined : entryRow(table, index, image.item);
    if (image === null || row === undefined) return undefined;
    const item = projectedItem(table, index, image.item);
    return { row, item, units: unitsOf(itemSize(item)) };
  });
  if (before === undefined || before.row !== after?.row) return (before?.units ?? 0) + (after?.units ?? 0);
  return areEqualItems(before.item, after.item) ? 0 : Math.max(before.units, after.units);
}
