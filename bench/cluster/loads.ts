// The loads that are measured, in this order. Loads that are compared with each other are neighbours.
import { thousands } from "../harness/index";
import type { Load } from "../harness/index";
import { workloads } from "../load/index";
import type { System } from "./systems";

export interface ClusterLoad {
  readonly system: System;
  readonly workload: "set" | "get" | "mostly-get";
  readonly clients: number;
  readonly pipeline: number;
  /** Values have `LARGE_VALUE_BYTES`. They replace the values that reads expect, so these loads run last. */
  readonly isLarge?: boolean;
}

const load = (
  system: System,
  workload: ClusterLoad["workload"],
  clients: number,
  pipeline = 1,
): ClusterLoad => ({
  system,
  workload,
  clients,
  pipeline,
});

export const loads = {
  setOne: load("one node", "set", 50),
  set: load("leader", "set", 50),
  setRedis: load("Redis", "set", 50),
  setFollower: load("follower", "set", 50),
  setEtcd: load("etcd", "set", 50),
  setOneP16: load("one node", "set", 50, 16),
  setP16: load("leader", "set", 50, 16),
  setP16Redis: load("Redis", "set", 50, 16),
  setFollowerP16: load("follower", "set", 50, 16),
  setMany: load("leader", "set", 1000),
  setManyEtcd: load("etcd", "set", 1000),
  getOne: load("one node", "get", 50),
  get: load("leader", "get", 50),
  getFollower: load("follower", "get", 50),
  mixed: load("leader", "mostly-get", 50),
  mixedRedis: load("Redis", "mostly-get", 50),
  setLarge: { ...load("leader", "set", 50), isLarge: true },
  setLargeRedis: { ...load("Redis", "set", 50), isLarge: true },
} as const satisfies Record<string, ClusterLoad>;

export type LoadName = keyof typeof loads;
export const LOAD_NAMES = Object.keys(loads) as readonly LoadName[];

/** The loads of `--peers`. */
export const PEER_LOADS: readonly LoadName[] = [
  ...(["set", "setP16", "mixed", "setLarge"] as const).flatMap((name) => [name, `${name}Redis` as const]),
  "setEtcd",
];

const LARGE_VALUE_BYTES = 4096;
/** etcd was fastest with this number. One or eight were slower. */
const ETCD_CONNECTIONS = 4;

export function titleOf(name: LoadName): string {
  const { system, workload, clients, pipeline, isLarge }: ClusterLoad = loads[name];
  return `${workloads[workload].title}${isLarge ? " of 4 KiB" : ""}, ${thousands(clients)} clients, pipeline ${pipeline}: ${system}`;
}

export function loadOf(
  { system, workload, clients, pipeline, isLarge }: ClusterLoad,
  port: number,
  keys: number,
): Load {
  const spec = {
    port,
    workload,
    clients,
    pipeline,
    keys,
    ...(isLarge && { valueBytes: LARGE_VALUE_BYTES, compressible: true }),
  };
  if (system === "etcd") return { ...spec, grpc: { call: "etcdPut", connections: ETCD_CONNECTIONS } };
  return workload === "get" ? spec : { ...spec, timedWrites: system === "Redis" ? "waitaof" : "plain" };
}
