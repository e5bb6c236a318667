// An evaluator over the in-memory storage, with a Raft group that a test drives by hand. The test decides when entries
// are synced, committed, applied and reported, when leadership changes, which rows are in memory, and which time it is.
// This file is shared by the tests of this folder and holds no test.
import { SeededRandom, TurnEndTasks, assert } from "../../../../src/base/primitives/index";
import type { ByteString, Clock, Scheduler, TurnPhase } from "../../../../src/base/primitives/index";
import { Evaluator, NodeMemory } from "../../../../src/database/kv/index";
import type { EvaluatorOptions } from "../../../../src/database/kv/evaluator-options";
import type { GroupHandle } from "../../../../src/raft/host/index";
import { LogBatch } from "../../../../src/storage/engine/index";
import { MemoryDisk } from "../../../sim/storage/memory-disk";
import { MemoryStorage } from "../../../sim/storage/memory-storage";

export const GROUP = 1;

export class TestClock implements Clock {
  wall = 1_700_000_000_000;
  monotonic = 0;

  wallMs(): number {
    return this.wall;
  }

  monotonicMs(): number {
    return this.monotonic;
  }
}

interface Timer {
  readonly dueMs: number;
  readonly task: () => void;
}

export class TestScheduler implements Scheduler {
  polls: Scheduler["polls"];
  private readonly tasks = new TurnEndTasks();
  private timers: Timer[] = [];
  private nowMs = 0;

  atTurnEnd(phase: TurnPhase, task: () => void): void {
    this.tasks.add(phase, task);
  }

  after(delayMs: number, task: () => void): () => void {
    const timer = { dueMs: this.nowMs + delayMs, task };
    this.timers.push(timer);
    return () => {
      this.timers = this.timers.filter((other) => other !== timer);
    };
  }

  /** No task waits for the end of the turn. */
  get isIdle(): boolean {
    return this.tasks.isEmpty;
  }

  /** Ends the turn: runs its tasks, including those that they schedule. */
  endTurn(): void {
    this.tasks.run();
  }

  /** Runs the timers that fall due within `ms`. */
  pass(ms: number): void {
    this.nowMs += ms;
    const due = this.timers.filter((timer) => timer.dueMs <= this.nowMs);
    this.timers = this.timers.filter((timer) => timer.dueMs > this.nowMs);
    for (const timer of due) timer.task();
    this.endTurn();
  }
}

/** A Raft group that appends proposals to the storage's log. Nothing is committed until the test does it. */
export class TestGroup implements GroupHandle {
  readonly id: number;
  term = 1;
  lastIndex = 0;
  readonly leader = 1;
  hasLease = true;
  logIsBusy = false;
  /** Callbacks that wait for the confirmation that this node leads. */
  readonly confirmations: ((confirmed: boolean) => void)[] = [];
  /** If set, every proposal is refused. */
  refuses = false;
  readonly payloads = new Map<number, Buffer>();
  /** Whether the last proposal was marked as awaited. */
  isAwaited: boolean | undefined;
  private readonly batch = new LogBatch();
  private readonly storage: MemoryStorage;

  constructor(storage: MemoryStorage, id: number) {
    this.storage = storage;
    this.id = id;
  }

  propose(payload: Buffer, term: number, isAwaited?: boolean): number {
    this.isAwaited = isAwaited;
    if (this.refuses || term !== this.term) return 0;
    return this.append(payload);
  }

  awaitLogSync(): void {
    // Tests call `logSynced` themselves.
  }

  confirmLeadership(done: (confirmed: boolean) => void): void {
    this.confirmations.push(done);
  }

  /** Answers every callback that waits for a confirmation. */
  confirm(confirmed: boolean): void {
    for (const done of this.confirmations.splice(0)) done(confirmed);
  }

  append(payload: Uint8Array): number {
    const index = ++this.lastIndex;
    if (payload.length > 0) this.payloads.set(index, Buffer.from(payload));
    this.batch.clear();
    this.batch.append(this.id, index, this.term, 0, payload);
    this.storage.submitLog(this.batch);
    return index;
  }

  /** Removes the entries from `index` on, as if another leader had overwritten them. */
  cut(index: number): void {
    if (index > this.lastIndex) return;
    this.batch.clear();
    this.batch.cutSuffix(this.id, index);
    this.storage.submitLog(this.batch);
    for (let gone = index; gone <= this.lastIndex; gone++) this.payloads.delete(gone);
    this.lastIndex = index - 1;
  }
}

export interface KvNodeOptions extends Partial<
  Omit<EvaluatorOptions, "memory" | "storage" | "clock" | "scheduler">
> {
  readonly hotRowsBytes?: number;
  readonly maxInFlightBytes?: number;
  readonly seed?: number;
  /** Its number, if it is not the only one. */
  readonly group?: number;
  /** The disk of an earlier node, from which this one restarts. */
  readonly disk?: MemoryDisk;
  readonly isInMemory?: (key: ByteString) => boolean;
  /** Called before the node leads for the first time. */
  readonly created?: (node: KvNode) => void;
}

export class KvNode {
  readonly clock = new TestClock();
  readonly scheduler = new TestScheduler();
  readonly disk: MemoryDisk;
  readonly storage: MemoryStorage;
  readonly group: TestGroup;
  readonly evaluator: Evaluator;
  committedIndex = 0;
  /** The last index that storage has reported as applied. */
  appliedIndex = 0;

  constructor(options: KvNodeOptions = {}) {
    const { isInMemory } = options;
    this.disk = options.disk ?? new MemoryDisk();
    this.storage = new MemoryStorage(this.disk, {
      nodeId: 1,
      driver: {
        random: new SeededRandom(options.seed ?? 1),
        ...(isInMemory && { isInMemory: (_: number, key: ByteString) => isInMemory(key) }),
      },
    });
    this.storage.listen({
      logSynced: () => undefined,
      applied: (_, index) => {
        this.appliedIndex = index;
        if (index <= this.committedIndex) this.evaluator.leadership.applied(index);
      },
      persisted: () => undefined,
      failed: (error) => {
        throw error;
      },
    });
    this.group = new TestGroup(this.storage, options.group ?? GROUP);
    if (options.disk !== undefined) {
      const log = this.storage.readLogState(this.group.id);
      this.group.lastIndex = log.lastIndex;
      this.group.term = log.hardState.term + 1;
      this.appliedIndex = this.storage.readApplied(this.group.id).index;
      this.committedIndex = this.appliedIndex;
    }
    this.evaluator = new Evaluator(this.group, {
      storage: this.storage,
      clock: this.clock,
      scheduler: this.scheduler,
      memory: new NodeMemory({
        hotRowsBytes: options.hotRowsBytes ?? 1 << 20,
        maxInFlightBytes: options.maxInFlightBytes ?? 1 << 20,
      }),
      ...(options.maxBatchBytes !== undefined && { maxBatchBytes: options.maxBatchBytes }),
      ...(options.maxEntryBytes !== undefined && { maxEntryBytes: options.maxEntryBytes }),
      ...(options.maxEffectsBytes !== undefined && { maxEffectsBytes: options.maxEffectsBytes }),
    });
    options.created?.(this);
    this.lead();
  }

  /** Begins a term as leader, after everything in the log was committed and applied. */
  lead(term = this.group.term): void {
    this.group.term = term;
    this.group.append(Buffer.alloc(0));
    this.commitAll();
    while (this.storage.pendingApply) this.storage.stepApply();
    while (this.storage.deliver());
    this.evaluator.leadership.leading(term);
  }

  endTurn(): void {
    this.scheduler.endTurn();
  }

  sync(): void {
    this.storage.stepLog();
    this.storage.syncLog();
    while (this.storage.deliver());
  }

  /** Commits all entries up to `index`, after syncing them. */
  commit(index: number): void {
    assert(index <= this.group.lastIndex, "an entry is there before it is committed");
    this.sync();
    if (index <= this.committedIndex) return;
    const entries = Array.from({ length: index - this.committedIndex }, (_, i) => {
      const at = this.committedIndex + 1 + i;
      return {
        index: at,
        term: this.evaluator.leadershipTerm,
        type: 0,
        data: this.group.payloads.get(at) ?? null,
      };
    });
    this.committedIndex = index;
    this.storage.submitApply(this.group.id, index);
    this.evaluator.leadership.entriesCommitted(entries);
    this.evaluator.leadership.committed(index);
  }

  commitAll(): void {
    this.commit(this.group.lastIndex);
  }

  /** Applies everything that is committed and, with `deliver`, reports it. */
  apply(deliver = true): void {
    while (this.storage.stepApply());
    if (deliver) while (this.storage.deliver());
  }

  /** Seals, commits, applies and reports everything. */
  settle(): void {
    // While many operations wait for their commit, a batch may stay open at the end of a turn. A long write keeps its own batch open.
    do {
      this.endTurn();
      this.commitAll();
    } while (!this.evaluator.overlay.open.isEmpty && !this.evaluator.busy);
    this.apply();
  }

  /** Ends the turn, which starts the loads, and runs them and the turns that follow until none is left. */
  loadAll(): void {
    this.endTurn();
    while (this.storage.pendingLoad) {
      this.storage.stepLoad();
      while (this.storage.deliver());
      this.endTurn();
    }
  }
}
