// Commands that only make sense beside others, and arguments that Redis's documentation leaves out.
import { DOCUMENTS } from "./argument-values";
import type { GeneratedCommand } from "./command-generator";
import type { Word } from "./payloads";

interface Surroundings {
  /** Sent before the command, so that it can succeed. */
  readonly before?: readonly (readonly string[])[];
  /** Sent after it, so that the connection answers ordinary commands again. */
  readonly after?: readonly (readonly string[])[];
  /** Undocumented arguments; one of these lists is appended. */
  readonly missing?: readonly (readonly string[])[];
}

const FIRST_DATABASE = ["SELECT", "0"];
const NO_INDEX = ["FT.DROPINDEX", "index:0"];
const INDEX = ["FT.CREATE", "index:0", "SCHEMA", "field:0", "TAG", "field:1", "TEXT"];
const VECTORS =
  "FT.CREATE vectors PREFIX 1 v: SCHEMA v VECTOR FLAT 6 TYPE INT8 DIM 4 DISTANCE_METRIC L2".split(" ");
const FEED = ["FEED", "CREATE", "feed-0", "MATCH", "hash:*", "VALUES", "1000"];
const COUNTING = ["HOTKEYS", "START", "METRICS", "1", "CPU"];
const NO_COUNTING = ["HOTKEYS", "STOP"];
const ON_INDEX = [
  "aggregate",
  "aliasupdate",
  "del",
  "drop",
  "dropindex",
  "get",
  "mget",
  "explain",
  "explaincli",
  "info",
  "profile",
  "search",
  "spellcheck",
  "syndump",
  "synupdate",
];

const SURROUNDINGS: Readonly<Record<string, Surroundings>> = {
  "client|caching": { before: [["CLIENT", "TRACKING", "ON", "OPTIN"]] },
  "client|getname": { before: [["CLIENT", "SETNAME", "hammer"]] },
  "client|reply": { after: [["CLIENT", "REPLY", "ON"]] },
  "command|getkeys": {
    missing: [
      ["GET", "a"],
      ["MSET", "a", "1", "b", "2"],
    ],
  },
  "command|getkeysandflags": {
    missing: [
      ["GET", "a"],
      ["SET", "a", "b", "GET"],
    ],
  },
  debug: { missing: [["DIGEST"], ["HELP"], ["SLEEP", "0.01"], ["DIGEST-VALUE", "string:0", "hash:0"]] },
  discard: { before: [["MULTI"]] },
  exec: { before: [["MULTI"]] },
  ...Object.fromEntries(ON_INDEX.map((name) => [`ft.${name}`, { before: [FIRST_DATABASE, INDEX] }])),
  "ft.aliasadd": { before: [FIRST_DATABASE, INDEX, ["FT.ALIASDEL", "alias:0"]] },
  "ft.aliasdel": { before: [FIRST_DATABASE, INDEX, ["FT.ALIASADD", "alias:0", "index:0"]] },
  "ft.alter": { before: [FIRST_DATABASE, NO_INDEX, ["FT.CREATE", "index:0", "SCHEMA", "other", "TAG"]] },
  "ft.create": { before: [FIRST_DATABASE, NO_INDEX] },
  "feed|create": { before: [["FEED", "DELETE", "feed-0"]] },
  "feed|delete": { before: [FEED] },
  "feed|list": {},
  "feed|mark": { before: [FEED] },
  "ft.hybrid": { before: [FIRST_DATABASE, VECTORS] },
  // An index that another command has left may have no such tag.
  "ft.tagvals": { before: [FIRST_DATABASE, NO_INDEX, INDEX] },
  "hotkeys|get": { before: [COUNTING] },
  "hotkeys|reset": { before: [NO_COUNTING] },
  "hotkeys|start": { before: [NO_COUNTING] },
  "hotkeys|stop": { before: [COUNTING] },
  "latency|graph": {
    // A graph needs a sample: something that lasted longer than a threshold.
    before: [
      ["CONFIG", "SET", "latency-monitor-threshold", "1"],
      ["DEBUG", "SLEEP", "0.01"],
    ],
  },
  monitor: { after: [["RESET"]] },
  multi: { after: [["DISCARD"]] },
  psubscribe: { after: [["RESET"]] },
  ssubscribe: { after: [["RESET"]] },
  subscribe: { after: [["RESET"]] },
};

export interface Request {
  readonly commands: readonly (readonly Word[])[];
  /** Which reply is that of the command itself. */
  readonly at: number;
}

/** The command with its surroundings. `turn` chooses among undocumented arguments. */
export function requestOf(generated: GeneratedCommand, turn: number): Request {
  const { before = [], after = [], missing = [[]] } = SURROUNDINGS[generated.command.name] ?? {};
  const words = [...generated.words, ...missing[turn % missing.length]!];
  return { commands: [...before, words, ...after], at: before.length };
}

/** Whether a command can stand between others, in a pipeline or in MULTI. */
export function standsAlone({ command }: GeneratedCommand): boolean {
  return SURROUNDINGS[command.name] === undefined;
}

type Creator = (key: string) => string[];

const MEMBERS = ["member:0", "member:1", "member:2"];
const withMembers: Creator = (key) => ["ZADD", key, ...MEMBERS.flatMap((member) => ["1", member])];
const withGroup: Creator = (key) => ["XGROUP", "CREATE", key, "group:0", "0", "MKSTREAM"];
const withElements: Creator = (key) => ["RPUSH", key, ...Array<string>(100).fill("element")];

/** By a command's name or group. */
const CREATORS: Readonly<Record<string, Creator>> = {
  geodist: withMembers,
  zrank: withMembers,
  zrevrank: withMembers,
  zscore: withMembers,
  lindex: withElements,
  lset: withElements,
  xnack: withGroup,
  xpending: withGroup,
  xreadgroup: withGroup,
  "ft.get": (key) => ["HSET", key, "field:0", "one"],
  json: (key) => ["JSON.SET", key, "$", DOCUMENTS[0]!],
  bf: (key) => ["BF.ADD", key, "item"],
  cf: (key) => ["CF.ADD", key, "item"],
  cms: (key) => ["CMS.INITBYDIM", key, "200", "2"],
  topk: (key) => ["TOPK.RESERVE", key, "5"],
  tdigest: (key) => ["TDIGEST.CREATE", key],
  timeseries: (key) => ["TS.ADD", key, "1", "1", "DUPLICATE_POLICY", "LAST", "LABELS", "label:0", "one"],
};

/** Many commands need a key, a member or a group that chance rarely provides. Those that create a key need a free one. */
export function preparationOf({ command, keys }: GeneratedCommand): string[][] {
  const create = CREATORS[command.name] ?? CREATORS[command.group];
  if (create === undefined) return [];
  const needsFreeKey = /reserve|initby|create$/.test(command.name);
  const rule =
    command.name === "ts.deleterule" ? [["TS.CREATERULE", ...keys, "AGGREGATION", "avg", "10"]] : [];
  return [
    ...keys.slice(0, 4).flatMap((key) => [["DEL", key], ...(needsFreeKey ? [] : [create(key)])]),
    ...rule,
  ];
}
