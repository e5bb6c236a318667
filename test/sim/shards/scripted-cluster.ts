// A simulated cluster of three shards without clients and faults of its own. A test sends commands, submits jobs, and holds back the requests of moves.
import { assert, slotOfString } from "../../../src/base/primitives/index";
import type { Job } from "../../../src/cluster/control/index";
import type { JobRequest } from "../../../src/cluster/control/jobs/job";
import type { CallName, Envelope } from "../../../src/cluster/control/moves/move-messages";
import { KeySet } from "../../../src/database/routing/index";
import type { ClusterProcess, ClusterSabotage } from "../cluster/nodes/cluster-process";
import { around } from "../hooks";
import { Swarm } from "../swarm";
import type { ShardFeature } from "./shard-features";
import { ShardWorld } from "./shard-world";

/** A seed whose nodes have fast disks and punctual timers. */
const FAST_NODES = 3;

type Sent = readonly [Envelope, Buffer];

export class ScriptedCluster {
  readonly world: ShardWorld;
  /** All requests of moves that have arrived. */
  readonly sent: Sent[] = [];
  /** Requests of these kinds are answered with "ask again". */
  readonly held = new Set<CallName>();
  /** So are the chunks that this function picks. */
  isHeld = (_operations: Buffer): boolean => false;

  private constructor(sabotage: ClusterSabotage | undefined, usesTrunks: boolean) {
    const watch = (process: ClusterProcess): void => {
      sabotage?.(process);
      const { moves } = process.assembled.shards;
      around(moves, "answer", (answer, envelope, body) => {
        this.sent.push([envelope, body]);
        return this.held.has(envelope.name) || this.isHeld(body)
          ? Promise.resolve({ answer: null })
          : answer(envelope, body);
      });
    };
    const swarm = Swarm.only<ShardFeature>(
      FAST_NODES,
      "moves",
      "long",
      ...(usesTrunks ? (["trunks"] as const) : []),
    );
    this.world = new ShardWorld(swarm, { isScripted: true, sabotage: watch });
  }

  /** Node 1 leads group 1, node 2 group 2, and node 3 group 3. */
  static async start(sabotage?: ClusterSabotage, usesTrunks = false): Promise<ScriptedCluster> {
    const cluster = new ScriptedCluster(sabotage, usesTrunks);
    const { world } = cluster;
    world.resharder!.calm();
    Object.assign(world.resharder!.limits, { chunkBytes: 1000 });
    for (const node of world.nodes) world.startLater(node, 0);
    const leadsOwn = (node: number): boolean => cluster.leaderOf(node)?.node.nodeId === node;
    await world.runUntil("each group has its slots and a leader", () =>
      [1, 2, 3].every(
        (node) =>
          cluster.leaderOf(node) !== undefined &&
          world.nodes[node - 1]!.process?.shards.routes.catalog.groups.length === 3,
      ),
    );
    // A handover fails while its target still catches up.
    for (let tries = 0; ![1, 2, 3].every(leadsOwn); await world.runFor(50)) {
      assert(tries++ < 200, "the leaders are spread");
      for (const { group } of world.processes.flatMap(({ replicas }) => replicas))
        group.transferLeadership(group.id);
    }
    return cluster;
  }

  process(node: number): ClusterProcess {
    return this.world.nodes[node - 1]!.process!;
  }

  leaderOf(id: number): ClusterProcess | undefined {
    return this.world.processes.find(({ replicas }) =>
      replicas.some(({ group, evaluator }) => group.id === id && evaluator.available),
    );
  }

  /** Sends commands through a node. The result waits for their replies, and gives the last one. */
  begin(
    node: number,
    ...commands: readonly string[]
  ): { readonly isAnswered: boolean; reply(): Promise<string | undefined> } {
    const link = this.world.clients.ask(
      this.world.nodes[node - 1]!,
      0,
      commands.map((command) => command.split(" ")),
    );
    return {
      get isAnswered() {
        return link.outstanding === 0;
      },
      reply: async () => {
        await this.world.runUntil(`${commands.join()} is answered`, () => link.outstanding === 0);
        link.abandon();
        return link.operations.at(-1)!.reply;
      },
    };
  }

  send(node: number, ...commands: readonly string[]): Promise<string | undefined> {
    return this.begin(node, ...commands).reply();
  }

  /** Runs the cluster until a promise of its nodes has settled. */
  async until<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    void promise.then(() => {
      isSettled = true;
    });
    await this.world.runUntil("a call is answered", () => isSettled);
    return promise;
  }

  async submit(request: JobRequest): Promise<number> {
    const answer = await this.until(this.leaderOf(1)!.cluster.jobs.submit(request, "operator"));
    if ("refusal" in answer) throw new Error(answer.refusal.reason);
    return answer.value.id;
  }

  /** Begins to move the slot of a key. */
  move(key: string, shard: number): Promise<number> {
    const slot = slotOfString(key);
    return this.submit({ kind: "move", shard, keys: KeySet.ofSlots(slot, slot + 1) });
  }

  async ended(id: number): Promise<Job> {
    const job = (): Job | undefined =>
      this.leaderOf(1)
        ?.cluster.jobs.list()
        .find((each) => each.id === id);
    await this.world.runUntil(`job ${id} has ended`, () => job()?.endedMs !== undefined);
    return job()!;
  }

  /** Holds a kind of request back, and waits for the next one. */
  async stopAt(name: CallName): Promise<void> {
    const count = this.sent.length;
    this.held.clear();
    this.held.add(name);
    await this.world.runUntil(`${name} is sent`, () =>
      this.sent.slice(count).some(([each]) => each.name === name),
    );
  }

  /** A request arrives once more. */
  async repeat([envelope, body]: Sent): Promise<void> {
    await this.until(this.leaderOf(envelope.group)!.assembled.shards.moves["answer"](envelope, body));
    await this.world.runFor(100);
  }
}
