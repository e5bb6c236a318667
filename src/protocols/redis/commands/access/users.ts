// The subcommands of ACL that show and change users.
import { errorText } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import type { Steps } from "../../../../database/kv/index";
import {
  DEFAULT_USER,
  encodeUser,
  hasSpaces,
  joinSelectors,
  lineOfUser,
  readUsers,
  rowOfChanged,
  storeUsers,
  storedNames,
  storedUser,
  writeUsers,
} from "../../../../database/access/index";
import type { UserChanges } from "../../../../database/access/index";
import { deniedInDryRun } from "../../access/denial-texts";
import { denialOf } from "../../access/permission";
import { wrongArity } from "../../dispatch-errors";
import {
  ERR_DEFAULT_USER,
  ERR_NO_USER_FILE,
  ERR_SAVING_USERS,
  ERR_USER_NAME,
  commandNotFound,
  refusedRule,
  unclosedSelector,
  unreadableUserFile,
  userNotFound,
} from "../../errors";
import type { ContextWith } from "../../table/context";
import { beforeUnkeyedChange } from "../unkeyed-rows";
import { isPauseDue, wordsOf } from "../many-arguments";
import { setOf, writeReply } from "../nested-replies";
import type { AllCoresContext } from "../server/all-cores";
import type { SharedChangeContext } from "../unkeyed-rows";

export type AclContext = AllCoresContext &
  SharedChangeContext &
  ContextWith<"awaitsAllNodes" | "user", "access" | "clock" | "table">;

/** Stores changed users. All nodes learn of them when that is committed, and this one immediately. */
function* store({ connection, server, session }: AclContext, changed: UserChanges["rows"]): Steps {
  const changes = yield* storeUsers(session, changed, server.access.users.unstored);
  session.announce((awaited) => {
    server.access.changed(changes, awaited);
    connection.awaitsAllNodes = true;
  });
}

/** SETUSER name [rule …]. All rules apply, or none. */
export function* setuser(context: AclContext): Steps {
  const { args, reply, server, session } = context;
  const { users } = server.access;
  const name = args.string(2);
  if (hasSpaces(name)) return reply.error(ERR_USER_NAME);
  const rules = joinSelectors(wordsOf(args, 3));
  if (!Array.isArray(rules)) return reply.error(unclosedSelector(rules.unclosed));
  yield* beforeUnkeyedChange(context);
  const user = users.rulesOf(name, yield* storedUser(session, name, users.unstored)).copy(users.defaults);
  const refused = user.applyAll(rules);
  if (refused !== undefined) return reply.error(refusedRule(refused.rule, refused.reason));
  yield* store(context, new Map([[name, yield* rowOfChanged(session, users, name, user)]]));
  reply.ok();
}

/** DELUSER name [name …]. */
export function* deluser(context: AclContext): Steps {
  const { args, reply, server, session } = context;
  const given = wordsOf(args, 2);
  if (given.includes(DEFAULT_USER)) return reply.error(ERR_DEFAULT_USER);
  yield* beforeUnkeyedChange(context);
  const deleted = new Map<ByteString, undefined>();
  for (const [at, name] of given.entries()) {
    if (isPauseDue(at)) yield "pause";
    const row = yield* storedUser(session, name, server.access.users.unstored);
    if (row !== undefined) deleted.set(name, undefined);
  }
  if (deleted.size > 0) yield* store(context, deleted);
  reply.integer(deleted.size);
}

/** LOAD: replaces all users by those of the leader's file. */
export function* load(context: AclContext): Steps {
  const { reply, server, session } = context;
  const { file, users } = server.access;
  if (file === undefined) return reply.error(ERR_NO_USER_FILE);
  let found: ReturnType<typeof readUsers>;
  try {
    found = readUsers(file, users.defaults);
  } catch (error) {
    return reply.error(unreadableUserFile(file.path, errorText(error)));
  }
  if (typeof found === "string") return reply.error(`ERR ${found}`);
  yield* beforeUnkeyedChange(context);
  const changed = new Map<ByteString, ByteString | undefined>();
  for (const name of yield* storedNames(session, users.unstored)) changed.set(name, undefined);
  changed.set(DEFAULT_USER, encodeUser(users.rulesOf(DEFAULT_USER, undefined)));
  for (const [name, rules] of found) changed.set(name, users.rowOfConfigured(name, rules));
  // A file has no roles, so the users that stay keep theirs.
  for (const [name, row] of changed) {
    if (row === undefined) continue;
    changed.set(name, yield* rowOfChanged(session, users, name, users.rulesOf(name, row)));
  }
  yield* store(context, changed);
  reply.ok();
}

/** SAVE: writes all users to the file of this node. */
export function save({ reply, server }: AclContext): void {
  const { file, users } = server.access;
  if (file === undefined) return reply.error(ERR_NO_USER_FILE);
  try {
    writeUsers(file, users.all);
  } catch {
    return reply.error(ERR_SAVING_USERS);
  }
  reply.ok();
}

export function list({ reply, server }: AclContext): void {
  const { all } = server.access.users;
  reply.array(all.length);
  for (const user of all) reply.bulk(lineOfUser(user));
}

export function names({ reply, server }: AclContext): void {
  const { all } = server.access.users;
  reply.array(all.length);
  for (const { name } of all) reply.bulk(name);
}

export function whoami({ connection, reply }: AclContext): void {
  reply.bulk(connection.user.name);
}

/** GETUSER name. */
export function getuser({ args, reply, server }: AclContext): void {
  const user = server.access.users.get(args.string(2));
  if (user === undefined) return reply.null();
  const { flags, passwords, selectors } = user.rules;
  const [root, ...others] = selectors.map((selector) => ({
    commands: selector.commands.describe(),
    keys: selector.describeKeys(),
    channels: selector.describeChannels(),
  }));
  writeReply(reply, { flags: setOf(flags), passwords, ...root, selectors: others });
}

const COMMAND_AT = 3;

/** DRYRUN user command [argument …]: whether the user may run the command. */
export function dryrun({ args, reply, server }: AclContext): void {
  const user = server.access.users.get(args.string(2));
  if (user === undefined) return reply.error(userNotFound(args.string(2)));
  const command = server.table.resolve(args, COMMAND_AT);
  if (command === undefined || (command.subcommands.length > 0 && args.count > COMMAND_AT + 1))
    return reply.error(commandNotFound(args.string(COMMAND_AT)));
  const { arity } = command.spec;
  const wordCount = args.count - COMMAND_AT;
  if (arity >= 0 ? wordCount !== arity : wordCount < -arity) return reply.error(wrongArity(command.name));
  const denial = denialOf(user, command, args, COMMAND_AT);
  if (denial === undefined) reply.ok();
  else reply.bulk(deniedInDryRun(user.name, denial));
}
