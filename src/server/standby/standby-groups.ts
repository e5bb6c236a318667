// The groups of a standby. They go from one moment to the next together, while no read runs.
//
//   close the gate ─▶ let reads end ─▶ pause all groups ─▶ log the step ─▶ complete rounds ─▶ transactions, moves ─▶ resume
import type { Span } from "../../storage/archive-files/index";
import { BasaltError, prefixEnd } from "../../base/primitives/index";
import type { Scheduler } from "../../base/primitives/index";
import { ALL_CHANGE_ROWS, eventually, reopeningRows, unplacedRows } from "../../cluster/control/index";
import type { Replica, ShardCatalog } from "../../cluster/control/index";
import type { GroupSession, StandbyState } from "../../database/kv/index";
import { FIRST_GROUP } from "../../database/routing/index";
import type { Storage } from "../../storage/engine/index";
import type { StandbyProgress } from "./goals";
import type { Step } from "./merged-logs";
import type { StandbyLimits } from "./standby-limits";
import { POSITION, readIdleTimes, writeIdleTimes } from "./standby-rows";
import type { Position, StepTimes } from "./standby-rows";
import { UnfinishedWork, addWrite } from "./unfinished-work";
import type { Writes } from "./unfinished-work";

export interface StandbyGroupsOptions {
  readonly storage: Storage;
  readonly scheduler: Scheduler;
  readonly state: StandbyState;
  readonly limits: StandbyLimits;
  readonly catalog: ShardCatalog;
  /** This node's groups. The catalog adds and removes them. */
  readonly replicas: readonly (Replica & { readonly leading: Promise<void> })[];
  /** Users and settings may have changed. */
  readonly refresh: () => void;
}

/** A group without changes stores its position only this often, because that empties its cache. */
const IDLE_STORE_MS = 10_000;
/** A batch's commit times lie after the timestamp of the entry before it, unless it has waited for a round. It waits for less than this. */
export const OPEN_BATCH_MS = 1000;
const LAST_COUNTER = 0xffff;

export class StandbyGroups implements StandbyProgress {
  readonly positions = new Map<number, Position>();
  readonly statistics = { stepsTotal: 0, bytesTotal: 0 };
  private readonly unfinished: UnfinishedWork;
  /** By group, the moment in its stored position. */
  private readonly storedMs = new Map<number, number>();

  constructor(private readonly options: StandbyGroupsOptions) {
    this.unfinished = new UnfinishedWork(options.storage);
  }

  get momentMs(): number {
    return this.options.state.momentMs;
  }

  get groups(): readonly number[] {
    return this.options.replicas.map(({ group }) => group);
  }

  /** The node has replayed its own log. A crash may have come between a step and its completion. */
  async start(): Promise<void> {
    for (const group of this.groups) {
      const position = POSITION.read(this.options.storage, group);
      if (position !== undefined) this.positions.set(group, position);
      this.storedMs.set(group, position?.momentMs ?? 0);
    }
    this.unfinished.follow(this.groups);
    const stored = [...this.positions.values(), readIdleTimes(this.options.storage)];
    const momentMs = Math.max(...stored.map((each) => each.momentMs));
    // The first build has not looked at the transactions.
    const closedMs = Math.min(
      Math.max(...stored.map((each) => each.closedMs)),
      this.unfinished.firstOpenMs - 1,
    );
    await this.paused(() => this.complete({ momentMs, closedMs }));
  }

  /** `span` has the histories of new shards. */
  async apply(step: Step, span: Span): Promise<void> {
    const before = { momentMs: this.momentMs, closedMs: this.options.state.closedTime.ms };
    const parts = [...step.groups];
    for (const [group, { last }] of parts) {
      const history = this.positions.get(group)?.history ?? span.shards[group]!.history ?? 0;
      this.positions.set(group, { history, index: last.index, ms: last.moment.ms, ...before });
    }
    const changed = parts.filter(([, { batches }]) => batches.length > 0);
    const writes: Writes = new Map();
    for (const [group, { batches }] of changed) {
      for (const rows of batches) {
        this.unfinished.note(group, rows);
        this.statistics.bytesTotal += rows.bytes;
      }
      addWrite(writes, group, (session) => batches.forEach((rows) => rows.writeTo(session)));
    }
    const times = this.timesAfter(step, before);
    const { momentMs } = times;
    for (const [group, position] of this.positions) {
      if (!writes.has(group) && momentMs - (this.storedMs.get(group) ?? 0) < IDLE_STORE_MS) continue;
      // A large batch needs several writes of the log. An idle group must not claim its moment before the last one.
      const claimed = writes.has(group) || changed.length === 0 ? times : before;
      const row = POSITION.encode({ ...position, ...claimed });
      addWrite(writes, group, (session) => session.put(POSITION.key, row));
      this.storedMs.set(group, momentMs);
    }
    if (writes.size === 0) {
      // After a crash, expired keys must not come back.
      writeIdleTimes(this.options.storage, times);
      return this.show(times);
    }
    this.statistics.stepsTotal++;
    await this.paused(async () => {
      // Before the pause, reads would judge the old rows by the new time, and miss a key whose life the step extends.
      for (const [group, { last }] of changed)
        this.replicaOf(group).evaluator.hlc.observe(last.moment.ms, last.moment.counter);
      await this.log(writes);
      await this.complete(times);
    });
  }

  /**
   * Gives all groups to this node, as the last batches of a restore do. The next start recovers the primary's transactions and moves. Until
   * then, the rows may show half of one, so no client may be connected.
   */
  async takeOver(): Promise<void> {
    const { storage, state } = this.options;
    // The positions go, but a crash can still make the node start as a standby once more.
    writeIdleTimes(storage, { momentMs: this.momentMs, closedMs: state.closedTime.ms });
    const writes = this.unfinished.undoneForRecovery();
    for (const { group, evaluator } of this.options.replicas) {
      evaluator.hlc.observe(this.momentMs + 1, 0);
      addWrite(writes, group, (session) => session.delete(POSITION.key));
    }
    addWrite(writes, FIRST_GROUP, (session) => {
      session.deleteRange(ALL_CHANGE_ROWS, prefixEnd(ALL_CHANGE_ROWS)!);
      for (const [key, value] of [...unplacedRows(storage), ...reopeningRows(storage)])
        session.put(key, value);
    });
    await this.paused(() => this.log(writes));
  }

  /** Call this when the step's rows are noted. */
  private timesAfter(step: Step, before: StepTimes): StepTimes {
    const { positions, unfinished } = this;
    const momentMs = Math.max(step.momentMs, before.momentMs);
    const limits = [...step.timedGroups, ...unfinished.inRounds].map(
      (group) => (positions.get(group)?.ms ?? 0) - OPEN_BATCH_MS,
    );
    const closedMs = Math.min(momentMs, unfinished.firstOpenMs - 1, ...limits);
    return { momentMs, closedMs: Math.max(closedMs, before.closedMs) };
  }

  private async paused(change: () => Promise<void>): Promise<void> {
    const { state, replicas, scheduler, limits, refresh } = this.options;
    const isInUse = (): boolean =>
      state.hasReaders || replicas.some(({ evaluator }) => evaluator.busy || evaluator.locks.count > 0);
    state.close();
    if (isInUse()) await eventually(scheduler, limits.readersMs, () => !isInUse());
    const isOvertaking = isInUse();
    state.overtakeReaders();
    for (const { evaluator } of replicas) evaluator.leadership.yielding();
    // A transaction loses its locks in the groups that change. Nothing would end those in the others.
    if (isOvertaking) for (const { evaluator } of replicas) evaluator.leadership.following();
    await change();
    for (const { evaluator } of replicas) evaluator.leadership.leading(evaluator.leadershipTerm);
    refresh();
    state.open();
  }

  /** All entries are proposed in one turn, so they share one write of the log. */
  private async log(writes: Writes): Promise<void> {
    const applied = [...writes].map(([group, all]) => {
      const { evaluator } = this.replicaOf(group);
      const index = evaluator.leadership.copy((session: GroupSession) =>
        all.forEach((write) => write(session)),
      );
      if (index === 0) throw new BasaltError("STANDBY_STOPPED", "The standby's disk takes no more writes.");
      return new Promise<void>((resolve) => void evaluator.views.whenApplied(index, resolve));
    });
    await Promise.all(applied);
  }

  private async complete(times: StepTimes): Promise<void> {
    await this.log(this.unfinished.ofRounds());
    await this.log(this.unfinished.ofTransactionsAndMoves());
    this.show(times);
    // The step's own rows may have changed it, or those of a round or a transaction that is shown ahead of its end.
    if (!this.options.catalog.isCurrent) await this.followCatalog();
  }

  private show({ momentMs, closedMs }: StepTimes): void {
    const { state, replicas } = this.options;
    state.momentMs = momentMs;
    state.closedTime = { ms: closedMs, counter: LAST_COUNTER };
    for (const { evaluator } of replicas) evaluator.hlc.observe(momentMs, 0);
  }

  private async followCatalog(): Promise<void> {
    const { catalog, replicas } = this.options;
    catalog.readUnplaced();
    await Promise.all(replicas.map(({ leading }) => leading));
    const { groups } = this;
    for (const group of this.positions.keys()) if (!groups.includes(group)) this.positions.delete(group);
    this.unfinished.follow(groups);
    for (const { evaluator } of replicas) evaluator.hlc.observe(this.momentMs, 0);
  }

  private replicaOf(group: number): Replica {
    return this.options.replicas.find((replica) => replica.group === group)!;
  }
}
