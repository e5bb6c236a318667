// Lets nodes become idle (src/raft/host/README.md), which clients and faults otherwise prevent. After the main part of a run, a few times:
//
//   clients and faults pause ──▶ the nodes are idle ──▶ a fault strikes ──▶ the clients return
import type { SeededRandom } from "../../../src/base/primitives/index";
import type { ClusterNode } from "../cluster/nodes/cluster-node";
import type { ClusterProcess } from "../cluster/nodes/cluster-process";
import type { ShardWorld } from "./shard-world";

/** An archive or a waiting client may keep nodes awake for longer. */
const LONGEST_LULL_MS = 15_000;

const isIdle = ({ process }: ClusterNode): boolean => process?.life.polls.isIdle === true;

export class Lulls {
  readonly figures = { lulls: 0, "lulls with all nodes idle": 0 };

  constructor(
    private readonly world: ShardWorld,
    private readonly random: SeededRandom,
  ) {}

  /** The report of a crash loop would keep all nodes awake for longer than a lull. */
  watch({ assembled }: ClusterProcess): void {
    Object.defineProperty(assembled["crashes"], "ofLoop", { value: 0 });
  }

  async run(): Promise<void> {
    const { world, random } = this;
    const { clients, faults } = world;
    for (const process of world.processes) this.watch(process);
    for (const part of world.parts) if (part !== clients) part.calm?.();
    for (let left = random.between(2, 4); left > 0; left--) {
      await this.lull();
      if (!world.nodes.some(isIdle)) return;
      faults.strikeAfterCalm();
      // Requests come before, while or after the nodes notice the fault.
      await world.runFor(random.pick([20, 600, 3000]) * random.fraction());
      clients.isPaused = false;
      await world.runFor(random.between(300, 1000));
    }
    if (world.swarm.has("broken-machine")) await this.lull();
  }

  private async lull(): Promise<void> {
    const { world, random, figures } = this;
    const { agenda, nodes, network } = world;
    world.note("lull");
    world.clients.isPaused = true;
    world.faults.calm();
    // A late pulse or a wrong clock would keep nodes awake.
    network.weather = { ...network.usualWeather, late: 0, loss: 0 };
    for (const node of nodes) {
      node.clock.offsetMs %= 100;
      world.startLater(node, 10);
    }
    const endMs = agenda.nowMs + LONGEST_LULL_MS;
    await world.runUntil("a lull ends", () => nodes.every(isIdle) || agenda.nowMs >= endMs);
    await world.runFor(random.between(0, 1000));
    figures.lulls++;
    if (nodes.every(isIdle)) figures["lulls with all nodes idle"]++;
    network.weather = network.usualWeather;
  }
}
