// Moves replicas all the time, as the balancer does, but without its caution: also to nodes that are down, back to nodes that have just
// lost one, and while another move of the group is under way. In some runs it changes the replication factor.
import { nodeOfReplica } from "../../../src/base/primitives/index";
import type { SeededRandom } from "../../../src/base/primitives/index";
import { isChanging, wantedNodesOf } from "../../../src/database/routing/index";
import type { ReplicaSet } from "../../../src/database/routing/index";
import type { ClusterProcess } from "../cluster/nodes/cluster-process";
import type { SimulatedCluster } from "../cluster/simulated-cluster";

export const FIRST_FACTOR = 3;
const INTERVAL_MS = 300;

export class ReplicaOperator {
  private isCalm = false;
  moves = 0;
  private superseded = 0;

  constructor(
    private readonly world: SimulatedCluster,
    private readonly random: SeededRandom,
    private readonly isShort: boolean,
  ) {}

  get figures(): Readonly<Record<string, number>> {
    return { "replica moves": this.moves, "of them during another": this.superseded };
  }

  start(): void {
    const { agenda } = this.world;
    agenda.after(
      (this.isShort ? INTERVAL_MS / 2 : INTERVAL_MS) * (0.2 + 1.6 * this.random.fraction()),
      () => {
        if (this.isCalm) return;
        const { leader } = this.world;
        leader?.life.post(0, () => agenda.begin(() => this.act(leader)), "clients");
        this.start();
      },
    );
  }

  calm(): void {
    this.isCalm = true;
  }

  /** The catalog lists the replicas of each group, so they can move. */
  get isPlaced(): boolean {
    return (
      this.world.leader?.shards.routes.catalog.groups.some(({ replicas }) => replicas !== undefined) === true
    );
  }

  /** No change is under way or due, and the nodes have exactly the replicas that the catalog lists, on their disks too. */
  get isSettled(): boolean {
    const { leader, processes } = this.world;
    if (leader === undefined) return false;
    const { catalog } = leader.shards.routes;
    if (leader.cluster.replication.upkeep.plan(catalog).size > 0) return false;
    return catalog.groups.slice(1).every(({ id, isRemoved, replicas: set }) => {
      if (isRemoved) return true;
      if (set === undefined || isChanging(set)) return false;
      return processes.every(({ node, replicas, storage }) => {
        const wanted = set.voters.find((voter) => nodeOfReplica(voter) === node.nodeId);
        const own = replicas.find(({ group }) => group.id === id)?.group.replicaId;
        return own === wanted && storage.groups().includes(id) === (wanted !== undefined);
      });
    });
  }

  private async act(process: ClusterProcess): Promise<void> {
    const { random, world } = this;
    if (process.failure !== undefined) return;
    const { replicaControl } = process.cluster;
    if (world.swarm.has("new-factors") && random.chance(0.07)) {
      const factor = random.pick([1, 2, 3, 3, 4]);
      return world.note(`the factor becomes ${factor}: ${await replicaControl.setFactor(factor)}`);
    }
    const { id, replicas: set } = random.pick(
      process.shards.routes.catalog.groups.filter(({ isRemoved }) => !isRemoved),
    );
    if (set === undefined || (isChanging(set) && random.chance(0.85))) return;
    const change = this.moveOf(set);
    const outcome = await replicaControl.change(id, change);
    world.note(`group ${id} moves from n${change.drop} to n${change.add}: ${outcome}`);
    if (outcome !== "changed") return;
    this.moves++;
    if (isChanging(set)) this.superseded++;
  }

  private moveOf(set: ReplicaSet): { readonly add: number; readonly drop: number } {
    const { voters } = wantedNodesOf(set);
    const others = this.world.nodes.map(({ nodeId }) => nodeId).filter((node) => !voters.includes(node));
    return { add: this.random.pick(others), drop: this.random.pick(voters) };
  }
}
