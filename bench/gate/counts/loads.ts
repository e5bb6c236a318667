// The loads whose work is counted. Each client sends a pipeline, and waits until all have their replies. So the batches of a single client are the same on any machine.
import { QUEUE_SCRIPT } from "../../shards/queue-loads";

type Words = readonly string[];

export interface CountedLoad {
  /** Node 2 leads all three shards of the cluster. With their leaders apart, each node leads one, and the clients use node 1. */
  readonly on: "one node" | "leader" | "follower" | "leaders apart";
  /** Default: one. */
  readonly clients?: number;
  readonly pipeline: number;
  /** The requests that write the data, before anything is counted. */
  readonly data?: readonly Words[];
  /** Numbers rise without a gap. */
  readonly request: (number: number) => Words;
}

const VALUE = "v".repeat(64);
const KEYS = 128;
/** Far more than the node's hot rows hold. */
const LARGE_KEYS = 8000;
export const ONE_NODE_FLAGS = ["--hot-rows-bytes", "2MiB"];

const times = <T>(count: number, make: (at: number) => T): T[] =>
  Array.from({ length: count }, (_, at) => make(at));
const set = (number: number): Words => ["SET", `key:${number % KEYS}`, VALUE];
const get = (number: number): Words => ["GET", `key:${number % KEYS}`];
const script = (number: number): Words => ["EVAL", QUEUE_SCRIPT, "1", "tasks", "worker", String(number % 50)];
/** A node times the first 1,024 calls of each command by scripts, and then only a sample. The counts must begin after these. */
const FIRST_SCRIPTS = times(1024, script);
const word = (number: number): string => `word${number % 37}`;
/** Too many for a packed value, and too few for a long read. */
const ELEMENTS = 300;
const members = (first = 0, count = ELEMENTS): Words => times(count, (at) => `member:${first + at}`);
/** The commands take turns. They receive the number of their turn. */
const inTurn =
  (...commands: readonly ((turn: number) => Words)[]) =>
  (number: number): Words =>
    commands[number % commands.length]!(Math.floor(number / commands.length));

/** One load for each way in which a command on a value in memory can become many times as costly as in Redis. */
const VALUE_LOADS: Readonly<Record<string, CountedLoad>> = {
  "range-reads": {
    on: "one node",
    pipeline: 4,
    data: [
      ["HSET", "catalog", ...members().flatMap((member) => [member, "value"])],
      ["SADD", "these", ...members()],
      ["SADD", "those", ...members(ELEMENTS / 2)],
    ],
    request: inTurn(
      (turn) => ["HSET", "catalog", `member:${turn % ELEMENTS}`, word(turn)],
      () => ["HGETALL", "catalog"],
      () => ["SINTER", "these", "those"],
      () => ["SRANDMEMBER", "these"],
    ),
  },
  "small-changes": {
    on: "one node",
    pipeline: 3,
    data: [
      ["SET", "bits", VALUE.repeat(2000)],
      ["HSET", "profile", ...members(0, 80).flatMap((member) => [member, VALUE])],
    ],
    request: inTurn(
      (turn) => ["BITFIELD", "bits", "INCRBY", "u1", String((turn * 7919) % 1_000_000), "1"],
      () => ["HINCRBY", "profile", "visits", "1"],
      (turn) => ["EXPIRE", "profile", String(90_000 + turn)],
    ),
  },
  "byte-loops": {
    on: "one node",
    pipeline: 4,
    data: [
      ["PFADD", "monday", ...members(0, 5000)],
      ["PFADD", "tuesday", ...members(2500, 5000)],
      ["SET", "flags", VALUE.repeat(1000)],
      ["RPUSH", "order", ...members()],
      ["SADD", "names", ...members(0, 100)],
    ],
    request: inTurn(
      () => ["PFCOUNT", "monday", "tuesday"],
      () => ["BITCOUNT", "flags"],
      () => ["LPOS", "order", `member:${ELEMENTS - 1}`],
      () => ["SSCAN", "names", "0", "MATCH", "*:7?", "COUNT", "100"],
    ),
  },
  "several-values": {
    on: "one node",
    pipeline: 20,
    data: [
      ["ZADD", "delayed", ...members().flatMap((member) => ["0", member])],
      ["XGROUP", "CREATE", "jobs", "workers", "$", "MKSTREAM"],
    ],
    request: inTurn(
      (turn) => ["ZADD", "delayed", String(turn + 1), `job:${turn}`],
      (turn) => ["XADD", "jobs", "MAXLEN", "50", `${turn + 1}-0`, "job", VALUE],
      () => ["ZPOPMAX", "delayed"],
      () => ["XREADGROUP", "GROUP", "workers", "one", "STREAMS", "jobs", ">"],
      (turn) => ["XACK", "jobs", "workers", `${turn + 1}-0`],
    ),
  },
  "stored-result": {
    on: "one node",
    pipeline: 1,
    data: times(2, (at) => [
      "ZADD",
      `votes:${at}`,
      ...members(at * 50, 150).flatMap((member) => ["1", member]),
    ]),
    request: () => ["ZUNIONSTORE", "totals", "2", "votes:0", "votes:1"],
  },
  info: { on: "one node", pipeline: 1, request: () => ["INFO"] },
};

/** Enough for a transaction of each client to cost several times the messages of a shared one. */
const SHARING_CLIENTS = 8;
const COLLECTIONS = 32;
const QUEUES = times(6, (at) => `queue:${at}`);
/** A coordinator would have to fetch several rows of each. */
const scores = (name: string): Words[] =>
  times(COLLECTIONS, (at) => [
    "ZADD",
    `${name}:${at}`,
    ...members().flatMap((member, score) => [String(score), member]),
  ]);

/** These grow if rows travel to the client's node, or if each client has its own transaction. */
const APART_LOADS: Readonly<Record<string, CountedLoad>> = {
  "apart-pipeline": {
    on: "leaders apart",
    clients: SHARING_CLIENTS,
    pipeline: 9,
    data: scores("board"),
    request: inTurn(
      (turn) => ["HSET", `user:${turn % COLLECTIONS}`, "field", word(turn)],
      (turn) => ["ZINCRBY", `board:${turn % COLLECTIONS}`, "1", `member:${turn % ELEMENTS}`],
      (turn) => ["XADD", `events:${turn % COLLECTIONS}`, "MAXLEN", "5", `${turn + 1}-0`, "event", VALUE],
    ),
  },
  "apart-multi": {
    on: "leaders apart",
    clients: SHARING_CLIENTS,
    pipeline: 8,
    data: scores("league"),
    request: inTurn(
      () => ["MULTI"],
      ...times(6, (at) => (turn: number): Words => [
        "ZINCRBY",
        `league:${(turn * 6 + at) % COLLECTIONS}`,
        "1",
        `member:${turn % ELEMENTS}`,
      ]),
      () => ["EXEC"],
    ),
  },
  "apart-mget": {
    on: "leaders apart",
    pipeline: 4,
    data: times(KEYS, set),
    request: (at) => ["MGET", ...times(10, (each) => get(at * 10 + each)[1]!)],
  },
  "apart-brpop": {
    on: "leaders apart",
    pipeline: 1,
    request: inTurn(
      (turn) => ["LPUSH", QUEUES.at(-1 - (turn % 4))!, VALUE],
      () => ["BRPOP", ...QUEUES, "0"],
    ),
  },
};

export const COUNTED_LOADS: Readonly<Record<string, CountedLoad>> = {
  set: { on: "one node", pipeline: 1, request: set },
  get: { on: "one node", pipeline: 1, data: times(KEYS, set), request: get },
  "set-pipeline": { on: "one node", pipeline: 16, request: set },
  "get-pipeline": { on: "one node", pipeline: 16, data: times(KEYS, set), request: get },
  "hset-pipeline": {
    on: "one node",
    pipeline: 16,
    request: (at) => ["HSET", `hash:${at % KEYS}`, "field", VALUE],
  },
  "zadd-pipeline": {
    on: "one node",
    pipeline: 16,
    data: times(2000, (at) => ["ZADD", "ranks", String(at), `member:${at}`]),
    request: (at) => ["ZADD", "ranks", String((at * 7919) % 2003), `member:${(at * 31) % 2000}`],
  },
  script: { on: "one node", pipeline: 4, data: FIRST_SCRIPTS, request: script },
  ...VALUE_LOADS,
  "disk-pipeline": {
    on: "one node",
    pipeline: 16,
    data: times(LARGE_KEYS, (at) => ["SET", `large:${at}`, VALUE.repeat(16)]),
    request: (at) => ["GET", `large:${(at * 7919) % LARGE_KEYS}`],
  },
  search: {
    on: "one node",
    pipeline: 1,
    data: [
      ["FT.CREATE", "texts", "PREFIX", "1", "text:", "SCHEMA", "body", "TEXT"],
      ...times(500, (at) => [
        "HSET",
        `text:${at}`,
        "body",
        times(8, (each) => word(at * (each + 1))).join(" "),
      ]),
    ],
    request: (at) => ["FT.SEARCH", "texts", word(at), "NOCONTENT"],
  },
  "shards-set": { on: "leader", pipeline: 16, request: set },
  "shards-mset": {
    on: "leader",
    pipeline: 4,
    request: (at) => ["MSET", ...times(10, (each) => set(at * 10 + each).slice(1)).flat()],
  },
  "shards-script": { on: "leader", pipeline: 4, data: FIRST_SCRIPTS, request: script },
  "forwarded-set": { on: "follower", pipeline: 16, request: set },
  "forwarded-get": { on: "follower", pipeline: 16, data: times(KEYS, set), request: get },
  ...APART_LOADS,
};
