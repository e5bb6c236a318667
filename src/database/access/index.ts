// The door of access/: users, their passwords and their rights.
export { CATEGORIES, moduleCategoriesOf } from "./command-catalog";
export type { CommandModule, TableCommand } from "./command-catalog";
export { KnownUsers } from "./known-users";
export { Selector, hasSpaces } from "./selector";
export { lineOfUser, readUsers, writeUsers } from "./user-file";
export type { UserFile, UserSource } from "./user-file";
export {
  USERS_VERSION,
  USER_PREFIX,
  encodeUser,
  readAllUsers,
  storeUsers,
  storedNames,
  storedUser,
} from "./user-rows";
export type { UserChanges } from "./user-rows";
export { UserRules, joinSelectors, passwordHash } from "./user-rules";
export { DEFAULT_USER, User } from "./user-rules";
export { Users } from "./users";
export type { UsersListener } from "./users";
export { ApiLogin, namesThisMachine } from "./api-login";
export { callerAddress, forwardedFor } from "./forwarded";
export type { ApiAccess, DeniedCall, LoginFailure, LoginHeaders } from "./api-login";
export { denialOfKey, denialOfRange } from "./api-rights";
export {
  ACCESS_KEY_PAGE,
  ACCESS_KEY_PREFIX,
  KEY_DELETION_WAIT_MS,
  KEY_LEASE_MS,
  newAccessKey,
  accessKeyRow,
  decodeAccessKey,
  encodeAccessKey,
} from "./access-key-rows";
export type { AccessKey } from "./access-key-rows";
export { RIGHTS, ROLES, grants, rolesWith } from "./roles";
export type { Right } from "./roles";
export { AuditLog } from "./audit/audit-log";
export type { Audit, AuditEvent } from "./audit/audit-log";
export { auditEntryOf, databasesOfEntry } from "./audit/audit-rows";
export type { AuditFilter, StoredEntry } from "./audit/audit-rows";
export { textOfUtf8, utf8Of } from "./json-rows";
export { LoginThrottle } from "./login-throttle";
export { addSigningKey, readSigningKeys } from "./tokens/signing-keys";
export { Tokens } from "./tokens/tokens";
export { changeUser, rowOfChanged } from "./user-changes";
export type { UserChange } from "./user-changes";
