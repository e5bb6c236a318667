// The paths whose latency the gate limits: each protocol, and a cluster. A path is compared with a base that is measured right beside it,
// on the same disk. Redis is compared with redis-server, and every other path with Redis on one node of Basalt.
import type { Protocol } from "../servers/index";

export interface Probe {
  readonly system: "redis-server" | "one node" | "leader" | "follower";
  readonly protocol: Protocol;
  readonly access: "read" | "write";
}

export interface Path {
  readonly subject: Probe;
  readonly base: Probe;
}

function path(system: Probe["system"], protocol: Protocol, access: Probe["access"]): Path {
  const baseSystem = system === "one node" && protocol === "redis" ? "redis-server" : "one node";
  return { subject: { system, protocol, access }, base: { system: baseSystem, protocol: "redis", access } };
}

export const paths = {
  "redis-read": path("one node", "redis", "read"),
  "redis-write": path("one node", "redis", "write"),
  "dynamodb-read": path("one node", "dynamodb", "read"),
  "dynamodb-write": path("one node", "dynamodb", "write"),
  "grpc-read": path("one node", "grpc", "read"),
  "grpc-write": path("one node", "grpc", "write"),
  "http-read": path("one node", "http", "read"),
  "http-write": path("one node", "http", "write"),
  // A read on the leader concerns no other node.
  "cluster-read": path("follower", "redis", "read"),
  "cluster-write": path("leader", "redis", "write"),
} as const satisfies Record<string, Path>;

export type PathName = keyof typeof paths;
export const PATH_NAMES = Object.keys(paths) as readonly PathName[];
