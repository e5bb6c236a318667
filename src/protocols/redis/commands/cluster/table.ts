// The table of commands for the cluster, replication and Sentinel.
import type { CommandSpec } from "../../table/context";
import type { DataContext } from "../../table/data-context";
import { Flags, inGroup, local } from "../../table/rows";
import { acceptingStaleReads, replicaof, role } from "./replication";
import { failover } from "./failover";
import { wait, waitaof } from "./acknowledgements";
import { CLUSTER } from "./cluster";
import { SENTINEL } from "./sentinel";

const FOLLOWS = ["admin", "noscript", "stale", "no_async_loading"] as const;

const OF_CONNECTIONS = { categories: ["connection"] };
const WAITS = { ...OF_CONNECTIONS, tips: ["request_policy:all_shards", "response_policy:agg_min"] };

export const CLUSTER_COMMANDS: readonly CommandSpec[] = [
  ...inGroup("server", [
    local("role", 1, ["noscript", "loading", "stale", "fast"], role, { categories: ["admin", "dangerous"] }),
    local("replicaof", 3, FOLLOWS, replicaof),
    local("slaveof", 3, FOLLOWS, replicaof),
    local("failover", -1, ["admin", "noscript", "stale"], failover),
  ]),
  ...inGroup("generic", [local("wait", 3, [], wait, WAITS), local("waitaof", 4, [], waitaof, WAITS)]),
  ...inGroup("cluster", [
    CLUSTER,
    local("readonly", 1, Flags.fastAnyTime, acceptingStaleReads(true), OF_CONNECTIONS),
    local("readwrite", 1, Flags.fastAnyTime, acceptingStaleReads(false), OF_CONNECTIONS),
    // It permits the next command to use a slot that is being moved. No slot ever is.
    local<DataContext>("asking", 1, ["fast"], ({ reply }) => reply.ok(), OF_CONNECTIONS),
  ]),
  ...inGroup("sentinel", [SENTINEL]),
];
