// Several clients that send to one node at the same moment, so that they share transactions. Ordinary clients are too few for that.
//
// A crowd sends MSETs of the same keys, pipelines or transactions on them, or scripts with the same first key. Most crowds of a run use the same node, database and
// collections. So that node learns the habits of their script.
//
// In a third kind of crowd, one client pipelines writes to all groups. The others look for a later write without an earlier one.
// In a fourth, clients race for two keys with writes, reads and WATCH. Both often meet a hiccup, which keeps entries uncommitted.
import type { Turn } from "../cluster/clients/cluster-clients";
import type { ClusterNode } from "../cluster/nodes/cluster-node";
import { readOfKeys, someDatabase } from "../workload/workload";
import { collectionScript, someCollections } from "./collection-scripts";
import { RoamingClients } from "./local-client";
import { HASHES, SETS, STRINGS } from "./shard-keys";
import { USERS } from "./shard-workload";
import type { ShardWorld } from "./shard-world";

const MAX_PAUSE_MS = 500;
/** About the time that a pipeline takes. */
const READING_MS = 40;
const RACERS = 6;
/** Keys, and writes of two of them. Each $ is a new value. In most runs, collections of this size have a row for each element. */
const RACES = [
  [STRINGS, ["SET A $", "MSET A $ B $"]],
  [HASHES, ["HSET A f0 $ f1 $ f2 $ f3 $ f4 $", "HSET A f0 $"]],
  [SETS, ["SADD B $ $ $ $ $", "SUNIONSTORE A B", "RENAME B A"]],
] as const;

export class Crowds extends RoamingClients<ShardWorld> {
  private readonly nodeAt = this.random.below(this.world.nodes.length);
  private readonly database = someDatabase(this.world.swarm, this.random);
  private readonly collections = someCollections(this.random);
  private readonly kinds = [1, 2].map(() => this.random.pick(["shared", "pipeline", "race", "race"]));
  private readonly race = this.random.pick<(typeof RACES)[number]>(RACES);
  private readonly contested = this.random.shuffle([...this.race[0]]).slice(0, 2);
  private hasFilled = false;

  start(): void {
    this.every(MAX_PAUSE_MS, () => this.world.clients.isCalm || this.gather());
  }

  /** A node has gone down. Another one gets a change of a user, which the first must learn at its start. */
  changeUserWithout(absent: ClusterNode): void {
    const { world, random } = this;
    const node = random.pick(world.nodes.filter((each) => each !== absent));
    const change = ["ACL", "SETUSER", random.pick(USERS), `~${world.clients.newValue()}`];
    world.clients.visit(node, this.database, [change]);
  }

  private gather(): void {
    const { world, random } = this;
    const node = random.chance(0.85) ? world.nodes[this.nodeAt]! : random.pick(world.nodes);
    const kind = random.pick(this.kinds);
    if (kind !== "shared" && random.chance(0.5)) world.faults.hiccup(random);
    if (kind === "pipeline") return this.sendPipeline(node);
    if (kind === "race") return this.sendRacers();
    if (random.chance(0.5)) return this.sendWriters(node);
    for (const words of this.scripts()) world.clients.visit(node, this.database, [words]);
  }

  private sendRacers(): void {
    const { world, random, race, contested } = this;
    const word = (each: string): string =>
      each === "$" ? world.clients.newValue() : (contested["AB".indexOf(each)] ?? each);
    const write = (): string[] => random.pick<string>(race[1]).split(" ").map(word);
    const read: Turn = (send) => send(readOfKeys(contested.slice(0, 1), random)!);
    const watching: Turn[] = [
      (_, transactions) => transactions.watch(contested),
      read,
      (_, transactions) => transactions.sendQueued(random.chance(0.6) ? [write()] : []),
    ];
    for (let left = RACERS; left > 0; left--)
      this.visitSoon(...(random.chance(0.4) ? watching : [((send) => send(write())) satisfies Turn, read]));
  }

  private visitSoon(...turns: readonly Turn[]): void {
    const { world, random } = this;
    world.agenda.after(random.below(3) * random.fraction() * READING_MS, () => {
      if (!this.isCalm) world.clients.converse(random.pick(world.nodes), this.database, ...turns);
    });
  }

  private sendPipeline(node: ClusterNode): void {
    const { world, random, database } = this;
    const { clients } = world;
    const keys = random.shuffle([...STRINGS]).slice(0, random.between(2, 3));
    const name = random.pick(["SET", "APPEND"]);
    const writes = keys.map((key) => [name, key, clients.newValue()]);
    const [first, ...others] = writes;
    const mset = ["MSET", ...others.flatMap((words) => words.slice(1))];
    clients.visit(node, database, random.pick([writes, [first!, mset]]));
    this.visitSoon((send) => send(["MGET", ...keys]));
    for (let readers = 0; readers < 3; readers++)
      this.visitSoon(
        (send) => send(["GET", keys[1]!]),
        (send) => send(["GET", keys[0]!]),
      );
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

  private sendWriters(node: ClusterNode): void {
    const {
      world: { clients },
      random,
      database,
    } = this;
    const keys = random.shuffle([...STRINGS]).slice(0, random.between(2, 3));
    const isBlind = random.chance(0.4);
    for (let left = 4; left > 0; left--) {
      const writes = keys.map((key) =>
        random.pick([
          ["APPEND", key, clients.newValue()],
          ["PEXPIRE", key, "300"],
        ]),
      );
      if (isBlind)
        clients.visit(node, database, [["MSET", ...keys.flatMap((key) => [key, clients.newValue()])]]);
      else if (random.chance(0.5)) clients.visit(node, database, writes);
      else
        clients.converse(node, database, (_, transactions) =>
          [writes, writes.slice(1)].forEach((each) => transactions.sendQueued(each)),
        );
    }
  }
}
