// The workloads by name. Each lists its requests, their proportions and the kind of keys. A new workload is one entry
// here.
//
// All keys that a workload uses are written before it starts. So a GET always finds a value, a SET always overwrites
// one, and an HSET always changes an existing field. Therefore the size of every reply is known.
import { churnWorkload } from "./churn-workload";
import { collectionPreloads, collectionWorkloads } from "./collection-workloads";
import { documentPreloads, documentWorkloads } from "./document-workloads";
import { COUNTER, COUNTER_START, HASH, KEY, KEY_IN_SLOT, VALUE } from "./request-template";
import type { RequestPart } from "./request-template";
import { scriptPreloads, scriptWorkloads } from "./script-workloads";
import type { Preload, WeightedRequest, WorkloadForm } from "./workload";

/** Data written before a run: one entry for each key of the key space, but only one in all for a `single` preload. */
export const preloads = {
  strings: { requests: [{ parts: ["SET", KEY, VALUE], reply: "ok", weight: 1 }], keysPerRequest: 1 },
  /** For servers that sync each command of a pipeline. */
  "strings-in-bulk": {
    requests: [{ parts: ["MSET", ...tenTimes(tenTimes([KEY, VALUE]))], reply: "ok", weight: 1 }],
    keysPerRequest: 100,
  },
  slot: { requests: [{ parts: ["SET", KEY_IN_SLOT, VALUE], reply: "ok", weight: 1 }], keysPerRequest: 1 },
  counters: {
    requests: [{ parts: ["SET", COUNTER, COUNTER_START], reply: "ok", weight: 1 }],
    keysPerRequest: 1,
  },
  counter: {
    requests: [{ parts: ["SET", COUNTER, COUNTER_START], reply: "ok", weight: 1 }],
    keysPerRequest: 1,
    single: true,
  },
  hashes: {
    requests: [{ parts: ["HSET", HASH, "field", VALUE], reply: "digit", weight: 1 }],
    keysPerRequest: 1,
  },
  ...collectionPreloads,
  ...scriptPreloads,
  ...documentPreloads,
} as const satisfies Record<string, Preload>;

export type PreloadName = keyof typeof preloads;
export type Workload = WorkloadForm<PreloadName>;

const set: WeightedRequest = { parts: ["SET", KEY, VALUE], reply: "ok", weight: 1 };
const get: WeightedRequest = { parts: ["GET", KEY], reply: "value", weight: 1 };

function tenTimes(parts: readonly RequestPart[]): RequestPart[] {
  return Array.from({ length: 10 }, () => parts).flat();
}

export const workloads = {
  set: { title: "SET", requests: [set], preload: "strings" },
  "set-one-slot": {
    title: "SET of keys in one slot",
    requests: [{ parts: ["SET", KEY_IN_SLOT, VALUE], reply: "ok", weight: 1 }],
    preload: "slot",
  },
  get: { title: "GET", requests: [get], preload: "strings" },
  mixed: { title: "SET/GET 50/50", requests: [set, get], preload: "strings" },
  "fifth-set": { title: "SET/GET 20/80", requests: [set, { ...get, weight: 4 }], preload: "strings" },
  "mostly-get": { title: "SET/GET 10/90", requests: [set, { ...get, weight: 9 }], preload: "strings" },
  "nearly-all-get": { title: "SET/GET 5/95", requests: [set, { ...get, weight: 19 }], preload: "strings" },
  churn: churnWorkload,
  mget: {
    title: "MGET 10",
    requests: [{ parts: ["MGET", ...tenTimes([KEY])], reply: "values", weight: 1 }],
    preload: "strings",
  },
  mset: {
    title: "MSET 10",
    requests: [{ parts: ["MSET", ...tenTimes([KEY, VALUE])], reply: "ok", weight: 1 }],
    preload: "strings",
  },
  incr: {
    title: "INCR of one key",
    requests: [{ parts: ["INCR", "ctr:000000000000"], reply: "counter", weight: 1 }],
    preload: "counter",
    valueless: true,
    keyless: true,
  },
  "incr-spread": {
    title: "INCR of spread keys",
    requests: [{ parts: ["INCR", COUNTER], reply: "counter", weight: 1 }],
    preload: "counters",
    valueless: true,
  },
  hset: {
    title: "HSET",
    requests: [{ parts: ["HSET", HASH, "field", VALUE], reply: "digit", weight: 1 }],
    preload: "hashes",
  },
  ...collectionWorkloads,
  ...scriptWorkloads,
  ...documentWorkloads,
} as const satisfies Record<string, Workload>;

export type WorkloadName = keyof typeof workloads;
export const WORKLOAD_NAMES = Object.keys(workloads) as readonly WorkloadName[];
