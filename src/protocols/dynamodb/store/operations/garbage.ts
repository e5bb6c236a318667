// Deletes the rows of deleted tables and indexes. Their keys begin with a prefix and an id, and no id is used twice. So one deletion
// of a range removes them, however many they are.
import { prefixEnd } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import type { Rows } from "../../../../database/dispatch/index";
import { loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import { getU32String, spacesWhere, u32String } from "../../../../storage/engine/index";
import { idRow } from "../rows/table-rows";
import { cursorPrefix } from "./backfill";

const ONE_KEY = { maxRows: 1, maxBytes: 1, valuePrefixBytes: 1 } as const;

/** All that an id follows in the keys of a group. */
export function prefixesOfIds(group: number): readonly ByteString[] {
  const spaces = spacesWhere(({ idOf }) => idOf === "table");
  return [...spaces.map((space) => String.fromCharCode(space)), cursorPrefix(group)];
}

/**
 * Finds the first id with rows at or after `from`, and deletes them if no table uses it. The output is the next `from`, or null at the end.
 * It is the same `from` while a move keeps the group from deleting.
 */
export function* deleteGarbage(
  rows: Rows,
  { prefix, from }: { group: number; prefix: ByteString; from: ByteString },
): Steps<ByteString | null> {
  if (!rows.mayDeleteGarbage) return from;
  rows.passLaterLocks();
  const { keys, next } = yield* loaded(() => rows.scan(from, prefixEnd(prefix)!, ONE_KEY));
  if (keys[0] === undefined) return next ?? null;
  const id = getU32String(keys[0], prefix.length);
  const upper = prefix + u32String(id + 1);
  if ((yield* loaded(() => rows.get(idRow(id)))) === null) rows.deleteGarbage(prefix + u32String(id), upper);
  return upper;
}
