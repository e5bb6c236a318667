// The paths whose latency the gate limits: each protocol, and a cluster. A path is compared with a base that is measured right beside it,
// on the same disk. Redis is compared with redis-server, and every other path with Redis on one node of Basalt.
// The other protocols' node does not sync its log, because a slow disk would hide their cost.
import type { Protocol } from "../servers/index";

export interface Probe {
  readonly system: "redis-server" | "one node" | "unsynced node" | "leader" | "follower";
  readonly protocol: Protocol;
  readonly access: "read" | "write";
}

export interface Path {
  readonly subject: Probe;
  readonly base: Probe;
}

const BASES = {
  "one node": "redis-server",
  "unsynced node": "unsynced node",
  leader: "one node",
  follower: "one node",
} as const;

function path(system: keyof typeof BASES, protocol: Protocol, access: Probe["access"]): Path {
  return {
    subject: { system, protocol, access },
    base: { system: BASES[system], protocol: "redis", access },
  };
}

export const paths = {
  "redis-read": path("one node", "redis", "read"),
  "redis-write": path("one node", "redis", "write"),
  "dynamodb-read": path("unsynced node", "dynamodb", "read"),
  "dynamodb-write": path("unsynced node", "dynamodb", "write"),
  "grpc-read": path("unsynced node", "grpc", "read"),
  "grpc-write": path("unsynced node", "grpc", "write"),
  "http-read": path("unsynced node", "http", "read"),
  "http-write": path("unsynced node", "http", "write"),
  // A read on the leader concerns no other node.
  "cluster-read": path("follower", "redis", "read"),
  "cluster-write": path("leader", "redis", "write"),
} as const satisfies Record<string, Path>;

export type PathName = keyof typeof paths;
export const PATH_NAMES = Object.keys(paths) as readonly PathName[];
