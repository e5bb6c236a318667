// `npm run docs` writes this file from the manager's routes. Ids are strings, and times are RFC 3339.
import { Calls } from "./api";

export interface Archive {
  /** The folder, or s3://BUCKET/PREFIX. Empty while continuous backup is off. */
  readonly target: string;
  /** Empty for AWS, and for a folder. */
  readonly s3_endpoint: string;
  /** The path of the key on the nodes. Empty if the files are not encrypted. */
  readonly key_file: string;
  readonly keep_seconds: number;
  readonly enabled: boolean;
  /** The moments that can be restored, oldest first. Between two windows is a gap. */
  readonly windows: readonly { readonly from: string; readonly to: string }[];
  /** The age of the oldest change that the archive may lack. */
  readonly lag_ms: number;
  /** The lag is so long that health is degraded. */
  readonly behind: boolean;
  /** Why the archive fails, or why the window waits. */
  readonly problems: readonly string[];
  /** Health is degraded for another cause than the lag. */
  readonly failing: boolean;
  /** Earlier incidents that have taken moments out of the window. */
  readonly notes: readonly string[];
}

export interface Standby {
  /** False on a primary. The other fields are then empty. */
  readonly standby: boolean;
  /** The place of the archive that it follows. */
  readonly source: string;
  readonly moment: string | null;
  /** The age of the moment up to which it has the data. It includes the delay. */
  readonly lag_ms: number;
  readonly delay_ms: number;
  /** The lag beyond the delay degrades health. */
  readonly behind: boolean;
  /** Why it cannot follow its archive. Empty if it can. */
  readonly problem: string;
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

export type Health = "healthy" | "degraded" | "unhealthy";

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

export interface Balancer {
  readonly enabled: boolean;
  readonly node: string;
  /** Keys are moving, or a job waits. */
  readonly has_job: boolean;
  /** Shards whose copies are moving. */
  readonly changing_shards: readonly string[];
  /** Steps that it cannot take yet. */
  readonly waiting_for: readonly { readonly reason: string; readonly shards: readonly string[] }[];
  readonly latest_steps: readonly { readonly time: string; readonly text: string }[];
  /** The zone to which the leaders are pinned. */
  readonly leader_zone: string | null;
  /** Why the leaders are where they are. */
  readonly leaders: readonly { readonly reason: string; readonly shards: readonly string[] }[];
}

export interface ShardMember {
  readonly node: string;
  readonly voter: boolean;
  readonly up: boolean;
  readonly lag_ms: number;
}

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

export interface Feed {
  readonly name: string;
  readonly match: string;
  /** The Redis key of its stream. */
  readonly stream: string;
  /** Entries have values of up to this size. 0 for none. */
  readonly value_bytes: number;
  readonly keep_seconds: number;
  readonly max_bytes: number;
  /** current, behind, overflowing, blocked or unknown. */
  readonly state: string;
  /** The age of the oldest change that is not in the stream. */
  readonly lag_ms: number;
  /** The size of all such changes. */
  readonly backlog_bytes: number;
  /** The number of the last entry. */
  readonly entries: number;
  /** The size of the entries in the stream, or a little more. */
  readonly bytes: number;
  readonly gaps: number;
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

export interface ClusterEvent {
  readonly time: string;
  readonly kind: "failover" | "job" | "balancer" | "node";
  readonly level: "info" | "warning";
  readonly text: string;
}

export interface TrafficSample {
  readonly time: string;
  readonly requests_per_second: number;
  readonly errors_per_second: number;
  /** The nodes' medians, weighted by their requests. null if no request has ended. */
  readonly latency_p50_ms: number | null;
  /** That of the slowest node. */
  readonly latency_p99_ms: number | null;
  /** Of the Redis commands that have not ended, except blocking ones. */
  readonly longest_wait_ms: number;
  /** Of the busiest node's main thread. */
  readonly busy_percent: number;
  readonly memory_bytes: number;
  readonly disk_used_bytes: number;
  /** A disk that several nodes share counts once. */
  readonly disk_bytes: number;
  readonly data_bytes: number;
  /** The nodes that this sample covers. */
  readonly nodes: number;
}

export interface Traffic {
  readonly until: string;
  /** Between two samples. A time in which no node has run has none. */
  readonly step_seconds: number;
  readonly samples: readonly TrafficSample[];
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

export interface SlowCommand {
  readonly time: string;
  readonly duration_ms: number;
  /** Only the command's name, unless the caller may run SLOWLOG GET. */
  readonly words: readonly (string | { readonly base64: string })[];
  readonly client: string;
  readonly client_name: string;
  readonly node: string;
}

export interface SlowCommands {
  readonly commands: readonly SlowCommand[];
  /** They have given no answer, so their part is missing. */
  readonly silent_nodes: readonly string[];
}

export interface ClientSource {
  readonly host: string;
  readonly user: string;
  readonly clients: number;
}

export interface ConnectedClient {
  readonly id: string;
  readonly node: string;
  readonly address: string;
  readonly name: string;
  readonly user: string;
  readonly library: string;
  readonly state: "idle" | "running" | "blocked" | "subscribed" | "monitoring" | "transaction";
  readonly last_command: string;
  readonly age_ms: number;
  readonly idle_ms: number;
  /** Of requests that have not run, and replies that it has not read. */
  readonly buffered_bytes: number;
}

export interface Clients {
  readonly total: number;
  readonly sources: readonly ClientSource[];
  /** Up to 200 of each node: those with the most buffered bytes, and then the most recently active. */
  readonly clients: readonly ConnectedClient[];
  /** They have given no answer, so their part is missing. */
  readonly silent_nodes: readonly string[];
}

export interface HotKey {
  /** null if the caller may not read it. */
  readonly key: string | { readonly base64: string } | null;
  /** Only its first 1,024 bytes are shown. */
  readonly key_is_cut: boolean;
  readonly database: number;
  /** null if the key is cut. */
  readonly shard_id: string | null;
  readonly node: string;
  readonly reads_per_second: number;
  readonly writes_per_second: number;
}

export interface HotKeys {
  /** Of all keys. */
  readonly uses_per_second: number;
  readonly keys: readonly HotKey[];
  /** They have given no answer, so their part is missing. */
  readonly silent_nodes: readonly string[];
}

export interface LargeKey {
  /** null if the caller may not read it. */
  readonly key: string | { readonly base64: string } | null;
  /** Only its first 1,024 bytes are shown. */
  readonly key_is_cut: boolean;
  readonly database: number;
  /** null if the key is cut. */
  readonly shard_id: string | null;
  readonly node: string;
  readonly type: string;
  /** As MEMORY USAGE tells it. */
  readonly bytes: number;
}

export interface LargestKeys {
  readonly started_at: string | null;
  readonly examined_keys: number;
  readonly finished: boolean;
  /** Some keys were passed over, because their shard changed its leader or did not answer. */
  readonly has_gaps: boolean;
  readonly keys: readonly LargeKey[];
  /** They have given no answer, so their part is missing. */
  readonly silent_nodes: readonly string[];
}

export type Role = "admin" | "operator" | "viewer";

export interface Identity {
  readonly username: string;
  readonly roles: readonly Role[];
  readonly needs_password: boolean;
  /** Its ACL rules name some keys. */
  readonly data_access: boolean;
  /** Its ACL rules let it change some keys. */
  readonly data_changes: boolean;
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

export class ManagerCalls extends Calls {
  /** Continuous backup, and the moments that it can restore. */
  readonly getArchive = this.call<[], Archive>("GET /archive");
  /** Whether this node is a standby, and how far it is behind. */
  readonly getStandby = this.call<[], Standby>("GET /standby");
  /** All nodes. */
  readonly listNodes = this.call<[], ClusterNode[]>("GET /nodes");
  /** The health of the cluster and of each shard. */
  readonly health = this.call<[], ClusterHealth>("GET /health");
  /** Move all copies and leaders off a node. */
  readonly drainNode = this.call<[id: string], ClusterNode>("POST /nodes/{id}/drain");
  /** Let a drained node take copies again. */
  readonly undrainNode = this.call<[id: string], ClusterNode>("POST /nodes/{id}/undrain");
  /** What the balancer does, and what it waits for. */
  readonly balancer = this.call<[], Balancer>("GET /balancer");
  /** Keep the leaders in one zone. */
  readonly pinLeaders = this.call<[body: { readonly zone: string }], Balancer>("POST /balancer/pin", "input");
  /** Let nodes of all zones lead. */
  readonly unpinLeaders = this.call<[], Balancer>("POST /balancer/unpin");
  /** All shards. */
  readonly listShards = this.call<[], Shard[]>("GET /shards");
  /** One shard. */
  readonly getShard = this.call<[id: string], Shard>("GET /shards/{id}");
  /** The size, load and lag of all shards. */
  readonly shardMetrics = this.call<[], ShardMetrics[]>("GET /metrics/shard");
  /** The feeds of changes, and how far they are behind. */
  readonly listFeeds = this.call<[], Feed[]>("GET /feeds");
  /** Move all keys of several shards to one. */
  readonly mergeShards = this.call<
    [
      body: {
        readonly source_shard_ids: readonly string[];
        readonly target_shard?: string | { readonly name?: string };
      },
    ],
    Job
  >("POST /reshard/merge", "input");
  /** Start a job that moves the keys of this one back. */
  readonly rollbackJob = this.call<[id: string], Job>("POST /reshard/jobs/{id}/rollback");
  /** All jobs, the newest first. */
  readonly listJobs = this.call<[], Job[]>("GET /reshard/jobs");
  /** One job. */
  readonly getJob = this.call<[id: string], Job>("GET /reshard/jobs/{id}");
  /** Pause a job. */
  readonly pauseJob = this.call<[id: string], Job>("POST /reshard/jobs/{id}/pause");
  /** Resume a job. */
  readonly resumeJob = this.call<[id: string], Job>("POST /reshard/jobs/{id}/resume");
  /** Cancel a job. */
  readonly cancelJob = this.call<[id: string], Job>("POST /reshard/jobs/{id}/cancel");
  /** Add a shard. It takes those slots of its share that have no keys. */
  readonly createShard = this.call<
    [body?: { readonly name?: string; readonly replicas?: readonly string[] | number }],
    Shard
  >("POST /shards", "input");
  /** Remove a shard that has no keys. */
  readonly deleteShard = this.call<[id: string], void>("DELETE /shards/{id}");
  /** Which shard owns which keys. */
  readonly catalog = this.call<[], Catalog>("GET /catalog");
  /** The latest events, the newest first. */
  readonly events = this.call<[], ClusterEvent[]>("GET /events");
  /** Set a time that is far ahead back to the clocks of the machines. */
  readonly resetTime = this.call<[], { readonly shards: readonly string[] }>("POST /time/reset");
  /** Whether the copies of lost nodes are rebuilt. */
  readonly failoverStatus = this.call<[], FailoverStatus>("GET /failover/status");
  /** The latest failovers, the newest first. */
  readonly failoverHistory = this.call<[], Failover[]>("GET /failover/history");
  /** The slow logs of all nodes, the newest command first. */
  readonly slowCommands = this.call<[query?: { readonly node?: string }], SlowCommands>(
    "GET /slow-commands",
    "input",
  );
  /** The Redis clients of all nodes. */
  readonly listClients = this.call<[query?: { readonly node?: string }], Clients>("GET /clients", "input");
  /** Close the connection of a Redis client. */
  readonly closeClient = this.call<
    [id: string, body: { readonly id: string; readonly address: string }],
    void
  >("POST /nodes/{id}/close-client", "input");
  /** The Redis keys that commands use most. The call watches for two seconds. */
  readonly hotKeys = this.call<[query?: { readonly node?: string }], HotKeys>("GET /hot-keys", "input");
  /** The largest Redis keys that a search has found so far. The search goes on while this call is repeated. */
  readonly largestKeys = this.call<[], LargestKeys>("GET /largest-keys");
  /** Begin the search for the largest Redis keys again. */
  readonly searchLargestKeys = this.call<[], LargestKeys>("POST /largest-keys/search");
  /** Who is calling. */
  readonly whoAmI = this.call<[], Identity>("GET /auth/me");
  /** All users. */
  readonly listUsers = this.call<[], User[]>("GET /users");
  /** Create a user. */
  readonly createUser = this.call<
    [
      body: {
        readonly username: string;
        readonly password: string;
        readonly roles: readonly Role[];
        readonly rules?: readonly string[];
      },
    ],
    User
  >("POST /users", "input");
  /** Change the given fields of a user. */
  readonly updateUser = this.call<
    [
      name: string,
      body?: {
        readonly password?: string;
        readonly roles?: readonly Role[];
        readonly rules?: readonly string[];
        readonly enabled?: boolean;
      },
    ],
    User
  >("PUT /users/{name}", "input");
  /** Delete a user, with its tokens and access keys. */
  readonly deleteUser = this.call<[name: string], void>("DELETE /users/{name}");
  /** The keys of DynamoDB clients. */
  readonly listAccessKeys = this.call<[], AccessKey[]>("GET /access-keys");
  /** Delete a key. Afterwards no node accepts it. */
  readonly deleteAccessKey = this.call<[id: string], void>("DELETE /access-keys/{id}");
}
