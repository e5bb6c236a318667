// The operations on access keys. access/ has their rows, and deletes them with their user.
import {
  ACCESS_KEY_PAGE,
  ACCESS_KEY_PREFIX,
  accessKeyRow,
  decodeAccessKey,
  encodeAccessKey,
} from "../../../../database/access/index";
import type { AccessKey } from "../../../../database/access/index";
import { prefixEnd } from "../../../../base/primitives/index";
import type { Rows } from "../../../../database/dispatch/index";
import { loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";

export function* readAccessKey(rows: Rows, id: string): Steps<AccessKey | null> {
  const value = yield* loaded(() => rows.get(accessKeyRow(id)));
  return value === null ? null : decodeAccessKey(value);
}

/** A page of keys, without their secrets. The input and `next` are the id at which a page begins. */
export function* listAccessKeys(
  rows: Rows,
  from: string,
): Steps<{ keys: readonly Omit<AccessKey, "secret">[]; next: string | null }> {
  const { values, next } = yield* loaded(() =>
    rows.scan(accessKeyRow(from), prefixEnd(ACCESS_KEY_PREFIX)!, ACCESS_KEY_PAGE),
  );
  const keys = values.map(decodeAccessKey).map(({ id, user, createdMs }) => ({ id, user, createdMs }));
  return { keys, next: next?.slice(ACCESS_KEY_PREFIX.length) ?? null };
}

/** The output is false if the id is taken. */
export function* addAccessKey(rows: Rows, key: AccessKey): Steps<boolean> {
  const row = accessKeyRow(key.id);
  if ((yield* loaded(() => rows.get(row))) !== null) return false;
  rows.put(row, encodeAccessKey(key));
  return true;
}

/** The output is false if there is no such key. */
export function* deleteAccessKey(rows: Rows, id: string): Steps<boolean> {
  const row = accessKeyRow(id);
  if ((yield* loaded(() => rows.get(row))) === null) return false;
  rows.delete(row);
  return true;
}
