// The life of an evaluation, as adapters see it: it begins, and then it is finished, abandoned, or tried again when its rows are loaded.
import { assert, timeInEra } from "../base/index";
import { effectsNotProposed, effectsTooLarge } from "./batches/batch";
import type { BatchPipeline } from "./batches/batch-pipeline";
import type { Doubt } from "./batches/doubt";
import type { Holding } from "./batches/held-changes";
import type { ReleaseWaiter } from "./batches/release";
import { GroupState } from "./group-state";
import { isLater } from "./hlc-time";
import type { EvaluatedChanges } from "./key-events/evaluated-changes";
import type { KeyWaits } from "./key-events/key-waits";
import type { KeyWaiter } from "./key-events/key-waits";
import type { Loads } from "./rows/loads";
import { beginAsGuest, finishSpan, loadSpan, mayJoin } from "./rounds/spanning-evaluation";
import { SpanningSession } from "./rounds/spanning-session";
import type { SlotOwners } from "./rounds/spanning-session";
import type { GroupSession } from "./session";
import type { Session } from "./session";
import type { HlcTime } from "./locks/attempt";

/** After this many attempts, the next one may block on the disk, so that every command ends. */
const ATTEMPTS_IN_MEMORY = 3;

export abstract class Evaluations extends GroupState {
  abstract readonly session: GroupSession;
  abstract readonly batches: BatchPipeline;
  abstract readonly keyWaits: KeyWaits;
  abstract readonly congested: boolean;
  protected abstract readonly evaluatedChanges: EvaluatedChanges;
  protected abstract readonly loads: Loads;
  /** Set while the present evaluation has guests. */
  private span: SpanningSession<this> | undefined;
  private attempt = 0;

  /**
   * Begins an evaluation that sees the effects of every earlier command, committed or not, and may write.
   *
   * `attempt` counts the earlier evaluations of this command that ended `notReady`. With `sameMoment` the evaluation
   * uses the clock reading of the previous one, which must have begun in the same turn. With `holding`, the command may go on
   * with changes that the open batch holds.
   */
  beginLatest(attempt = 0, sameMoment = false, holding: Holding = "nothing"): GroupSession {
    // A command that meets a lock must not have changed anything, so it reads the header.
    return this.begin(false, attempt, sameMoment, this.locks.count === 0 ? holding : "nothing");
  }

  /**
   * Begins an evaluation that sees only committed effects, so its reply need not wait for a commit. Only for reads, and
   * only while no earlier reply to the same client waits for a commit: otherwise the client could miss its own write.
   */
  beginCommitted(attempt = 0, sameMoment = false): GroupSession {
    return this.begin(true, attempt, sameMoment, "nothing");
  }

  private begin(committed: boolean, attempt: number, sameMoment: boolean, holding: Holding): GroupSession {
    assert(this.available, "evaluation without leadership");
    assert(committed || !this.busy, "nothing else is evaluated during a long write");
    // Reads fill the cache, too. At this point no command holds a row, so old rows may go.
    this.cache.rotateWhenFull();
    const nowMs = sameMoment ? this.hlc.lastReadMs() : this.hlc.nowMs();
    assert(this.span === undefined, "the last evaluation has ended");
    this.attempt = attempt;
    this.session.begin(committed, attempt < ATTEMPTS_IN_MEMORY ? "memory" : "anywhere", nowMs, holding);
    return this.session;
  }

  /**
   * Whether this node certainly leads now. Then an evaluation shows everything that any client has been told. Otherwise
   * call `confirm` before the evaluation.
   */
  get isCurrent(): boolean {
    return this.raft.hasLease;
  }

  /**
   * Finds out whether this node still leads, and calls `resume` on a later turn. If it does, an evaluation that begins
   * then shows everything that any client had been told before this call.
   */
  confirm(resume: (confirmed: boolean) => void): void {
    assert(this.available, "only a leader is confirmed");
    this.raft.confirmLeadership((confirmed) => this.scheduler.atTurnEnd("evaluate", () => resume(confirmed)));
  }

  /**
   * Ends a successful evaluation. Its operations join the open batch. Returns the sequence that the reply must wait
   * for, 0 if the reply may be sent now, `effectsTooLarge`, or `effectsNotProposed`.
   */
  finish(): number {
    const { span } = this;
    if (span === undefined) return this.finishOf(this.session);
    this.span = undefined;
    return finishSpan(span);
  }

  /**
   * The same for effects that no client waits for. They join the next batch that is awaited, or leave after some
   * milliseconds.
   */
  finishCalmly(): number {
    const { open } = this.overlay;
    const { isAwaited } = open;
    const sequence = this.finish();
    open.isAwaited = isAwaited;
    return sequence;
  }

  finishOf(session: GroupSession): number {
    const sequence = this.keep(session);
    this.watches.evaluated(sequence >= 0);
    if (sequence >= 0) session.tellAnnouncements(this, sequence);
    return sequence;
  }

  private keep(session: GroupSession): number {
    if (session.hasWritten) {
      if (!session.fits) {
        session.rollback();
        return effectsTooLarge;
      }
      if (this.options.standby !== undefined) {
        session.dropEffects();
        return this.awaitedBy(0);
      }
      this.keepEffects(session);
      this.batches.written();
      if (!this.available) return effectsNotProposed;
    }
    return this.awaitedBy(session.observedSequence);
  }

  keepEffects(session: GroupSession): void {
    this.statistics.expiredTotal += session.expiredKeys;
    if (this.evaluatedChanges.isNeeded) session.tellChanges(this.evaluatedChanges);
    if (session.captured !== undefined) this.feeds.keep(session.captured);
    const { open } = this.overlay;
    // A view that shows this batch judges expiry at its time or later. So no later evaluation may judge at an earlier
    // time.
    open.judgedMs = Math.max(open.judgedMs, session.stampMs);
    open.isAwaited = true;
    this.hlc.observe(session.stampMs, 0);
  }

  /** The batch that the reply to an evaluation waits for, or 0. */
  awaitedBy(observedSequence: number): number {
    if (observedSequence <= this.releasedSequence) {
      this.awaiting.goesOn();
      return 0;
    }
    if (observedSequence === this.overlay.open.sequence) this.batches.hurry();
    this.awaiting.waits();
    return observedSequence;
  }

  /** Takes an evaluation back, as if it had not run. */
  abandon(): void {
    this.activeSession.rollback();
    this.span = undefined;
  }

  /**
   * Call this after `notReady`. Takes the evaluation back and calls `retry` when its rows are loaded, or when the lock that it
   * has met has ended.
   */
  loadThen(retry: () => void): void {
    const { span } = this;
    this.span = undefined;
    if (span !== undefined) return loadSpan(span, retry);
    this.session.rollback();
    this.load(this.session, retry);
  }

  load(session: GroupSession, retry: () => void): void {
    this.awaiting.goesOn();
    if (session.awaitedLock !== undefined) {
      session.awaitedLock.waiters.push(retry);
      if (session.awaitedLock.isEnding) this.batches.hurry();
      return;
    }
    this.statistics.loadsTotal++;
    this.loads.load(session, retry);
  }

  /** Batches up to this one are committed. A reply that depends on no later batch may be sent. */
  get releasedSequence(): number {
    return this.batches.releasedSequence;
  }

  /** Registers for the release or the loss of a batch that `finish` returned. */
  waitFor(sequence: number, waiter: ReleaseWaiter): void {
    this.batches.waitFor(sequence, waiter);
  }

  get doubt(): Doubt | undefined {
    return this.batches.doubt;
  }

  /** Logs the present time, for a reply that leaves out an expired key. Returns the same as `finish`. */
  logTime(): number {
    this.beginLatest().fixTime();
    return this.finish();
  }

  /** The time of the newest committed batch. No later leader judges expiry at an earlier time. */
  get committedClockMs(): number {
    return this.options.standby === undefined ? timeInEra(this.batches.committedClockMs) : Infinity;
  }

  /** Whether a committed batch has a clock at or above `time`. Then every later write of this group gets a later time, under any leader. */
  isClosed({ ms, counter }: HlcTime): boolean {
    const { standby } = this.options;
    if (standby !== undefined) return !isLater({ ms, counter }, standby.closedTime);
    const { committedClockMs, committedClockCounter } = this.batches;
    return ms < committedClockMs || (ms === committedClockMs && counter <= committedClockCounter);
  }

  /** Returns the same as `finish`. The time is closed when that batch is committed. */
  closeTime({ ms, counter }: HlcTime): number {
    // Only a later step closes it.
    if (this.options.standby !== undefined) return effectsNotProposed;
    this.hlc.observe(ms, counter);
    return this.logTime();
  }

  /** Registers a client that has found no data. Call it directly behind the evaluation. */
  awaitKeys(waiter: KeyWaiter): void {
    this.keyWaits.add(waiter, this.databases.physical(waiter.database, undefined));
  }

  // ── Rounds (rounds/README.md) ─────────────────────────────────────────────────────────────────────────────────────

  /** Whether the open batches of both groups can be committed together. */
  mayJoin(other: this): boolean {
    return mayJoin(this, other);
  }

  /** If `mayJoin` allows it: the open batch takes effect only together with that of `other`, and so after all of its earlier ones. */
  join(other: this): void {
    this.batches.join(other.batches);
  }

  /** Later writes in the other groups of the present evaluation take effect only with this group's open batch, even if it has only read there. */
  joinGuests(): void {
    for (const guest of this.span?.groups ?? []) this.join(guest);
  }

  /** The session of the present evaluation, with its guests. */
  get activeSession(): Session {
    return this.span ?? this.session;
  }

  /**
   * Extends the present evaluation to another group. `finish`, `abandon` and `loadThen` then cover that group,
   * too. Returns false if it cannot take part now.
   */
  invite(guest: this, owners: SlotOwners<this>): boolean {
    if (guest === this || this.span?.groups.includes(guest) === true) return true;
    if (!beginAsGuest(this, guest, this.attempt)) return false;
    this.span ??= new SpanningSession<this>(this, owners);
    this.span.add(guest);
    return true;
  }
}
