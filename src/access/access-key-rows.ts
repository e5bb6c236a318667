// The access keys with which clients sign their requests. A signature can only be checked with the secret itself, and users store only
// digests of their passwords. So keys are rows of their own, in group 1, and each one names a user.
//
// README.md in src/adapters/dynamodb/store describes the format.
import { BasaltError, bytesOf, prefixEnd } from "../base/index";
import type { ByteString } from "../base/index";
import { eachPage } from "../kv/index";
import type { Session, Steps } from "../kv/index";
import { FIRST_GROUP } from "../routing/index";
import { groupRowKey } from "../storage/index";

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
const FORMAT = "\x01";

function utf8Of(text: string): ByteString {
  return Buffer.from(text).toString("latin1");
}

export function accessKeyRow(id: string): ByteString {
  return ACCESS_KEY_PREFIX + id;
}

export function encodeAccessKey({ id, secret, user, createdMs }: AccessKey): ByteString {
  return FORMAT + utf8Of(JSON.stringify({ id, secret, user, createdMs }));
}

/** Throws BasaltError CORRUPT_ROW. */
export function decodeAccessKey(value: ByteString): AccessKey {
  if (!value.startsWith(FORMAT)) throw new BasaltError("CORRUPT_ROW", "An access key has an unknown format.");
  return JSON.parse(bytesOf(value).toString("utf8", FORMAT.length)) as AccessKey;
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
