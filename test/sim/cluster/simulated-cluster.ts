// The basis of a simulated cluster: nodes on an agenda of events in true time, the course of a run, and processes
// that end when their disk has failed.
import { Level, assert, timeInEra } from "../../../src/base/primitives/index";
import type { SeededRandom } from "../../../src/base/primitives/index";
import type { Figures, Swarm } from "../swarm";
import { Trace } from "../trace";
import { Agenda } from "./agenda";
import type { RunRecords } from "./checks/run-records";
import type { ClusterClients } from "./clients/cluster-clients";
import type { ClusterFaults } from "./faults/cluster-faults";
import type { Target } from "./faults/fault";
import type { Network } from "./network";
import type { ClusterNode } from "./nodes/cluster-node";
import type { ClusterProcess } from "./nodes/cluster-process";
import { EPOCH_MS } from "./nodes/node-clock";
import type { Replica } from "./nodes/replica";
import type { WiredLinks } from "./nodes/wired-links";

/** Everything must come to rest within this time after the last fault. */
const CALM_MS = 60_000;
/** One machine cannot stop a cluster for longer. */
const OUTAGE_MS = 20_000;
/** Faults that aim at the founding strike within these times. */
export const FOUNDING_MS = [150, 300, 600, 1200, 2400];
const HOUR_MS = 3_600_000;

/** A cluster as its clients see it. The worlds of recoveries and of lost volumes offer this, too. */
export interface Stage extends Pick<SimulatedCluster, "agenda" | "runFor" | "runUntil"> {
  readonly nodes: readonly Target[];
  readonly network?: Pick<Network, "cut" | "heal">;
}

/** A feature's clients, operators and checks. */
export interface Part {
  /** Called for each new process, before that does anything. */
  watch?(process: ClusterProcess): void;
  start?(mainMs: number): void;
  /** Begins nothing more. */
  calm?(): void;
  readonly hasEnded?: boolean;
  /** Checks the cluster at rest. */
  audit?(): Promise<void>;
  readonly figures?: Figures;
}

/** A part that acts until the calm, with random numbers of its own. */
export abstract class Actor<World = SimulatedCluster> {
  protected isCalm = false;

  constructor(
    protected readonly world: World,
    protected readonly random: SeededRandom,
  ) {}

  calm(): void {
    this.isCalm = true;
  }
}

export abstract class SimulatedCluster {
  readonly trace = new Trace();
  readonly agenda = new Agenda();
  /** Node 1 comes first. */
  abstract readonly nodes: readonly ClusterNode[];
  abstract readonly network: Network;
  abstract readonly clients: ClusterClients;
  abstract readonly records: RunRecords;
  abstract readonly faults: ClusterFaults;
  protected readonly random: SeededRandom;
  /** This node stays down if it is down. */
  private kept: number | undefined;

  constructor(readonly swarm: Swarm) {
    this.random = swarm.random("processes");
  }

  protected abstract get isFounded(): boolean;
  protected abstract mayStart(node: ClusterNode): boolean;

  // ── Events ────────────────────────────────────────────────────────────────────────────────────────────────────────

  protected advance(): void {
    assert(this.agenda.advance(), "there is always a next event");
    this.trace.step = this.agenda.step;
  }

  runFor(ms: number): Promise<void> {
    const endMs = this.agenda.nowMs + ms;
    return this.agenda.repeat(
      () => this.advance(),
      () => this.agenda.nowMs >= endMs,
    );
  }

  runUntil(what: string, reached: () => boolean, limitMs = CALM_MS): Promise<void> {
    const { agenda } = this;
    const endMs = agenda.nowMs + limitMs;
    const step = (): void => {
      this.advance();
      if (agenda.nowMs > endMs) throw new Error(`the run never reached this state: ${what}`);
    };
    return agenda.repeat(step, reached);
  }

  /** All faults end, except for a new one. A write of all `keys` must then succeed through each other node, also if these restart. */
  protected async serveBesideBrokenMachine(keys: readonly string[], valueBytes: number): Promise<void> {
    const { agenda, clients, faults, nodes } = this;
    faults.calm();
    this.swarm.hasDeadline = true;
    for (const node of nodes) this.startLater(node, 0);
    const isMember = ({ process }: ClusterNode): boolean =>
      process?.failure === undefined && process?.cluster.replicaControl.votingNodes.length === nodes.length;
    await this.runUntil("all nodes run", () => nodes.every(isMember) && this.isFounded);
    const broken = faults.breakOneForGood();
    this.kept = broken.nodeId;
    this.network.sparesSnapshots = true;
    await this.runFor(this.random.pick([0, 2000]));
    clients.calm();
    const others = nodes.filter((each) => each !== broken);
    for (const node of this.random.chance(0.5) ? others : []) {
      this.note(`n${node.nodeId}: restarts`);
      if (node.isUp) node.crash("kill");
      this.startLater(node, 10);
    }
    // Without the broken machine, no majority of clocks agrees then.
    if (!others[0]!.isUp && (broken.process?.life.isStopped ?? true) && !this.swarm.has("wrong-clock"))
      others[0]!.clock.offsetMs = -2000;
    const endMs = agenda.nowMs + OUTAGE_MS;
    // A release without probes keeps a leader whose large packets are lost.
    const hasWrongMtu = this.swarm.parts.get("lasting-1")?.includes("MTU") === true;
    const mustServe = !hasWrongMtu || nodes.every(({ release }) => release >= Level.probes);
    for (const node of mustServe ? others : []) {
      for (let reply: string | undefined; reply !== "OK"; await this.runFor(100)) {
        assert(
          agenda.nowMs < endMs,
          `node ${node.nodeId} serves while node ${broken.nodeId} is broken: ${reply}`,
        );
        if (node.process === undefined) continue;
        const link = clients.ask(node, 0, [
          ["MSET", ...keys.flatMap((key) => [key, clients.newValue().padEnd(valueBytes, "x")])],
        ]);
        await this.runUntil(
          "a write ends",
          () => link.outstanding === 0 || link.isAbandoned || agenda.nowMs > endMs,
        );
        reply = link.operations.at(-1)!.reply;
        link.abandon();
      }
    }
    if (hasWrongMtu && mustServe) await this.forbidFlapping();
    this.kept = undefined;
    this.swarm.hasDeadline = false;
  }

  /** Each return to a broken link would lose requests. */
  private async forbidFlapping(): Promise<void> {
    const connections = (): string =>
      this.processes.map(({ peers }) => (peers as WiredLinks).real.statistics.urgent.connections).join();
    await this.runFor(OUTAGE_MS);
    const before = connections();
    await this.runFor(OUTAGE_MS / 2);
    assert(connections() === before, "no node tries a link again that loses large packets");
  }

  /** Each replica must hold the rows that its log gives. */
  compareAll(): void {
    for (const { failure, replicas } of this.processes)
      if (failure === undefined) for (const replica of replicas) replica.records.states.compare(replica);
  }

  protected compareEvery(ms: number): void {
    this.agenda.after(ms, () => {
      this.compareAll();
      this.checkTimes();
      this.compareEvery(ms);
    });
  }

  /** No clock that is wrong by a year has reached a group. */
  private checkTimes(): void {
    const latestMs = EPOCH_MS + this.agenda.nowMs + HOUR_MS;
    for (const { evaluator, group, node } of this.processes.flatMap(({ replicas }) => replicas))
      assert(
        timeInEra(evaluator.hlc.ms) < latestMs,
        `node ${node.nodeId}: the time of group ${group.id} is far ahead`,
      );
  }

  note(text: string): void {
    this.trace.note(text);
  }

  // ── Nodes ─────────────────────────────────────────────────────────────────────────────────────────────────────────

  protected nodeOf(nodeId: number): ClusterNode {
    return this.nodes[nodeId - 1]!;
  }

  /** The replicas of a group on all running processes that know it. */
  readonly replicasOf = (id: number): readonly Replica[] =>
    this.processes.flatMap(({ replicas }) => replicas.filter(({ group }) => group.id === id));

  /** The process that leads group 1, unless it is paused. */
  get leader(): ClusterProcess | undefined {
    return this.processes.find(({ evaluator, life }) => evaluator.available && !life.isStopped);
  }

  get jobsHaveEnded(): boolean {
    return this.leader?.cluster.jobs.list().every(({ endedMs }) => endedMs !== undefined) === true;
  }

  /** The processes that are running. */
  get processes(): ClusterProcess[] {
    const processes: ClusterProcess[] = [];
    for (const { process } of this.nodes) if (process !== undefined) processes.push(process);
    return processes;
  }

  startLater(node: ClusterNode, delayMs: number): void {
    this.agenda.after(delayMs, () => {
      if (node.isUp || node.nodeId === this.kept || !this.mayStart(node)) return;
      this.note(`n${node.nodeId}: starts`);
      node.start();
    });
  }

  /** Ends a process whose disk has failed, and starts its node again. */
  protected exitAfterFailure(process: ClusterProcess): void {
    if (process.failure === undefined || process.isExiting) return;
    assert(!process.evaluator.available, "a node whose disk has failed evaluates nothing");
    process.isExiting = true;
    const { node } = process;
    // A real process waits for slow clients. Meanwhile none of its timers may call the storage.
    this.agenda.after(this.random.between(1, this.random.pick([50, 50, 2000])), () => {
      if (node.process !== process) return;
      this.note(`n${node.nodeId}: exits: ${process.failure?.message}`);
      node.crash(this.random.pick(["kill", "powerLoss"]));
      this.startLater(node, this.random.between(5, 500));
    });
  }
}
