// The operations on signing keys, access keys and the audit log.
import { KEY_DELETION_WAIT_MS, newAccessKey, utf8Of } from "../../../../database/access/index";
import type { AccessKey, AuditFilter, StoredEntry } from "../../../../database/access/index";
import { outcomeOf } from "../../../../database/dispatch/index";
import { ID, TIME, flag, integer, list, named } from "../manager/forms";
import { numeral, object, optional, renamed, shown, text } from "../manager/forms";
import { conflict, doneOf, invalid, notFound, stateOf, valueOf } from "../manager/manager";
import type { KeyPage } from "../manager/manager";
import { route } from "../manager/route";
import { operation } from "../operation";

const DEFAULT_ENTRIES = 100;
const GIVEN_TIME = text({
  pattern: "^\\d{4}-\\d\\d-\\d\\d[Tt]\\d\\d:\\d\\d:\\d\\d(\\.\\d{1,9})?([Zz]|[+-]\\d\\d:\\d\\d)$",
  description: "a time as in RFC 3339, such as 2030-01-31T12:00:00Z",
});
const KEY = { id: text(), user: renamed("username", text()), createdMs: renamed("created_at", TIME) };

const AUDIT_ENTRY = shown(
  named("AuditEntry", {
    id: text({ description: "Pass that of the last entry as `before` to get the next page." }),
    timeMs: renamed("timestamp", TIME),
    user: text(),
    action: text(),
    resource: text(),
    resourceId: text(),
    success: flag(),
    error: text(),
    ip: text(),
    via: text({ description: "http, grpc, cli, redis, dynamodb or balancer" }),
    node: ID,
    detail: text(),
    count: integer({ description: "Equal refusals within a second share an entry." }),
  }),
  (entry: StoredEntry) => ({ ...entry, success: entry.error === "" }),
);

export const ACCESS = {
  rotateKeys: operation({
    right: "administer",
    audit: (_, { keyId }) => ["auth.rotate_keys", keyId],
    routes: [
      route("POST /auth/rotate-keys", "Sign tokens with a new key", {
        takes: { revoke: optional(flag({ description: "End all tokens, the caller's too." })) },
        reply: object({ keyId: numeral(), revoked: flag() }),
        note: ({ revoke = false }) => ({ detail: revoke ? "all tokens are ended" : "" }),
      }),
    ],
    manage: async ({ tokens, spread }, { revoke = false }: { revoke: boolean | undefined }) => {
      const outcome = await tokens.addKey(revoke ? "revoke" : "rotate");
      const { value, index } = doneOf(outcome);
      await spread(index);
      return { keyId: value[0]!.id, revoked: revoke };
    },
  }),
  listAccessKeys: operation({
    right: "administer",
    routes: [
      route("GET /access-keys", "The keys of DynamoDB clients", { reply: list(named("AccessKey", KEY)) }),
    ],
    manage: async ({ tables }) => {
      const keys: KeyPage["keys"][number][] = [];
      for (let from: string | null = ""; from !== null;) {
        const page: KeyPage = doneOf(await outcomeOf(tables, tables.operations.listAccessKeys, from)).value;
        keys.push(...page.keys);
        from = page.next;
      }
      return keys;
    },
  }),
  createAccessKey: operation({
    right: "administer",
    audit: () => ["access_key.create"],
    routes: [
      route("POST /access-keys", "Make a key with the rights of a user. Its secret is shown only once", {
        status: 201,
        takes: { username: text({ minLength: 1, maxLength: 1024 }) },
        input: ({ username }, { users, clock }) => {
          if (users.get(utf8Of(username)) === undefined) throw notFound(`There is no user ${username}.`);
          return newAccessKey(username, clock.wallMs());
        },
        reply: object({ ...KEY, secret: text() }),
        isSecret: true,
        note: ({ username }, { input }) => ({ resourceId: input?.id ?? "", detail: `for ${username}` }),
      }),
    ],
    manage: async ({ tables }, key: AccessKey) => {
      if (doneOf(await outcomeOf(tables, tables.operations.addAccessKey, key)).value) return key;
      throw conflict("The new key's random id is taken. Try again.");
    },
  }),
  deleteAccessKey: operation({
    right: "administer",
    audit: () => ["access_key.delete"],
    routes: [
      route("DELETE /access-keys/{id}", "Delete a key. Afterwards no node accepts it", {
        params: { id: text({ pattern: "^[A-Z0-9]{1,32}$", description: "the id of an access key" }) },
      }),
    ],
    manage: async ({ tables }, { id }: { id: string }) => {
      const wasThere = doneOf(await outcomeOf(tables, tables.operations.deleteAccessKey, id)).value;
      // An earlier call without a reply may have deleted it a moment ago.
      await new Promise<void>((resolve) => tables.scheduler.after(KEY_DELETION_WAIT_MS, resolve));
      if (!wasThere) throw notFound(`There is no access key ${id}.`);
    },
  }),
  listAuditEntries: operation({
    right: "administer",
    routes: [
      route("GET /audit", "The audit log, the newest entry first", {
        takes: {
          user: optional(text({ maxLength: 300 })),
          action: optional(
            text({ maxLength: 100, description: "Such as shard.create, or shard for all of its kind." }),
          ),
          success: optional(flag()),
          since: optional(GIVEN_TIME),
          until: optional(GIVEN_TIME),
          before: optional(text({ pattern: "^[0-9a-f]{16}$", description: "the id of an entry" })),
          limit: optional(integer({ minimum: 1, maximum: 1000, default: DEFAULT_ENTRIES })),
        },
        input: ({ since, until, limit = DEFAULT_ENTRIES, ...rest }) => ({
          ...rest,
          sinceMs: msOf("since", since) ?? 0,
          untilMs: msOf("until", until),
          limit,
        }),
        reply: list(AUDIT_ENTRY),
      }),
    ],
    manage: async (manager, filter: AuditFilter) => {
      await stateOf(manager);
      return (await manager.audit.read(filter)) ?? valueOf<never>("noLeader");
    },
  }),
};

function msOf(name: string, time: string | undefined): number | undefined {
  const ms = time === undefined ? undefined : Date.parse(time);
  if (Number.isNaN(ms)) throw invalid(`\`${name}\` in the query is no time that exists.`);
  return ms;
}
