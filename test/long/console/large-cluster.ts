// The replies of a manager with 100 nodes and 3,000 shards. Node 77 is silent.
import type {
  Balancer,
  ClusterEvent,
  ClusterHealth,
  ClusterNode,
  Identity,
  Job,
} from "../../../src/client/index";
import type { Shard, TrafficSample } from "../../../src/client/index";

const [NODES, SHARDS, SLOTS, SILENT] = [100, 3000, 16_384, "77"];
const GIB = 2 ** 30;
const ago = (seconds: number): string => new Date(Date.now() - seconds * 1000).toISOString();
/** 0 to 1, scattered. */
const spread = (number: number): number => (number * 0.618034) % 1;

function shardOf(at: number): Shard {
  const nodes = [0, 34, 68].map((step) => String(((at + step) % NODES) + 1));
  const [first, end] = [at, at + 1].map((each) => Math.floor((each * SLOTS) / SHARDS)) as [number, number];
  return {
    id: String(at + 1),
    name: `shard-${at + 1}`,
    status: "active",
    version: 1,
    created_at: ago(9000),
    updated_at: ago(9000),
    primary_endpoint: "",
    replicas: [],
    leader: nodes.find((node) => node !== SILENT)!,
    members: nodes.map((node) => ({
      node,
      voter: true,
      up: node !== SILENT,
      lag_ms: node === SILENT ? 42_000 : 0,
    })),
    health: nodes.includes(SILENT) ? "degraded" : "healthy",
    health_reason: nodes.includes(SILENT) ? "a copy is silent" : "",
    slot_count: end - first,
    slots: [{ first, last: end - 1 }],
    ranges: [],
    keys: Math.round(1e6 + 9e6 * spread(at)),
    bytes: Math.round(GIB * (1 + 9 * spread(at))),
    load: at === 2344 ? 90_000 : Math.round(900 * spread(at * 7)),
  };
}

function nodeOf(at: number): ClusterNode {
  const id = String(at + 1);
  return {
    id,
    endpoint: `db${id}.example:6379`,
    address: `db${id}.example:7379`,
    self: at === 0,
    zone: `rack${(at % 3) + 1}`,
    state: id === SILENT ? "silent" : "up",
    silent_ms: id === SILENT ? 42_000 : 0,
    drain: at === 4 ? "draining" : "none",
    disk_bytes: 1000 * GIB,
    free_bytes: Math.round(GIB * (150 + 400 * spread(at))),
    disk_short: false,
    data_bytes: Math.round(GIB * (800 - 400 * spread(at))),
    busy_percent: 30,
    uptime_seconds: 9000,
    replicas: 90,
    leaders: 30,
    load: Math.round(20_000 * spread(at + 1)),
    lag_ms: id === SILENT ? 42_000 : 0,
  };
}

function jobOf(at: number): Job {
  const status = (["deltasync", "completed", "failed", "cancelled"] as const)[at] ?? "completed";
  return {
    id: String(60 - at),
    type: "split",
    origin: "balancer",
    source_shards: [String(100 + at)],
    target_shards: [String(SHARDS - at)],
    status,
    cancelling: false,
    waits_for_space: false,
    progress: status === "completed" ? 1 : 0.62,
    remaining_seconds: at === 0 ? 170 : null,
    started_at: ago(900 * at + 280),
    completed_at: at === 0 ? null : ago(900 * at),
    error_message: status === "failed" ? "the digests have differed three times" : "",
    keys_migrated: 3_100_000,
    total_keys: 5_000_000,
    bytes_migrated: 5 * GIB,
    rolls_back: null,
  };
}

function sampleOf(at: number): TrafficSample {
  const wave = Math.sin(at / 25) + spread(at * at) / 2;
  return {
    time: ago(2 * (300 - at)),
    requests_per_second: Math.round(900_000 + 150_000 * wave),
    latency_p50_ms: 1 + wave / 5,
    latency_p99_ms: 6 + wave,
    errors_per_second: 0,
    longest_wait_ms: 0,
    busy_percent: 40,
    memory_bytes: 4 * GIB,
    disk_used_bytes: 60_000 * GIB,
    disk_bytes: 100_000 * GIB,
    data_bytes: (49_000 + at) * GIB,
    nodes: NODES - 1,
  };
}

const listOf = <Item>(length: number, make: (at: number) => Item): Item[] =>
  Array.from({ length }, (_, at) => make(at));

/** By the path after /api/v1. */
export function largeCluster(): Record<string, unknown> {
  const summary = "Node 77 does not answer, and 90 shards have too few current copies.";
  return {
    "/auth/me": {
      username: "ops",
      roles: ["operator"],
      needs_password: true,
      data_access: false,
      data_changes: false,
      node: "1",
    } satisfies Identity,
    "/health": {
      status: "degraded",
      summary,
      node: "1",
      nodes_up: 99,
      nodes_down: 1,
      shards: [],
    } satisfies ClusterHealth,
    "/shards": listOf(SHARDS, shardOf),
    "/nodes": listOf(NODES, nodeOf),
    "/reshard/jobs": listOf(60, jobOf),
    "/metrics/history": { until: ago(0), step_seconds: 1, samples: listOf(300, sampleOf) },
    "/events": [
      { time: ago(42), kind: "node", level: "warning", text: "Node 77 does not answer." },
    ] satisfies ClusterEvent[],
    "/balancer": {
      enabled: true,
      node: "1",
      has_job: true,
      changing_shards: ["5", "105"],
      waiting_for: [{ reason: "a silent node may return", shards: listOf(90, (at) => String(at + 1)) }],
      leader_zone: null,
      leaders: [{ reason: "they are evened out, because their clients know the shards", shards: ["2", "3"] }],
      latest_steps: [{ time: ago(20), text: "moves a copy of shard 5 from node 5 to node 8" }],
    } satisfies Balancer,
  };
}
