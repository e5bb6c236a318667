// The loads whose work is counted. One client sends a pipeline, and waits for all its replies. So the batches are the same on any machine.
import { QUEUE_SCRIPT } from "../../shards/queue-loads";

type Words = readonly string[];

export interface CountedLoad {
  /** Node 2 leads all three shards of the cluster. */
  readonly on: "one node" | "leader" | "follower";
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
const word = (number: number): string => `word${number % 37}`;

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
  script: { on: "one node", pipeline: 4, request: script },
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
  "shards-script": { on: "leader", pipeline: 4, request: script },
  "forwarded-set": { on: "follower", pipeline: 16, request: set },
  "forwarded-get": { on: "follower", pipeline: 16, data: times(KEYS, set), request: get },
};
