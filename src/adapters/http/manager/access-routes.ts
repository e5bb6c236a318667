// The calls about signing keys, access keys and the audit log.
import { setTimeout as sleep } from "node:timers/promises";
import { Type } from "@sinclair/typebox";
import type { Static } from "@sinclair/typebox";
import { KEY_DELETION_WAIT_MS, newAccessKey, utf8Of } from "../../../access/index";
import type { AccessKey, StoredEntry } from "../../../access/index";
import { Level } from "../../../base/index";
import { BELOW_LEVEL } from "../../../cluster/index";
import { outcomeOf } from "../../../dispatch/index";
import { badRequest, conflict, exactly, notFound } from "../server/index";
import { managerRoute } from "./manager-route";
import type { ManagerRoute } from "./manager-route";
import { doneOf, noLeader, stateOf, valueOf } from "./manager-scope";
import { ACCESS_KEY, AUDIT_ENTRY, NEW_ACCESS_KEY, timeOf } from "./shapes";

const TIME = Type.String({
  pattern: "^\\d{4}-\\d\\d-\\d\\d[Tt]\\d\\d:\\d\\d:\\d\\d(\\.\\d{1,9})?([Zz]|[+-]\\d\\d:\\d\\d)$",
  description: "a time as in RFC 3339, such as 2030-01-31T12:00:00Z",
});
const DEFAULT_ENTRIES = 100;

export const ACCESS_ROUTES: readonly ManagerRoute[] = [
  managerRoute("rotateKeys", "POST /auth/rotate-keys", {
    action: "auth.rotate_keys",
    summary: "Sign tokens with a new key",
    right: "administer",
    body: exactly({
      revoke: Type.Optional(Type.Boolean({ description: "End all tokens, the caller's too." })),
    }),
    reply: Type.Object({ key_id: Type.String(), revoked: Type.Boolean() }),
    handle: async (scope, { body: { revoke = false } }, note) => {
      note.detail = revoke ? "all tokens are ended" : "";
      const outcome = await scope.tokens.addKey(revoke ? "revoke" : "rotate");
      if (outcome === "belowLevel") return valueOf<never>(BELOW_LEVEL);
      const { value, index } = doneOf(outcome);
      note.resourceId = String(value[0]!.id);
      await scope.spread(index);
      return { key_id: note.resourceId, revoked: revoke };
    },
  }),
  managerRoute("listAccessKeys", "GET /access-keys", {
    summary: "The keys of DynamoDB clients",
    right: "administer",
    reply: Type.Array(ACCESS_KEY),
    handle: async ({ tables }) => {
      const keys: Static<typeof ACCESS_KEY>[] = [];
      for (let from: string | null = tables.level.current < Level.tables ? null : ""; from !== null;) {
        const page: { keys: readonly Omit<AccessKey, "secret">[]; next: string | null } = doneOf(
          await outcomeOf(tables, tables.operations.listAccessKeys, from),
        ).value;
        keys.push(...page.keys.map(shownKey));
        from = page.next;
      }
      return keys;
    },
  }),
  managerRoute("createAccessKey", "POST /access-keys", {
    action: "access_key.create",
    summary: "Make a key with the rights of a user. Its secret is shown only once",
    right: "administer",
    body: exactly({ username: Type.String({ minLength: 1, maxLength: 1024 }) }),
    reply: NEW_ACCESS_KEY,
    status: 201,
    handle: async ({ tables, users, clock }, { body: { username }, response }, note) => {
      note.detail = `for ${username}`;
      if (users.get(utf8Of(username)) === undefined) throw notFound(`There is no user ${username}.`);
      if (!tables.level.use(Level.tables)) valueOf(BELOW_LEVEL);
      const key = newAccessKey(username, clock.wallMs());
      note.resourceId = key.id;
      if (!doneOf(await outcomeOf(tables, tables.operations.addAccessKey, key)).value)
        throw conflict("The new key's random id is taken. Try again.");
      response.setHeader("cache-control", "no-store");
      return { ...shownKey(key), secret: key.secret };
    },
  }),
  managerRoute("deleteAccessKey", "DELETE /access-keys/{id}", {
    action: "access_key.delete",
    summary: "Delete a key. Afterwards no node accepts it",
    right: "administer",
    params: exactly({
      id: Type.String({ pattern: "^[A-Z0-9]{1,32}$", description: "the id of an access key" }),
    }),
    handle: async ({ tables }, { params }) => {
      if (!tables.level.use(Level.tables)) valueOf(BELOW_LEVEL);
      const wasThere = doneOf(await outcomeOf(tables, tables.operations.deleteAccessKey, params.id)).value;
      // An earlier call without a reply may have deleted it a moment ago.
      await sleep(KEY_DELETION_WAIT_MS);
      if (!wasThere) throw notFound(`There is no access key ${params.id}.`);
    },
  }),
  managerRoute("listAuditEntries", "GET /audit", {
    summary: "The audit log, the newest entry first",
    right: "administer",
    query: Type.Partial(
      exactly({
        user: Type.String({ maxLength: 300 }),
        action: Type.String({
          maxLength: 100,
          description: "Such as shard.create, or shard for all of its kind.",
        }),
        success: Type.Boolean(),
        since: TIME,
        until: TIME,
        before: Type.String({ pattern: "^[0-9a-f]{16}$", description: "the id of an entry" }),
        limit: Type.Integer({ minimum: 1, maximum: 1000, default: DEFAULT_ENTRIES }),
      }),
    ),
    reply: Type.Array(AUDIT_ENTRY),
    handle: async (scope, { query: { since, until, limit = DEFAULT_ENTRIES, ...rest } }) => {
      const times = { sinceMs: msOf("since", since) ?? 0, untilMs: msOf("until", until) };
      await stateOf(scope);
      const entries = await scope.audit.read({ ...rest, ...times, limit });
      if (entries === undefined) throw noLeader();
      return entries.map(shownEntry);
    },
  }),
];

function shownKey({ id, user, createdMs }: Omit<AccessKey, "secret">): Static<typeof ACCESS_KEY> {
  return { id, username: user, created_at: timeOf(createdMs) };
}

function msOf(name: string, time: string | undefined): number | undefined {
  const ms = time === undefined ? undefined : Date.parse(time);
  if (Number.isNaN(ms)) throw badRequest(`\`${name}\` in the query is no time that exists.`);
  return ms;
}

function shownEntry({ timeMs, node, resourceId, ...rest }: StoredEntry): Static<typeof AUDIT_ENTRY> {
  return {
    timestamp: timeOf(timeMs),
    ...rest,
    resource_id: resourceId,
    success: rest.error === "",
    node: String(node),
  };
}
