// The one-node simulator: one node, a few clients, simulated time, and a seed that decides what happens next.
//
// Each step does one thing that could happen at that moment: bytes arrive, a turn ends, the log thread writes or syncs,
// entries are applied, a load answers, time passes, a timer runs, or a fault strikes. The process may die between any
// two steps.
//
// At the end the faults stop. Everything must come to rest, and then the whole run is checked. A seed replays exactly.
import { assert } from "../../src/base/primitives/index";
import type { SeededRandom } from "../../src/base/primitives/index";
import { Clients, SimClient } from "./workload/clients";
import { CommittedLog } from "./checks/committed-log";
import { firstContradiction } from "./checks/contradiction";
import { Faults } from "./faults";
import { allRows, rowsDifference, stateDifference, stateOfRows } from "./checks/final-checks";
import type { Operation } from "./checks/history";
import { checkLinearizability } from "./checks/linearizability";
import { liftEffectsLimit, randomLimits } from "./node-limits";
import { GROUP, SimNode } from "./sim-node";
import type { Sabotage, SimProcess } from "./sim-node";
import { WorldTime } from "./sim-time";
import { failureOf } from "./simulation-failure";
import { pickWeighted } from "./swarm";
import type { Figures, Swarm, Weighted } from "./swarm";
import { Trace } from "./trace";
import { ALL_KEYS, DATABASES } from "./workload/workload";

/** Steps with clients and faults, before the run comes to rest. */
const MAIN_STEPS = 1500;
/** Everything must come to rest within this many steps after the last fault. */
const CALM_STEPS = 60_000;
const LONGER_THAN_ANY_TIME_TO_LIVE_MS = 20_000;
const AMBUSHED = ["a long write lets others write", "a long read has its view"];

type Action = Weighted<() => unknown>;

/** How fast each part of the node proceeds in this run, as a weight. */
interface Pace {
  readonly turn: number;
  readonly deliver: number;
  readonly logWrite: number;
  readonly logSync: number;
  readonly apply: number;
  readonly load: number;
  readonly time: number;
}

export class NodeWorld {
  private readonly seed: number;
  private readonly random: SeededRandom;
  private readonly time = new WorldTime();
  readonly trace = new Trace();
  private readonly committed = new CommittedLog(GROUP);
  private readonly node: SimNode;
  private readonly clients: Clients;
  private readonly faults: Faults;
  /** The chance of a fault in each step. */
  private readonly faultChance: number;
  private readonly pace: Pace;
  /** The step at which an ambush strikes, soon after the product has reached a mark. */
  private ambushStep = 0;
  /** There are no more faults and no new commands. */
  private calm = false;

  constructor(swarm: Swarm, sabotage: Sabotage = {}) {
    this.seed = swarm.seed;
    this.random = swarm.random("steps");
    const { random, trace } = this;
    this.faultChance = random.pick([0, 0.002, 0.005, 0.01]);
    this.pace = {
      turn: random.pick([4, 14]),
      deliver: random.pick([3, 12]),
      logWrite: random.pick([2, 8]),
      logSync: random.pick([1, 4, 8]),
      apply: random.pick([1, 6, 6]),
      load: random.pick([2, 10]),
      time: random.pick([1, 4]),
    };
    this.node = new SimNode(1, {
      time: this.time,
      random: swarm.random("node"),
      limits: randomLimits(swarm.random("limits")),
      sabotage,
      committed: this.committed,
      leading: (epoch, term) => this.leading(epoch, term),
      following: () => this.following(),
      swept: (process, logical, userKey, nowMs, order) =>
        this.clients.swept(process, logical, userKey, nowMs, order),
    });
    this.clients = new Clients(swarm, trace, () => this.node);
    this.faults = new Faults(swarm, trace, this.node, this.clients);
    const ambushed = swarm.has("ambushes") && random.pick(AMBUSHED);
    swarm.onMark = (mark) => {
      if (mark === ambushed && random.chance(0.4)) this.ambushStep = trace.step + random.pick([1, 1, 3, 8]);
    };
  }

  async run(): Promise<Figures> {
    try {
      this.node.start();
      for (let i = 0; i < MAIN_STEPS; i++) {
        this.takeStep();
        if (this.node.process?.isStarting === true) await this.node.process.goOnStarting();
      }
      await this.comeToRest();
      await this.readEverything();
      await this.sweepEverything();
      await this.judge();
    } catch (error) {
      throw failureOf(this.seed, { trace: this.trace, history: this.clients }, error);
    }
    const { operations } = this.clients;
    const count = (test: (operation: Operation) => boolean): number => operations.filter(test).length;
    const ran = operations.filter(({ transaction, reply }) => transaction !== undefined && isRun(reply));
    return {
      steps: this.trace.step,
      acknowledged: count(({ reply }) => reply !== undefined),
      unknown: count(({ process, reply, excluded }) => process > 0 && reply === undefined && !excluded),
      transactions: ran.length,
      "transactions after a WATCH": ran.filter(({ watchSet }) => watchSet !== undefined).length,
      "transactions given up": count(
        ({ transaction, reply }) => transaction !== undefined && reply === "nil",
      ),
      "long writes": count(({ isUnderWay }) => isUnderWay === true),
      ...this.faults.strikes.counts,
    };
  }

  // ── Steps ─────────────────────────────────────────────────────────────────────────────────────────────────────────

  private takeStep(): void {
    const { trace, node } = this;
    trace.step++;
    const { process } = node;
    if (process === undefined || !process.evaluator.available) this.clients.lastUnavailableStep = trace.step;
    const runs = process !== undefined && process.failure === undefined;
    for (const { places } of process?.evaluator.watches["all"] ?? [])
      assert(places.size > 0, "a watcher that has ended watches nothing");
    // A long write is open to faults for only a few steps.
    const usual = this.faultChance * (process?.evaluator.busy === true ? 4 : 1);
    const chance = trace.step === this.ambushStep ? 1 : usual;
    if (!this.calm && runs && this.random.chance(chance)) return this.faults.strike(process);
    pickWeighted(this.random, this.actions())!();
  }

  private actions(): Action[] {
    const { pace, clients } = this;
    const actions: Action[] = [[pace.time, () => this.passTime()]];
    const { process } = this.node;
    if (process === undefined) actions.push([6, () => this.start()]);
    else this.processActions(process, actions);
    // A real process waits for slow clients. Meanwhile none of its work may call the storage.
    if (process?.failure !== undefined) actions.push([2, () => this.exit()]);
    for (const client of clients.all) this.clientActions(client, actions);
    for (const { link } of clients.dead) actions.push([3, () => clients.readDead(link)]);
    if (process !== undefined) {
      for (const link of process.links) {
        if (link.isClosed) continue;
        if (link.hasOutput) actions.push([6, () => clients.take(process, link)]);
        else if (link.ended) actions.push([6, () => clients.seeEnd(process, link)]);
      }
    }
    return actions;
  }

  private passTime(): void {
    this.time.nowMs += this.random.between(1, 30);
  }

  private processActions({ storage, scheduler, links }: SimProcess, actions: Action[]): void {
    const { pace, random } = this;
    if (scheduler.hasTurn) actions.push([pace.turn, () => scheduler.endTurn()]);
    if (scheduler.hasDueTimer) actions.push([8, () => scheduler.runTimer()]);
    if (storage.pendingDelivery) actions.push([pace.deliver, () => storage.deliver()]);
    if (storage.pendingLog) actions.push([pace.logWrite, () => storage.stepLog()]);
    if (storage.pendingSync) actions.push([pace.logSync, () => storage.syncLog()]);
    if (storage.pendingApply) actions.push([pace.apply, () => storage.stepApply()]);
    if (storage.pendingLoad) actions.push([pace.load, () => storage.stepLoad()]);
    if (storage.pendingFlush || random.chance(0.05)) actions.push([2, () => storage.stepFlush()]);
    for (const link of links) {
      if (link.isClosed || !link.hasInput) continue;
      // Bytes that were on their way when the server paused the connection may still arrive.
      const weight = !link.paused ? 6 : random.chance(0.05) ? 1 : 0;
      if (weight > 0) actions.push([weight, () => link.deliverChunk(random)]);
    }
  }

  private clientActions(client: SimClient, actions: Action[]): void {
    const { process } = this.node;
    const { link } = client;
    // While the node refuses commands, clients return less often. Those that watch keys wait longest, because they have
    // most to lose.
    const refused = process === undefined || !process.evaluator.available;
    const patience = client.transactions?.isWatching === true ? 0.998 : 0.9;
    if (this.calm || (refused && this.random.chance(patience))) return;
    if (link === undefined) {
      if (process === undefined || process.failure !== undefined) return;
      actions.push([4, () => this.clients.connect(client, process)]);
    } else if (this.clients.mayInvoke(client)) {
      actions.push([3, () => this.clients.sendBurst(client)]);
    }
  }

  private start(): void {
    this.node.disk.failing.clear();
    if (!this.calm && this.faultChance > 0 && this.random.chance(0.3)) this.faults.jumpClock();
    this.trace.note("starts");
    this.node.start();
  }

  /** The process has reported that it cannot continue. */
  private exit(): void {
    assert(
      this.node.process?.evaluator.available === false,
      "a node whose disk has failed evaluates nothing",
    );
    this.faults.crash(this.random.pick(["kill", "powerLoss"]));
  }

  private leading(epoch: number, term: number): void {
    this.trace.note(`leads in term ${term}, period ${epoch}`);
    this.clients.decideAll();
  }

  private following(): void {
    this.trace.note("leadership lost");
    this.clients.lastUnavailableStep = this.trace.step;
    this.clients.lastLossStep = this.clients.lastUnavailableStep;
  }

  // ── The end ───────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Ends all faults. Every command must then be answered, and everything must come to rest. */
  private async comeToRest(): Promise<void> {
    this.calm = true;
    this.node.disk.failing.clear();
    this.trace.note("calm");
    await this.runUntil("every command is answered", () => this.clients.allAnswered && this.isIdle());
    // All batches are applied, so the commands of disconnected clients have either happened or never will.
    this.clients.decideAll();
  }

  private isIdle(): boolean {
    const { process } = this.node;
    if (process === undefined || process.failure !== undefined || !process.evaluator.available) return false;
    const { storage, scheduler, evaluator } = process;
    return (
      !storage.pending && !scheduler.hasTurn && !evaluator.busy && evaluator.backpressure.inFlightBytes === 0
    );
  }

  private async runUntil(what: string, reached: () => boolean): Promise<void> {
    for (let i = 0; i < CALM_STEPS; i++) {
      if (reached()) return;
      this.takeStep();
      if (this.node.process?.isStarting === true) await this.node.process.goOnStarting();
    }
    throw new Error(`the run never reached this state: ${what}`);
  }

  private get process(): SimProcess {
    const { process } = this.node;
    assert(process !== undefined, "the node runs at the end");
    return process;
  }

  /** A last client reads all keys of all databases. */
  private async readEverything(): Promise<void> {
    for (const database of DATABASES) {
      const link = this.clients.connect(new SimClient(), this.process, database);
      this.clients.send(link, { words: ["KEYS", "*"] });
      for (const key of ALL_KEYS) {
        this.clients.send(link, { words: ["GET", key] });
        this.clients.send(link, { words: ["HGETALL", key] });
      }
      await this.runUntil("the last reads are answered", () => link.outstanding === 0 && this.isIdle());
    }
  }

  private async sweepEverything(): Promise<void> {
    // All times to live have passed by now, so that nothing expires after the sweeper's last look.
    this.time.nowMs += LONGER_THAN_ANY_TIME_TO_LIVE_MS;
    liftEffectsLimit(this.process.evaluator);
    await this.runUntil(
      "the sweeper finds nothing more to delete",
      () => this.isIdle() && this.process.sweeper.isResting,
    );
    this.clients.decideAll();
  }

  private async judge(): Promise<void> {
    const { process } = this;
    for (const link of process.links) if (!link.isClosed) link.disconnect();
    const { watches } = process.evaluator;
    assert(
      watches.isEmpty && watches.watcherCount === 0,
      "nothing is watched for clients that have disconnected",
    );
    assert(process.pool.lentBytes === 0, "every output block is back in its pool");
    assert(process.storage.statistics()["pinnedSnapshots"] === 0, "every pinned view was released");

    const verdict = checkLinearizability(this.clients.operations);
    if (!verdict.ok) {
      const { step, text } = firstContradiction(this.clients.operations);
      this.trace.step = step;
      throw new Error(`the history is not linearizable: ${text}. The search says: ${verdict.reason}`);
    }
    const nowMs = process.evaluator.hlc.nowMs();
    const rows = allRows(process.storage, GROUP);
    const differs = stateDifference(stateOfRows(rows, nowMs), verdict.state, nowMs);
    if (differs !== undefined) throw new Error(differs);
    this.compareWithLog(process, "at the end");

    // After a power loss, the same rows must come back from disk.
    this.faults.crash("powerLoss");
    this.start();
    await this.runUntil("the node leads again", () => this.isIdle());
    this.compareWithLog(this.process, "after a power loss");
  }

  /** Applies everything that was ever committed to an empty disk. The result must equal the node's rows. */
  private compareWithLog({ storage }: SimProcess, when: string): void {
    const { index } = storage.readApplied(GROUP);
    assert(index === this.committed.lastIndex, "every committed entry is applied");
    const differs = rowsDifference(allRows(storage, GROUP), allRows(this.committed.replay(index), GROUP));
    if (differs !== undefined)
      throw new Error(`${when}, replaying the log gives other rows than the node has: ${differs}`);
  }
}

function isRun(reply: string | undefined): boolean {
  return reply?.startsWith("{") === true;
}
