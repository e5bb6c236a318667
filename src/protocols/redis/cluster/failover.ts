// The work behind FAILOVER: this node hands the leadership of its groups to another voter.
//
//   waiting-for-sync        looks for a voter that has nearly the whole log of a group, and lets it read the hottest rows
//   failover-in-progress    hands over, which takes a few round trips. Meanwhile, commands wait
//
// If the other voter does not take over, this node goes on leading and tries again, until the time is over. No write can get
// lost, because only a node with all committed entries can be elected.
//
// With several groups, each one goes to the best voter for it. Leadership is spread evenly over the nodes, so this node gets some groups
// back after a few seconds (cluster/control/shards/leadership-balance.ts).
import type { Clock, Scheduler } from "../../../base/primitives/index";
import type { LedGroup } from "../../../database/facade/index";
import { LONGEST_PAUSE_MS } from "../../../database/dispatch/index";
import type { LeaderWaits } from "../../../database/dispatch/index";
import type { Placement } from "../../../database/kv/index";
import type { Topology } from "./topology";

/** The names are those of `master_failover_state` in INFO. */
export type FailoverState = "no-failover" | "waiting-for-sync" | "failover-in-progress";

export interface FailoverRequest {
  /** The next leader; undefined lets this node choose. */
  readonly to: number | undefined;
  /** undefined: there is no limit. */
  readonly timeoutMs: number | undefined;
  /** When the time is over, tries once more, although the next leader still lacks entries. */
  readonly isForced: boolean;
}

interface Run {
  readonly to: number | undefined;
  readonly endMs: number;
  isForced: boolean;
  /** By group, the voter that has read the hottest rows. Only the first attempt prefers it. */
  readonly preloaded: Map<number, number>;
}

/** The progress of the other voters is no event. */
const SYNC_POLL_MS = 20;
/** Clients wait while the next leader gets its last entries, so there must be few. */
const MAX_MISSING_ENTRIES = 1000;

export class Failover {
  private run: Run | undefined;

  constructor(
    private readonly options: {
      readonly topology: Topology;
      readonly placement: Pick<Placement, "all" | "nodesOf">;
      readonly clock: Clock;
      readonly scheduler: Scheduler;
      readonly leaderWaits: Pick<LeaderWaits, "changes">;
    },
  ) {}

  get state(): FailoverState {
    if (this.run === undefined) return "no-failover";
    return this.leads ? "waiting-for-sync" : "failover-in-progress";
  }

  /** Whether this node leads a group, and is not handing it over at this moment. */
  get leads(): boolean {
    return this.options.placement.all.some(({ evaluator }) => evaluator?.available === true);
  }

  /** Does nothing if a failover is under way. A handover seals the open batch, so it never begins within the caller's evaluation. */
  begin({ to, timeoutMs = Infinity, isForced }: FailoverRequest): void {
    if (this.run !== undefined) return;
    const { clock, scheduler } = this.options;
    const run: Run = { to, isForced, endMs: clock.monotonicMs() + timeoutMs, preloaded: new Map() };
    this.run = run;
    scheduler.after(0, () => this.preload(run, timeoutMs / 2));
  }

  /** Returns false if there was nothing to abort. If the other voter campaigns already, it may still win. */
  abort(): boolean {
    const wasRunning = this.run !== undefined;
    this.run = undefined;
    return wasRunning;
  }

  private preload(run: Run, limitMs: number): void {
    const { view } = this.options.topology;
    let waiting = 1;
    const oneEnded = (): void => {
      if (--waiting === 0) this.advance(run);
    };
    for (const led of view.ledGroups) {
      const [next] = this.successors(led, run, false);
      if (next === undefined) continue;
      waiting++;
      const preloaded = (hasAnswered: boolean): void => {
        if (hasAnswered) run.preloaded.set(led.group, next);
        oneEnded();
      };
      view.preload(led.group, next, preloaded, limitMs);
    }
    oneEnded();
  }

  private advance(run: Run): void {
    if (run !== this.run) return;
    const { topology, placement, clock, leaderWaits } = this.options;
    const { ledGroups, self } = topology.view;
    const isDone = placement.all.every(({ leader }) => leader !== 0 && leader !== self);
    const isLate = clock.monotonicMs() >= run.endMs;
    const isLastAttempt = isLate && run.isForced && this.leads;
    if (isDone || (isLate && !isLastAttempt)) {
      this.run = undefined;
      return;
    }
    if (isLastAttempt) run.isForced = false;
    for (const { group, evaluator } of placement.all) {
      const led = ledGroups.find((each) => each.group === group);
      if (led === undefined || evaluator?.available !== true) continue;
      // A voter with a slow disk or a wrong clock is refused, and so are all after the first that is accepted.
      for (const next of this.successors(led, run, isLastAttempt)) topology.view.handOver(group, next);
      run.preloaded.delete(group);
    }
    const leftMs = Math.max(0, Math.ceil(run.endMs - clock.monotonicMs()));
    const limitMs = this.leads || isLate ? SYNC_POLL_MS : Math.min(leftMs, LONGEST_PAUSE_MS);
    leaderWaits.changes.next(() => this.advance(run), limitMs);
  }

  /** The best comes first. */
  private successors({ group, lastIndex, syncedIndexes }: LedGroup, run: Run, mayLag: boolean): number[] {
    const { topology, placement } = this.options;
    // A member's role is that in group 1, and in all groups that are on every node.
    const voters = placement.nodesOf?.(group)?.voters;
    // The named member cannot take a group in which it has no vote.
    const to = run.to === undefined || voters?.includes(run.to) === false ? undefined : run.to;
    const leastIndex = mayLag ? 0 : lastIndex - MAX_MISSING_ENTRIES;
    const syncedBy = (node: number): number => syncedIndexes.get(node) ?? 0;
    const rankOf = (node: number): number => (node === run.preloaded.get(group) ? Infinity : syncedBy(node));
    return topology
      .others(topology.view.self)
      .filter(({ id, role, isConnected }) => {
        return (
          (voters?.includes(id) ?? role === "voter") &&
          isConnected &&
          syncedBy(id) >= leastIndex &&
          (to === undefined || id === to)
        );
      })
      .sort((one, other) => rankOf(other.id) - rankOf(one.id))
      .map(({ id }) => id);
  }
}
