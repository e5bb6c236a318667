// Hosts of up to five nodes with random faults, all drawn from one seed. Clocks run fast or slow, processes stop or
// crash, and disks lag. The network delays, loses, repeats and blocks batches. Members and leaders change.
//
// Three invariants are checked all the time:
// - All nodes commit the same log.
// - While a leader has a lease, no other node leads a later term.
// - A confirmed read sees everything that was committed when it was requested.
//
// This file is shared by tests and holds no test.
import { Polls, SeededRandom } from "../../../../src/base/primitives/index";
import { ConfChangeTransition, ConfChangeType, Message } from "../../../../src/raft/core/index";
import type { ConfChangeSingle } from "../../../../src/raft/core/quorum/conf-change";
import type { PeerBatch } from "../../../../src/raft/host/index";
import { MemoryDisk } from "../../../sim/storage/memory-disk";
import { GROUP, HostNode } from "./host-node";

const NODES = 5;
const FIRST_VOTERS = [1, 2, 3];
const EPOCH_MS = 1_700_000_000_000;
const LULL_MS = 3000;
const CALM_MS = 60_000;

class Machine {
  readonly disk = new MemoryDisk();
  node: HostNode | undefined;
  /** The speed of the node's clocks. 1 is the speed of the simulated world. */
  rate = 1;
  /** How much the wall clock is wrong. */
  offsetMs = 0;
  /** The process is stopped until this time, while its clocks continue. */
  stoppedUntilMs = 0;
  /** Milliseconds since the node's timers last ran. */
  unspentMs = 0;
  checked = 0;

  constructor(readonly id: number) {}
}

export class RandomCluster {
  readonly counts = {
    elections: 0,
    changes: 0,
    crashes: 0,
    transfers: 0,
    confirmed: 0,
    refused: 0,
    leases: 0,
    /** Steps in which an idle leader rested. */
    rests: 0,
    /** Steps with faults in which a leader had no ticks at all. */
    idle: 0,
  };
  private readonly random: SeededRandom;
  private readonly machines: Machine[] = [];
  private nowMs = 0;
  private wire: { batch: PeerBatch; dueMs: number }[] = [];
  private cuts = new Set<string>();
  private calm = false;
  /** Nobody proposes anything until this time, so the group may rest. */
  private quietUntilMs = 0;
  /** The committed entries by index. */
  private readonly log: string[] = [];
  private readonly leaders = new Map<number, number>();

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
    for (let id = 1; id <= NODES; id++) this.machines.push(new Machine(id));
    for (const machine of this.machines) this.start(machine);
  }

  get committed(): number {
    return this.log.length - 1;
  }

  /** Lets `ms` of simulated time pass, with random faults. */
  run(ms: number): void {
    for (const endMs = this.nowMs + ms; this.nowMs < endMs;) this.step();
  }

  /** Lets the nodes become idle, and often cuts the leader off then. The clocks keep their speeds. */
  lull(): void {
    this.endFaults();
    this.quietUntilMs = this.nowMs + LULL_MS + this.random.below(2000);
    this.run(LULL_MS);
    this.calm = false;
    if (this.random.chance(0.5)) this.leaderIsCutOff();
  }

  private endFaults(): void {
    this.calm = true;
    this.cuts.clear();
    for (const machine of this.machines) {
      if (machine.node === undefined) this.start(machine);
      machine.stoppedUntilMs = 0;
      machine.offsetMs = 0;
    }
  }

  /**
   * Ends all faults. The group must then commit an entry on all voters. Returns a description if it does not, else
   * undefined.
   */
  recover(): string | undefined {
    this.endFaults();
    for (const machine of this.machines) machine.rate = 1;
    let proposed = 0;
    for (const endMs = this.nowMs + CALM_MS; this.nowMs < endMs;) {
      this.step();
      const leader = this.machines.find(({ node }) => node?.group.status.leading === true)?.node;
      if (leader === undefined) continue;
      if (leader.group.configuration.votersOutgoing.length > 0) leader.group.proposeConfChange(LEAVE);
      if (proposed === 0) proposed = leader.propose();
      const { voters } = leader.group.configuration;
      const arrived = voters.every(
        (id) => (this.machines[id - 1]!.node?.group.status.appliedIndex ?? 0) >= proposed,
      );
      if (proposed > 0 && arrived && leader.group.hasLease) return undefined;
    }
    return "nothing is committed on all voters, although nothing is wrong any more";
  }

  private step(): void {
    const { random } = this;
    const passedMs = random.between(1, 8);
    this.nowMs += passedMs;
    for (const machine of this.machines) {
      const { node } = machine;
      if (node === undefined) continue;
      node.clock.monotonic += passedMs * machine.rate;
      node.clock.wall = EPOCH_MS + this.nowMs + machine.offsetMs;
      machine.unspentMs += passedMs * machine.rate;
    }
    if (!this.calm) this.disturb();
    const due = this.wire.filter(({ dueMs }) => dueMs <= this.nowMs);
    this.wire = this.wire.filter(({ dueMs }) => dueMs > this.nowMs);
    for (const { batch } of due) this.arrive(batch);
    for (const machine of random.shuffle([...this.machines])) this.work(machine);
    this.check();
  }

  private work(machine: Machine): void {
    const { node } = machine;
    const { random } = this;
    if (node === undefined || machine.stoppedUntilMs > this.nowMs) return;
    node.scheduler.pass(machine.unspentMs);
    machine.unspentMs = 0;
    if (!this.calm && random.chance(0.1)) return;
    const isQuiet = this.nowMs < this.quietUntilMs;
    if (node.group.status.leading && !isQuiet && random.chance(0.2)) node.propose();
    node.scheduler.endTurn();
    const { storage } = node;
    for (let steps = this.calm ? 100 : random.below(8); steps > 0; steps--) {
      if (storage.pendingLog) storage.stepLog();
      if (storage.pendingSync && random.chance(0.7)) storage.syncLog();
      if (storage.pendingApply && random.chance(0.7)) storage.stepApply();
      if (random.chance(0.02)) storage.flush();
      if (storage.pendingFlush && random.chance(0.3)) storage.stepFlush();
      while (storage.deliver());
    }
    node.scheduler.endTurn();
  }

  private disturb(): void {
    const { random } = this;
    for (const { id, node } of this.machines) {
      // This request to campaign may be the last message that anyone gets from the old leader.
      if (node?.group["leadership"]["handover"]?.stage === "asked" && random.chance(0.1)) this.isolate(id);
    }
    const machine = random.pick(this.machines);
    const dice = random.below(10_000);
    if (dice < 30) this.crash(machine);
    else if (dice < 90) {
      this.crash(machine);
      this.start(machine);
    } else if (dice < 300) {
      if (machine.node === undefined) this.start(machine);
    } else if (dice < 340) machine.stoppedUntilMs = this.nowMs + random.between(50, 2000);
    else if (dice < 400) machine.rate = random.pick([0.97, 0.99, 1, 1.01, 1.03]);
    else if (dice < 410) machine.offsetMs = random.pick([-700, -200, 0, 0, 200, 700]);
    else if (dice < 440) this.isolate(machine.id);
    else if (dice < 450) this.cuts.add(`${machine.id}-${random.between(1, NODES)}`);
    else if (dice < 480) this.leaderIsCutOff();
    else if (dice < 600) this.cuts.clear();
    else if (dice < 670) this.transfer(machine);
    else if (dice < 800) this.change(machine);
    else if (dice < 1200) this.confirm(machine);
    else if (dice < 1215) this.quietUntilMs = this.nowMs + random.between(500, 4000);
  }

  private isolate(id: number): void {
    for (let other = 1; other <= NODES; other++) this.cuts.add(`${id}-${other}`).add(`${other}-${id}`);
  }

  /** Cuts off the leader. Batches that are already on their way still arrive. */
  private leaderIsCutOff(): void {
    for (const { id, node } of this.machines) if (node?.group.status.leading === true) this.isolate(id);
  }

  private start(machine: Machine): void {
    const node = new HostNode(machine.disk, {
      nodeId: machine.id,
      voters: FIRST_VOTERS,
      transport: { send: (batch) => this.send(batch) },
    });
    node.clock.monotonic = this.random.between(1, 100_000);
    const polls = new Polls(node.clock, (delayMs, run) => node.scheduler.after(delayMs, run), 600);
    const poll = (): void => void polls.add(poll, 200, 200);
    node.scheduler.polls = polls;
    poll();
    machine.node = node;
    machine.unspentMs = 0;
    machine.checked = 0;
    node.host.start();
  }

  private crash(machine: Machine): void {
    const { node } = machine;
    if (node === undefined) return;
    this.counts.crashes++;
    node.host.stop();
    node.storage.crash(this.random, { kind: this.random.pick(["kill", "powerLoss"]) });
    machine.node = undefined;
  }

  private send(batch: PeerBatch): void {
    const { random } = this;
    if (this.cuts.has(`${batch.from}-${batch.to}`)) return;
    if (!this.calm && random.chance(0.03)) return;
    const delayMs = (): number =>
      this.calm || random.chance(0.8) ? random.between(0, 5) : random.between(0, 700);
    this.wire.push({ batch, dueMs: this.nowMs + delayMs() });
    if (!this.calm && random.chance(0.03))
      this.wire.push({ batch: copyOf(batch), dueMs: this.nowMs + delayMs() });
  }

  private arrive(batch: PeerBatch): void {
    const machine = this.machines[batch.to - 1]!;
    if (machine.node === undefined) return;
    // A stopped process reads its batches when it continues.
    if (machine.stoppedUntilMs > this.nowMs) this.wire.push({ batch, dueMs: machine.stoppedUntilMs });
    else machine.node.host.receive(batch);
  }

  private transfer({ node }: Machine): void {
    if (node?.group.transferLeadership(this.random.between(1, NODES)) !== true) return;
    this.counts.transfers++;
  }

  private change({ node }: Machine): void {
    const { random } = this;
    if (node === undefined || !node.group.status.leading) return;
    if (random.chance(0.3)) {
      node.group.proposeConfChange(LEAVE);
      return;
    }
    const { addNode, addLearnerNode, removeNode } = ConfChangeType;
    const changes: ConfChangeSingle[] = Array.from({ length: random.pick([1, 1, 1, 2]) }, () => ({
      type: random.pick([addNode, addNode, addNode, addLearnerNode, removeNode]),
      nodeId: random.between(1, NODES),
    }));
    const { auto, jointImplicit, jointExplicit } = ConfChangeTransition;
    const transition = random.pick([auto, auto, auto, jointImplicit, jointExplicit]);
    const outcome = node.group.proposeConfChange({ transition, changes, context: null });
    if (outcome === "proposed") this.counts.changes++;
  }

  private confirm({ node }: Machine): void {
    if (node === undefined || !node.group.status.leading) return;
    const atLeast = this.committed;
    node.group.confirmLeadership((confirmed) => {
      this.counts[confirmed ? "confirmed" : "refused"]++;
      const { commitIndex } = node.group.status;
      if (confirmed && commitIndex < atLeast) {
        throw new Error(`a read confirmed at ${commitIndex} was asked when ${atLeast} was committed`);
      }
    });
  }

  private check(): void {
    let leaseTerm = 0;
    for (const machine of this.machines) {
      const { node } = machine;
      if (node === undefined) continue;
      const { status, hasLease } = node.group;
      if (status.leading) this.checkLeader(machine.id, status.term);
      if (status.leading && node.host["ticking"].size === 0) this.counts.rests++;
      if (status.leading && !this.calm && node.scheduler.polls!.isIdle) this.counts.idle++;
      if (status.leading && hasLease) {
        this.counts.leases++;
        leaseTerm = leaseTerm === 0 ? status.term : Math.min(leaseTerm, status.term);
      }
      // Followers may commit an entry before their leader has written it.
      this.checkLog(machine, node, Math.min(status.commitIndex, node.storage.readLogState(GROUP).lastIndex));
    }
    if (leaseTerm === 0) return;
    for (const { id, node } of this.machines) {
      const status = node?.group.status;
      if (status?.leading === true && status.term > leaseTerm) {
        throw new Error(
          `node ${id} leads term ${status.term} while the leader of term ${leaseTerm} has a lease`,
        );
      }
    }
  }

  private checkLeader(id: number, term: number): void {
    const known = this.leaders.get(term);
    if (known === undefined) this.counts.elections++;
    else if (known !== id) throw new Error(`nodes ${known} and ${id} both lead term ${term}`);
    this.leaders.set(term, id);
  }

  private checkLog(machine: Machine, node: HostNode, commitIndex: number): void {
    if (machine.checked >= commitIndex) return;
    // Followers may commit an entry before their leader has written it. It is checked later.
    const last = Math.min(commitIndex, node.storage.readLogState(GROUP).lastIndex);
    for (const entry of node.storage.readEntries(GROUP, machine.checked + 1, last + 1, 1 << 30)) {
      const text = `${entry.term} ${entry.type} ${Buffer.from(entry.payload).toString("hex")}`;
      this.log[entry.index] ??= text;
      const known = this.log[entry.index];
      if (known !== text) throw new Error(`two entries were committed at ${entry.index}: ${known}, ${text}`);
      machine.checked = entry.index;
    }
  }
}

const LEAVE = { transition: ConfChangeTransition.auto, changes: [], context: null };

function copyOf(batch: PeerBatch): PeerBatch {
  const messages = batch.messages.map(({ group, message }) => ({
    group,
    message: Object.assign(new Message(message.type, message.to), message),
  }));
  return { ...batch, messages };
}
