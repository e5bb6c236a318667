// The nodes begin with the release of the lowest level. An operator replaces them one by one, takes some back, and tries to finish at any time.
import { HIGHEST_LEVEL, LOWEST_LEVEL, assert } from "../../../src/base/primitives/index";
import type { ClusterProcess } from "../cluster/nodes/cluster-process";
import { Actor } from "../cluster/simulated-cluster";
import { before } from "../hooks";

export class RollingUpgrade extends Actor {
  readonly figures = { "nodes that reached a new level": 0 };
  private readonly promised = new Set<number>();

  watch({ node, assembled }: ClusterProcess): void {
    before(assembled.options.disk.level, "sync", ({ promised, current }) => {
      if (promised > LOWEST_LEVEL) this.promised.add(node.nodeId);
      if (current <= LOWEST_LEVEL) return;
      this.figures["nodes that reached a new level"]++;
      assert(this.promised.size === this.world.nodes.length, "the level rises only when no node can go back");
    });
  }

  start(mainMs: number): void {
    const { world, random } = this;
    world.agenda.after((random.fraction() * mainMs) / 6, () => {
      if (this.isCalm || world.swarm.hasDeadline) return;
      const node = world.nodes.find(({ release }) => release === LOWEST_LEVEL) ?? random.pick(world.nodes);
      const { leader } = world;
      const finish = async (): Promise<void> => void (await leader!.peers.administered.upgrades.finish());
      leader?.life.post(0, () => leader.failure ?? world.agenda.begin(finish), "clients");
      const goesBack = node.release === HIGHEST_LEVEL;
      if (leader !== undefined && !this.promised.has(node.nodeId) && random.chance(goesBack ? 0.3 : 1)) {
        node.release = goesBack ? LOWEST_LEVEL : HIGHEST_LEVEL;
        world.note(`n${node.nodeId}: gets the release of level ${node.release}`);
        if (node.isUp) node.crash("kill");
        world.startLater(node, 20);
      }
      this.start(mainMs);
    });
  }
}
