// The definitions of all tables, for a recovery that has left groups with different copies of them.
import type { TableCopies } from "../../../../database/facade/index";
import {
  DEFINITIONS,
  HEAD_ROW,
  decodeHead,
  decodeTable,
  encodeHead,
  encodeTable,
  isValidTableRow,
} from "./table-rows";

export const TABLE_COPIES: TableCopies = {
  revisionOf: (rows) => decodeHead(rows.get(HEAD_ROW) ?? null).revision,
  areValid: (rows) => [...rows].every(([key, value]) => isValidTableRow(key, value)),
  renewed(rows, oldestRevision) {
    const head = decodeHead(rows.get(HEAD_ROW) ?? null);
    const renewed = new Map(rows);
    let revision = head.revision + 1;
    for (const [key, value] of rows) {
      const table = key.startsWith(DEFINITIONS.lower) ? decodeTable(value) : undefined;
      if (table === undefined || table.revision <= oldestRevision) continue;
      // A group that has missed an index lacks its entries.
      const indexes = table.indexes.map((index) => ({ ...index, isBackfilling: index.kind === "global" }));
      renewed.set(key, encodeTable({ ...table, indexes, revision: ++revision }));
    }
    return renewed.set(HEAD_ROW, encodeHead({ ...head, revision }));
  },
};
