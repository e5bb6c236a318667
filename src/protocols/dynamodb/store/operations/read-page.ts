// Reads one page of a table or an index, in one group. Entries of indexes are empty: their items lie in the same group, and are read here.
import { assert } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import type { Rows } from "../../../../database/dispatch/index";
import { allReady, loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import type { RowCount, TallyName } from "../../../../storage/engine/index";
import { Image, itemRowOfEntry } from "../rows/item-rows";
import { projectedItem } from "../rows/table";
import type { Index, Table, TableName } from "../rows/table";
import { NO_VERSION, STALE } from "./definitions";
import type { OperationScope, Stale } from "./definitions";

/** The rows [lower, upper) of a table, or of one of its indexes. */
export interface Range {
  readonly table: TableName;
  readonly indexId: number | null;
  readonly lower: ByteString;
  readonly upper: ByteString;
  readonly isReversed: boolean;
  /** An index returns whole items, whatever its projection. */
  readonly fetchesItems: boolean;
}

export interface PageRequest extends Range {
  /** null if the range lies in one partition of the table, and so in the group of `lower`. */
  readonly group: number | null;
  readonly maxRows: number;
  readonly maxBytes: number;
}

export interface ItemPage {
  /** Of items or entries, in the order of the request. */
  readonly keys: readonly ByteString[];
  /** Of items. */
  readonly values: readonly ByteString[];
  /** The next page's `lower`, or its `upper` if reversed. null at the end. */
  readonly next: ByteString | null;
  /** See `NO_VERSION`. */
  readonly routesVersion: number;
}

/** So many items are loaded together. They may have 400 KB each. */
export const ITEMS_PER_LOAD = 32;

export function* readPage(
  rows: Rows,
  request: PageRequest,
  { definitions, routesVersion }: OperationScope,
): Steps<ItemPage | Stale> {
  const { group, indexId, lower, upper, maxRows, maxBytes, isReversed } = request;
  const table = yield* loaded(() => definitions.of(rows, request.table));
  const index = table?.indexes.find(({ id }) => id === indexId);
  if (table === null || (indexId !== null && index === undefined)) return STALE;
  rows.passLaterLocks();
  const page = yield* loaded(() => rows.scan(lower, upper, { maxRows, maxBytes, reverse: isReversed }));
  const isOwned = page.keys.map((key) => group === null || rows.groupOf(key) === group);
  let keys = page.keys.filter((_, at) => isOwned[at]);
  let next = page.next ?? null;
  const values = index
    ? yield* itemsOf(rows, table, index, keys, request)
    : page.values.filter((_, at) => isOwned[at]);
  if (values.length < keys.length) {
    keys = keys.slice(0, values.length);
    next = isReversed ? keys.at(-1)! : `${keys.at(-1)!}\0`;
  }
  return { keys, values, next, routesVersion: routesVersion(rows, group) };
}

/** The items of the first entries, until they have `maxBytes`. */
function* itemsOf(
  rows: Rows,
  table: Table,
  index: Index,
  entries: readonly ByteString[],
  { maxBytes, fetchesItems }: PageRequest,
): Steps<readonly ByteString[]> {
  const values: ByteString[] = [];
  const isWhole = fetchesItems || index.projection === "ALL";
  for (let bytes = 0; values.length < entries.length;) {
    const some = entries.slice(values.length, values.length + ITEMS_PER_LOAD);
    const found = yield* loaded(() =>
      allReady(some.map((entry) => rows.get(itemRowOfEntry(table, index, entry)))),
    );
    for (const value of found) {
      assert(value !== null, "every entry of an index has its item");
      values.push(isWhole ? value : Image.of(projectedItem(table, index, Image.decode(value).item)).value);
      bytes += value.length;
      if (bytes >= maxBytes) return values;
    }
  }
  return values;
}

export interface MeasuredPage extends Pick<ItemPage, "next" | "routesVersion"> {
  readonly items: number;
  /** By DynamoDB's rules. */
  readonly bytes: number;
}

/** Reads a page, and returns only its size. */
export function* measurePage(
  rows: Rows,
  request: PageRequest,
  scope: OperationScope,
): Steps<MeasuredPage | Stale> {
  const page = yield* readPage(rows, request, scope);
  if (page === STALE) return STALE;
  const bytes = page.values.reduce((sum, value) => sum + Image.decode(value).size, 0);
  return { items: page.values.length, bytes, next: page.next, routesVersion: page.routesVersion };
}

/** Counts the items of a table and the entries of its indexes in one group, from storage's tallies. */
export function* countItems(
  rows: Rows,
  { group, tallies }: { group: number; tallies: readonly TallyName[] },
  { routesVersion }: OperationScope,
): Steps<{ counts: readonly RowCount[]; routesVersion: number }> {
  const { counts, ownedKeys } = yield* rows.count(tallies);
  const hasSameSlots = ownedKeys?.slots.join() === rows.ownedKeys?.slots.join();
  return { counts, routesVersion: hasSameSlots ? routesVersion(rows, group) : NO_VERSION };
}
