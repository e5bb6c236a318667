// Spreads the leadership of many groups over the nodes, because leaders do most of the work. This runs in an upgraded cluster, until
// its operator turns the balancer on or off.
//
// Every node knows the leader of each group. The node that leads most hands some over, if it leads at least two more than another:
//
//   node 1 leads 1, 2, 3      node 2 none     node 3 none     node 1 hands group 3 to node 2
//   node 1 leads 1, 2         node 2 leads 3  node 3 none     node 1 hands group 2 to node 3
//   each node leads one group                                 balanced
import { IDLE_POLL_MS, Periodic } from "../../../base/primitives/index";
import type { RaftGroup } from "../../../raft/host/index";
import type { Handovers } from "../balancer/handovers";
import type { Needs } from "../cluster-scope";

type BalancedGroup = Pick<
  RaftGroup,
  "id" | "leader" | "status" | "progress" | "configuration" | "transferLeadership"
>;

export interface LeadershipBalanceOptions extends Needs<"self" | "scheduler"> {
  readonly groups: () => readonly BalancedGroup[];
  /** Whether a node is connected and has disk space. */
  readonly mayLead: (node: number) => boolean;
  readonly isWanted: () => boolean;
  readonly handovers: Handovers;
}

const POLL_MS = 2000;
/** Handing over delays the clients of a group for some milliseconds, so only a few groups change at once. */
const MAX_AT_ONCE = 8;

export class LeadershipBalance extends Periodic {
  /** The node with the fewest groups at the last look. It may be about to stop, so it gets none before the next look. */
  private candidate = 0;

  constructor(private readonly options: LeadershipBalanceOptions) {
    super(options.scheduler, POLL_MS, IDLE_POLL_MS);
  }

  protected poll(): void {
    const { self, handovers, isWanted } = this.options;
    const groups = this.options.groups();
    if (groups.length < 2 || !isWanted()) return;
    const { candidate } = this;
    const led = this.countLed(groups);
    // During an election, the numbers are not final.
    if (led === undefined) {
      this.candidate = 0;
      return;
    }
    const ranked = [...led].sort(([node, count], [otherNode, other]) => count - other || node - otherNode);
    const [least] = ranked;
    this.candidate = least?.[0] ?? 0;
    if (least === undefined || this.candidate !== candidate) return;
    const [busiest, most] = ranked.at(-1)!;
    if (busiest !== self || most - least[1] < 2) return;
    // If either node passed the average, groups would have to move twice.
    const average = ranked.reduce((sum, [, count]) => sum + count, 0) / ranked.length;
    const surplus = Math.floor(Math.min(most - average, average - least[1], MAX_AT_ONCE));
    handovers.handOver([...groups].reverse(), candidate, Math.max(1, surplus));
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
}
