// The balancer's memory of what it has done lately. A changed shard rests, so that no step is undone by the next one.
//
// Nothing here is stored. A new leader of group 1 may repeat a step early, which costs time but no data.
import type { Clock } from "../../../base/primitives/index";

const REST_MS = 600_000;
/** Leaders move cheaply, and a node that was restarted should get its share back soon. */
const LEADER_REST_MS = 60_000;
/** The same after a handover that has not happened, usually because the successor lagged at that moment. */
const LEADER_RETRY_MS = 10_000;
/** A leader that follows its clients or a pin does not rest. But it waits this long for a node that has not taken it, or has given it back. */
const NOT_TAKEN_MS = 4000;
const GIVEN_BACK_MS = 15_000;
/** A handover takes milliseconds, and its report a few more. */
const HANDOVER_MS = 2500;

const NO_NODES: readonly number[] = [];

export class RecentSteps {
  private readonly replicas = new Map<number, readonly { node: number; atMs: number }[]>();
  private readonly leaders = new Map<number, { to: number; term: number; atMs: number }>();

  constructor(
    private readonly clock: Clock,
    private readonly restMs = REST_MS,
  ) {}

  movedReplica(shard: number, from: number, to: number): void {
    const atMs = this.clock.monotonicMs();
    const earlier = (this.replicas.get(shard) ?? []).filter((each) => atMs - each.atMs < this.restMs);
    this.replicas.set(shard, [...earlier, { node: from, atMs }, { node: to, atMs }]);
  }

  /** `term` is that of the leader that hands over. */
  movedLeader(shard: number, term: number, to: number): void {
    this.leaders.set(shard, { to, term, atMs: this.clock.monotonicMs() });
  }

  restingNodes(shard: number): readonly number[] {
    const moved = this.replicas.get(shard);
    return moved?.filter(({ atMs }) => this.isWithin(atMs, this.restMs)).map(({ node }) => node) ?? NO_NODES;
  }

  /** The successor, while a handover may be under way. */
  comingLeader(shard: number, term: number): number | undefined {
    const handover = this.leaders.get(shard);
    return handover?.term === term && this.isWithin(handover.atMs, HANDOVER_MS) ? handover.to : undefined;
  }

  isLeaderResting(shard: number, term: number): boolean {
    const handover = this.leaders.get(shard);
    return this.isWithin(handover?.atMs, handover?.term === term ? LEADER_RETRY_MS : LEADER_REST_MS);
  }

  /** The node that should lead after the latest handover, if that was a few seconds ago. */
  latestSuccessor(shard: number, term: number): number | undefined {
    const handover = this.leaders.get(shard);
    return this.isWithin(handover?.atMs, handover?.term === term ? NOT_TAKEN_MS : GIVEN_BACK_MS)
      ? handover?.to
      : undefined;
  }

  /** For jobs, which record their end by the wall clock. */
  isRestingSince(wallMs: number): boolean {
    return this.clock.wallMs() - wallMs < this.restMs;
  }

  private isWithin(atMs: number | undefined, periodMs: number): boolean {
    return atMs !== undefined && this.clock.monotonicMs() - atMs < periodMs;
  }
}
