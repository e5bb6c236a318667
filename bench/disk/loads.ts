// The loads on data that is larger than memory, with the floors of their ratios. Loads that write come last, because they change
// where the values lie.
import { workloads } from "../load/index";
import type { Distribution, WorkloadName } from "../load/index";

export interface DiskLoad {
  readonly title: string;
  readonly workload: WorkloadName;
  readonly pipeline?: number;
  readonly distribution?: Distribution;
  /** The servers' files are thrown out of the page cache all the time. */
  readonly isCold?: boolean;
  readonly floor?: number;
}

export const READS: readonly DiskLoad[] = [
  { title: "GET", workload: "get", floor: 1 },
  { title: "GET, pipeline 16", workload: "get", pipeline: 16, floor: 1 },
  { title: "YCSB C: skewed GET", workload: "get", distribution: "zipfian" },
  { title: "cold GET", workload: "get", isCold: true, floor: 1.1 },
  { title: "cold GET, pipeline 16", workload: "get", pipeline: 16, isCold: true, floor: 1.1 },
];

export const WRITES: readonly DiskLoad[] = [
  { title: "cold, 90 % reads", workload: "mostly-get", isCold: true, floor: 1.2 },
  { title: "YCSB B: skewed, 95 % reads", workload: "nearly-all-get", distribution: "zipfian" },
  { title: "YCSB A: skewed, 50 % reads", workload: "mixed", distribution: "zipfian" },
  { title: "cold SET", workload: "set", isCold: true, floor: 2 },
];

/** Loads on the data of one other type. A pair of servers is filled for each. */
export interface TypeLoads {
  readonly workload: WorkloadName;
  /** As a part of `--keys`, so that the data does not fit into memory and is filled in minutes. */
  readonly keysShare: number;
}

export const TYPES = {
  hget: { workload: "hget", keysShare: 1 / 5 },
  "hget-large": { workload: "hget-large", keysShare: 1 },
  zscore: { workload: "zscore", keysShare: 1 },
  "zscore-large": { workload: "zscore-large", keysShare: 1 },
  incr: { workload: "incr-spread", keysShare: 2 },
  "json-get": { workload: "json-get", keysShare: 1 / 2 },
} as const satisfies Record<string, TypeLoads>;

export function loadsOf({ workload }: TypeLoads): DiskLoad[] {
  const { title } = workloads[workload];
  return [
    { title, workload },
    { title: `${title}, pipeline 16`, workload, pipeline: 16 },
    { title: `cold ${title}`, workload, isCold: true },
    { title: `cold ${title}, pipeline 16`, workload, pipeline: 16, isCold: true },
  ];
}
