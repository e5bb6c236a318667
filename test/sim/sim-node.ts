// One node of the simulation: a disk that stays, a clock that may jump, and one process after another on them.
//
// A process is the production node (src/server/assembly), without a network, over the in-memory twin of storage.
// It does nothing by itself: the world decides when a turn ends or a thread advances. Hooks note when
// each command was evaluated and which entries were committed.
import { BasaltError, HIGHEST_LEVEL, assert } from "../../src/base/primitives/index";
import type { SeededRandom } from "../../src/base/primitives/index";
import type { ClientLoop } from "../../src/protocols/redis/path/client-loop";
import type { RedisServer } from "../../src/protocols/redis/index";
import { NodeLevel } from "../../src/cluster/control/index";
import type { OpenGroup } from "../../src/cluster/control/index";
import type { Evaluator, Sweeper } from "../../src/database/kv/index";
import { assembleNode } from "../../src/server/assembly/index";
import type { NodeDisk } from "../../src/server/assembly/index";
import type { FullNode } from "../../src/server/protocol-wiring/index";
import { allProtocols } from "../../src/server/protocol-wiring/index";
import type { RaftGroup } from "../../src/raft/host/index";
import { OutputBlockPool } from "../../src/formats/resp/index";
import { serverConfigWith } from "../support/server-config";
import type { CommittedLog } from "./checks/committed-log";
import { EvaluationNotes } from "./checks/evaluation-notes";
import type { Operation, Order } from "./checks/history";
import { around } from "./hooks";
import { SILENT, SIMULATED_PROCESS, configuredLimits, evaluatorLimits } from "./node-limits";
import type { NodeLimits } from "./node-limits";
import { logicalDatabase, noteCommits, noteLeading, noteLosses, noteSweeps } from "./checks/process-notes";
import { Proposals } from "./checks/proposals";
import type { Proposal } from "./checks/proposals";
import { WorkClock } from "./cluster/nodes/work-clock";
import { SimClock, SimScheduler, promisesSettled } from "./sim-time";
import type { WorldTime } from "./sim-time";
import { MemoryDisk } from "./storage/memory-disk";
import { MemoryStorage } from "./storage/memory-storage";
import { SimLink } from "./sim-link";
import { STAGED_HASH } from "./workload/staged-hash";

export const GROUP = 1;

/** Greater than any sequence that an evaluator reaches. */
const BEHIND_ALL_BATCHES = 2 ** 40;

export type EvaluatorSabotage = (evaluator: Evaluator, sweeper: Sweeper) => void;

/** A bug put in on purpose: the changes that it makes to a process at its start. */
export interface Sabotage {
  readonly fsync?: "never";
  readonly storage?: (storage: MemoryStorage) => void;
  readonly evaluator?: EvaluatorSabotage;
}

export interface NodeSurroundings {
  readonly time: WorldTime;
  readonly random: SeededRandom;
  readonly limits: NodeLimits;
  readonly sabotage: Sabotage;
  readonly committed: CommittedLog;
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
  readonly assembled: FullNode;
  readonly server: RedisServer;
  /** The parts of the only group. They are set while the node is assembled. */
  group!: RaftGroup;
  evaluator!: Evaluator;
  sweeper!: Sweeper;
  private notes!: EvaluationNotes;
  readonly pool = new OutputBlockPool();
  readonly links: SimLink[] = [];
  /** The node is replaying its log. That is the only work that uses promises. */
  isStarting = true;
  private startFailure: { readonly error: unknown } | undefined;
  /** Counts this node's periods of leadership across all its processes. */
  epoch: number;
  private readonly proposals = new Proposals();

  constructor(
    private readonly node: SimNode,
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
    this.assembled = assembleNode(
      {
        config: serverConfigWith({ ...configuredLimits(limits), nodeId }),
        logger: SILENT,
        clock,
        scheduler: this.scheduler,
        random: random.fork(),
        processNumber: node.epoch,
        disk: diskOfOneNode(this.storage, nodeId),
        network: undefined,
        hotRowsBytes: limits.hotRowsBytes,
        maxInFlightBytes: limits.maxInFlightBytes,
        tuning: {
          host: { compaction: { keepEntries: limits.keepEntries }, maxLogBytes: limits.maxLogBytes },
          evaluator: (nodeTime) => ({
            ...evaluatorLimits(limits),
            clock: new WorkClock(nodeTime, random.fork(), limits.slowSteps, time),
          }),
          opened: (group) => this.watch(group, random.fork()),
        },
      },
      allProtocols({
        ...SIMULATED_PROCESS,
        pool: this.pool,
        commands: (all) => [...all, STAGED_HASH].map((spec) => this.notes.observed(spec)),
      }),
    );
    this.server = this.assembled.redis;
    this.assembled.start().then(
      () => {
        this.isStarting = false;
      },
      (error: unknown) => {
        this.startFailure = { error };
      },
    );
  }

  private watch({ raft, evaluator, sweeper }: OpenGroup, random: SeededRandom): void {
    const { surroundings } = this;
    const { limits, sabotage } = surroundings;
    this.group = raft;
    this.evaluator = evaluator;
    this.sweeper = sweeper;
    this.notes = new EvaluationNotes(this, evaluator, random.fork());
    around(raft, "propose", (propose, payload, term, isAwaited) =>
      propose(payload, term, isAwaited === true || random.chance(limits.awaited)),
    );
    this.proposals.watch(evaluator, () => this.epoch);
    noteLosses(evaluator, surroundings.following);
    noteLeading(evaluator, (term) => {
      this.epoch = ++this.node.epoch;
      surroundings.leading(this.epoch, term);
    });
    // Clients see that a key has gone when the sweeper deletes it, so the deletion belongs in the history.
    noteSweeps(sweeper, evaluator, (database, userKey) => {
      this.expiredAhead(database, userKey, evaluator.session.nowMs, this.notes.openOrder);
    });
    sabotage.evaluator?.(evaluator, sweeper);
  }

  /** Lets the start go on after promises that the last step has resolved. */
  async goOnStarting(): Promise<void> {
    await promisesSettled();
    if (this.startFailure !== undefined && this.failure === undefined) throw this.startFailure.error;
  }

  /** Set when the storage has failed. */
  get failure(): Error | undefined {
    return this.assembled.storageFailure;
  }

  get longExecs(): number {
    return this.surroundings.limits.longExecs;
  }

  operationOf({ peer: socket }: ClientLoop): Operation {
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
    const logical = logicalDatabase(this.evaluator, database);
    if (logical !== undefined) this.surroundings.swept(this, logical, userKey, nowMs, order);
  }

  /** The last batch that storage has applied. */
  get appliedSequence(): number {
    return this.proposals.lastWithin(this.epoch, this.storage.readApplied(GROUP).index);
  }
}

/** The data of a node that has always been alone. */
function diskOfOneNode(storage: MemoryStorage, nodeId: number): NodeDisk {
  const { incarnation } = storage;
  const founders = new Map([[nodeId, incarnation]]);
  const record = { clusterId: "simulated", incarnation, founders, shards: 1, isFounded: true };
  const level = new NodeLevel(storage, SILENT);
  level.begin(HIGHEST_LEVEL);
  return { storage, level, start: { kind: "member", record, isAlone: true } };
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
    process.assembled.shards.stop();
    process.scheduler.die();
    // A real process would report a failing disk by its exit code, so that is no error here. Corruption always is.
    process.storage.close().catch(() => undefined);
    const untold = process.storage["untold"];
    if (untold instanceof BasaltError && untold.code === "CORRUPT_PAYLOAD") throw untold;
    for (const link of process.links) if (!link.isClosed) link.serverDied();
    this.process = undefined;
  }
}
