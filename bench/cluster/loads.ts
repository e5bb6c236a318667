// The loads that are measured, in this order. Loads that are compared with each other are neighbours.
import type { LoadSpec } from "../load/index";

export type System = "one node" | "leader" | "follower" | "etcd";

export interface ClusterLoad {
  readonly system: System;
  readonly workload: "set" | "get";
  readonly clients: number;
  readonly pipeline: number;
}

const load = (system: System, workload: "set" | "get", clients: number, pipeline = 1): ClusterLoad => ({
  system,
  workload,
  clients,
  pipeline,
});

export const loads = {
  setOne: load("one node", "set", 50),
  set: load("leader", "set", 50),
  setFollower: load("follower", "set", 50),
  setEtcd: load("etcd", "set", 50),
  setOneP16: load("one node", "set", 50, 16),
  setP16: load("leader", "set", 50, 16),
  setFollowerP16: load("follower", "set", 50, 16),
  setMany: load("leader", "set", 1000),
  setManyEtcd: load("etcd", "set", 1000),
  getOne: load("one node", "get", 50),
  get: load("leader", "get", 50),
  getFollower: load("follower", "get", 50),
} as const satisfies Record<string, ClusterLoad>;

export type LoadName = keyof typeof loads;
export const LOAD_NAMES = Object.keys(loads) as readonly LoadName[];

export const VALUE_BYTES = 64;
/** etcd was fastest with this number. One or eight were slower. */
const ETCD_CONNECTIONS = 4;

export function specOf(
  { system, workload, clients, pipeline }: ClusterLoad,
  port: number,
  keys: number,
): LoadSpec {
  const data = { keys, valueBytes: VALUE_BYTES, distribution: "uniform", seed: 1 } as const;
  const spec = { port, workload, clients, pipeline, ...data };
  return system === "etcd" ? { ...spec, grpc: { call: "etcdPut", connections: ETCD_CONNECTIONS } } : spec;
}
