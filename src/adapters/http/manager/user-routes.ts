// The calls about users. They are those of `ACL SETUSER`, with roles.
import { Type } from "@sinclair/typebox";
import type { Static } from "@sinclair/typebox";
import { DEFAULT_USER, passwordHash, textOfUtf8, utf8Of } from "../../../access/index";
import type { User, UserChange } from "../../../access/index";
import type { ByteString } from "../../../base/index";
import { badRequest, conflict, exactly, notFound } from "../server/index";
import { accessOf, managerRoute } from "./manager-route";
import type { ManagerRoute } from "./manager-route";
import { perform } from "./manager-scope";
import type { ManagerScope } from "./manager-scope";
import { ME, ROLE, USER } from "./shapes";

const NEW_NAME = Type.String({
  pattern: "^[^\\u0000-\\u0020\\u007f:]{1,128}$",
  description: "1 to 128 characters, without spaces, colons or control characters",
});
const PASSWORD = Type.String({ minLength: 1, maxLength: 512 });
const ROLES = Type.Array(ROLE, { uniqueItems: true });
const RULES = Type.Array(
  Type.String({
    maxLength: 1024,
    pattern: "^([-+~%&(][^\\u0000-\\u001f]*|allkeys|allchannels|allcommands|nocommands)$",
    description: "an ACL rule about commands, keys or channels, such as +@read or ~app:*",
  }),
  {
    maxItems: 256,
    description: "All its rights to data. Default: everything for an admin, and nothing for others.",
  },
);
const WITH_NAME = exactly({ name: Type.String({ minLength: 1 }) });
const NO_DATA = ["clearselectors", "resetkeys", "resetchannels", "-@all"];
/** A user who may run none of these is shown no buttons that change data. */
const CHANGES = ["set", "del", "hset", "lset", "sadd", "zadd", "xdel", "json.set"];
const ALL_DATA = ["~*", "&*", "+@all"];

/** Throws a 400 for half of a surrogate pair, which UTF-8 cannot hold. */
function bytesOfText(text: string): ByteString {
  if (/\p{Surrogate}/u.test(text)) throw badRequest("A name, password or rule is not valid Unicode.");
  return utf8Of(text);
}

function shownUser({ name, roles, rules }: User): Static<typeof USER> {
  const [root, ...others] = rules.selectors.map((selector) => selector.describe());
  return {
    username: textOfUtf8(name),
    roles: [...roles],
    enabled: rules.isEnabled,
    has_password: rules.passwords.length > 0,
    rules: textOfUtf8([root, ...others.map((selector) => `(${selector})`)].join(" ")),
  };
}

interface Wishes {
  readonly password?: string;
  readonly roles?: UserChange["roles"] & {};
  readonly rules?: readonly string[];
  readonly enabled?: boolean;
}

/** The password leaves this node as a digest. */
function rulesOf({ password, rules, enabled }: Wishes): ByteString[] {
  return [
    ...(enabled === undefined ? [] : [enabled ? "on" : "off"]),
    ...(password === undefined ? [] : ["resetpass", `#${passwordHash(bytesOfText(password))}`]),
    ...(rules === undefined ? [] : [...NO_DATA, ...rules.map(bytesOfText)]),
  ];
}

function detailOf({ password, roles, rules, enabled }: Wishes): string {
  return [
    ...(roles === undefined ? [] : [`roles=${roles.join(",")}`]),
    ...(password === undefined ? [] : ["password"]),
    ...(enabled === undefined ? [] : [`enabled=${enabled}`]),
    ...(rules === undefined ? [] : [`rules=${rules.join(" ")}`]),
  ].join(" ");
}

async function store(
  scope: ManagerScope,
  kind: "create" | "update",
  username: string,
  wishes: Wishes,
): Promise<Static<typeof USER>> {
  const name = bytesOfText(username);
  await perform(scope, "changeUser", { kind, name, rules: rulesOf(wishes), roles: wishes.roles });
  const user = scope.users.get(name);
  if (user === undefined) throw notFound(`The user ${username} has been deleted meanwhile.`);
  return shownUser(user);
}

export const USER_ROUTES: readonly ManagerRoute[] = [
  managerRoute("getCaller", "GET /auth/me", {
    summary: "Who is calling",
    right: "login",
    reply: ME,
    handle: (scope, { user }) => ({
      username: textOfUtf8(user.name),
      roles: [...user.roles],
      needs_password: !scope.users.areOptional,
      data_access: user.rules.selectors.some((selector) => selector.describeKeys() !== ""),
      data_changes: user.rules.selectors.some(
        ({ allowsAllKeys, keys, commands }) =>
          (allowsAllKeys || keys.some(({ mayWrite }) => mayWrite)) &&
          CHANGES.some((name) => commands.allows(name, undefined)),
      ),
      node: String(scope.node),
    }),
  }),
  managerRoute("listUsers", "GET /users", {
    summary: "All users",
    right: "administer",
    reply: Type.Array(USER),
    handle: (scope) => scope.users.all.map(shownUser),
  }),
  managerRoute("createUser", "POST /users", {
    ...accessOf("changeUser", { kind: "create" }),
    summary: "Create a user",
    body: exactly({ username: NEW_NAME, password: PASSWORD, roles: ROLES, rules: Type.Optional(RULES) }),
    reply: USER,
    status: 201,
    handle: (scope, { body }, note) => {
      const rules = body.rules ?? (body.roles.includes("admin") ? ALL_DATA : []);
      Object.assign(note, { resourceId: body.username, detail: detailOf(body) });
      return store(scope, "create", body.username, { ...body, rules, enabled: true });
    },
  }),
  managerRoute("updateUser", "PUT /users/{name}", {
    ...accessOf("changeUser", { kind: "update" }),
    summary: "Change the given fields of a user",
    params: WITH_NAME,
    body: Type.Partial(exactly({ password: PASSWORD, roles: ROLES, rules: RULES, enabled: Type.Boolean() })),
    reply: USER,
    handle: async (scope, { params, body }, note) => {
      note.detail = detailOf(body);
      if (params.name === DEFAULT_USER && body.roles?.includes("admin") === false)
        throw conflict("The user default is always an admin.");
      return store(scope, "update", params.name, body);
    },
  }),
  managerRoute("deleteUser", "DELETE /users/{name}", {
    ...accessOf("changeUser", { kind: "delete" }),
    summary: "Delete a user, with its tokens and access keys",
    params: WITH_NAME,
    handle: async (scope, { params }) => {
      if (params.name === DEFAULT_USER) throw conflict("The user default cannot be deleted.");
      await perform(scope, "changeUser", { kind: "delete", name: bytesOfText(params.name), rules: [] });
    },
  }),
];
