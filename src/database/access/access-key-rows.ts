// The access keys with which clients sign their requests. A signature can only be checked with the secret itself, and users store only
// digests of their passwords. So keys are rows of their own, in group 1, and each one names a user.
//
// README.md in src/protocols/dynamodb/store describes the format.
import { randomBytes } from "node:crypto";
import { prefixEnd } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import { eachPage } from "../kv/index";
import type { Session, Steps } from "../kv/index";
import { FIRST_GROUP } from "../routing/index";
import { groupRowKey } from "../../storage/engine/index";
import { decodeJsonRow, encodeJsonRow, utf8Of } from "./json-rows";

export interface AccessKey {
  readonly id: string;
  readonly secret: string;
  /** As text, while the names of users are the bytes of its UTF-8. */
  readonly user: string;
  readonly createdMs: number;
}

/** The key's id follows. */
export const ACCESS_KEY_PREFIX = groupRowKey(FIRST_GROUP, "accessKey");
export const ACCESS_KEY_PAGE = { maxRows: 500, maxBytes: 1024 * 1024 } as const;

/** A node trusts a key for this long after it has begun to read it. */
export const KEY_LEASE_MS = 1000;
/** Allows for clocks that run at different speeds. */
export const KEY_DELETION_WAIT_MS = 1.1 * KEY_LEASE_MS;

export function newAccessKey(user: string, createdMs: number): AccessKey {
  const id = `BK${randomBytes(9).toString("hex").toUpperCase()}`;
  return { id, secret: randomBytes(20).toString("hex"), user, createdMs };
}

export function accessKeyRow(id: string): ByteString {
  return ACCESS_KEY_PREFIX + id;
}

export function encodeAccessKey({ id, secret, user, createdMs }: AccessKey): ByteString {
  return encodeJsonRow({ id, secret, user, createdMs });
}

/** Throws BasaltError CORRUPT_ROW. */
export function decodeAccessKey(value: ByteString): AccessKey {
  return decodeJsonRow(value, "An access key") as AccessKey;
}

/** The rows of all keys that name one of these users. */
export function* accessKeyRowsOf(
  session: Session,
  users: ReadonlySet<ByteString>,
): Steps<readonly ByteString[]> {
  const rows: ByteString[] = [];
  if (users.size === 0) return rows;
  yield* eachPage(session, ACCESS_KEY_PREFIX, prefixEnd(ACCESS_KEY_PREFIX)!, ACCESS_KEY_PAGE, (page) => {
    rows.push(...page.keys.filter((_, at) => users.has(utf8Of(decodeAccessKey(page.values[at]!).user))));
  });
  return rows;
}
