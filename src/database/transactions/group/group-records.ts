// The transactions that a group has logged: those that have prepared, and in their home those that were committed. The leader keeps
// them in memory, together with the locks. Rows in the group's state survive a change of leadership (records.ts).
//
//   prepare ──▶ prepared ──▶ end ──▶ forgotten             in every group of the transaction
//                              └───▶ outcome ──▶ forgotten   in the home, when all others have finished and the coordinator knows;
//                                                            after an early end, when the home has its own outcome
import type { ByteString, Clock } from "../../../base/primitives/index";
import type { Storage } from "../../../storage/engine/index";
import type { Evaluator, LockRequest } from "../../kv/index";
import { decodeEffects } from "../effects";
import type { GroupWrites } from "./group-writes";
import { FIRST_TIME, KeyLock, isLater, laterTime } from "../../kv/index";
import { applyEffects, changesOf, lockedKeys } from "./physical-rows";
import type { Changes } from "./physical-rows";
import type { Attempt, HlcTime } from "../protocol";
import { floorRow, nameOf, outcomeRow, preparedRows, readRecords } from "./records";
import type { OutcomeRecord, PreparedRecord } from "./records";

export interface PreparedTransaction {
  readonly record: PreparedRecord;
  readonly changes: Changes;
  readonly rowKeys: readonly ByteString[];
  readonly lock: KeyLock;
  /** The batch with the record. 0 if an earlier leader has logged it. */
  readonly preparedIn: number;
  /** Set when the end is evaluated. */
  end: { readonly isCommitted: boolean; readonly sequence: number } | undefined;
  /** Only in the home: the groups that are known to have prepared. */
  readonly ready: Set<number>;
  /** The latest time that a group is known to have in its record. When all have prepared, this is the commit time. */
  time: HlcTime | undefined;
  /** Only in the home: the coordinator wants a commit to be remembered, and has not confirmed one. */
  isRemembered: boolean;
  /** When this node has prepared it, or last asked others about it. */
  heardMs: number;
}

/** The transaction is committed, but some groups or the coordinator may not know yet. */
export interface CommittedTransaction {
  readonly attempt: Attempt;
  readonly unfinished: Set<number>;
  /** This group is not the home. It has ended on the coordinator's word, and only the home is `unfinished`. */
  readonly isEarly: boolean;
  /** The batch with the outcome. 0 if an earlier leader has logged it. */
  readonly sequence: number;
  readonly time: HlcTime | undefined;
  /** The coordinator has not confirmed the commit. */
  isRemembered: boolean;
  /** When this node has logged or loaded the outcome. */
  readonly sinceMs: number;
  /** When this node last told the others. */
  heardMs: number;
}

export class GroupRecords {
  readonly prepared = new Map<ByteString, PreparedTransaction>();
  readonly committed = new Map<ByteString, CommittedTransaction>();
  /** Attempts that started at or before this moment can no longer prepare. */
  floor: HlcTime = FIRST_TIME;
  private floorSequence = 0;
  /** An attempt that started at or before this moment may have been committed and forgotten, without its coordinator knowing. */
  forgottenFloor: HlcTime = FIRST_TIME;

  constructor(
    private readonly evaluator: Evaluator,
    private readonly writes: GroupWrites,
    private readonly storage: Storage,
    private readonly clock: Clock,
    private readonly group: number,
  ) {}

  get isEmpty(): boolean {
    return this.prepared.size === 0 && this.committed.size === 0;
  }

  /** A term begins. Locks the keys of all prepared transactions. */
  load(): void {
    const { prepared, outcomes, floor, forgottenFloor } = readRecords(this.storage, this.group);
    for (const { rowKeys, ...record } of prepared) {
      const changes = changesOf(decodeEffects(record.effects));
      this.hold(record, changes, this.lockOf(record, changes), rowKeys, 0);
    }
    for (const outcome of outcomes) this.remember(outcome, 0);
    this.floor = floor;
    this.forgottenFloor = forgottenFloor;
    this.floorSequence = 0;
  }

  /** Leadership was lost. The evaluator ends the locks. */
  clear(): void {
    this.prepared.clear();
    this.committed.clear();
  }

  /** The locks that a transaction needs. */
  lockOf({ attempt, read, expiresMs, time }: PreparedRecord, changes: Changes): LockRequest {
    // The physical ids stay true, because no other transaction can change the map of databases while the lock lasts.
    const keys = lockedKeys(this.evaluator.databases.all(), changes.keys, read);
    return { attempt, keys, locksAll: changes.locksAll && "writing", expiresMs, time };
  }

  /** Logs a prepared record and locks its keys. Returns the record's batch. */
  prepare(record: PreparedRecord, changes: Changes, locked: LockRequest): number {
    const rows = preparedRows(record);
    const sequence = this.writes.write((session) => {
      for (const [key, value] of rows) session.put(key, value);
    });
    const rowKeys = rows.map(([key]) => key);
    if (sequence >= 0) this.hold(record, changes, locked, rowKeys, sequence);
    return sequence;
  }

  private hold(
    record: PreparedRecord,
    changes: Changes,
    locked: LockRequest,
    rowKeys: readonly ByteString[],
    preparedIn: number,
  ): void {
    const lock = new KeyLock(locked);
    this.evaluator.locks.add(lock);
    this.evaluator.backpressure.changeInFlight(record.effects.length);
    this.prepared.set(nameOf(record.attempt), {
      record,
      changes,
      rowKeys,
      lock,
      preparedIn,
      end: undefined,
      ready: new Set([this.group]),
      time: record.time,
      isRemembered: record.isRemembered === true && record.participants[0] === this.group,
      heardMs: this.clock.monotonicMs(),
    });
  }

  private remember(
    { attempt, unfinished, time, isRemembered = false }: OutcomeRecord,
    sequence: number,
  ): void {
    const nowMs = this.clock.monotonicMs();
    this.committed.set(nameOf(attempt), {
      attempt,
      unfinished: new Set(unfinished),
      isEarly: unfinished.some((group) => group < this.group),
      sequence,
      time,
      isRemembered,
      sinceMs: nowMs,
      heardMs: nowMs,
    });
  }

  /**
   * Ends a transaction in this group. For reads of committed data, its locks end when that is committed: they would miss the effects
   * before. `unfinished` are the groups for which the commit is remembered. Returns the batch of the end.
   */
  end(transaction: PreparedTransaction, isCommitted: boolean, unfinished: readonly number[] = []): number {
    const { evaluator, writes } = this;
    const { record, changes, rowKeys, lock, time, isRemembered } = transaction;
    const { attempt } = record;
    const hasOutcome = isCommitted && (unfinished.length > 0 || isRemembered);
    const outcome = { attempt, unfinished, time, isRemembered };
    // Later writes of the keys must get later times.
    if (isCommitted && time !== undefined) evaluator.hlc.observe(time.ms, time.counter);
    lock.isEnding = true;
    // Groups that have locked all keys do not end early, so they wait for this outcome. Anybody else who needs the commit hurries it.
    const isCalm = !changes.locksAll;
    const sequence = writes.write((session) => {
      if (isCommitted) applyEffects(session, changes.effects, record, time ?? FIRST_TIME);
      for (const key of rowKeys) session.delete(key);
      if (hasOutcome) session.put(...outcomeRow(outcome));
    }, isCalm);
    if (sequence < 0) return sequence;
    evaluator.locks.endEvaluated(lock);
    transaction.end = { isCommitted, sequence };
    if (hasOutcome) this.remember(outcome, sequence);
    writes.onCommit(sequence, () => {
      this.prepared.delete(nameOf(attempt));
      evaluator.locks.end(lock, sequence);
      evaluator.backpressure.changeInFlight(0 - record.effects.length);
    });
    if (evaluator.keyWaits.hasReady) evaluator.keyWaits.serve();
    return sequence;
  }

  /** All groups have finished. If the coordinator has not confirmed the commit, the forgotten floor rises in the same batch. Returns the batch. */
  forget({ attempt, isRemembered }: CommittedTransaction): number {
    const [key] = outcomeRow({ attempt, unfinished: [] });
    this.committed.delete(nameOf(attempt));
    if (isRemembered) this.forgottenFloor = laterTime(this.forgottenFloor, attempt.started);
    return this.writes.write((session) => {
      session.delete(key);
      if (isRemembered) session.put(...floorRow(this.forgottenFloor, "forgottenFloor"));
    }, true);
  }

  /** From now on, no attempt can prepare that started at or before `moment`. Returns the batch that makes this certain. */
  raiseFloor(moment: HlcTime): number {
    if (!isLater(moment, this.floor)) return this.floorSequence;
    this.floor = moment;
    this.floorSequence = this.writes.write((session) => session.put(...floorRow(moment)));
    return this.floorSequence;
  }
}
