// Defines the Prometheus metrics of a node. Each component keeps its own figures; they are read here when Prometheus
// asks.
import { groupFigures } from "../../../protocols/redis/index";
import { Metrics, byLabel } from "../../../base/observability/index";
import type { Series } from "../../../base/observability/index";
import type { FullNode } from "../../protocol-wiring/index";
import type { RaftGroup } from "../../../raft/host/index";
import type { ApiPorts } from "../api-ports/api-ports";
import type { CertificateExpiry } from "../certificate-expiry";
import type { TableScrubber } from "../disks/table-scrubber";
import type { MemoryGovernor } from "../memory/memory-governor";
import type { CatalogMirror } from "../mirror/catalog-mirror";
import {
  addArchiveMetrics,
  addStandbyMetrics,
  addBalancerMetrics,
  addClusterMetrics,
  addElectionMetrics,
  addMoveMetrics,
} from "./cluster-metrics";
import { addFeedMetrics } from "./feed-metrics";
import { addRedisMetrics } from "./redis-metrics";

/** The parts of the process that lie outside of its node. */
export interface MeasuredParts {
  readonly apis: ApiPorts;
  readonly governor: MemoryGovernor;
  readonly mirror: CatalogMirror | undefined;
  readonly scrubber: TableScrubber;
  readonly expiry: CertificateExpiry;
}

export function nodeMetrics(
  node: FullNode,
  { apis, governor, mirror, scrubber, expiry }: MeasuredParts,
): Metrics {
  const { shards, redis, cluster } = node;
  const metrics = new Metrics();
  metrics.addProcessMetrics(node.options.scheduler.polls);
  addRedisMetrics(metrics, redis);
  addApiMetrics(metrics, node, apis);
  addFeedMetrics(metrics, redis.feeds);
  addKvMetrics(metrics, node);
  addRaftMetrics(metrics, node);
  if (cluster !== undefined) {
    addClusterMetrics(metrics, shards.first.raft, cluster, redis.broadcasts.statistics);
    addBalancerMetrics(metrics, () => cluster.balancing);
    addMoveMetrics(metrics, cluster.jobs, shards.moves.statistics);
  }
  addArchiveMetrics(metrics, () => node.builtControl?.archiving);
  addStandbyMetrics(metrics, () => node.standby);
  expiry.addMetrics(metrics);
  const scrubbed = scrubber.statistics;
  metrics.add("basalt_", {
    clock_error_seconds: [
      "The machine's clock minus the node's time; 0 while they agree",
      () => shards.host.clockErrorMs / 1000,
    ],
    catalog_mirror_version: [
      "The latest version of the catalog that this node has published to --catalog-mirror",
      () => mirror?.publishedVersion ?? 0,
    ],
    catalog_mirror_failures_total: [
      "Failed tries to write to --catalog-mirror",
      () => mirror?.failuresTotal ?? 0,
    ],
    memory_over_budget: [
      "1 while the process stays larger than --memory allows",
      () => governor.isOverBudget,
    ],
    disk_slow: [
      "1 while this node's disk is much slower than those of the other nodes, which then lead in its place",
      () => node.diskHealth?.isSlow === true,
    ],
    disk_wait_seconds: [
      "For how long the oldest unfinished read, write or sync has waited for the disk",
      () => (node.diskHealth?.pendingMs ?? 0) / 1000,
    ],
    storage_damaged: ["1 while this node has damaged files, or copies its data again", () => node.isDamaged],
    scrub_bytes_total: ["Bytes that the background check has read", () => scrubbed.bytesTotal],
    scrub_passes_total: ["Complete checks of all table files", () => scrubbed.passesTotal],
    scrub_damaged_total: ["Checks of a file that found damage", () => scrubbed.damagedTotal],
  });
  metrics.figures("basalt_storage_", "Storage", () => ({ ...node.options.disk.storage.statistics() }));
  return metrics;
}

/** Of the APIs other than Redis. */
function addApiMetrics(
  metrics: Metrics,
  { operations, ordered }: FullNode,
  { statistics, open }: ApiPorts,
): void {
  function* outcomes(): Series {
    for (const [operation, counts] of operations.counts)
      for (const [outcome, count] of counts) yield [{ operation, outcome }, count];
  }
  metrics.add("basalt_", {
    operations_total: ["Operations of protocols other than Redis, by their outcome", outcomes],
    api_calls_total: [
      "Calls on --kv-port, --dynamodb-port and --router-port, by method and by status or error",
      () => statistics.totals(),
    ],
    api_connections: [
      "Open connections, by port",
      () => [...open].map(([port, { connections }]) => [{ port }, connections] as const),
    ],
    ordered_collected_rows_total: [
      "Old versions and ended transactions that this node has deleted as a leader",
      () => ordered.collector.deletedRowsTotal,
    ],
  });
  metrics.addHistogram(
    "basalt_api_call_duration_seconds",
    "From the arrival of a call to its status",
    "microseconds",
    () => statistics.durations(),
  );
}

/** All groups of the node count together. */
function addKvMetrics(metrics: Metrics, { shards, redis }: FullNode): void {
  const { evaluator, sweeper } = shards.first;
  const { statistics } = evaluator;
  const figures = () => groupFigures(redis.placement);
  metrics.add("basalt_kv_", {
    batches_total: ["Batches proposed", () => statistics.batchesTotal],
    operations_total: ["Operations proposed", () => statistics.operationsTotal],
    batch_bytes_total: ["Payload bytes proposed", () => statistics.bytesTotal],
    round_parts_total: [
      "Batches that were committed together with those of other shards",
      () => statistics.partsTotal,
    ],
    recovered_parts_total: [
      "Batches of commands over several shards that a new leader has found unfinished",
      () => statistics.recoveredPartsTotal,
    ],
    loads_total: ["Evaluations that waited for rows from disk", () => statistics.loadsTotal],
    congestions_total: [
      "Times that the server stopped reading requests at the in-flight limit",
      () => statistics.congestionsTotal,
    ],
    in_flight_bytes: ["Bytes proposed but not applied yet", () => figures().inFlightBytes],
    expired_keys_total: ["Keys deleted because they had expired", () => statistics.expiredTotal],
    evicted_keys_total: ["Keys deleted because of max-data", () => statistics.evictedTotal],
    hot_rows: ["Rows in the hot-row cache", () => figures().hotRows],
    hot_rows_young_bytes: [
      "Bytes of the rows that the cache of hot rows has taken in most recently",
      () => figures().hotRowsBytes,
    ],
    hot_row_hits_total: ["Reads answered by the hot-row cache", () => figures().hitsTotal],
    hot_row_misses_total: ["Reads that the hot-row cache could not answer", () => figures().missesTotal],
  });
  const { batchOperations, batchBytes, commitUs } = statistics;
  metrics.addHistogram("basalt_kv_batch_operations", "Operations in a batch", "operations", batchOperations);
  metrics.addHistogram("basalt_kv_batch_bytes", "Payload bytes of a batch", "bytes", batchBytes);
  metrics.addHistogram(
    "basalt_kv_commit_duration_seconds",
    "From sealing a batch to its commit",
    "microseconds",
    commitUs,
  );
  const reclaimed = (): Series => {
    const { expiredTotal: expired, orphansTotal: orphan, databasesTotal: database } = sweeper.statistics;
    return byLabel("kind", { expired, orphan, database });
  };
  metrics.add("basalt_sweeper_", {
    passes_total: [
      "Complete passes of the sweeper in search of garbage",
      () => sweeper.statistics.passesTotal,
    ],
    rows_total: ["Rows examined by the sweeper", () => sweeper.statistics.rowsExaminedTotal],
    reclaimed_total: ["Garbage deleted by the sweeper, by kind", reclaimed],
  });
}

/** The metrics `basalt_raft_…` have the most detail, but only for the first shard. */
function addRaftMetrics(metrics: Metrics, { shards }: FullNode): void {
  const {
    host,
    first: { raft: group },
  } = shards;
  addElectionMetrics(metrics, group);
  metrics.add(
    "basalt_raft_",
    {
      leading: ["1 while this node leads the shard and serves commands", () => group.status.leading],
      term: ["Current term", () => group.report().term],
      commit_index: ["Commit index", () => group.status.commitIndex],
      applied_index: ["Applied index", () => group.status.appliedIndex],
      persisted_index: ["Applied index that is flushed to disk", () => group.status.persistedIndex],
      apply_lag_entries: [
        "Entries committed but not applied yet",
        () => group.status.commitIndex - group.status.appliedIndex,
      ],
    },
    { group: String(group.id) },
  );
  // Shards come and go, so they are listed at each scrape.
  const ofShards = (field: keyof RaftGroup["status"]) => (): Series =>
    shards.groups.all.map(({ raft }) => [{ shard: String(raft.id) }, Number(raft.status[field])]);
  metrics.add("basalt_shard_", {
    leading: ["1 while this node leads the shard", ofShards("leading")],
    commit_index: ["Last entry of the shard that this node knows to be committed", ofShards("commitIndex")],
    applied_index: ["Last entry of the shard that this node has applied", ofShards("appliedIndex")],
  });
  const { snapshotStatistics: snapshots } = host;
  metrics.add("basalt_snapshot_", {
    exports_total: ["Snapshots written for members that lack old log entries", () => snapshots.exportsTotal],
    sent_total: ["Snapshots that a member has received and restored", () => snapshots.sentTotal],
    restored_total: [
      "Snapshots that have replaced this node's copy of a shard",
      () => snapshots.restoredTotal,
    ],
    stopped_total: ["Transfers of snapshots that ended early", () => snapshots.stoppedTotal],
    sent_bytes_total: ["Bytes of snapshots sent to other nodes", () => snapshots.sentBytesTotal],
    received_bytes_total: [
      "Bytes of snapshots received from other nodes",
      () => snapshots.receivedBytesTotal,
    ],
    unsent_bytes: [
      "Bytes that running transfers still have to send",
      () => host.snapshotProgress.unsentBytes,
    ],
    missing_bytes: ["Bytes that this node still has to receive", () => host.snapshotProgress.missingBytes],
  });
}
