// The objects in the manager's replies, with the field names of its OpenAPI description. Ids are strings, and times are RFC 3339.

export type Role = "admin" | "operator" | "viewer";
export type Health = "healthy" | "degraded" | "unhealthy";

export interface SlotRange {
  readonly first: number;
  readonly last: number;
}

/** Ordered keys from `start` up to `end`, in base64. An empty end is unbounded. */
export interface KeyRange {
  readonly start: string;
  readonly end: string;
}

export interface ShardMember {
  readonly node: string;
  readonly voter: boolean;
  readonly up: boolean;
  readonly lag_ms: number;
}

export interface ShardSize {
  /** An estimate. */
  readonly keys: number;
  /** An estimate of one copy's size on disk. */
  readonly bytes: number;
  /** Rows read or written per second. */
  readonly load: number;
  readonly slot_count: number;
}

export interface Shard extends ShardSize {
  readonly id: string;
  readonly name: string;
  readonly status: "active" | "readonly";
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
  readonly slots: readonly SlotRange[];
  readonly ranges: readonly KeyRange[];
}

export interface ShardMetrics extends ShardSize {
  readonly shard_id: string;
  /** In seconds. */
  readonly replication_lag: number;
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
  readonly summary: string;
  /** Nodes of earlier releases leave this out. */
  readonly problems?: readonly {
    readonly status: Health;
    readonly text: string;
    readonly next_step: string;
  }[];
  /** The node that has answered. */
  readonly node: string;
  readonly nodes_up: number;
  readonly nodes_down: number;
  readonly shards: readonly ShardHealth[];
}

export interface ClusterNode {
  readonly id: string;
  readonly endpoint: string;
  /** For other nodes. */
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
  readonly load: number;
  readonly lag_ms: number;
}

export interface Catalog {
  readonly version: number;
  /** Of each shard. null if every node has every shard. */
  readonly copies: number | null;
  readonly ring: { readonly hash: string; readonly virtual_nodes: number; readonly slots: number };
  readonly routes: readonly (SlotRange & { readonly shard_id: string })[];
  readonly ordered_routes: readonly (KeyRange & { readonly shard_id: string })[];
}

export type JobPhase = "precopy" | "deltasync" | "validation" | "cutover";
export type JobStatus = "pending" | JobPhase | "paused" | "completed" | "failed" | "cancelled";

export interface Job {
  readonly id: string;
  readonly type: string;
  readonly origin: "operator" | "balancer";
  readonly source_shards: readonly string[];
  /** New shards appear here when the job starts. */
  readonly target_shards: readonly string[];
  readonly status: JobStatus;
  readonly cancelling: boolean;
  readonly waits_for_space: boolean;
  /** 0 to 1. */
  readonly progress: number;
  readonly remaining_seconds: number | null;
  readonly started_at: string;
  readonly completed_at: string | null;
  readonly error_message: string;
  readonly keys_migrated: number;
  readonly total_keys: number;
  readonly bytes_migrated: number;
  readonly rolls_back: string | null;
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

export interface FailoverStatus {
  /** Whether the copies of a lost node are rebuilt. Elections always happen. */
  readonly enabled: boolean;
  readonly lost_nodes: readonly string[];
  readonly rebuilding_shards: readonly string[];
}

export interface Balancer {
  readonly enabled: boolean;
  readonly node: string;
  readonly has_job: boolean;
  readonly changing_shards: readonly string[];
  readonly waiting_for: readonly { readonly reason: string; readonly shards: readonly string[] }[];
  readonly latest_steps: readonly { readonly time: string; readonly text: string }[];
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
  readonly latency_p50_ms: number;
  readonly latency_p99_ms: number;
  readonly disk_used_bytes: number;
  readonly disk_bytes: number;
  readonly data_bytes: number;
  readonly nodes: number;
}

export interface Login {
  readonly token: string;
  readonly username: string;
  readonly roles: readonly Role[];
  /** In seconds. */
  readonly expires_in: number;
}

export interface Identity {
  readonly username: string;
  readonly roles: readonly Role[];
  readonly needs_password: boolean;
  /** Its ACL rules name some keys. */
  readonly data_access: boolean;
  /** The node that has answered. */
  readonly node: string;
}

export interface User {
  readonly username: string;
  readonly roles: readonly Role[];
  readonly enabled: boolean;
  readonly has_password: boolean;
  /** Its ACL rules for data. */
  readonly rules: string;
}

export interface AccessKey {
  readonly id: string;
  readonly username: string;
  readonly created_at: string;
}

export interface AuditEntry {
  readonly id: string;
  readonly timestamp: string;
  readonly user: string;
  readonly action: string;
  readonly resource: string;
  readonly resource_id: string;
  readonly success: boolean;
  readonly error: string;
  readonly ip: string;
  readonly via: string;
  readonly node: string;
  readonly detail: string;
  /** Equal refusals within a second share an entry. */
  readonly count: number;
}
