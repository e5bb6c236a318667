// Places the leaders of a run, and counts its rounds (src/database/kv/rounds/README.md). In half of the runs, each group returns to a node of its own.
// In the others, all return to one node, and in some that node changes all the time. Faults move leaders in between.
import { assert } from "../../../src/base/primitives/index";
import type { SeededRandom } from "../../../src/base/primitives/index";
import type { ClusterProcess } from "../cluster/nodes/cluster-process";
import { before } from "../hooks";
import { STRINGS } from "./shard-keys";
import type { ShardWorld } from "./shard-world";

const GATHER_MS = 150;
/** The chance of another node at each gathering, while the leaders move. */
const MOVING = 0.2;
const BETWEEN_LOSSES_MS = 3000;

const commandsOf = (text: string): string[][] => text.split(",").map((each) => each.split(" "));

export class ShardRounds {
  readonly figures = {
    "commands in several groups of one leader": 0,
    rounds: 0,
    "rounds ended by a new leader": 0,
  };
  private nextLossMs = BETWEEN_LOSSES_MS / 2;

  constructor(private readonly world: ShardWorld) {}

  start(): void {
    const { agenda, faults, nodes, swarm } = this.world;
    const random = swarm.random("leaders");
    const usual = swarm.has("stragglers") ? ["apart"] : ["apart", "apart", "together", "moving"];
    const way = swarm.has("lost-rounds") ? "together" : random.pick(usual);
    let target = random.pick(nodes);
    const gather = (): void => {
      if (faults.isCalm) return;
      if (target.process === undefined || (way === "moving" && random.chance(MOVING)))
        target = random.pick(nodes);
      const nodeOf = (group: number): number =>
        (way === "apart" ? nodes[group % nodes.length]! : target).nodeId;
      for (const process of this.world.processes) this.handOver(process, nodeOf);
      if (swarm.has("lost-rounds") && agenda.nowMs >= this.nextLossMs) this.loseRound(random);
      agenda.after(GATHER_MS, gather);
    };
    gather();
  }

  /** The old leader evaluates pipelines in vain. Before they run again, a client of another node changes their keys. */
  private loseRound(random: SeededRandom): void {
    const { agenda, clients, faults, leader, nodes } = this.world;
    if (leader?.placement.hasRoutes !== true) return;
    if (leader.replicas.filter(({ evaluator }) => evaluator.available).length < 2) return;
    this.nextLossMs = agenda.nowMs + BETWEEN_LOSSES_MS;
    faults.cutOff(leader.node, random);
    const [first, second, third] = random.shuffle([...STRINGS]) as [string, string, string];
    const others = nodes.filter((node) => node !== leader.node);
    // Only the last command is a read, because consecutive reads need not keep their order.
    for (const later of [`GET ${second}`, `PERSIST ${second},GET ${third}`, `MGET ${second} ${third}`])
      clients.visit(leader.node, 0, commandsOf(`SET ${first} ${clients.newValue()} GET,${later}`));
    clients.visit(random.pick(others), 0, [["MSET", ...STRINGS.flatMap((key) => [key, clients.newValue()])]]);
  }

  /** A transfer to a node that is cut off would only stop the group. */
  private handOver({ life, replicas }: ClusterProcess, nodeOf: (group: number) => number): void {
    life.post(0, () => {
      for (const { group } of replicas) {
        const to = nodeOf(group.id);
        const progress = group.progress.get(to);
        if (progress?.recentActive === true && progress.match >= group.status.commitIndex)
          group.transferLeadership(to);
      }
    });
  }

  watch(process: ClusterProcess): void {
    const { figures } = this;
    process.eachReplica(({ evaluator, group }) => {
      before(evaluator, "finish", () => {
        if (evaluator["span"] !== undefined) figures["commands in several groups of one leader"]++;
      });
      const { batches } = evaluator;
      before(batches.rounds, "proposePart", (partners) => {
        if (partners.every((partner) => partner.group > group.id)) figures.rounds++;
      });
      const recovery = evaluator.leadership["recovery"]!;
      before(recovery, "end", (part) => {
        figures["rounds ended by a new leader"]++;
        const isWhole = this.world.records.order.survived({
          ...part,
          group: group.id,
          epoch: part.leaderEpoch.term,
        });
        assert(isWhole || part.operationCount === 0, "a round takes effect only with all its parts");
      });
      // A new leader tells other groups of its parts before it evaluates anything.
      before(evaluator.leadership, "leading", () =>
        this.world.records.order.committed(group.id, group.status.appliedIndex),
      );
    });
  }
}
