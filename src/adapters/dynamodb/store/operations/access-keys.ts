// The access keys with which clients sign their requests. A signature can only be checked with the secret itself, and users store only
// digests of their passwords. So keys are rows of their own, in group 1, and each one names a user.
import { prefixEnd } from "../../../../base/index";
import type { ByteString } from "../../../../base/index";
import type { Operation } from "../../../../dispatch/index";
import { loaded } from "../../../../kv/index";
import { FIRST_GROUP } from "../../../../routing/index";
import { groupRowKey } from "../../../../storage/index";
import { FORMAT, checkFormat } from "../rows/table-rows";
import { utf8Bytes, utf8Text } from "../values/attribute-values";
import { jsonCodec } from "./json-codec";

export interface AccessKey {
  readonly id: string;
  readonly secret: string;
  readonly user: string;
  readonly createdMs: number;
}

const PREFIX = groupRowKey(FIRST_GROUP, "accessKey");
const PAGE = { maxRows: 500, maxBytes: 1024 * 1024 } as const;
const targets = () => [{ group: FIRST_GROUP }];

export function accessKeyRow(id: string): ByteString {
  return PREFIX + id;
}

export function encodeAccessKey({ id, secret, user, createdMs }: AccessKey): ByteString {
  return FORMAT + utf8Bytes(JSON.stringify({ id, secret, user, createdMs }));
}

export function decodeAccessKey(value: ByteString): AccessKey {
  checkFormat(value);
  return JSON.parse(utf8Text(value.slice(1))) as AccessKey;
}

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
    const { values, next } = yield* loaded(() => rows.scan(accessKeyRow(from), prefixEnd(PREFIX)!, PAGE));
    const keys = values.map(decodeAccessKey).map(({ id, user, createdMs }) => ({ id, user, createdMs }));
    return { keys, next: next?.slice(PREFIX.length) ?? null };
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
