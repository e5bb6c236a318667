// Several clients that send to one node at the same moment, so that they share transactions. Ordinary clients are too few for that.
//
// A crowd sends either MSETs of the same keys, or scripts with the same first key. Most crowds of a run use the same node, database and
// collections. So that node learns the habits of their script.
//
// In a third kind of crowd, one client pipelines writes to all groups. The others look for a later write without an earlier one.
import type { SeededRandom } from "../../../src/base/index";
import type { ClusterNode } from "../cluster/nodes/cluster-node";
import { someDatabase } from "../workload/workload";
import { collectionScript, someCollections } from "./collection-scripts";
import type { Collections } from "./collection-scripts";
import { STRINGS } from "./shard-keys";
import { USERS } from "./shard-workload";
import type { ShardWorld } from "./shard-world";

const MAX_PAUSE_MS = 700;
/** About the time that a pipeline takes. */
const READING_MS = 40;

export class Crowds {
  private readonly nodeAt: number;
  private readonly database: number;
  private readonly collections: Collections;
  private hasFilled = false;
  private isCalm = false;

  constructor(
    private readonly world: Pick<ShardWorld, "agenda" | "clients" | "nodes" | "swarm">,
    private readonly random: SeededRandom,
  ) {
    this.nodeAt = random.below(world.nodes.length);
    this.database = someDatabase(world.swarm, random);
    this.collections = someCollections(random);
  }

  start(): void {
    this.world.agenda.after(this.random.fraction() * MAX_PAUSE_MS, () => {
      if (this.isCalm) return;
      this.send();
      this.start();
    });
  }

  calm(): void {
    this.isCalm = true;
  }

  /** A node has gone down. Another one gets a change of a user, which the first must learn at its start. */
  changeUserWithout(absent: ClusterNode): void {
    const { world, random } = this;
    const node = random.pick(world.nodes.filter((each) => each !== absent));
    const change = ["ACL", "SETUSER", random.pick(USERS), `~${world.clients.newValue()}`];
    world.clients.visit(node, this.database, [change]);
  }

  private send(): void {
    const { world, random } = this;
    const node = random.chance(0.85) ? world.nodes[this.nodeAt]! : random.pick(world.nodes);
    if (random.chance(0.6)) return this.sendPipeline(node);
    world.clients.sendAtOnce(node, this.database, random.chance(0.7) ? this.scripts() : this.writes());
  }

  private sendPipeline(node: ClusterNode): void {
    const { world, random, database } = this;
    const { agenda, clients, nodes } = world;
    const keys = random.shuffle([...STRINGS]).slice(0, random.between(2, 3));
    const name = random.pick(["SET", "APPEND"]);
    const writes = keys.map((key) => [name, key, clients.newValue()]);
    const [first, ...others] = writes;
    const mset = ["MSET", ...others.flatMap((words) => words.slice(1))];
    clients.visit(node, database, random.pick([writes, [first!, mset]]));
    for (let readers = 0; readers < 3; readers++) {
      agenda.after(readers * random.fraction() * READING_MS, () => {
        if (!this.isCalm) clients.visit(random.pick(nodes), database, [["MGET", ...keys]]);
      });
    }
  }

  /** The first one runs alone, and the others share the next transaction. */
  private scripts(): string[][] {
    const { world, random, collections } = this;
    const fills = !this.hasFilled || random.chance(0.3);
    this.hasFilled = true;
    return [fills, false, false].map((each) =>
      collectionScript(random, world.clients.newValue, collections, each),
    );
  }

  /** Two get transactions of their own, and the others share one. */
  private writes(): string[][] {
    const { world, random } = this;
    const keys = random.shuffle([...STRINGS]).slice(0, random.between(2, 3));
    return Array.from({ length: 4 }, () => [
      "MSET",
      ...keys.flatMap((key) => [key, world.clients.newValue()]),
    ]);
  }
}
