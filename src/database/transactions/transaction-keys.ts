// The keys that transactions watch and lock. Each has one row that stands for it: a Redis key has its header, and a plain row is a key
// by itself, in the pseudo-database 255.
import type { ByteString } from "../../base/primitives/index";
import { PLAIN_DATABASE } from "../kv/index";
import { Space, headerKey, isPlainRow } from "../../storage/engine/index";
import { databaseOfRow, userKeyOfRow } from "./effects";
import type { TransactionKey } from "./protocol";

export function rowOfKey({ database, userKey }: TransactionKey): ByteString {
  return database === PLAIN_DATABASE ? userKey : headerKey(database, userKey);
}

/** Whether the row stands for a key. */
export function isKeyRow(row: ByteString): boolean {
  return row.charCodeAt(0) === Space.header || isPlainRow(row);
}

/** The key to which a header, an element or a plain row belongs. undefined for other rows. */
export function keyOfRow(row: ByteString): TransactionKey | undefined {
  if (isPlainRow(row)) return { database: PLAIN_DATABASE, userKey: row };
  const userKey = userKeyOfRow(row);
  const database = databaseOfRow(row);
  return userKey === undefined || database === undefined ? undefined : { database, userKey };
}
