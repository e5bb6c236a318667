// The operator of a sharded cluster. It adds one or two groups, as `basalt shards add` does, while clients and faults
// go on.
import type { SeededRandom } from "../../../src/base/primitives/index";
import type { ClusterProcess } from "../cluster/nodes/cluster-process";
import type { SimulatedCluster } from "../cluster/simulated-cluster";
import { ADDED_GROUPS } from "./shard-keys";

const RETRY_MS = 150;

export class ShardOperator {
  /** The number of requests that may still add a group. */
  private left = 0;
  /** The highest group that was acknowledged. */
  acknowledged = 0;

  constructor(
    private readonly world: SimulatedCluster,
    private readonly random: SeededRandom,
    /** Called just before a request. */
    private readonly adding: () => void,
  ) {}

  start(mainMs: number): void {
    this.left = this.random.pick([1, ADDED_GROUPS.length]);
    for (let count = this.left; count > 0; count--) this.addLater(this.random.fraction() * mainMs * 0.7);
  }

  calm(): void {
    this.left = 0;
  }

  private addLater(delayMs: number): void {
    const { agenda } = this.world;
    agenda.after(delayMs, () => {
      if (this.left === 0) return;
      const { leader } = this.world;
      if (leader === undefined) return this.addLater(RETRY_MS);
      this.left--;
      this.adding();
      leader.life.post(0, () => agenda.begin(() => this.add(leader)), "clients");
    });
  }

  private async add(process: ClusterProcess): Promise<void> {
    if (process.failure !== undefined) return;
    this.world.note(`n${process.node.nodeId}: is asked to add a group`);
    const answer = await process.peers.administered.shards.add();
    if ("refusal" in answer) return this.world.note(`adding a group: ${answer.refusal.reason}`);
    this.acknowledged = Math.max(this.acknowledged, answer.value.groupId);
    this.world.note(`group ${answer.value.groupId} was added`);
  }
}
