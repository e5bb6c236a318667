// Plans of a benchmark. A plan is a list of `LoadLists`, and every combination of their values is one case. The
// standard plan takes half an hour. The full plan contains every combination and takes hours. A plan of its own measures
// collections.
import { DISTRIBUTIONS } from "../load/index";
import type { Distribution, WorkloadName } from "../load/index";

/** `memory`: the data fits in the server's caches. `disk`: the data is ten times as large as the caches. */
export const DATA_PLACES = ["memory", "disk"] as const;
export type DataPlace = (typeof DATA_PLACES)[number];

/** Every combination of these values is a case. */
export interface LoadLists {
  readonly workloads: readonly WorkloadName[];
  readonly pipelines: readonly number[];
  readonly clients: readonly number[];
  readonly valueBytes: readonly number[];
  readonly distributions: readonly Distribution[];
  readonly data: readonly DataPlace[];
  /** Requests per second of an open loop, in ascending order. 0 means a closed loop. */
  readonly rates: readonly number[];
  /** Number of keys, unless the user chooses it. */
  readonly keys?: number;
  readonly conditions?: Conditions;
}

export interface Conditions {
  /** Values compress to about half, as pages and documents do. */
  readonly compressible?: true;
  /** Each sync takes a millisecond longer. */
  readonly slowSyncs?: true;
}

const STRINGS_AND_COUNTERS: readonly WorkloadName[] = [
  "set",
  "get",
  "mixed",
  "mget",
  "mset",
  "incr",
  "incr-spread",
  "hset",
];

/** The usual values. The plans below change some of them. */
export const USUAL_LISTS: LoadLists = {
  workloads: STRINGS_AND_COUNTERS,
  pipelines: [1, 16],
  clients: [50],
  valueBytes: [64],
  distributions: ["uniform"],
  data: ["memory"],
  rates: [0],
};

/** Two cores reach at most the highest of these rates. A server that falls behind at one rate skips the higher ones. */
const RATES = [5000, 10_000, 20_000, 40_000, 60_000, 80_000, 100_000, 130_000];

const BEYOND_THE_CACHE: LoadLists = {
  ...USUAL_LISTS,
  workloads: ["get"],
  pipelines: [1],
  valueBytes: [1024],
  data: ["disk"],
};

const AGAINST_RATE: LoadLists = {
  ...USUAL_LISTS,
  workloads: ["set", "get"],
  pipelines: [1],
  rates: RATES,
};

const REAL_VALUES: LoadLists = {
  ...USUAL_LISTS,
  workloads: ["set", "get"],
  pipelines: [1],
  conditions: { compressible: true },
};

/** Values of the sizes that applications store, with 100 to 400 MB of data. */
export const VALUES_PLAN: readonly LoadLists[] = [
  { ...REAL_VALUES, workloads: ["set", "mostly-get"], valueBytes: [1024], keys: 100_000 },
  { ...REAL_VALUES, valueBytes: [16_384], keys: 20_000 },
  { ...REAL_VALUES, valueBytes: [262_144], keys: 1500, clients: [16] },
  {
    ...REAL_VALUES,
    workloads: ["set"],
    valueBytes: [256],
    keys: 400_000,
    conditions: { compressible: true, slowSyncs: true },
  },
];

export const STANDARD_PLAN: readonly LoadLists[] = [
  USUAL_LISTS,
  { ...USUAL_LISTS, workloads: ["get"], pipelines: [16], distributions: ["hot"] },
  { ...USUAL_LISTS, workloads: ["get", "mixed"], pipelines: [16], distributions: ["zipfian"] },
  { ...USUAL_LISTS, workloads: ["set", "get"], clients: [500] },
  AGAINST_RATE,
  { ...USUAL_LISTS, workloads: ["set", "get"], valueBytes: [1024] },
  ...VALUES_PLAN,
  BEYOND_THE_CACHE,
];

export const FULL_PLAN: readonly LoadLists[] = [
  { ...USUAL_LISTS, clients: [50, 500], valueBytes: [64, 1024, 16_384], distributions: DISTRIBUTIONS },
  { ...AGAINST_RATE, workloads: STRINGS_AND_COUNTERS },
  {
    ...BEYOND_THE_CACHE,
    workloads: ["get", "mixed"],
    pipelines: [1, 16],
    distributions: ["uniform", "zipfian"],
  },
];

export const COLLECTIONS_PLAN: readonly LoadLists[] = [
  {
    ...USUAL_LISTS,
    workloads: ["lpush", "rpop", "sadd", "hset-new", "zadd", "xadd", "spop", "zpopmin"],
    keys: 500_000,
  },
  {
    ...USUAL_LISTS,
    workloads: ["lrange", "hgetall", "zrange", "smembers"],
    pipelines: [1],
    keys: 1000,
  },
  { ...USUAL_LISTS, workloads: ["hget", "zscore"], pipelines: [1], valueBytes: [16], keys: 1_000_000 },
  { ...USUAL_LISTS, workloads: ["incr-spread", "hset"], pipelines: [16] },
  { ...USUAL_LISTS, workloads: ["rate-limiter"] },
  { ...USUAL_LISTS, workloads: ["get"], valueBytes: [1024], keys: 1_000_000 },
];

const WRITES: readonly WorkloadName[] = [
  "rate-limiter",
  "xadd",
  "lpush",
  "hset",
  "sadd",
  "incr-spread",
  "set",
];

/** Pipelines come first, because they warm up the compiler quickly. ZADD comes last, because it fills the hot rows. */
export const WRITES_PLAN: readonly LoadLists[] = [
  { ...USUAL_LISTS, workloads: WRITES, pipelines: [16] },
  { ...USUAL_LISTS, workloads: WRITES, pipelines: [1] },
  { ...USUAL_LISTS, workloads: ["zadd"] },
  BEYOND_THE_CACHE,
];

export const TINY_CLIENTS = [8];
const TINY_LISTS: LoadLists = { ...USUAL_LISTS, clients: TINY_CLIENTS, pipelines: [4] };

/** Uses every feature of the other plans once, with as little load as possible. */
export const TINY_PLAN: readonly LoadLists[] = [
  TINY_LISTS,
  { ...TINY_LISTS, workloads: ["get"], pipelines: [1], distributions: ["zipfian", "hot"] },
  { ...TINY_LISTS, workloads: ["get"], pipelines: [1], rates: [500] },
  { ...TINY_LISTS, workloads: ["zadd", "sadd", "hgetall"], pipelines: [1] },
  { ...BEYOND_THE_CACHE, clients: TINY_CLIENTS },
];
