// Gives older items their entries in a new index. A page of items is read, and its entries are written, in one evaluation. Otherwise a
// client could change an item in between, and the entry for its old value would stay for ever.
import { prefixEnd } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import type { Rows } from "../../../../database/dispatch/index";
import { loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Page, Session, Steps } from "../../../../database/kv/index";
import { groupRowKey, u32String } from "../../../../storage/engine/index";
import { Image, entryRow, sourcePrefix } from "../rows/item-rows";
import type { TableName } from "../rows/table";
import { DEFINITIONS, FORMAT, decodeTable } from "../rows/table-rows";
import type { OperationScope } from "./definitions";

export interface Backfill {
  readonly group: number;
  readonly table: TableName;
  readonly indexId: number;
}

const PAGE = { maxRows: 200, maxBytes: 256 * 1024 } as const;
/** A cursor is the format, followed by the row with which the next page begins. This one has none. */
const FINISHED = FORMAT;

/** The id of an index follows. */
export function cursorPrefix(group: number): ByteString {
  return groupRowKey(group, "backfill");
}

function cursorRow({ group, indexId }: Backfill): ByteString {
  return cursorPrefix(group) + u32String(indexId);
}

export function* backfillPage(
  rows: Rows,
  backfill: Backfill,
  { definitions }: OperationScope,
): Steps<{ isFinished: boolean; items: number }> {
  const table = yield* loaded(() => definitions.of(rows, backfill.table));
  const index = table?.indexes.find(({ id }) => id === backfill.indexId);
  const cursor = yield* loaded(() => rows.get(cursorRow(backfill)));
  if (table === null || index?.isBackfilling !== true || cursor === FINISHED)
    return { isFinished: true, items: 0 };
  const prefix = sourcePrefix(table);
  const lower = cursor?.slice(FORMAT.length) ?? prefix;
  // A transaction that changes an item's entry has locked that entry. For any other, the old item gives the right one.
  rows.passLaterLocks();
  const page = yield* loaded(() => rows.scan(lower, prefixEnd(prefix)!, PAGE));
  const { keys, values } = page;
  // This node's catalog is old. It would take the entries for those of another group.
  if (keys.some((key) => rows.groupOf(key) !== backfill.group))
    return { isFinished: false, items: PAGE.maxRows };
  let { next } = page;
  for (const [at, value] of values.entries()) {
    const entry = entryRow(table, index, Image.decode(value).item);
    if (entry === undefined) continue;
    // All entries of a page may never be free at once. So only its first one is waited for.
    if (at > 0 && rows.isRowLocked(entry)) {
      next = keys[at];
      break;
    }
    rows.put(entry, FORMAT);
  }
  rows.put(cursorRow(backfill), FORMAT + (next ?? ""));
  return { isFinished: next === undefined, items: values.length };
}

/** Also false if the group's slots are not those of the catalog with `routesVersion`. Then the asker may have left out a group. */
export function* isBackfilled(
  rows: Rows,
  backfill: Backfill & { routesVersion: number },
  { routesVersion }: OperationScope,
): Steps<boolean> {
  const cursor = yield* loaded(() => rows.get(cursorRow(backfill)));
  return cursor === FINISHED && routesVersion(rows, backfill.group) === backfill.routesVersion;
}

const TABLES_PAGE = { maxRows: 1000, maxBytes: 1024 * 1024 } as const;

/** Each group fills a new index for its own items. So no item may change groups meanwhile: it could miss both backfills. */
export function mayRelease(session: Session): boolean | NotReady {
  for (let from: ByteString | undefined = DEFINITIONS.lower; from !== undefined;) {
    const page: Page | NotReady = session.scan(from, DEFINITIONS.upper, TABLES_PAGE);
    if (page === notReady) return notReady;
    if (page.values.some((row) => decodeTable(row).indexes.some((index) => index.isBackfilling)))
      return false;
    from = page.next;
  }
  return true;
}
