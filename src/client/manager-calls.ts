// `npm run docs` writes this file from the manager's routes. Ids are strings, and times are RFC 3339.
import { segment } from "./api";
import type { ApiCall, CallOptions } from "./api";

export interface ShardMember {
  readonly node: string;
  readonly voter: boolean;
  readonly up: boolean;
  readonly lag_ms: number;
}

export type Health = "healthy" | "degraded" | "unhealthy";

export interface SlotRange {
  readonly first: number;
  readonly last: number;
}

/** Ordered keys from start up to end, in base64. An empty end is unbounded. */
export interface KeyRange {
  readonly start: string;
  readonly end: string;
}

export interface Shard {
  readonly id: string;
  readonly name: string;
  readonly status: "active" | "readonly";
  /** Rises with each change of its keys, replicas or status. */
  readonly version: number;
  readonly created_at: string;
  readonly updated_at: string;
  /** Empty while it has no leader. */
  readonly primary_endpoint: string;
  /** The endpoints of the other copies. */
  readonly replicas: readonly string[];
  readonly leader: string | null;
  readonly members: readonly ShardMember[];
  readonly health: Health;
  readonly health_reason: string;
  readonly slot_count: number;
  readonly slots: readonly SlotRange[];
  readonly ranges: readonly KeyRange[];
  /** An estimate. */
  readonly keys: number;
  /** An estimate of one copy's size on disk. */
  readonly bytes: number;
  /** Rows read or written per second. */
  readonly load: number;
}

export interface ShardMetrics {
  readonly shard_id: string;
  /** In seconds. */
  readonly replication_lag: number;
  /** An estimate. */
  readonly keys: number;
  /** An estimate of one copy's size on disk. */
  readonly bytes: number;
  /** Rows read or written per second. */
  readonly load: number;
  readonly slot_count: number;
}

export type JobStatus =
  | "pending"
  | "precopy"
  | "deltasync"
  | "validation"
  | "cutover"
  | "completed"
  | "failed"
  | "paused"
  | "cancelled";

export interface Job {
  readonly id: string;
  /** split, merge, add, remove, move, evacuate, spread or rollback */
  readonly type: string;
  readonly origin: "operator" | "balancer";
  readonly source_shards: readonly string[];
  /** New shards appear here when the job starts. */
  readonly target_shards: readonly string[];
  readonly status: JobStatus;
  readonly cancelling: boolean;
  readonly waits_for_space: boolean;
  readonly progress: number;
  readonly remaining_seconds: number | null;
  readonly started_at: string;
  readonly completed_at: string | null;
  readonly error_message: string;
  /** An estimate. */
  readonly keys_migrated: number;
  /** An estimate. */
  readonly total_keys: number;
  readonly bytes_migrated: number;
  readonly rolls_back: string | null;
}

export interface ShardHealth {
  readonly shard_id: string;
  readonly status: Health;
  readonly reason: string;
  /** Of the slowest copy, in seconds. */
  readonly replication_lag: number;
  readonly last_check: string;
  readonly primary_up: boolean;
  readonly replicas_up: readonly string[];
  readonly replicas_down: readonly string[];
}

export interface ClusterHealth {
  readonly status: Health;
  /** One sentence. */
  readonly summary: string;
  /** Nodes of earlier releases leave this out. */
  readonly problems?: readonly {
    readonly status: Health;
    readonly text: string;
    readonly next_step: string;
  }[];
  readonly node: string;
  readonly nodes_up: number;
  readonly nodes_down: number;
  readonly shards: readonly ShardHealth[];
}

export interface Catalog {
  readonly version: number;
  readonly copies: number | null;
  readonly ring: { readonly hash: string; readonly virtual_nodes: number; readonly slots: number };
  readonly routes: readonly { readonly first: number; readonly last: number; readonly shard_id: string }[];
  readonly ordered_routes: readonly {
    readonly start: string;
    readonly end: string;
    readonly shard_id: string;
  }[];
}

export interface ClusterNode {
  readonly id: string;
  /** For Redis clients, or else for other nodes. */
  readonly endpoint: string;
  /** For other nodes. Empty if that port is closed. */
  readonly address: string;
  /** This node has answered. */
  readonly self: boolean;
  readonly zone: string;
  readonly state: "up" | "silent" | "lost";
  readonly silent_ms: number;
  readonly drain: "none" | "draining" | "drained";
  readonly disk_bytes: number;
  readonly free_bytes: number;
  readonly disk_short: boolean;
  readonly data_bytes: number;
  readonly busy_percent: number;
  readonly uptime_seconds: number;
  readonly replicas: number;
  readonly leaders: number;
  /** Of the shards that it leads. */
  readonly load: number;
  /** Of its slowest copy. */
  readonly lag_ms: number;
}

export interface ClusterEvent {
  readonly time: string;
  readonly kind: "failover" | "job" | "balancer" | "node";
  readonly level: "info" | "warning";
  readonly text: string;
}

export interface TrafficSample {
  readonly time: string;
  readonly requests_per_second: number;
  /** The nodes' medians, weighted by their requests. */
  readonly latency_p50_ms: number;
  /** That of the slowest node. */
  readonly latency_p99_ms: number;
  readonly disk_used_bytes: number;
  readonly disk_bytes: number;
  readonly data_bytes: number;
  /** The nodes that this sample covers. */
  readonly nodes: number;
}

export interface FailoverStatus {
  /** Whether the copies of a lost node are rebuilt on other nodes. */
  readonly enabled: boolean;
  readonly lost_nodes: readonly string[];
  readonly rebuilding_shards: readonly string[];
}

export interface Failover {
  readonly id: string;
  readonly shard_id: string;
  readonly old_primary: string;
  readonly new_primary: string;
  readonly reason: string;
  readonly status: "completed";
  readonly started_at: string;
  readonly completed_at: string;
}

export interface Balancer {
  readonly enabled: boolean;
  readonly node: string;
  readonly has_job: boolean;
  readonly changing_shards: readonly string[];
  readonly waiting_for: readonly { readonly reason: string; readonly shards: readonly string[] }[];
  readonly latest_steps: readonly { readonly time: string; readonly text: string }[];
}

export type Role = "admin" | "operator" | "viewer";

export interface Identity {
  readonly username: string;
  readonly roles: readonly Role[];
  readonly needs_password: boolean;
  /** Its ACL rules name some keys. */
  readonly data_access: boolean;
  readonly node: string;
}

export interface User {
  readonly username: string;
  readonly roles: readonly Role[];
  readonly enabled: boolean;
  readonly has_password: boolean;
  /** Its ACL rules for data, without passwords. */
  readonly rules: string;
}

export interface AccessKey {
  readonly id: string;
  readonly username: string;
  readonly created_at: string;
}

export interface AuditEntry {
  /** Pass that of the last entry as `before` to get the next page. */
  readonly id: string;
  readonly timestamp: string;
  readonly user: string;
  readonly action: string;
  readonly resource: string;
  readonly resource_id: string;
  readonly success: boolean;
  readonly error: string;
  readonly ip: string;
  /** http, grpc, cli, redis, dynamodb or balancer */
  readonly via: string;
  readonly node: string;
  readonly detail: string;
  /** Equal refusals within a second share an entry. */
  readonly count: number;
}

export abstract class ManagerCalls {
  /** All shards. */
  listShards(options?: CallOptions): Promise<Shard[]> {
    return this.send("GET", "/shards", undefined, options);
  }

  /** One shard. */
  getShard(id: string, options?: CallOptions): Promise<Shard> {
    return this.send("GET", `/shards/${segment(id)}`, undefined, options);
  }

  /** The size, load and lag of all shards. */
  shardMetrics(options?: CallOptions): Promise<ShardMetrics[]> {
    return this.send("GET", "/metrics/shard", undefined, options);
  }

  /** Add a shard. It takes those slots of its share that have no keys. */
  createShard(
    body: { readonly name?: string; readonly replicas?: readonly string[] | number } = {},
    options?: CallOptions,
  ): Promise<Shard> {
    return this.send("POST", "/shards", body, options);
  }

  /** Remove a shard that has no keys. */
  deleteShard(id: string, options?: CallOptions): Promise<void> {
    return this.send("DELETE", `/shards/${segment(id)}`, undefined, options);
  }

  /** All jobs, the newest first. */
  listJobs(options?: CallOptions): Promise<Job[]> {
    return this.send("GET", "/reshard/jobs", undefined, options);
  }

  /** One job. */
  getJob(id: string, options?: CallOptions): Promise<Job> {
    return this.send("GET", `/reshard/jobs/${segment(id)}`, undefined, options);
  }

  /** Move all keys of several shards to one. */
  mergeShards(
    body: {
      readonly source_shard_ids: readonly string[];
      readonly target_shard?: string | { readonly name?: string };
    },
    options?: CallOptions,
  ): Promise<Job> {
    return this.send("POST", "/reshard/merge", body, options);
  }

  /** Pause a job. */
  pauseJob(id: string, options?: CallOptions): Promise<Job> {
    return this.send("POST", `/reshard/jobs/${segment(id)}/pause`, undefined, options);
  }

  /** Resume a job. */
  resumeJob(id: string, options?: CallOptions): Promise<Job> {
    return this.send("POST", `/reshard/jobs/${segment(id)}/resume`, undefined, options);
  }

  /** Cancel a job. */
  cancelJob(id: string, options?: CallOptions): Promise<Job> {
    return this.send("POST", `/reshard/jobs/${segment(id)}/cancel`, undefined, options);
  }

  /** Start a job that moves the keys of this one back. */
  rollbackJob(id: string, options?: CallOptions): Promise<Job> {
    return this.send("POST", `/reshard/jobs/${segment(id)}/rollback`, undefined, options);
  }

  /** The health of the cluster and of each shard. */
  health(options?: CallOptions): Promise<ClusterHealth> {
    return this.send("GET", "/health", undefined, options);
  }

  /** Which shard owns which keys. */
  catalog(options?: CallOptions): Promise<Catalog> {
    return this.send("GET", "/catalog", undefined, options);
  }

  /** All nodes. */
  listNodes(options?: CallOptions): Promise<ClusterNode[]> {
    return this.send("GET", "/nodes", undefined, options);
  }

  /** The latest events, the newest first. */
  events(options?: CallOptions): Promise<ClusterEvent[]> {
    return this.send("GET", "/events", undefined, options);
  }

  /** Move all copies and leaders off a node. */
  drainNode(id: string, options?: CallOptions): Promise<ClusterNode> {
    return this.send("POST", `/nodes/${segment(id)}/drain`, undefined, options);
  }

  /** Let a drained node take copies again. */
  undrainNode(id: string, options?: CallOptions): Promise<ClusterNode> {
    return this.send("POST", `/nodes/${segment(id)}/undrain`, undefined, options);
  }

  /** Set a time that is far ahead back to the clocks of the machines. */
  resetTime(options?: CallOptions): Promise<{ readonly shards: readonly string[] }> {
    return this.send("POST", "/time/reset", undefined, options);
  }

  /** Whether the copies of lost nodes are rebuilt. */
  failoverStatus(options?: CallOptions): Promise<FailoverStatus> {
    return this.send("GET", "/failover/status", undefined, options);
  }

  /** The latest failovers, the newest first. */
  failoverHistory(options?: CallOptions): Promise<Failover[]> {
    return this.send("GET", "/failover/history", undefined, options);
  }

  /** What the balancer does, and what it waits for. */
  balancer(options?: CallOptions): Promise<Balancer> {
    return this.send("GET", "/balancer", undefined, options);
  }

  /** Who is calling. */
  whoAmI(options?: CallOptions): Promise<Identity> {
    return this.send("GET", "/auth/me", undefined, options);
  }

  /** All users. */
  listUsers(options?: CallOptions): Promise<User[]> {
    return this.send("GET", "/users", undefined, options);
  }

  /** Create a user. */
  createUser(
    body: {
      readonly username: string;
      readonly password: string;
      readonly roles: readonly Role[];
      readonly rules?: readonly string[];
    },
    options?: CallOptions,
  ): Promise<User> {
    return this.send("POST", "/users", body, options);
  }

  /** Change the given fields of a user. */
  updateUser(
    name: string,
    body: {
      readonly password?: string;
      readonly roles?: readonly Role[];
      readonly rules?: readonly string[];
      readonly enabled?: boolean;
    } = {},
    options?: CallOptions,
  ): Promise<User> {
    return this.send("PUT", `/users/${segment(name)}`, body, options);
  }

  /** Delete a user, with its tokens and access keys. */
  deleteUser(name: string, options?: CallOptions): Promise<void> {
    return this.send("DELETE", `/users/${segment(name)}`, undefined, options);
  }

  /** The keys of DynamoDB clients. */
  listAccessKeys(options?: CallOptions): Promise<AccessKey[]> {
    return this.send("GET", "/access-keys", undefined, options);
  }

  /** Delete a key. Afterwards no node accepts it. */
  deleteAccessKey(id: string, options?: CallOptions): Promise<void> {
    return this.send("DELETE", `/access-keys/${segment(id)}`, undefined, options);
  }

  /** `input` is the query of a GET, and otherwise the body. */
  protected abstract send<Reply>(
    method: ApiCall["method"],
    path: string,
    input: object | undefined,
    options: CallOptions | undefined,
  ): Promise<Reply>;
}
