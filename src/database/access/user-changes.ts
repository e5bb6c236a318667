// Creates, changes and deletes a user for the manager, on the leader of group 1.
import type { ByteString } from "../../base/primitives/index";
import type { Session, Steps } from "../kv/index";
import { versionBytes } from "../../storage/engine/index";
import type { Role } from "./roles";
import { encodeUser, storeUsers, storedUser } from "./user-rows";
import type { UserChanges } from "./user-rows";
import type { RefusedRule, UserRules } from "./user-rules";
import type { Users } from "./users";

export interface UserChange {
  readonly kind: "create" | "update" | "delete";
  readonly name: ByteString;
  /** As for ACL SETUSER. */
  readonly rules: readonly ByteString[];
  readonly roles?: readonly Role[] | undefined;
}

export type UserRefusal = "exists" | "absent" | RefusedRule;

export function* changeUser(
  session: Session,
  users: Users,
  { kind, name, rules, roles }: UserChange,
): Steps<UserChanges | UserRefusal> {
  const row = yield* storedUser(session, name, users.unstored);
  if ((row === undefined) !== (kind === "create")) return row === undefined ? "absent" : "exists";
  if (kind === "delete") return yield* storeUsers(session, new Map([[name, undefined]]), users.unstored);
  const after = users.rulesOf(name, row).copy(users.defaults);
  const refused = after.applyAll(rules);
  if (refused !== undefined) return refused;
  const changed = yield* rowOfChanged(session, users, name, after, roles);
  return yield* storeUsers(session, new Map([[name, changed]]), users.unstored);
}

/**
 * The row of a user with new rules. It keeps its roles unless others are given. New passwords get a new version, so a token does not come
 * back to life with an earlier password, or with a new user of the same name.
 */
export function* rowOfChanged(
  session: Session,
  users: Users,
  name: ByteString,
  rules: UserRules,
  roles?: readonly Role[],
): Steps<ByteString> {
  const row = yield* storedUser(session, name, users.unstored);
  const before = users.rulesOf(name, row);
  const after = rules.copy();
  after.roles = roles ?? before.roles;
  after.passwordVersion = before.passwordVersion;
  const isSame =
    before.needsNoPassword === after.needsNoPassword && before.passwords.join() === after.passwords.join();
  if (row === undefined || !isSame) {
    const { versionMs, versionCounter } = session.newVersion();
    after.passwordVersion = versionBytes(versionMs, versionCounter);
  }
  return encodeUser(after);
}
