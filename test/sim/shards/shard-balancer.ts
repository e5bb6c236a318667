// Lets the production balancer act in a run. Its limits are so low that it splits shards of a few rows, repairs within seconds, and lets
// leaders follow a few requests.
import type { ServerConfig } from "../../../src/base/config/index";
import type { ClusterProcess } from "../cluster/nodes/cluster-process";
import { around, before } from "../hooks";
import { FIRST_GROUPS, MOST_GROUPS } from "./shard-keys";

export const EAGER_BALANCER = {
  isOnAtFirst: true,
  restMs: 1000,
  leaders: { leastRequests: 1, delaysMs: [1000], loneDelayMs: 1000, togetherMs: 2000 },
} as const;
export const EAGER_LIMITS: Partial<ServerConfig> = { splitSize: 600, replaceAfter: 2 };

export class ShardBalancer {
  /** The steps that have begun, by their kind. */
  private readonly steps = { "jobs of the balancer": 0, "replica moves of the balancer": 0, handovers: 0 };
  /** Also those with an unknown outcome. The checks know only so many groups. */
  private additions = 0;
  private isCalm = false;

  get figures(): Readonly<Record<string, number>> {
    return this.steps;
  }

  /** Call this for each new process. */
  watch(process: ClusterProcess): void {
    const balancer = process.cluster.balancing["balancer"];
    const { cluster, isInCharge } = balancer["options"];
    around(cluster, "start", (start, step) => {
      const addsGroup = step.kind === "split" || step.kind === "addShard" || step.kind === "emptyFirst";
      if (addsGroup && ++this.additions > MOST_GROUPS - FIRST_GROUPS.length)
        return Promise.resolve("the simulator has no further group");
      return start(step);
    });
    Object.assign(balancer["options"], { isInCharge: () => !this.isCalm && isInCharge() });
    before(balancer.log, "started", (step) => {
      if (step.kind === "moveLeader") this.steps.handovers++;
      else
        this.steps[step.kind === "moveReplica" ? "replica moves of the balancer" : "jobs of the balancer"]++;
    });
  }

  calm(): void {
    this.isCalm = true;
  }
}
