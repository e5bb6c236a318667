// Joins the activity of all nodes: slow commands, clients, hot keys and largest keys.
//
// Keys and arguments are users' data, and a role gives no access to data. So an operator sees them only as far as its ACL rules allow. An admin
// could give itself any rules.
import { denialOfKey, textOfUtf8, utf8Of } from "../../../../database/access/index";
import type { User } from "../../../../database/access/index";
import { bytesOf, slotOfString } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { ID, TIME, UTF8, either, flag, integer } from "../manager/forms";
import { list, named, number, numeral, object } from "../manager/forms";
import { oneOf, orNull, shown, text } from "../manager/forms";
import type { ActivityName, ActivityOutput, ClusterState, NodeAnswers } from "../manager/manager";
import { stateOf } from "../manager/manager";
import { view } from "../manager/route";
import type { HotKey, LargeKey } from "../node-activity";

type Answers<Name extends ActivityName> = NodeAnswers<ActivityOutput<Name>>;

const MAX_ROWS = 500;
const MAX_KEYS = 50;

const SILENT_NODES = list(ID, { description: "They have given no answer, so their part is missing." });
const BYTES = shown(either(text(), object({ base64: text() })), (bytes: ByteString) => {
  const decoded = textOfUtf8(bytes);
  return utf8Of(decoded) === bytes ? decoded : { base64: bytesOf(bytes).toString("base64") };
});
const KEY = {
  key: orNull(BYTES, { description: "null if the caller may not read it." }),
  keyIsCut: flag({ description: "Only its first 1,024 bytes are shown." }),
  database: integer(),
  shardId: orNull(ID, { description: "null if the key is cut." }),
  node: ID,
};

const SLOW_COMMAND = named("SlowCommand", {
  time: TIME,
  durationMs: number(),
  words: list(BYTES, { description: "Only the command's name, unless the caller may run SLOWLOG GET." }),
  client: text(),
  clientName: UTF8,
  node: ID,
});

export const SLOW_COMMANDS = view(
  named("SlowCommands", { commands: list(SLOW_COMMAND), silentNodes: SILENT_NODES }),
  ({ caller }, { answers, silentNodes }: Answers<"slowCommands">) => {
    const shownWords = may(caller, "slowlog|get") ? undefined : 1;
    const all = rowsOf(answers, (value) => value);
    const commands = highest(all, (each) => each.atSeconds, MAX_ROWS).map((each) => ({
      ...each,
      time: each.atSeconds * 1000,
      durationMs: each.durationUs / 1000,
      words: each.words.slice(0, shownWords),
    }));
    return { commands, silentNodes };
  },
);

const CLIENT = named("ConnectedClient", {
  id: numeral(),
  node: ID,
  address: text(),
  name: UTF8,
  user: UTF8,
  library: UTF8,
  state: oneOf(["idle", "running", "blocked", "subscribed", "monitoring", "transaction"]),
  lastCommand: text(),
  ageMs: shown(integer(), Math.round),
  idleMs: shown(integer(), Math.round),
  bufferedBytes: integer({ description: "Of requests that have not run, and replies that it has not read." }),
});

export const CLIENTS = shown(
  named("Clients", {
    total: integer(),
    sources: list(named("ClientSource", { host: text(), user: UTF8, clients: integer() })),
    clients: list(CLIENT, {
      description:
        "Up to 200 of each node: those with the most buffered bytes, and then the most recently active.",
    }),
    silentNodes: SILENT_NODES,
  }),
  ({ answers, silentNodes }: Answers<"listClients">) => {
    const sources = new Map<string, { host: string; user: ByteString; clients: number }>();
    for (const { host, user, clients } of rowsOf(answers, (value) => value.sources)) {
      const before = sources.get(`${host} ${user}`)?.clients ?? 0;
      sources.set(`${host} ${user}`, { host, user, clients: before + clients });
    }
    const listed = rowsOf(answers, (value) => value.clients).sort((a, b) => a.idleMs - b.idleMs);
    return {
      total: answers.reduce((sum, { value }) => sum + value.total, 0),
      sources: highest([...sources.values()], (each) => each.clients, MAX_ROWS),
      clients: highest(listed, (each) => each.bufferedBytes, MAX_ROWS),
      silentNodes,
    };
  },
);

export const HOT_KEYS = view(
  named("HotKeys", {
    usesPerSecond: number({ description: "Of all keys." }),
    keys: list(named("HotKey", { ...KEY, readsPerSecond: number(), writesPerSecond: number() })),
    silentNodes: SILENT_NODES,
  }),
  async (manager, { answers, silentNodes }: Answers<"hotKeys">) => {
    const state = await stateOf(manager);
    // A command with keys of several shards runs on the node of its client, so several nodes may have counted a key.
    const summed = new Map<string, HotKey & { node: number }>();
    for (const each of rowsOf(answers, (value) => value.keys)) {
      const name = `${each.database} ${each.key}`;
      const { reads = 0, writes = 0 } = summed.get(name) ?? {};
      summed.set(name, { ...each, reads: each.reads + reads, writes: each.writes + writes });
    }
    const keys = highest([...summed.values()], (each) => each.reads + each.writes, MAX_KEYS).map((each) => ({
      ...shownKey(state, manager.caller, each),
      readsPerSecond: rounded(each.reads),
      writesPerSecond: rounded(each.writes),
    }));
    const uses = answers.reduce((sum, { value }) => sum + value.perSecond, 0);
    return { usesPerSecond: rounded(uses), keys, silentNodes };
  },
);

export const LARGEST_KEYS = view(
  named("LargestKeys", {
    startedAt: orNull(TIME),
    examinedKeys: integer(),
    finished: flag(),
    hasGaps: flag({
      description: "Some keys were passed over, because their shard changed its leader or did not answer.",
    }),
    keys: list(
      named("LargeKey", {
        ...KEY,
        type: text(),
        bytes: integer({ description: "As MEMORY USAGE tells it." }),
      }),
    ),
    silentNodes: SILENT_NODES,
  }),
  async (manager, { answers, silentNodes }: Answers<"largestKeys">) => {
    const state = await stateOf(manager);
    const searches = answers.map(({ value }) => value);
    // Two nodes may have led the same shard.
    const byName = new Map(
      rowsOf(answers, (value) => value.keys).map((each) => [`${each.database} ${each.key}`, each]),
    );
    const largest = highest([...byName.values()], (each) => each.bytes, MAX_KEYS);
    return {
      startedAt: searches.length === 0 ? null : Math.min(...searches.map(({ startedMs }) => startedMs)),
      examinedKeys: searches.reduce((sum, { examined }) => sum + examined, 0),
      finished: searches.every(({ isFinished }) => isFinished),
      hasGaps: searches.some(({ hasGaps }) => hasGaps),
      keys: largest.map((each) => shownKey(state, manager.caller, each)),
      silentNodes,
    };
  },
);

/** The rows of all nodes, each with its node. */
function rowsOf<Value, Row>(
  answers: NodeAnswers<Value>["answers"],
  of: (value: Value) => readonly Row[],
): (Row & { node: number })[] {
  return answers.flatMap(({ node, value }) => of(value).map((row) => ({ ...row, node })));
}

function highest<Row>(rows: readonly Row[], measure: (row: Row) => number, count: number): Row[] {
  return rows.toSorted((a, b) => measure(b) - measure(a)).slice(0, count);
}

function shownKey<Row extends HotKey | LargeKey>(
  { catalog }: ClusterState,
  user: User,
  { key, ...row }: Row,
) {
  const slot = slotOfString(key);
  const isCut: boolean = row.isCut;
  const isReadable = isCut ? user.allowsAll || user.roles.includes("admin") : may(user, "get", key);
  const shardId = isCut ? null : catalog.routes.find(({ end }) => slot < end)!.group;
  return { ...row, key: isReadable ? key : null, keyIsCut: isCut, shardId };
}

function may(user: User, command: string, key?: string): boolean {
  return user.roles.includes("admin") || denialOfKey(user, command, key) === undefined;
}

function rounded(rate: number): number {
  return Math.round(rate * 10) / 10;
}
