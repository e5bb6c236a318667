// Names the hottest rows of a group, for its next leader.
//
// Rows have no counters. But a row joins a new generation at its first use, so the hottest rows are usually its first records.
import type { ByteString } from "../../../base/primitives/index";
import { headerKey } from "../../../storage/engine/index";
import type { HeaderRow } from "./header-row";
import type { RowCache } from "./row-cache";

/** Longer keys are left out, so that a page stays small. */
const MAX_NAMED_KEY_BYTES = 1024;

/** Pages of logical keys. Each page examines at most `pageRows` records, so it may be empty. The cache may change between pages. */
export function* hotKeysOf(cache: RowCache, pageRows: number): Generator<ByteString[], undefined> {
  const tables = new Map<Iterator<HeaderRow, undefined>, (row: HeaderRow) => ByteString>([
    [cache.headers.records(), (row) => headerKey(row.database, row.userKey)],
    [cache.elements.records(), (row) => row.userKey],
  ]);
  const named = new Set<ByteString>();
  let page: ByteString[] = [];
  let examined = 0;
  while (tables.size > 0) {
    for (const [records, keyOf] of tables) {
      const { value: row } = records.next();
      if (row === undefined) {
        tables.delete(records);
        continue;
      }
      if (row.type !== 0 && row.keyEnd - row.keyStart <= MAX_NAMED_KEY_BYTES) {
        const key = keyOf(row);
        if (!named.has(key)) page.push(key);
        named.add(key);
      }
      if (++examined % pageRows !== 0) continue;
      yield page;
      page = [];
    }
  }
  if (page.length > 0) yield page;
}
