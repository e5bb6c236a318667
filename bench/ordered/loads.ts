// The loads on ordered keys, and the figures that they are judged by.
import type { System } from "../cluster/systems";
import { against } from "../harness/index";
import type { Comparison } from "../harness/index";
import type { GrpcCallName } from "../load/index";

export const VERSIONS = 10_000;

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

export const comparisons: readonly Comparison<LoadName>[] = [
  against("RawPut against etcd", ["put", "putEtcd"], 1, 2),
  against("RawGet against etcd", ["get", "getEtcd"], 1, 2),
  against("a read: 10,000 versions against one", ["getMany", "getOne"], 1.5, 1, "cost"),
  against("a scan: 10,000 versions against one", ["scanMany", "scanOne"], 1.5, 1, "cost"),
];
