// Runs the planner on the leader of group 1, and starts its steps. The catalog and the jobs carry them to their end.
import { IDLE_POLL_MS, Periodic } from "../../../base/primitives/index";
import type { Needs } from "../cluster-scope";
import { SILENT_MS } from "../reports/cluster-reports";
import type { BalancedCluster } from "./balanced-cluster";
import { BalancerLog } from "./balancer-log";
import type { BalancerLogOptions } from "./balancer-log";
import { ORDERS } from "./handovers";
import { ClientDemand } from "./leaders/client-demand";
import type { ClientDemandOptions } from "./leaders/client-demand";
import { explainLeaders } from "./planner/leader-rules";
import type { Obstacle, Step } from "./planner/picture";
import { plan } from "./planner/planner";
import type { RecentSteps } from "./recent-steps";
import type { Survey, Surveyed } from "./survey";

export interface BalancerOptions extends BalancerLogOptions, ClientDemandOptions, Needs<"scheduler"> {
  readonly cluster: BalancedCluster;
  readonly survey: Survey;
  readonly recent: RecentSteps;
  /** Whether this node leads group 1. */
  readonly isInCharge: () => boolean;
  /** Sends a message to one node, which may be this one. */
  readonly tell: (node: number, message: Buffer) => void;
}

/** A round takes a few microseconds for each shard. With more than 1,000 shards, rounds are a millisecond apart for each. */
const MIN_ROUND_MS = 1000;
const MAX_ROUND_MS = 5000;

export class Balancer extends Periodic {
  readonly log: BalancerLog;
  /** The reasons of the latest round for not doing something. undefined until this node has planned. */
  obstacles: readonly Obstacle[] | undefined;
  private readonly demand: ClientDemand;
  private inChargeSinceMs: number | undefined;

  constructor(private readonly options: BalancerOptions) {
    super(options.scheduler, MIN_ROUND_MS, IDLE_POLL_MS);
    this.log = new BalancerLog(options);
    this.demand = new ClientDemand(options);
  }

  /** Why the leaders are where they are. */
  explainLeaders(picture: Surveyed): readonly Obstacle[] {
    return explainLeaders(picture, this.demand.wishes(picture));
  }

  protected async poll(): Promise<void> {
    const { survey, isInCharge, clock } = this.options;
    const { shards } = survey.sample();
    this.intervalMs = Math.min(MAX_ROUND_MS, Math.max(MIN_ROUND_MS, shards.length));
    this.demand.sample(() => survey.picture(), isInCharge());
    if (!isInCharge()) {
      this.inChargeSinceMs = undefined;
      this.obstacles = undefined;
      return this.inChargeSinceMs;
    }
    this.inChargeSinceMs ??= clock.monotonicMs();
    const picture = survey.picture();
    // This node may have been cut off until now. A silence that it sees means nothing before the others have had time to report.
    const isWarm = clock.monotonicMs() - this.inChargeSinceMs >= SILENT_MS;
    if (!isWarm && !isComplete(picture)) return;
    this.log.observe(picture);
    const { steps, obstacles } = plan(picture, this.demand.wishes(picture));
    this.orderHandovers(steps);
    this.obstacles = [...obstacles, ...(await this.startChanges(steps))];
  }

  private orderHandovers(steps: readonly Step[]): void {
    const { reports, recent, tell } = this.options;
    const handovers = steps.filter((step) => step.kind === "moveLeader");
    for (const from of new Set(handovers.map((step) => step.from))) {
      const own = handovers.filter((step) => step.from === from);
      const orders = own.map(({ shard, to }) => ({
        group: shard,
        term: reports.groupOf(shard)?.term ?? 0,
        to,
      }));
      for (const { group, term, to } of orders) recent.movedLeader(group, term, to);
      for (const step of own) this.log.started(step);
      tell(from, ORDERS.toMessage(orders));
    }
  }

  /** Returns the refusals. The next round plans these steps again, if they are still needed. */
  private async startChanges(steps: readonly Step[]): Promise<readonly Obstacle[]> {
    const { cluster, recent, isInCharge } = this.options;
    const refusals: Obstacle[] = [];
    for (const step of steps) {
      if (step.kind === "moveLeader" || this.isStopped || !isInCharge()) continue;
      const reason = await cluster.start(step);
      if (reason !== undefined) {
        // A refused step is planned again in every round.
        if (this.obstacles?.some((known) => known.reason === reason) !== true) this.log.audit(step, reason);
        refusals.push({ reason, shards: "shard" in step ? [step.shard] : [] });
        continue;
      }
      if (step.kind === "moveReplica") recent.movedReplica(step.shard, step.from, step.to);
      this.log.started(step);
    }
    return refusals;
  }
}

function isComplete({ nodes, shards }: Surveyed): boolean {
  return nodes.every(({ state }) => state === "up") && shards.every(({ leader }) => leader !== 0);
}
