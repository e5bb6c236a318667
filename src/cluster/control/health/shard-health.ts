// Judges a shard by the latest report of its leader.
import type { ReportedGroup } from "../reports/cluster-reports";

/**
 * - `healthy`: all copies answer and are current.
 * - `degraded`: the shard serves, but with fewer current copies than it should have.
 * - `unhealthy`: it has no leader, or no majority. Its keys are unavailable.
 */
export type HealthState = "healthy" | "degraded" | "unhealthy";

export interface ShardHealth {
  readonly state: HealthState;
  /** "" for a healthy shard. */
  readonly reason: string;
}

/** A replica that lags by more would delay a failover, or could not replace another one in the majority. */
export const MAX_LAG_MS = 5000;

const HEALTHY: ShardHealth = { state: "healthy", reason: "" };

/** `copies` is the number of voters that the shard should have. Learners do not count: they are copies in the making. */
export function healthOf(
  reported: Pick<ReportedGroup, "leader" | "replicas"> | undefined,
  copies: number,
): ShardHealth {
  if (reported === undefined || reported.leader === 0)
    return { state: "unhealthy", reason: "it has no leader" };
  const voters = reported.replicas.filter(({ isVoter }) => isVoter);
  const silent = voters.filter(({ isAnswering }) => !isAnswering).map(({ node }) => node);
  if (silent.length > 0) {
    const reason =
      silent.length === 1 ? `node ${silent[0]} does not answer` : `nodes ${silent.join(", ")} do not answer`;
    return { state: 2 * silent.length >= voters.length ? "unhealthy" : "degraded", reason };
  }
  const slow = voters.find(({ lagMs }) => lagMs > MAX_LAG_MS);
  if (slow !== undefined) {
    return { state: "degraded", reason: `node ${slow.node} lags by ${Math.round(slow.lagMs / 1000)} s` };
  }
  if (voters.length < copies)
    return { state: "degraded", reason: `it has ${voters.length} of ${copies} copies` };
  return HEALTHY;
}
