// The comparisons of shards. Each runs a load on two sides, and judges the ratio by a floor and an aim.
import type { WorkloadName } from "../load/index";

export const CLIENTS = 50;
const MANY_CLIENTS = 1000;

export interface Layout {
  readonly nodes: number;
  readonly shards: number;
  /** The balancer is turned off once each node leads a shard. */
  readonly staysApart?: boolean;
  readonly flags?: readonly string[];
}

/** Every shard has three copies. */
export const layouts = {
  one: { nodes: 3, shards: 1 },
  three: { nodes: 3, shards: 3 },
  apart: { nodes: 3, shards: 3, staysApart: true },
  unordered: { nodes: 3, shards: 3, staysApart: true, flags: ["--ordered-pipelines", "no"] },
  six: { nodes: 6, shards: 6, staysApart: true },
} as const satisfies Record<string, Layout>;
export type LayoutName = keyof typeof layouts;

/**
 * Where the clients connect. `one node` is node 2, or the leader if there is only one shard. With `leaders`, each client sends a leader
 * only the keys of its shards.
 */
export type Entrance = "one node" | "all nodes" | "leaders";

/** A load of the generator. */
export interface CommandLoad {
  readonly kind: "commands";
  readonly workload: WorkloadName;
  readonly pipeline: number;
  readonly clients: number;
  readonly through: Entrance;
}

export type Load = CommandLoad | { readonly kind: "script" | "bullmq"; readonly through: Entrance };

export interface Side {
  readonly layout: LayoutName;
  readonly load: Load;
}

export interface Comparison {
  readonly base: Side;
  readonly measured: Side;
  readonly title: string;
  /** Capacity replaces throughput. It estimates the throughput with a core for each node. */
  readonly isCapacity?: true;
  /** Absent if the ratio is only reported. */
  readonly limits?: { readonly floor: number; readonly aim?: number } | undefined;
}

function commands(workload: WorkloadName, through: Entrance, pipeline = 1, clients = CLIENTS): CommandLoad {
  return { kind: "commands", workload, pipeline, clients, through };
}

function againstOne(
  title: string,
  load: Load,
  limits?: Comparison["limits"],
  layout: LayoutName = "three",
): Comparison {
  return { title, base: { layout: "one", load }, measured: { layout, load }, limits };
}

function capacity(title: string, base: LayoutName, measured: LayoutName): Comparison {
  const load = commands("set", "leaders", 16, MANY_CLIENTS);
  return {
    title: `requests per CPU second of the busiest node, ${title}`,
    base: { layout: base, load },
    measured: { layout: measured, load },
    isCapacity: true,
  };
}

const TRANSACTIONS = { floor: 0.6, aim: 0.9 };

export const comparisons = {
  set: againstOne("SET", commands("set", "one node"), { floor: 0.85, aim: 1 }),
  get: againstOne("GET", commands("get", "one node"), { floor: 0.9, aim: 1 }),
  mset: againstOne("MSET of 10 keys", commands("mset", "one node"), TRANSACTIONS),
  script: againstOne("a queue's script, five clients", { kind: "script", through: "one node" }, TRANSACTIONS),
  queue: againstOne("BullMQ, 50 jobs at a time", { kind: "bullmq", through: "one node" }, TRANSACTIONS),
  setP16: againstOne("SET, pipeline 16", commands("set", "one node", 16), { floor: 0.75 }),
  setP16Apart: {
    ...againstOne(
      "SET, pipeline 16, leaders apart, against `--ordered-pipelines no`",
      commands("set", "one node", 16),
      { floor: 0.5 },
      "apart",
    ),
    base: { layout: "unordered", load: commands("set", "one node", 16) },
  },
  setAll: againstOne("SET on all nodes", commands("set", "all nodes"), { floor: 0.8 }),
  msetAll: againstOne("MSET of 10 keys on all nodes", commands("mset", "all nodes"), { floor: 0.6 }),
  getAll: againstOne("GET on all nodes", commands("get", "all nodes")),
  mget: againstOne("MGET of 10 keys", commands("mget", "one node")),
  msetP16: againstOne("MSET of 10 keys, pipeline 16", commands("mset", "one node", 16)),
  setMany: againstOne("SET, 1,000 clients on all nodes", commands("set", "all nodes", 1, MANY_CLIENTS)),
  getMany: againstOne("GET, 1,000 clients on all nodes", commands("get", "all nodes", 1, MANY_CLIENTS)),
  scriptSpread: againstOne("a queue's script on all nodes", { kind: "script", through: "all nodes" }),
  setApart: againstOne("SET, leaders apart", commands("set", "one node"), undefined, "apart"),
  setDirect: againstOne("SET, clients that know the shards", commands("set", "leaders"), undefined, "apart"),
  capacity: capacity("SET, pipeline 16, 1,000 clients that know the shards", "one", "apart"),
  capacitySix: capacity("the same load, six shards on six nodes against three on three", "apart", "six"),
} satisfies Record<string, Comparison>;

export type ComparisonName = keyof typeof comparisons;
export const COMPARISON_NAMES = Object.keys(comparisons) as readonly ComparisonName[];
export const NAMES_WITH_FLOORS = COMPARISON_NAMES.filter((name) => comparisons[name].limits !== undefined);
