// The comparisons of `npm run bench:shards`. Each runs a load on two sides, and judges the ratio by a floor and an aim.
import type { WorkloadName } from "../load/index";

export const CLIENTS = 50;
const MANY_CLIENTS = 1000;
export const VALUE_BYTES = 64;

/** Every shard has three copies. */
export const layouts = {
  one: { nodes: 3, shards: 1 },
  three: { nodes: 3, shards: 3 },
  six: { nodes: 6, shards: 6 },
} as const;
export type LayoutName = keyof typeof layouts;

/** A load of the generator. */
export interface CommandLoad {
  readonly kind: "commands";
  readonly workload: WorkloadName;
  readonly pipeline: number;
  readonly clients: number;
  /** Each client sends a leader only the keys of its shards. Otherwise, clients send any key to any node. */
  readonly knowsShards: boolean;
}

export interface ScriptLoad {
  readonly kind: "script";
  /** The names of all keys start with it. */
  readonly prefix: string;
  readonly through: "one node" | "all nodes";
}

export type Load = CommandLoad | ScriptLoad | { readonly kind: "bullmq" };

export interface Side {
  readonly layout: LayoutName;
  readonly load: Load;
}

export interface Sides<T> {
  readonly base: T;
  readonly measured: T;
}

export interface Comparison extends Sides<Side> {
  readonly title: string;
  /** Absent if the ratio is only reported. */
  readonly limits?: { readonly floor: number; readonly aim: number } | undefined;
}

function commands(workload: WorkloadName, pipeline = 1, clients = CLIENTS): CommandLoad {
  return { kind: "commands", workload, pipeline, clients, knowsShards: false };
}

function threeAgainstOne(title: string, load: Load, limits?: Comparison["limits"]): Comparison {
  const sides = { base: { layout: "one", load }, measured: { layout: "three", load } } as const;
  return { title, ...sides, limits };
}

/** Both sides use the same cluster. The hash tag keeps the keys of the base in one shard. */
function script(through: ScriptLoad["through"], limits?: Comparison["limits"]): Comparison {
  const side = (prefix: string): Side => ({ layout: "three", load: { kind: "script", prefix, through } });
  const title = `a queue's script, five clients on ${through}`;
  return { title, base: side("{tasks}"), measured: side("tasks"), limits };
}

export const comparisons = {
  set: threeAgainstOne("SET", commands("set"), { floor: 0.85, aim: 1 }),
  get: threeAgainstOne("GET", commands("get"), { floor: 0.85, aim: 1 }),
  setDirect: threeAgainstOne("SET, clients that know the shards", { ...commands("set"), knowsShards: true }),
  setMany: threeAgainstOne("SET, 1,000 clients", commands("set", 1, MANY_CLIENTS)),
  getMany: threeAgainstOne("GET, 1,000 clients", commands("get", 1, MANY_CLIENTS)),
  setP16: threeAgainstOne("SET, pipeline 16", commands("set", 16)),
  mset: threeAgainstOne("MSET of 10 keys", commands("mset"), { floor: 0.4, aim: 0.6 }),
  mget: threeAgainstOne("MGET of 10 keys", commands("mget"), { floor: 0.5, aim: 0.7 }),
  msetP16: threeAgainstOne("MSET of 10 keys, pipeline 16", commands("mset", 16)),
  script: script("one node", { floor: 0.25, aim: 0.5 }),
  scriptSpread: script("all nodes"),
  queue: threeAgainstOne("BullMQ, jobs added and processed", { kind: "bullmq" }, { floor: 0.5, aim: 0.7 }),
} as const satisfies Record<string, Comparison>;

export type ComparisonName = keyof typeof comparisons;
export const COMPARISON_NAMES = Object.keys(comparisons) as readonly ComparisonName[];
