// Reads, lists and changes the definitions of tables.
import type { Rows } from "../../../../database/dispatch/index";
import { allReady, loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import { idsOf, withIds } from "../rows/table";
import type { Table } from "../rows/table";
import {
  DEFINITIONS,
  FORMAT,
  HEAD_ROW,
  decodeHead,
  decodeTable,
  definitionRow,
  encodeHead,
  encodeTable,
  idRow,
} from "../rows/table-rows";
import type { OperationScope } from "./definitions";

export const MAX_TABLES = 10_000;

export function readTable(rows: Rows, name: string, { definitions }: OperationScope): Steps<Table | null> {
  return loaded(() => definitions.named(rows, name));
}

/** The first `limit` names above `after`. */
export function* listTables(
  rows: Rows,
  { after, limit }: { after: string; limit: number },
): Steps<readonly string[]> {
  // A scan alone would not wait for a change that is acknowledged, but not finished in this group.
  yield* loaded(() => rows.get(HEAD_ROW));
  const names: string[] = [];
  const limits = { maxRows: limit, maxBytes: 1024 * 1024, valuePrefixBytes: 1 };
  let lower: string | undefined = `${definitionRow(after)}\0`;
  while (lower !== undefined && names.length < limit) {
    const from: string = lower;
    const page = yield* loaded(() => rows.scan(from, DEFINITIONS.upper, limits));
    names.push(...page.keys.map((key) => key.slice(DEFINITIONS.lower.length)));
    lower = page.next;
  }
  return names.slice(0, limit);
}

export interface TableChange {
  readonly name: string;
  /** Of the definition that is replaced. 0 if there is none. */
  readonly revision: number;
  /** null deletes the table. */
  readonly table: Table | null;
}

/** `conflict`: the table has another revision, or a recovery is under way. */
export type TableChanged = { readonly table: Table | null } | "conflict" | "tooMany";

/** Replaces a definition in all groups at once. */
export function* writeTable(rows: Rows, change: TableChange, scope: OperationScope): Steps<TableChanged> {
  const row = definitionRow(change.name);
  const [headValue = null, value = null] = yield* loaded(() => allReady([rows.get(HEAD_ROW), rows.get(row)]));
  // The copies of the groups may differ. A common revision would hide which is complete, and the items of a lost definition are garbage.
  if (scope.isRecovering()) return "conflict";
  const before = value === null ? null : decodeTable(value);
  if ((before?.revision ?? 0) !== change.revision) return "conflict";
  const head = decodeHead(headValue);
  const tables = head.tables + Number(change.table !== null) - Number(before !== null);
  if (tables > MAX_TABLES) return "tooMany";
  const revision = head.revision + 1;
  let { lastId } = head;
  const table = change.table && withIds({ ...change.table, revision }, () => ++lastId);
  const [oldIds, newIds] = [before ? idsOf(before) : [], table ? idsOf(table) : []];
  for (const id of oldIds) if (!newIds.includes(id)) rows.delete(idRow(id));
  for (const id of newIds) if (!oldIds.includes(id)) rows.put(idRow(id), FORMAT);
  if (table === null) rows.delete(row);
  else rows.put(row, encodeTable(table));
  rows.put(HEAD_ROW, encodeHead({ lastId, revision, tables }));
  return { table };
}
