// Users are rows of the database, so they survive a restart and a change of leadership. One more row holds the version of
// them all. It changes with every user, so a node sees by one read whether it knows the present users.
//
// While that row is absent, no user was ever changed. Then each node has the users of its own file (`aclfile`), or only the
// default user. The first change stores all of them.
//
// README.md in src/storage/engine describes the formats.
import { BasaltError, assert, prefixEnd } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import { allReady, eachPage, loaded } from "../kv/index";
import type { Session, Steps } from "../kv/index";
import { MetaField, metaKey, notInMemory, versionBytes } from "../../storage/engine/index";
import type { Storage } from "../../storage/engine/index";
import { accessKeyRowsOf } from "./access-key-rows";
import type { CommandCatalog } from "./command-catalog";
import { ROLES } from "./roles";
import { RULE_UNKNOWN } from "./selector";
import { UserRules, joinSelectors, wordsOf } from "./user-rules";

export const USERS_VERSION = metaKey(MetaField.user);
/** The user's name follows. */
export const USER_PREFIX = `${USERS_VERSION}\0`;
const FORMAT = "\x01";
/** Puts roles and the version of the passwords before a row of the first format. */
const FORMAT_WITH_ROLES = "\x02";
const OWN_PASSWORDS = "\0";
/** The password is that of the parameter `requirepass`. */
const SERVER_PASSWORD = "\x01";
const NAMES_PAGE = { maxRows: 1000, maxBytes: 1024 * 1024, valuePrefixBytes: 1 } as const;
const LARGE_PAGE = { maxRows: 10_000, maxBytes: 16 * 1024 * 1024 } as const;

/** Changes of users that were made together. */
export interface UserChanges {
  /** The version before. Empty if nothing was stored. Then `rows` has all users. */
  readonly previous: ByteString;
  readonly version: ByteString;
  /** The new row of each user. Undefined if the user was deleted. */
  readonly rows: ReadonlyMap<ByteString, ByteString | undefined>;
}

export function encodeUser(rules: UserRules): ByteString {
  const { roles, passwordVersion } = rules;
  if (roles.length === 0 && passwordVersion === "") return encodeRules(rules);
  const bits = roles.reduce((sum, role) => sum | (1 << ROLES.indexOf(role)), 0);
  const head = FORMAT_WITH_ROLES + String.fromCharCode(bits, passwordVersion.length);
  return head + passwordVersion + encodeRules(rules);
}

function encodeRules(rules: UserRules): ByteString {
  if (!rules.usesServerPassword) return FORMAT + OWN_PASSWORDS + rules.describeForStorage();
  const withoutPassword = rules.copy();
  withoutPassword.applyAll(["resetpass"]);
  return FORMAT + SERVER_PASSWORD + withoutPassword.describeForStorage();
}

/** `password` is the value of `requirepass`. Throws BasaltError CORRUPT_ROW. */
export function decodeUser(row: ByteString, catalog: CommandCatalog, password: ByteString): UserRules {
  if (!row.startsWith(FORMAT_WITH_ROLES)) return decodeRules(row, catalog, password);
  const rulesAt = 3 + row.charCodeAt(2);
  const user = decodeRules(row.slice(rulesAt), catalog, password);
  user.roles = ROLES.filter((_, at) => (row.charCodeAt(1) & (1 << at)) !== 0);
  user.passwordVersion = row.slice(3, rulesAt);
  return user;
}

function decodeRules(row: ByteString, catalog: CommandCatalog, password: ByteString): UserRules {
  const user = new UserRules({ catalog, allowsAllChannels: false });
  const text = row.slice(FORMAT.length + SERVER_PASSWORD.length);
  const rules = joinSelectors(wordsOf(text));
  if (!row.startsWith(FORMAT) || !Array.isArray(rules)) throw corruptRow();
  let isKnown = true;
  for (const rule of rules) {
    const refused = user.applyAll([rule]);
    if (refused === undefined) continue;
    // A later version of Basalt may know more commands. Without its rule, this one allows less.
    if (refused.reason !== RULE_UNKNOWN) throw corruptRow();
    isKnown = false;
  }
  // Only a flag that a rule has set is stored.
  const shown =
    user.sanitizes === undefined ? text.replace(/^(?:on|off)(?: nopass)?/, "$& sanitize-payload") : text;
  if (isKnown) user.description = shown.replaceAll(/%RW~\*(?= |$)/g, "~*");
  if (row[FORMAT.length] === SERVER_PASSWORD) user.useServerPassword(password);
  return user;
}

function corruptRow(): BasaltError {
  return new BasaltError(
    "CORRUPT_ROW",
    "The stored rules of a user cannot be decoded. Restore this node from another copy.",
  );
}

/** Reads all stored users, which may block on the disk. */
export function readAllUsers(storage: Storage, group: number): ReadonlyMap<ByteString, ByteString> {
  const users = new Map<ByteString, ByteString>();
  const upper = prefixEnd(USER_PREFIX)!;
  let lower = USER_PREFIX;
  for (;;) {
    const page = storage.scan(group, { lower, upper, ...LARGE_PAGE }, "anywhere");
    assert(page !== notInMemory, "a read that may block is answered");
    page.keys.forEach((key, at) => users.set(key.slice(USER_PREFIX.length), page.values[at]!));
    if (page.done) return users;
    lower = `${page.keys.at(-1)!}\0`;
  }
}

/** The users that count while nothing is stored. */
export type UnstoredUsers = () => ReadonlyMap<ByteString, ByteString>;

function* hasStored(session: Session): Steps<boolean> {
  return (yield* loaded(() => session.get(USERS_VERSION))) !== null;
}

export function* storedUser(
  session: Session,
  name: ByteString,
  unstored: UnstoredUsers,
): Steps<ByteString | undefined> {
  if (!(yield* hasStored(session))) return unstored().get(name);
  return (yield* loaded(() => session.get(USER_PREFIX + name))) ?? undefined;
}

export function* storedNames(session: Session, unstored: UnstoredUsers): Steps<readonly ByteString[]> {
  if (!(yield* hasStored(session))) return [...unstored().keys()];
  const names: ByteString[] = [];
  yield* eachPage(session, USER_PREFIX, prefixEnd(USER_PREFIX)!, NAMES_PAGE, ({ keys }) => {
    for (const key of keys) names.push(key.slice(USER_PREFIX.length));
  });
  return names;
}

/**
 * The users whose access keys must go: deleted ones, and new ones. A key can outlive its user if it was created during the deletion,
 * or if the user was only in a file.
 */
function* deletedOrNew(
  session: Session,
  changed: UserChanges["rows"],
  unstored: UnstoredUsers,
): Steps<ReadonlySet<ByteString>> {
  const names = new Set<ByteString>();
  const known = changed.size > 1 ? new Set(yield* storedNames(session, unstored)) : undefined;
  for (const [name, row] of changed) {
    if (
      row === undefined ||
      !(known?.has(name) ?? (yield* storedUser(session, name, unstored)) !== undefined)
    )
      names.add(name);
  }
  return names;
}

/** Stores changed users. A user without a row is deleted, with its access keys. */
export function* storeUsers(
  session: Session,
  changed: UserChanges["rows"],
  unstored: UnstoredUsers,
): Steps<UserChanges> {
  const previous = (yield* loaded(() => session.get(USERS_VERSION))) ?? "";
  const keyRows = yield* accessKeyRowsOf(session, yield* deletedOrNew(session, changed, unstored));
  // A transaction must have read a plain row before it changes it.
  yield* loaded(() => allReady(keyRows.map((row) => session.get(row))));
  for (const row of keyRows) session.delete(row);
  const rows = new Map(previous === "" ? [...unstored(), ...changed] : changed);
  for (const [name, row] of rows) {
    if (row === undefined) session.delete(USER_PREFIX + name);
    else session.put(USER_PREFIX + name, row);
  }
  const { versionMs, versionCounter } = session.newVersion();
  const version = FORMAT + versionBytes(versionMs, versionCounter);
  session.put(USERS_VERSION, version);
  return { previous, version, rows };
}
