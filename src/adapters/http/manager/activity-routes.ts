// The calls about what Redis clients do, over all nodes: slow commands, clients, hot keys and largest keys.
//
// Keys and arguments are users' data, and a role gives no access to data. So an operator sees them only as far as its ACL rules allow. An admin
// could give itself any rules.
import { Type } from "@sinclair/typebox";
import type { TProperties } from "@sinclair/typebox";
import { denialOfKey, textOfUtf8 } from "../../../access/index";
import type { User } from "../../../access/index";
import { slotOfString } from "../../../base/index";
import type { ClusterState, HotKey, LargeKey } from "../../../cluster/index";
import { jsonOfBytes } from "../router/bytes";
import { exactly, notFound, oneOf, orNull } from "../server/index";
import { accessOf, managerRoute } from "./manager-route";
import type { ManagerRoute } from "./manager-route";
import { knownNode, managementOf, stateOf, valueOf } from "./manager-scope";
import type { ManagerScope } from "./manager-scope";
import { ID, TIME, flag, integer, list, named, number, text, timeOf } from "./shapes";

const MAX_ROWS = 500;
const MAX_KEYS = 50;
const OF_NODE = exactly({ node: Type.Optional(ID) });
const BYTES = Type.Union([text(), Type.Object({ base64: text() })]);

function fromNodes<P extends TProperties>(title: string, properties: P) {
  return named(title, {
    ...properties,
    silent_nodes: list(ID, { description: "They have given no answer, so their part is missing." }),
  });
}

const KEY = {
  key: orNull(BYTES, { description: "null if the caller may not read it." }),
  key_is_cut: flag({ description: "Only its first 1,024 bytes are shown." }),
  database: integer(),
  shard_id: orNull(ID, { description: "null if the key is cut." }),
  node: ID,
};

const SLOW_COMMANDS = fromNodes("SlowCommands", {
  commands: list(
    named("SlowCommand", {
      time: TIME,
      duration_ms: number(),
      words: list(BYTES, { description: "Only the command's name, unless the caller may run SLOWLOG GET." }),
      client: text(),
      client_name: text(),
      node: ID,
    }),
  ),
});

const CLIENTS = fromNodes("Clients", {
  total: integer(),
  sources: list(named("ClientSource", { host: text(), user: text(), clients: integer() })),
  clients: list(
    named("ConnectedClient", {
      id: text(),
      node: ID,
      address: text(),
      name: text(),
      user: text(),
      library: text(),
      state: oneOf(["idle", "running", "blocked", "subscribed", "monitoring", "transaction"]),
      last_command: text(),
      age_ms: integer(),
      idle_ms: integer(),
      buffered_bytes: integer({
        description: "Of requests that have not run, and replies that it has not read.",
      }),
    }),
    {
      description:
        "Up to 200 of each node: those with the most buffered bytes, and then the most recently active.",
    },
  ),
});

const HOT_KEYS = fromNodes("HotKeys", {
  uses_per_second: number({ description: "Of all keys." }),
  keys: list(named("HotKey", { ...KEY, reads_per_second: number(), writes_per_second: number() })),
});

const LARGEST_KEYS = fromNodes("LargestKeys", {
  started_at: orNull(TIME),
  examined_keys: integer(),
  finished: flag(),
  has_gaps: flag({
    description: "Some keys were passed over, because their shard changed its leader or did not answer.",
  }),
  keys: list(
    named("LargeKey", { ...KEY, type: text(), bytes: integer({ description: "As MEMORY USAGE tells it." }) }),
  ),
});

export const ACTIVITY_ROUTES: readonly ManagerRoute[] = [
  managerRoute("slowCommands", "GET /slow-commands", {
    ...accessOf("slowCommands"),
    summary: "The slow logs of all nodes, the newest command first",
    query: OF_NODE,
    reply: SLOW_COMMANDS,
    handle: async (scope, { query, user }) => {
      const { answers, silent } = await managementOf(scope).onNodes(
        "slowCommands",
        {},
        await knownNode(scope, query.node),
      );
      const shownWords = may(user, "slowlog|get") ? undefined : 1;
      const commands = highest(
        rowsOf(answers, (value) => value),
        (each) => each.atSeconds,
        MAX_ROWS,
      ).map((each) => ({
        time: timeOf(each.atSeconds * 1000),
        duration_ms: each.durationUs / 1000,
        words: each.words.slice(0, shownWords).map((word) => jsonOfBytes(word, "utf8")),
        client: each.client,
        client_name: textOfUtf8(each.clientName),
        node: each.node,
      }));
      return { commands, silent_nodes: silent.map(String) };
    },
  }),
  managerRoute("listClients", "GET /clients", {
    ...accessOf("listClients"),
    summary: "The Redis clients of all nodes",
    query: OF_NODE,
    reply: CLIENTS,
    handle: async (scope, { query }) => {
      const { answers, silent } = await managementOf(scope).onNodes(
        "listClients",
        {},
        await knownNode(scope, query.node),
      );
      const sources = new Map<string, { host: string; user: string; clients: number }>();
      for (const { host, user, clients } of rowsOf(answers, (value) => value.sources)) {
        const before = sources.get(`${host} ${user}`)?.clients ?? 0;
        sources.set(`${host} ${user}`, { host, user: textOfUtf8(user), clients: before + clients });
      }
      const listed = rowsOf(answers, (value) => value.clients).sort((a, b) => a.idleMs - b.idleMs);
      const clients = highest(listed, (each) => each.bufferedBytes, MAX_ROWS).map((each) => ({
        id: String(each.id),
        node: each.node,
        address: each.address,
        name: textOfUtf8(each.name),
        user: textOfUtf8(each.user),
        library: textOfUtf8(each.library),
        state: each.state,
        last_command: each.lastCommand,
        age_ms: Math.round(each.ageMs),
        idle_ms: Math.round(each.idleMs),
        buffered_bytes: each.bufferedBytes,
      }));
      return {
        total: answers.reduce((sum, { value }) => sum + value.total, 0),
        sources: highest([...sources.values()], (each) => each.clients, MAX_ROWS),
        clients,
        silent_nodes: silent.map(String),
      };
    },
  }),
  managerRoute("closeClient", "POST /nodes/{id}/close-client", {
    ...accessOf("closeClient"),
    summary: "Close the connection of a Redis client",
    params: exactly({ id: ID }),
    body: exactly({
      id: text({ pattern: "^[0-9]{1,15}$", description: "the id of a client" }),
      address: text({ maxLength: 300 }),
    }),
    handle: async (scope, { params, body: { id, address } }, note) => {
      Object.assign(note, { resourceId: address, detail: `on node ${params.id}` });
      const node = (await knownNode(scope, params.id))!;
      if (!valueOf(await managementOf(scope).closeClient(node, { id: Number(id), address })))
        throw notFound("This client is no longer connected.");
    },
  }),
  managerRoute("hotKeys", "GET /hot-keys", {
    ...accessOf("hotKeys"),
    summary: "The Redis keys that commands use most. The call watches for two seconds",
    query: OF_NODE,
    reply: HOT_KEYS,
    handle: async (scope, { query, user }) => {
      const { answers, silent } = await managementOf(scope).onNodes(
        "hotKeys",
        {},
        await knownNode(scope, query.node),
      );
      const state = await stateOf(scope);
      // A command with keys of several shards runs on the node of its client, so several nodes may have counted a key.
      const summed = new Map<string, HotKey & { node: string }>();
      for (const each of rowsOf(answers, (value) => value.keys)) {
        const name = `${each.database} ${each.key}`;
        const { reads = 0, writes = 0 } = summed.get(name) ?? {};
        summed.set(name, { ...each, reads: each.reads + reads, writes: each.writes + writes });
      }
      const keys = highest([...summed.values()], (each) => each.reads + each.writes, MAX_KEYS).map(
        (each) => ({
          ...shownKey(state, user, each),
          reads_per_second: rounded(each.reads),
          writes_per_second: rounded(each.writes),
        }),
      );
      const uses = answers.reduce((sum, { value }) => sum + value.perSecond, 0);
      return { uses_per_second: rounded(uses), keys, silent_nodes: silent.map(String) };
    },
  }),
  managerRoute("largestKeys", "GET /largest-keys", {
    ...accessOf("largestKeys"),
    summary:
      "The largest Redis keys that a search has found so far. The search goes on while this call is repeated",
    reply: LARGEST_KEYS,
    handle: (scope, { user }) => largestKeys(scope, user, false),
  }),
  managerRoute("searchLargestKeys", "POST /largest-keys/search", {
    ...accessOf("largestKeys"),
    summary: "Begin the search for the largest Redis keys again",
    reply: LARGEST_KEYS,
    handle: (scope, { user }) => largestKeys(scope, user, true),
  }),
];

async function largestKeys(scope: ManagerScope, user: User, restarts: boolean) {
  const state = await stateOf(scope);
  const { answers, silent } = await managementOf(scope).onNodes("largestKeys", { restarts });
  const searches = answers.map(({ value }) => value);
  // Two nodes may have led the same shard.
  const byName = new Map(
    rowsOf(answers, (value) => value.keys).map((each) => [`${each.database} ${each.key}`, each]),
  );
  return {
    started_at:
      searches.length === 0 ? null : timeOf(Math.min(...searches.map(({ startedMs }) => startedMs))),
    examined_keys: searches.reduce((sum, { examined }) => sum + examined, 0),
    finished: searches.every(({ isFinished }) => isFinished),
    has_gaps: searches.some(({ hasGaps }) => hasGaps),
    keys: highest([...byName.values()], (each) => each.bytes, MAX_KEYS).map((each) => ({
      ...shownKey(state, user, each),
      type: each.type,
      bytes: each.bytes,
    })),
    silent_nodes: silent.map(String),
  };
}

/** The rows of all nodes, each with its node. */
function rowsOf<Value, Row>(
  answers: readonly { readonly node: number; readonly value: Value }[],
  of: (value: Value) => readonly Row[],
): (Row & { node: string })[] {
  return answers.flatMap(({ node, value }) => of(value).map((row) => ({ ...row, node: String(node) })));
}

function highest<Row>(rows: readonly Row[], measure: (row: Row) => number, count: number): Row[] {
  return rows.toSorted((a, b) => measure(b) - measure(a)).slice(0, count);
}

function shownKey(
  { catalog }: ClusterState,
  user: User,
  { key, isCut, database, node }: (HotKey | LargeKey) & { node: string },
) {
  const slot = slotOfString(key);
  const isReadable = isCut ? user.allowsAll || user.roles.includes("admin") : may(user, "get", key);
  return {
    key: isReadable ? jsonOfBytes(key, "utf8") : null,
    key_is_cut: isCut,
    database,
    shard_id: isCut ? null : String(catalog.routes.find(({ end }) => slot < end)!.group),
    node,
  };
}

function may(user: User, command: string, key?: string): boolean {
  return user.roles.includes("admin") || denialOfKey(user, command, key) === undefined;
}

function rounded(rate: number): number {
  return Math.round(rate * 10) / 10;
}
