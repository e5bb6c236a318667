// The loads that compare three shards with one, and the limits for their ratios. Clients are spread over all nodes.
import type { WorkloadName } from "../load/index";

/** What is compared: requests per second, or the CPU time of all nodes per request. */
export type Figure = "speed" | "cpu";

export interface ShardLoad {
  readonly title: string;
  readonly workload: WorkloadName;
  readonly pipeline: number;
  /** Default: `CLIENTS`. */
  readonly clients?: number;
  readonly figure: Figure;
  /** The lowest ratio of speeds, or the highest ratio of CPU times. Undefined if the figure is only reported. */
  readonly limit?: number;
}

export const loads = {
  set: { title: "SET", workload: "set", pipeline: 1, figure: "cpu", limit: 1.15 },
  get: { title: "GET", workload: "get", pipeline: 1, figure: "cpu", limit: 1.15 },
  setMany: { title: "SET, 1,000 clients", workload: "set", pipeline: 1, clients: 1000, figure: "cpu" },
  getMany: { title: "GET, 1,000 clients", workload: "get", pipeline: 1, clients: 1000, figure: "cpu" },
  setP16: { title: "SET, pipeline 16", workload: "set", pipeline: 16, figure: "speed" },
  mset: { title: "MSET of 10 keys", workload: "mset", pipeline: 1, figure: "speed", limit: 0.4 },
  mget: { title: "MGET of 10 keys", workload: "mget", pipeline: 1, figure: "speed", limit: 0.5 },
  msetP16: { title: "MSET of 10 keys, pipeline 16", workload: "mset", pipeline: 16, figure: "speed" },
} as const satisfies Record<string, ShardLoad>;

export type LoadName = keyof typeof loads;
export const LOAD_NAMES = Object.keys(loads) as readonly LoadName[];
export const CLIENTS = 50;
export const VALUE_BYTES = 64;
