// Deletes expired items. They are judged and deleted in one evaluation, so an item that a client has just renewed stays. The deletion is
// an ordinary one, with index entries and a stream record.
//
// Storage finds an item by the expiry in front of its row. That is only a hint: the attribute decides. A search of the whole table
// corrects the hints of items that are older than the table's time to live, and adds them to old rows that have none.
import { prefixEnd } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import type { Rows } from "../../../../database/dispatch/index";
import { allReady, loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import { itemExpiryOf } from "../../../../storage/engine/index";
import { Image, sourcePrefix } from "../rows/item-rows";
import type { TableName } from "../rows/table";
import { changeItem, expiryOf } from "./change-item";
import type { OperationScope } from "./definitions";
import { ITEMS_PER_LOAD } from "./read-page";

export interface ExpiryRequest {
  readonly group: number;
  readonly table: TableName;
  /** null at the start. */
  readonly from: ByteString | null;
}

export interface ExpiryPage {
  /** null at the end. */
  readonly next: ByteString | null;
  readonly keptRows: number;
  /** Rows with a wrong hint. Absent if nothing was searched. */
  readonly outdated?: readonly ByteString[];
}

export interface ItemsToReview extends Omit<ExpiryRequest, "from"> {
  readonly keys: readonly ByteString[];
}

export const EXPIRY_PAGE = { maxRows: 200, maxBytes: 256 * 1024 } as const;

/** Searches one page of a table. */
export function* expireItems(
  rows: Rows,
  request: ExpiryRequest,
  { definitions }: OperationScope,
): Steps<ExpiryPage> {
  const table = yield* loaded(() => definitions.of(rows, request.table));
  if (table?.ttlAttribute === undefined) return { next: null, keptRows: 0 };
  const prefix = sourcePrefix(table);
  const lower = request.from ?? prefix;
  // An item that a transaction has locked is left for the next search.
  rows.passLaterLocks();
  const { keys, values, next } = yield* loaded(() => rows.scan(lower, prefixEnd(prefix)!, EXPIRY_PAGE));
  let keptRows = 0;
  const outdated: ByteString[] = [];
  keys.forEach((row, at) => {
    const before = Image.decode(values[at]!);
    const ms = expiryOf(table, before, rows.nowMs);
    const isDue = ms !== 0 && ms <= rows.nowMs && rows.groupOf(row) === request.group;
    if (isDue && !rows.isRowLocked(row))
      return changeItem(rows, { table, row, before, after: null, isExpiry: true }, at);
    keptRows++;
    if (ms !== itemExpiryOf(before.value)) outdated.push(row);
  });
  return { next: next ?? null, keptRows, outdated };
}

/** Deletes those of the items that have expired, and corrects the hints of the others. Stops after a page, and returns the number of keys that it has dealt with. */
export function* reviewItems(
  rows: Rows,
  { group, keys, table: tableName }: ItemsToReview,
  { definitions }: OperationScope,
): Steps<number> {
  const table = yield* loaded(() => definitions.of(rows, tableName));
  if (table === null) return keys.length;
  const isFree = (row: ByteString): boolean =>
    rows.groupOf(row) === group && rows.ownedKeys?.hasRow(row) !== false && !rows.isRowLocked(row);
  let bytes = 0;
  for (let at = 0; at < keys.length;) {
    const some = keys.slice(at, at + ITEMS_PER_LOAD);
    for (const value of yield* loaded(() =>
      allReady(some.map((row) => (isFree(row) ? rows.get(row) : null))),
    )) {
      const row = keys[at++]!;
      if (value === null) continue;
      const before = Image.decode(value);
      const ms = expiryOf(table, before, rows.nowMs);
      if (ms !== 0 && ms <= rows.nowMs)
        changeItem(rows, { table, row, before, after: null, isExpiry: true }, at);
      else if (ms !== itemExpiryOf(value)) rows.put(row, before.valueWithExpiry(ms));
      bytes += value.length;
      if (bytes >= EXPIRY_PAGE.maxBytes) return at;
    }
  }
  return keys.length;
}
