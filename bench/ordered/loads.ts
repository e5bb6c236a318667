// The loads on ordered keys, and the figures that they are judged by.
import type { GrpcCallName, LoadSpec } from "../load/index";
import type { Target } from "../report/index";

export const CLIENTS = 50;
export const VALUE_BYTES = 64;
export const VERSIONS = 10_000;
/** etcd was fastest with this number. */
export const CONNECTIONS = 4;

export type System = "leader" | "follower" | "etcd";

export interface OrderedLoad {
  readonly title: string;
  readonly system: System;
  readonly call: GrpcCallName;
  /** The load uses only this key. It counts from the end of the keys of the other loads, so they never write it. */
  readonly onlyKey?: number;
}

/** The number of further keys. One of them has many versions, and all others have one. */
export const FURTHER_KEYS = 40;
export const KEY_WITH_VERSIONS = 10;

export const loads = {
  put: { title: "RawPut", system: "leader", call: "rawPut" },
  putEtcd: { title: "Put of etcd", system: "etcd", call: "etcdPut" },
  get: { title: "RawGet", system: "leader", call: "rawGet" },
  getEtcd: { title: "linearizable get of etcd", system: "etcd", call: "etcdGet" },
  putFollower: { title: "RawPut through a follower", system: "follower", call: "rawPut" },
  getFollower: { title: "RawGet through a follower", system: "follower", call: "rawGet" },
  getMany: {
    title: "RawGet of the key with many versions",
    system: "leader",
    call: "rawGet",
    onlyKey: KEY_WITH_VERSIONS,
  },
  getOne: { title: "RawGet of a key with one version", system: "leader", call: "rawGet", onlyKey: 30 },
  scanMany: {
    title: "scan of ten keys, among them the one with many versions",
    system: "leader",
    call: "rawScan",
    onlyKey: 5,
  },
  scanOne: {
    title: "scan of ten keys with one version each",
    system: "leader",
    call: "rawScan",
    onlyKey: 25,
  },
} as const satisfies Record<string, OrderedLoad>;

export type LoadName = keyof typeof loads;
export const LOAD_NAMES = Object.keys(loads) as readonly LoadName[];

export const targets: readonly Target<LoadName>[] = [
  { title: "RawPut against etcd", compares: "speed", pair: ["put", "putEtcd"], floor: 1, aim: 2 },
  { title: "RawGet against etcd", compares: "speed", pair: ["get", "getEtcd"], floor: 1, aim: 2 },
  {
    title: "CPU time of a read: 10,000 versions against one",
    compares: "cost",
    pair: ["getMany", "getOne"],
    floor: 1.5,
    aim: 1,
  },
  {
    title: "CPU time of a scan: 10,000 versions against one",
    compares: "cost",
    pair: ["scanMany", "scanOne"],
    floor: 1.5,
    aim: 1,
  },
];

export function specOf(port: number, call: GrpcCallName, keys: number, firstKey = 0): LoadSpec {
  const data = { keys, valueBytes: VALUE_BYTES, distribution: "uniform", seed: 1 } as const;
  return {
    port,
    workload: "set",
    clients: CLIENTS,
    pipeline: 1,
    ...data,
    grpc: { call, connections: CONNECTIONS, firstKey },
  };
}
