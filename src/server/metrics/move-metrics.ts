// Prometheus metrics of jobs that move keys, and of the moves whose source this node leads.
import type { Job, Jobs, MoveStatistics } from "../../cluster/index";
import type { Metrics } from "../../observability/index";

const STATES: readonly Job["state"][] = ["pending", "running", "done", "cancelled", "failed"];

export function addMoveMetrics(metrics: Metrics, jobs: Pick<Jobs, "list">, moves: MoveStatistics): void {
  metrics.gauges(
    "basalt_cluster_jobs",
    "Resharding jobs by their state; the last 100 finished ones count",
    ["state"],
    () => {
      const all = jobs.list();
      return STATES.map((state) => [{ state }, all.filter((job) => job.state === state).length] as const);
    },
  );
  metrics.total(
    "basalt_move_sent_bytes_total",
    "Rows that this node has sent to other shards",
    () => moves.sentBytesTotal,
  );
  metrics.total(
    "basalt_move_attempts_total",
    "Copies of moving keys that this node has begun",
    () => moves.attemptsTotal,
  );
  metrics.total("basalt_move_cutovers_total", "Moves that this node has decided", () => moves.releasesTotal);
  metrics.total(
    "basalt_move_cutover_seconds_total",
    "Time for which their writers had to wait",
    () => moves.cutoverMsTotal / 1000,
  );
  metrics.total(
    "basalt_move_thaws_total",
    "Cutovers that took too long, and were tried again",
    () => moves.thawsTotal,
  );
  metrics.total(
    "basalt_move_mismatches_total",
    "Copies whose digest differed from that of their source",
    () => moves.mismatchesTotal,
  );
}
