// Spreads the leadership of many groups over the nodes, because leaders do most of the work.
//
// Every node knows the leader of each group. One that leads at least two groups more than another node hands some over:
//
//   node 1 leads 1, 2, 3      node 2 none     node 3 none     node 1 hands group 3 to node 2
//   node 1 leads 1, 2         node 2 leads 3  node 3 none     node 1 hands group 2 to node 3
//   each node leads one group                                 balanced
import type { Clock, Scheduler } from "../../base/index";
import type { Logger } from "../../observability/index";
import type { RaftGroup } from "../../raft/host/index";

type BalancedGroup = Pick<
  RaftGroup,
  "id" | "leader" | "status" | "progress" | "configuration" | "transferLeadership"
>;

export interface LeadershipBalanceOptions {
  readonly self: number;
  readonly groups: () => readonly BalancedGroup[];
  /** Whether a node is connected and has disk space. */
  readonly mayLead: (node: number) => boolean;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly logger: Pick<Logger, "info">;
}

const LOOK_MS = 2000;
/** A group that came back is not handed over again for this time. The other node may have a reason not to lead, such as a wrong clock. */
const KEEP_MS = 60_000;
/** Handing over delays the clients of a group for some milliseconds, so only a few groups change at once. */
const MAX_AT_ONCE = 8;
/** The next leader must not lack more entries. Clients would have to wait for them. */
const MAX_LAG = 100;

export class LeadershipBalance {
  private cancel: (() => void) | undefined;
  private readonly handedOverMs = new Map<number, number>();
  /** The node with the fewest groups at the last look. It may be about to stop, so it gets none before the next look. */
  private candidate = 0;

  constructor(private readonly options: LeadershipBalanceOptions) {}

  start(): void {
    this.cancel = this.options.scheduler.after(LOOK_MS, () => {
      this.look();
      this.start();
    });
  }

  stop(): void {
    this.cancel?.();
  }

  private look(): void {
    const { self, logger } = this.options;
    const groups = this.options.groups();
    if (groups.length < 2) return;
    const { candidate } = this;
    const led = this.countLed(groups);
    // During an election, the numbers are not final.
    if (led === undefined) return void (this.candidate = 0);
    const [least] = [...led].sort(([, one], [, other]) => one - other);
    this.candidate = least?.[0] ?? 0;
    if (least === undefined || this.candidate !== candidate) return;
    const surplus = Math.floor(((led.get(self) ?? 0) - least[1]) / 2);
    const wanted = Math.min(surplus, MAX_AT_ONCE);
    if (wanted < 1) return;
    const moved: number[] = [];
    for (let at = groups.length - 1; at >= 0 && moved.length < wanted; at--) {
      if (this.handOver(groups[at]!, candidate)) moved.push(groups[at]!.id);
    }
    if (moved.length > 0)
      logger.info({ groups: moved, to: candidate }, "handing over leadership to a node that leads less");
  }

  /** The number of groups that each possible leader leads. undefined if a group has no leader. */
  private countLed(groups: readonly BalancedGroup[]): Map<number, number> | undefined {
    const { self, mayLead } = this.options;
    const { voters } = groups[0]!.configuration;
    const led = new Map(voters.filter((node) => node === self || mayLead(node)).map((node) => [node, 0]));
    for (const { leader } of groups) {
      if (leader === 0) return undefined;
      const count = led.get(leader);
      if (count !== undefined) led.set(leader, count + 1);
    }
    return led;
  }

  private handOver(group: BalancedGroup, to: number): boolean {
    const nowMs = this.options.clock.monotonicMs();
    const { leading, lastIndex } = group.status;
    if (!leading || nowMs - (this.handedOverMs.get(group.id) ?? -KEEP_MS) < KEEP_MS) return false;
    const progress = group.progress.get(to);
    if (progress?.isAnswering !== true || progress.match + MAX_LAG < lastIndex) return false;
    if (!group.transferLeadership(to)) return false;
    this.handedOverMs.set(group.id, nowMs);
    return true;
  }
}
