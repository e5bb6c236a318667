// The operations on users. They are those of `ACL SETUSER`, with roles.
import { DEFAULT_USER, ROLES, passwordHash, textOfUtf8, utf8Of } from "../../../../database/access/index";
import type { User, UserChange } from "../../../../database/access/index";
import type { ByteString } from "../../../../base/primitives/index";
import { ID, UTF8, flag, list, named, oneOf, optional, renamed, shown, text } from "../manager/forms";
import type { ValuesIn } from "../manager/forms";
import { conflict, invalid, notFound } from "../manager/manager";
import { route, view } from "../manager/route";
import { operation } from "../operation";

const NO_DATA = ["clearselectors", "resetkeys", "resetchannels", "-@all"];
const ALL_DATA = ["~*", "&*", "+@all"];
/** A user who may run none of these is shown no buttons that change data. */
const CHANGES = ["set", "del", "hset", "lset", "sadd", "zadd", "xdel", "json.set"];

const ROLE = oneOf(ROLES, { title: "Role" });
const NEW_NAME = text({
  pattern: "^[^\\u0000-\\u0020\\u007f:]{1,128}$",
  description: "1 to 128 characters, without spaces, colons or control characters",
});
const PASSWORD = text({ minLength: 1, maxLength: 512 });
const GIVEN_ROLES = list(ROLE, { uniqueItems: true });
const RULES = list(
  text({
    maxLength: 1024,
    pattern: "^([-+~%&(][^\\u0000-\\u001f]*|allkeys|allchannels|allcommands|nocommands)$",
    description: "an ACL rule about commands, keys or channels, such as +@read or ~app:*",
  }),
  {
    maxItems: 256,
    description: "All its rights to data. Default: everything for an admin, and nothing for others.",
  },
);
const WITH_NAME = { username: renamed("name", text({ minLength: 1 })) };
const WISHES = {
  password: optional(PASSWORD),
  roles: optional(GIVEN_ROLES),
  rules: optional(RULES),
  enabled: optional(flag()),
};
type Wishes = Partial<ValuesIn<typeof WISHES>>;

const USER = shown(
  named("User", {
    username: UTF8,
    roles: list(ROLE),
    enabled: flag(),
    hasPassword: flag(),
    rules: shown(text({ description: "Its ACL rules for data, without passwords." }), textOfUtf8),
  }),
  ({ name, roles, rules }: User) => {
    const [root, ...others] = rules.selectors.map((selector) => selector.describe());
    return {
      username: name,
      roles,
      enabled: rules.isEnabled,
      hasPassword: rules.passwords.length > 0,
      rules: [root, ...others.map((selector) => `(${selector})`)].join(" "),
    };
  },
);

const CHANGED_USER = view(USER, ({ users }, _, { username }: { username: string }) => {
  const user = users.get(utf8Of(username));
  if (user === undefined) throw notFound(`The user ${username} has been deleted meanwhile.`);
  return user;
});

const IDENTITY = named("Identity", {
  username: UTF8,
  roles: list(ROLE),
  needsPassword: flag(),
  dataAccess: flag({ description: "Its ACL rules name some keys." }),
  dataChanges: flag({ description: "Its ACL rules let it change some keys." }),
  node: ID,
});

export const USERS = {
  getCaller: operation({
    right: "login",
    routes: [route("GET /auth/me", "Who is calling", { reply: IDENTITY })],
    manage: ({ caller: { name, roles, rules }, users, node }) => ({
      username: name,
      roles,
      needsPassword: !users.areOptional,
      dataAccess: rules.selectors.some((selector) => selector.describeKeys() !== ""),
      dataChanges: rules.selectors.some(
        ({ allowsAllKeys, keys, commands }) =>
          (allowsAllKeys || keys.some(({ mayWrite }) => mayWrite)) &&
          CHANGES.some((command) => commands.allows(command, undefined)),
      ),
      node,
    }),
  }),
  listUsers: operation({
    right: "administer",
    routes: [route("GET /users", "All users", { reply: list(USER) })],
    manage: ({ users }) => users.all,
  }),
  changeUser: operation({
    right: "administer",
    audit: ({ kind, username }) => [`user.${String(kind)}`, username],
    routes: [
      route("POST /users", "Create a user", {
        name: "createUser",
        status: 201,
        fixed: { kind: "create" },
        takes: { username: NEW_NAME, password: PASSWORD, roles: GIVEN_ROLES, rules: WISHES.rules },
        input: ({ username, password, roles, rules = roles.includes("admin") ? ALL_DATA : [] }) =>
          changeOf("create", username, { password, roles, rules, enabled: true }),
        reply: CHANGED_USER,
        note: noteOf,
      }),
      route("PUT /users/{name}", "Change the given fields of a user", {
        name: "updateUser",
        fixed: { kind: "update" },
        params: WITH_NAME,
        takes: WISHES,
        input: ({ username, ...wishes }) => {
          if (username === DEFAULT_USER && wishes.roles?.includes("admin") === false)
            throw conflict("The user default is always an admin.");
          return changeOf("update", username, wishes);
        },
        reply: CHANGED_USER,
        note: noteOf,
      }),
      route("DELETE /users/{name}", "Delete a user, with its tokens and access keys", {
        name: "deleteUser",
        fixed: { kind: "delete" },
        params: WITH_NAME,
        input: ({ username }) => {
          if (username === DEFAULT_USER) throw conflict("The user default cannot be deleted.");
          return changeOf("delete", username, {});
        },
      }),
    ],
    run: ({ storeUser }, change: UserChange) => storeUser(change),
  }),
};

/** The password leaves this node as a digest. */
function changeOf(kind: UserChange["kind"], username: string, wishes: Wishes): UserChange {
  const { password, roles, rules, enabled } = wishes;
  const words = [
    ...(enabled === undefined ? [] : [enabled ? "on" : "off"]),
    ...(password === undefined ? [] : ["resetpass", `#${passwordHash(bytesOfText(password))}`]),
    ...(rules === undefined ? [] : [...NO_DATA, ...rules.map(bytesOfText)]),
  ];
  return { kind, name: bytesOfText(username), rules: words, roles };
}

function noteOf({ password, roles, rules, enabled }: Wishes): { detail: string } {
  const words = [
    ...(roles === undefined ? [] : [`roles=${roles.join(",")}`]),
    ...(password === undefined ? [] : ["password"]),
    ...(enabled === undefined ? [] : [`enabled=${enabled}`]),
    ...(rules === undefined ? [] : [`rules=${rules.join(" ")}`]),
  ];
  return { detail: words.join(" ") };
}

/** Refuses half of a surrogate pair, which UTF-8 cannot hold. */
function bytesOfText(given: string): ByteString {
  if (/\p{Surrogate}/u.test(given)) throw invalid("A name, password or rule is not valid Unicode.");
  return utf8Of(given);
}
