// One node of the simulation: a disk that stays, a clock that may jump, and one process after another on them.
//
// A process consists of the production parts (Raft host and core, evaluator, sweeper, Redis adapter) over the in-memory
// twin of storage. It does nothing by itself: the world decides when a turn ends or a thread advances. Hooks note when
// each command was evaluated and which entries were committed.
import { BasaltError, SeededRandom, assert } from "../../src/base/index";
import { Evaluator, Sweeper } from "../../src/kv/index";
import { NodeHost } from "../../src/raft/host/index";
import type { RaftGroup } from "../../src/raft/host/index";
import type { Message } from "../../src/raft/core/index";
import { CommandTable, RedisServer, settingsWith } from "../../src/adapters/redis/index";
import type { Connection } from "../../src/adapters/redis/connection/connection";
import { ALL_COMMANDS } from "../../src/adapters/redis/commands/index";
import { OutputBlockPool } from "../../src/resp/index";
import { MemoryDisk, MemoryStorage } from "../../src/storage/memory/index";
import type { CommittedLog } from "./checks/committed-log";
import { EvaluationNotes } from "./checks/evaluation-notes";
import type { Operation, Order } from "./checks/history";
import { evaluatorLimits } from "./node-limits";
import type { NodeLimits } from "./node-limits";
import { noteCommits, noteSweeps } from "./checks/process-notes";
import { Proposals } from "./checks/proposals";
import type { Proposal } from "./checks/proposals";
import { SimClock, SimScheduler, WorkingClock } from "./sim-time";
import type { WorldTime } from "./sim-time";
import { DATABASES } from "./workload/workload";
import { SimLink } from "./sim-link";
import { STAGED_HASH } from "./workload/staged-hash";

export const GROUP = 1;

/** Greater than any sequence that an evaluator reaches. */
const BEHIND_ALL_BATCHES = 2 ** 40;

/** A bug put in on purpose: the changes that it makes to a process at its start. */
export interface Sabotage {
  readonly fsync?: "never";
  readonly storage?: (storage: MemoryStorage) => void;
  readonly evaluator?: (evaluator: Evaluator) => void;
  readonly sweeper?: (sweeper: Sweeper, evaluator: Evaluator) => void;
}

export interface NodeSurroundings {
  readonly time: WorldTime;
  readonly random: SeededRandom;
  readonly limits: NodeLimits;
  readonly sabotage: Sabotage;
  readonly committed: CommittedLog;
  readonly send: (message: Message) => void;
  /** A process has begun to lead. The fate of everything proposed before is settled. */
  readonly leading: (epoch: number, term: number) => void;
  readonly following: () => void;
  /** The sweeper has judged a key. If the key had expired, it is deleted. */
  readonly swept: (
    process: SimProcess,
    logical: number,
    userKey: string,
    nowMs: number,
    order: Order,
  ) => void;
}

export class SimProcess {
  readonly scheduler: SimScheduler;
  readonly storage: MemoryStorage;
  readonly host: NodeHost;
  readonly group: RaftGroup;
  readonly evaluator: Evaluator;
  readonly sweeper: Sweeper;
  readonly server: RedisServer;
  readonly pool = new OutputBlockPool();
  readonly links: SimLink[] = [];
  /** Set when the host reports that the node cannot continue. */
  failure: Error | undefined;
  /** Counts this node's periods of leadership across all its processes. */
  epoch: number;
  private readonly notes: EvaluationNotes;
  private readonly proposals = new Proposals();

  constructor(
    node: SimNode,
    private readonly surroundings: NodeSurroundings,
  ) {
    const { time, random, limits, sabotage, committed } = surroundings;
    const { clock, disk, nodeId } = node;
    this.epoch = node.epoch;
    this.scheduler = new SimScheduler(time);
    const memory = random.fork();
    this.storage = new MemoryStorage(disk, {
      nodeId,
      driver: {
        random: random.fork(),
        isInMemory: () => memory.chance(limits.inMemory),
        mayWriteInPlace: () => memory.chance(0.8),
      },
      ...(sabotage.fsync !== undefined && { fsync: sabotage.fsync }),
    });
    noteCommits(this.storage, GROUP, (entry) => committed.record(entry));
    sabotage.storage?.(this.storage);
    this.host = new NodeHost({
      nodeId,
      storage: this.storage,
      scheduler: this.scheduler,
      clock,
      random: random.fork(),
      transport: {
        send: ({ messages }) => {
          for (const { message } of messages) surroundings.send(message);
        },
      },
      failed: (error) => (this.failure = error),
      compaction: { keepEntries: limits.keepEntries },
      maxLogBytes: limits.maxLogBytes,
    });
    this.group = this.host.openGroup(GROUP, [nodeId]);
    const { group } = this;
    const handle = {
      id: GROUP,
      get leader(): number {
        return group.leader;
      },
      get hasLease(): boolean {
        return group.hasLease;
      },
      get logIsBusy(): boolean {
        return group.logIsBusy;
      },
      awaitLogSync: () => group.awaitLogSync(),
      confirmLeadership: (done: (confirmed: boolean) => void): void => group.confirmLeadership(done),
      propose: (payload: Buffer, term: number, isAwaited?: boolean): number => {
        const waits = isAwaited === true || memory.chance(limits.awaited);
        const index = this.group.propose(payload, term, waits);
        const { sequence } = this.evaluator["overlay"].open;
        this.proposals.note(this.epoch, sequence, index === 0 ? undefined : { index, term });
        return index;
      },
    };
    this.evaluator = new Evaluator(handle, {
      storage: this.storage,
      clock: new WorkingClock(clock, time, random.fork(), limits.slowSteps),
      scheduler: this.scheduler,
      ...evaluatorLimits(limits),
    });
    this.notes = new EvaluationNotes(this, this.evaluator, random.fork());
    this.noteLosses();
    sabotage.evaluator?.(this.evaluator);
    this.evaluator.onLeading = (term) => {
      this.epoch = ++node.epoch;
      surroundings.leading(this.epoch, term);
    };
    this.group.listen(this.evaluator);
    this.sweeper = new Sweeper(this.evaluator, {
      storage: this.storage,
      scheduler: this.scheduler,
      group: GROUP,
      rowsPerSecond: limits.sweptRowsPerSecond,
    });
    this.server = new RedisServer({
      evaluator: this.evaluator,
      storage: this.storage,
      clock,
      scheduler: this.scheduler,
      random: new SeededRandom(nodeId),
      pool: this.pool,
      table: new CommandTable([...ALL_COMMANDS, STAGED_HASH].map((spec) => this.notes.observed(spec))),
      settings: settingsWith({ maxClients: 1000, outputLimitBytes: limits.outputLimitBytes }),
      version: "0.0.0",
      nodeId,
      dataDirectory: "/data",
      shutdown: () => undefined,
    });
    // Clients see that a key has gone when the sweeper deletes it, so the deletion belongs in the history.
    noteSweeps(this.sweeper, this.evaluator, (database, userKey) => {
      this.expiredAhead(database, userKey, this.evaluator.session.nowMs, this.notes.openOrder);
    });
    sabotage.sweeper?.(this.sweeper, this.evaluator);
    this.host.start();
    this.sweeper.start();
  }

  get longExecs(): number {
    return this.surroundings.limits.longExecs;
  }

  operationOf({ socket }: Connection): Operation {
    assert(socket instanceof SimLink, "the simulation's clients use its links");
    return socket.running;
  }

  connect(process: number, database: number, kernelTakesAll: boolean): SimLink {
    const link = new SimLink(process, database, this.server, this.pool, kernelTakesAll);
    this.links.push(link);
    return link;
  }

  /** Whether the batch that was proposed at this position is in the log for good. */
  survived(order: Order): boolean {
    return this.proposals.survived(order, this.surroundings.committed);
  }

  /** The position of a write by another leader: after everything that this leader had committed. */
  foreignOrder(proposal: Proposal): Order {
    const { epoch } = this;
    const sequence = BEHIND_ALL_BATCHES + proposal.term;
    this.proposals.note(epoch, sequence, proposal);
    return { group: GROUP, epoch, sequence, committed: true, count: 0, wrote: true, survived: false };
  }

  expiredAhead(database: number, userKey: string, nowMs: number, order: Order): void {
    const databases = this.evaluator.databases;
    const logical = DATABASES.find((number) => databases.physical(number, undefined) === database);
    if (logical !== undefined) this.surroundings.swept(this, logical, userKey, nowMs, order);
  }

  private noteLosses(): void {
    const { evaluator } = this;
    // A refused proposal can also end leadership, before the group reports it.
    const following = evaluator.following.bind(evaluator);
    evaluator.following = (): void => {
      if (evaluator["leads"]) this.surroundings.following();
      following();
    };
  }

  /** The last batch that storage has applied. */
  get appliedSequence(): number {
    return this.proposals.lastWithin(this.epoch, this.storage.readApplied(GROUP).index);
  }
}

export class SimNode {
  readonly disk = new MemoryDisk();
  readonly clock: SimClock;
  epoch = 0;
  process: SimProcess | undefined;

  constructor(
    readonly nodeId: number,
    private readonly surroundings: NodeSurroundings,
  ) {
    this.clock = new SimClock(surroundings.time);
  }

  get limits(): NodeLimits {
    return this.surroundings.limits;
  }

  start(): SimProcess {
    assert(this.process === undefined, "a node runs one process at a time");
    this.process = new SimProcess(this, this.surroundings);
    return this.process;
  }

  /** The process, or the whole machine, stops between two steps. */
  crash(kind: "kill" | "powerLoss"): void {
    const { process } = this;
    assert(process !== undefined, "only a running process crashes");
    process.scheduler.die();
    process.storage.crash(this.surroundings.random, { kind });
    for (const link of process.links) if (!link.isClosed) link.serverDied();
    this.process = undefined;
  }

  /** A clean stop, as after SIGTERM. Submitted work is finished and flushed. */
  stop(): void {
    const { process } = this;
    assert(process !== undefined, "only a running process stops");
    process.sweeper.stop();
    process.host.stop();
    process.scheduler.die();
    // A real process would report a failing disk by its exit code, so that is no error here. Corruption always is.
    process.storage.close().catch(() => undefined);
    const untold = process.storage["untold"];
    if (untold instanceof BasaltError && untold.code === "CORRUPT_PAYLOAD") throw untold;
    for (const link of process.links) if (!link.isClosed) link.serverDied();
    this.process = undefined;
  }
}
