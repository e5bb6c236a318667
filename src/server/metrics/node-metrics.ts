// Defines the Prometheus metrics of a node. Each component keeps its own figures; they are read here when Prometheus
// asks.
import type { Evaluator, Sweeper } from "../../kv/index";
import { Metrics } from "../../observability/index";
import type { NodeHost, RaftGroup } from "../../raft/host/index";
import { groupFigures } from "../../adapters/redis/index";
import type { GroupFigures, RedisServer } from "../../adapters/redis/index";
import type { Storage } from "../../storage/index";
import type { Operations } from "../../dispatch/index";
import { addBalancerMetrics } from "./balancer-metrics";
import type { MeasuredBalancing } from "./balancer-metrics";
import { addClusterMetrics, addElectionMetrics } from "./cluster-metrics";
import type { MeasuredCluster } from "./cluster-metrics";
import { addRedisMetrics } from "./redis-metrics";
import { addShardMetrics } from "./shard-metrics";
import type { MeasuredShard } from "./shard-metrics";
import { addSnapshotMetrics } from "./snapshot-metrics";

export interface MeasuredNode {
  readonly storage: Storage;
  readonly host: NodeHost;
  readonly group: RaftGroup;
  readonly shards: readonly MeasuredShard[];
  readonly evaluator: Evaluator;
  readonly sweeper: Sweeper;
  readonly redis: RedisServer;
  readonly operations: Operations;
  /** undefined if the node is alone and listens for no others. */
  readonly cluster: (MeasuredCluster & { readonly balancing: MeasuredBalancing }) | undefined;
}

export function nodeMetrics(node: MeasuredNode): Metrics {
  const { storage, host, group, evaluator, sweeper, redis, cluster } = node;
  const metrics = new Metrics();
  metrics.addProcessMetrics();

  addRedisMetrics(metrics, redis);
  metrics.totals(
    "basalt_operations_total",
    "Operations of protocols other than Redis, by their outcome",
    ["operation", "outcome"],
    function* () {
      for (const [operation, counts] of node.operations.counts)
        for (const [outcome, count] of counts) yield [{ operation, outcome }, count];
    },
  );

  // All groups of the node count together.
  const { statistics } = evaluator;
  const figures = (): GroupFigures => groupFigures(redis.placement);
  metrics.total("basalt_kv_batches_total", "Batches proposed", () => statistics.batchesTotal);
  metrics.total("basalt_kv_operations_total", "Operations proposed", () => statistics.operationsTotal);
  metrics.total("basalt_kv_batch_bytes_total", "Payload bytes proposed", () => statistics.bytesTotal);
  metrics.histogram(
    "basalt_kv_batch_operations",
    "Operations in a batch",
    "operations",
    {},
    statistics.batchOperations,
  );
  metrics.histogram("basalt_kv_batch_bytes", "Payload bytes of a batch", "bytes", {}, statistics.batchBytes);
  metrics.histogram(
    "basalt_kv_commit_duration_seconds",
    "From sealing a batch to its commit",
    "microseconds",
    {},
    statistics.commitUs,
  );
  metrics.total(
    "basalt_kv_loads_total",
    "Evaluations that waited for rows from disk",
    () => statistics.loadsTotal,
  );
  metrics.total(
    "basalt_kv_congestions_total",
    "Times that the server stopped reading requests at the in-flight limit",
    () => {
      return statistics.congestionsTotal;
    },
  );
  metrics.gauge(
    "basalt_kv_in_flight_bytes",
    "Bytes proposed but not applied yet",
    () => figures().inFlightBytes,
  );
  metrics.total("basalt_kv_expired_keys_total", "Keys deleted because they had expired", () => {
    return statistics.expiredTotal;
  });
  metrics.total(
    "basalt_kv_evicted_keys_total",
    "Keys deleted because of max-data",
    () => statistics.evictedTotal,
  );
  metrics.gauge("basalt_kv_hot_rows", "Rows in the hot-row cache", () => figures().hotRows);
  metrics.gauge(
    "basalt_kv_hot_rows_young_bytes",
    "Bytes in the young generation of the hot-row cache",
    () => {
      return figures().hotRowsBytes;
    },
  );
  metrics.total("basalt_kv_hot_row_hits_total", "Reads answered by the hot-row cache", () => {
    return figures().hitsTotal;
  });
  metrics.total("basalt_kv_hot_row_misses_total", "Reads that the hot-row cache could not answer", () => {
    return figures().missesTotal;
  });

  metrics.total(
    "basalt_sweeper_passes_total",
    "Complete passes of the sweeper in search of garbage",
    () => sweeper.statistics.passesTotal,
  );
  metrics.total(
    "basalt_sweeper_rows_total",
    "Rows examined by the sweeper",
    () => sweeper.statistics.rowsExaminedTotal,
  );
  metrics.total(
    "basalt_sweeper_reclaimed_total",
    "Garbage deleted by the sweeper, by kind",
    () => sweeper.statistics.expiredTotal,
    {
      kind: "expired",
    },
  );
  metrics.total(
    "basalt_sweeper_reclaimed_total",
    "Garbage deleted by the sweeper, by kind",
    () => sweeper.statistics.orphansTotal,
    {
      kind: "orphan",
    },
  );
  metrics.total(
    "basalt_sweeper_reclaimed_total",
    "Garbage deleted by the sweeper, by kind",
    () => sweeper.statistics.databasesTotal,
    {
      kind: "database",
    },
  );

  const labels = { group: String(group.id) };
  metrics.gauge(
    "basalt_raft_leading",
    "1 while this node leads the group and serves commands",
    () => (group.status.leading ? 1 : 0),
    labels,
  );
  metrics.gauge("basalt_raft_term", "Current term", () => group.report().term, labels);
  metrics.gauge("basalt_raft_commit_index", "Commit index", () => group.status.commitIndex, labels);
  metrics.gauge("basalt_raft_applied_index", "Applied index", () => group.status.appliedIndex, labels);
  metrics.gauge(
    "basalt_raft_persisted_index",
    "Applied index that is flushed to disk",
    () => group.status.persistedIndex,
    labels,
  );
  metrics.gauge(
    "basalt_raft_apply_lag_entries",
    "Entries committed but not applied yet",
    () => group.status.commitIndex - group.status.appliedIndex,
    labels,
  );
  addElectionMetrics(metrics, group);
  addShardMetrics(metrics, node.shards);
  metrics.gauge(
    "basalt_clock_error_seconds",
    "The machine's clock minus the node's time; 0 while they agree",
    () => host.clockErrorMs / 1000,
  );
  addSnapshotMetrics(metrics, host);
  if (cluster !== undefined) addClusterMetrics(metrics, group, cluster, redis.broadcasts.statistics);
  if (cluster !== undefined) addBalancerMetrics(metrics, cluster.balancing);
  metrics.figures("basalt_storage_", "Storage", () => ({ ...storage.statistics() }));
  return metrics;
}
