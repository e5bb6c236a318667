// The operations on access keys. access/ has their rows, and deletes them with their user.
import {
  ACCESS_KEY_PAGE,
  ACCESS_KEY_PREFIX,
  accessKeyRow,
  decodeAccessKey,
  encodeAccessKey,
} from "../../../../access/index";
import type { AccessKey } from "../../../../access/index";
import { prefixEnd } from "../../../../base/index";
import type { Operation } from "../../../../dispatch/index";
import { loaded } from "../../../../kv/index";
import { FIRST_GROUP } from "../../../../routing/index";
import { jsonCodec } from "../../../../dispatch/index";

const targets = () => [{ group: FIRST_GROUP }];

export const readAccessKey: Operation<string, AccessKey | null> = {
  name: "dynamodb.readAccessKey",
  kind: "read",
  codec: jsonCodec(),
  targets,
  *run(rows, id) {
    const value = yield* loaded(() => rows.get(accessKeyRow(id)));
    return value === null ? null : decodeAccessKey(value);
  },
};

/** A page of keys, without their secrets. The input and `next` are the id at which a page begins. */
export const listAccessKeys: Operation<
  string,
  { readonly keys: readonly Omit<AccessKey, "secret">[]; readonly next: string | null }
> = {
  name: "dynamodb.listAccessKeys",
  kind: "read",
  codec: jsonCodec(),
  targets,
  *run(rows, from) {
    const { values, next } = yield* loaded(() =>
      rows.scan(accessKeyRow(from), prefixEnd(ACCESS_KEY_PREFIX)!, ACCESS_KEY_PAGE),
    );
    const keys = values.map(decodeAccessKey).map(({ id, user, createdMs }) => ({ id, user, createdMs }));
    return { keys, next: next?.slice(ACCESS_KEY_PREFIX.length) ?? null };
  },
};

/** The output is false if the id is taken. */
export const addAccessKey: Operation<AccessKey, boolean> = {
  name: "dynamodb.addAccessKey",
  kind: "write",
  codec: jsonCodec(),
  targets,
  *run(rows, key) {
    const row = accessKeyRow(key.id);
    if ((yield* loaded(() => rows.get(row))) !== null) return false;
    rows.put(row, encodeAccessKey(key));
    return true;
  },
};

/** The output is false if there is no such key. */
export const deleteAccessKey: Operation<string, boolean> = {
  name: "dynamodb.deleteAccessKey",
  kind: "remove",
  codec: jsonCodec(),
  targets,
  *run(rows, id) {
    const row = accessKeyRow(id);
    if ((yield* loaded(() => rows.get(row))) === null) return false;
    rows.delete(row);
    return true;
  },
};
