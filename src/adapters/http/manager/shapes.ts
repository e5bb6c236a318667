// The objects in the manager's replies. Lists are plain arrays of them.
import { Type } from "@sinclair/typebox";
import type { ObjectOptions, Static, TObject, TProperties } from "@sinclair/typebox";
import { ROLES } from "../../../access/index";
import { exactly, oneOf, orNull } from "../server/index";

export const list = Type.Array.bind(Type);
export const flag = Type.Boolean.bind(Type);
export const integer = Type.Integer.bind(Type);
export const number = Type.Number.bind(Type);
const object = Type.Object.bind(Type);
export const text = Type.String.bind(Type);

/** A title names the type in the client library. */
export function named<P extends TProperties>(
  title: string,
  properties: P,
  options?: ObjectOptions,
): TObject<P> {
  return object(properties, { ...options, title });
}

export const ID = text({ pattern: "^[1-9][0-9]{0,15}$", description: "a positive number, as a string" });
export const WITH_ID = exactly({ id: ID });
export const TIME = text({ format: "date-time" });
const HEALTH = oneOf(["healthy", "degraded", "unhealthy"], { title: "Health" });
export const ROLE = oneOf(ROLES, { title: "Role" });
export const SHARD_NAME = text({
  pattern: "^(?!shard-[0-9]+$)[A-Za-z0-9][A-Za-z0-9 ._-]{0,63}$",
  description:
    "up to 64 letters, digits, spaces, dots, dashes and underscores. shard-N is the name of a shard that has none",
});
export const SHARD_STATUS = oneOf(["active", "readonly"]);

export function timeOf(ms: number): string {
  return new Date(ms).toISOString();
}

const SLOT_RANGE = named("SlotRange", { first: integer(), last: integer() });
const ORDERED_RANGE = named(
  "KeyRange",
  { start: text(), end: text() },
  { description: "Ordered keys from start up to end, in base64. An empty end is unbounded." },
);

export const SHARD = named("Shard", {
  id: ID,
  name: text(),
  status: SHARD_STATUS,
  version: integer({ description: "Rises with each change of its keys, replicas or status." }),
  created_at: TIME,
  updated_at: TIME,
  primary_endpoint: text({ description: "Empty while it has no leader." }),
  replicas: list(text(), { description: "The endpoints of the other copies." }),
  leader: orNull(ID),
  members: list(named("ShardMember", { node: ID, voter: flag(), up: flag(), lag_ms: integer() })),
  health: HEALTH,
  health_reason: text(),
  slot_count: integer(),
  slots: list(SLOT_RANGE),
  ranges: list(ORDERED_RANGE),
  keys: integer({ description: "An estimate." }),
  bytes: integer({ description: "An estimate of one copy's size on disk." }),
  load: integer({ description: "Rows read or written per second." }),
});
export type Shard = Static<typeof SHARD>;

export const SHARD_METRICS = named("ShardMetrics", {
  shard_id: ID,
  replication_lag: number({ description: "In seconds." }),
  ...Type.Pick(SHARD, ["keys", "bytes", "load", "slot_count"]).properties,
});

export const SHARD_HEALTH = named("ShardHealth", {
  shard_id: ID,
  status: HEALTH,
  reason: text(),
  replication_lag: number({ description: "Of the slowest copy, in seconds." }),
  last_check: TIME,
  primary_up: flag(),
  replicas_up: list(text()),
  replicas_down: list(text()),
});

export const CLUSTER_HEALTH = named("ClusterHealth", {
  status: HEALTH,
  summary: text({ description: "One sentence." }),
  problems: Type.Optional(
    list(object({ status: HEALTH, text: text(), next_step: text() }), {
      description: "Nodes of earlier releases leave this out.",
    }),
  ),
  node: ID,
  nodes_up: integer(),
  nodes_down: integer(),
  shards: list(SHARD_HEALTH),
});

export const TIME_RESET = object(
  { shards: list(ID) },
  { description: "The shards whose time was far ahead." },
);

export const NODE = named("ClusterNode", {
  id: ID,
  endpoint: text({ description: "For Redis clients, or else for other nodes." }),
  address: text({ description: "For other nodes. Empty if that port is closed." }),
  self: flag({ description: "This node has answered." }),
  zone: text(),
  state: oneOf(["up", "silent", "lost"]),
  silent_ms: integer(),
  drain: oneOf(["none", "draining", "drained"]),
  disk_bytes: integer(),
  free_bytes: integer(),
  disk_short: flag(),
  data_bytes: integer(),
  busy_percent: integer(),
  uptime_seconds: integer(),
  replicas: integer(),
  leaders: integer(),
  load: integer({ description: "Of the shards that it leads." }),
  lag_ms: integer({ description: "Of its slowest copy." }),
});
export type ClusterNode = Static<typeof NODE>;

export const CATALOG = named("Catalog", {
  version: integer(),
  copies: orNull(integer({ description: "Of each shard. null if every node has every shard." })),
  ring: object({ hash: text(), virtual_nodes: integer(), slots: integer() }),
  routes: list(Type.Composite([SLOT_RANGE, object({ shard_id: ID })])),
  ordered_routes: list(Type.Composite([ORDERED_RANGE, object({ shard_id: ID })])),
});

export const JOB_STATUSES = [
  "pending",
  "precopy",
  "deltasync",
  "validation",
  "cutover",
  "completed",
  "failed",
  "paused",
  "cancelled",
] as const;

export const JOB = named("Job", {
  id: ID,
  type: text({ description: "split, merge, add, remove, move, evacuate, spread or rollback" }),
  origin: oneOf(["operator", "balancer"]),
  source_shards: list(ID),
  target_shards: list(ID, { description: "New shards appear here when the job starts." }),
  status: oneOf(JOB_STATUSES, { title: "JobStatus" }),
  cancelling: flag(),
  waits_for_space: flag(),
  progress: number({ minimum: 0, maximum: 1 }),
  remaining_seconds: orNull(integer()),
  started_at: TIME,
  completed_at: orNull(TIME),
  error_message: text(),
  keys_migrated: integer({ description: "An estimate." }),
  total_keys: integer({ description: "An estimate." }),
  bytes_migrated: integer(),
  rolls_back: orNull(ID),
});
export type ShownJob = Static<typeof JOB>;

export const FAILOVER = named("Failover", {
  id: text(),
  shard_id: ID,
  old_primary: text(),
  new_primary: text(),
  reason: text(),
  status: Type.Literal("completed"),
  started_at: TIME,
  completed_at: TIME,
});

export const FAILOVER_STATUS = named("FailoverStatus", {
  enabled: flag({ description: "Whether the copies of a lost node are rebuilt on other nodes." }),
  lost_nodes: list(ID),
  rebuilding_shards: list(ID),
});

export const EVENT = named("ClusterEvent", {
  time: TIME,
  kind: oneOf(["failover", "job", "balancer", "node"]),
  level: oneOf(["info", "warning"]),
  text: text(),
});
export type ClusterEvent = Static<typeof EVENT>;

export const TRAFFIC = named("Traffic", {
  until: TIME,
  step_seconds: integer({ description: "Between two samples. A time in which no node has run has none." }),
  samples: list(
    named("TrafficSample", {
      time: TIME,
      requests_per_second: integer(),
      errors_per_second: number(),
      latency_p50_ms: orNull(number(), {
        description: "The nodes' medians, weighted by their requests. null if no request has ended.",
      }),
      latency_p99_ms: orNull(number(), { description: "That of the slowest node." }),
      longest_wait_ms: integer({
        description: "Of the Redis commands that have not ended, except blocking ones.",
      }),
      busy_percent: integer({ description: "Of the busiest node's main thread." }),
      memory_bytes: integer(),
      disk_used_bytes: integer(),
      disk_bytes: integer({ description: "A disk that several nodes share counts once." }),
      data_bytes: integer(),
      nodes: integer({ description: "The nodes that this sample covers." }),
    }),
  ),
});

export const USER = named("User", {
  username: text(),
  roles: list(ROLE),
  enabled: flag(),
  has_password: flag(),
  rules: text({ description: "Its ACL rules for data, without passwords." }),
});

export const ME = named("Identity", {
  username: text(),
  roles: list(ROLE),
  needs_password: flag(),
  data_access: flag({ description: "Its ACL rules name some keys." }),
  data_changes: flag({ description: "Its ACL rules let it change some keys." }),
  node: ID,
});

export const ACCESS_KEY = named("AccessKey", { id: text(), username: text(), created_at: TIME });
export const NEW_ACCESS_KEY = Type.Composite([ACCESS_KEY, object({ secret: text() })]);

export const AUDIT_ENTRY = named("AuditEntry", {
  id: text({ description: "Pass that of the last entry as `before` to get the next page." }),
  timestamp: TIME,
  user: text(),
  action: text(),
  resource: text(),
  resource_id: text(),
  success: flag(),
  error: text(),
  ip: text(),
  via: text({ description: "http, grpc, cli, redis, dynamodb or balancer" }),
  node: ID,
  detail: text(),
  count: integer({ description: "Equal refusals within a second share an entry." }),
});
