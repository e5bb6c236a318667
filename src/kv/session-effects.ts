// The life of an evaluation: where its effects begin in the open batch, how they are taken back, and its announcements.
import type { ReadTier } from "../storage/index";
import type { Batch, ChangeListener } from "./batches/batch";
import { HeldChanges } from "./batches/held-changes";
import type { Holding } from "./batches/held-changes";
import type { ReleaseSource } from "./batches/release";
import type { EvaluatorLimits, EvaluatorOptions } from "./evaluator-options";
import { CapturedChanges } from "./feeds/captured-changes";
import type { GroupFeeds } from "./feeds/group-feeds";
import type { HybridClock } from "./hybrid-clock";
import type { Announcement } from "./reader";
import { SessionReads } from "./session-reads";
import type { ReadScope } from "./session-reads";
import type { Rewrites } from "./values/rewrites";

/** A position within an evaluation, for `rollbackTo`. */
export interface Savepoint {
  readonly length: number;
  readonly count: number;
  readonly databases: number;
  readonly waiters: number;
  readonly required: boolean;
  readonly announcements: number;
  readonly observedSequence: number;
  readonly held: number;
  readonly captured: number;
  /** The positions in the further groups of a spanning session. */
  readonly guests: readonly Savepoint[] | undefined;
}

/** The parts of the evaluator that a session uses. The evaluator owns them. */
export interface EffectScope extends ReadScope {
  readonly options: Pick<EvaluatorOptions, "claimAllKeys" | "isVoid">;
  readonly limits: Pick<EvaluatorLimits, "maxEffectsBytes">;
  readonly hlc: HybridClock;
  readonly memory: { readonly rewrites: Rewrites };
  readonly feeds: GroupFeeds;
  readonly events: { readonly wantsCreated: boolean } | undefined;
}

export abstract class SessionEffects<Scope extends EffectScope> extends SessionReads<Scope> {
  protected readonly hlc: HybridClock;
  /** The group may enter the next era during a long write. */
  private eraMs = 0;
  protected batch: Batch;
  private markLength = 0;
  protected markCount = 0;
  private markDatabases = 0;
  private markWaiters = 0;
  private markRequired = false;
  protected hasTooLargeValue = false;
  /** "nothing" from the moment at which this evaluation needs all headers in the batch. */
  protected holding: Holding = "nothing";
  /** The held changes of the open batch, if it has some and this evaluation uses them. */
  protected held: HeldChanges | undefined = undefined;
  private readonly announcements: Announcement[] = [];
  /** The session that makes this one's announcements. They keep their order over all groups of a command. */
  private host: SessionEffects<EffectScope> = this;
  /** Expired keys that this evaluation deleted. */
  expiredKeys = 0;
  /** The changes of this evaluation that feeds want. undefined while there is no feed. */
  captured: CapturedChanges | undefined = undefined;
  private lastCaptured: CapturedChanges | undefined = undefined;

  constructor(scope: Scope) {
    super(scope);
    this.hlc = scope.hlc;
    this.batch = scope.overlay.open;
  }

  /** `nowMs` must not be before that of the last evaluation.  */
  begin(committed: boolean, tier: ReadTier, nowMs: number, holding: Holding = "nothing"): void {
    this.beginReading(committed, tier, nowMs);
    this.eraMs = this.hlc.eraMs;
    // Events of new keys ask the overlay.
    this.holding = committed || this.scope.events?.wantsCreated === true ? "nothing" : holding;
    this.held = undefined;
    this.host = this;
    this.captured = undefined;
    // The committed view writes nothing, so it has nothing to take back.
    if (!committed) {
      const { open } = this.overlay;
      if (open.held !== undefined) {
        if (this.holding === "nothing" || open.held.isFull) open.writeHeld();
        else open.held.begin();
        this.held = open.held;
      }
      this.mark();
      if (!this.scope.feeds.list.isEmpty) this.beginCapture();
    }
    this.hasTooLargeValue = false;
    this.expiredKeys = 0;
    if (this.announcements.length > 0) this.announcements.length = 0;
  }

  protected beginCapture(): CapturedChanges {
    const { feeds } = this.scope;
    this.lastCaptured ??= new CapturedChanges(feeds, (database, key) => {
      const held = this.held?.find(database, key)?.header;
      return held === undefined ? feeds.headerOf(database, key) : held;
    });
    this.lastCaptured.clear();
    this.captured = this.lastCaptured;
    return this.captured;
  }

  /** A command begins. Feeds report its changes as this event. */
  nameChanges(event: string): void {
    this.captured?.beginCommand(event);
  }

  protected beginHolding(): HeldChanges {
    this.held ??= new HeldChanges(this.batch, this.overlay.cache.nodes);
    this.batch.held = this.held;
    return this.held;
  }

  /** Call this before anything that reads or changes headers without naming their keys. */
  protected releaseAll(): void {
    this.held?.releaseHeaders();
    this.held?.releaseNodes(() => true);
    this.holding = "nothing";
  }

  /** Begins to take part in the evaluation of another group. */
  beginAsGuest(host: SessionEffects<EffectScope>): void {
    this.begin(host.committed, host.tier, host.nowMs, this.locks.count === 0 ? host.holding : "nothing");
    this.host = host;
    if (host.captured !== undefined) this.nameChanges(host.captured.event);
  }

  /** `nowMs` as the milliseconds of a timestamp. Compare this with versions and commit times. */
  get stampMs(): number {
    return this.eraMs + this.nowMs;
  }

  protected mark(): void {
    const batch = this.overlay.open;
    this.batch = batch;
    this.markLength = batch.length;
    this.markCount = batch.operationCount;
    this.markDatabases = this.scope.databases.mark;
    this.markWaiters = batch.waiters.length;
    this.markRequired = batch.required;
  }

  get hasWritten(): boolean {
    const { batch } = this;
    if (this.committed) return false;
    return (
      batch.operationCount !== this.markCount ||
      batch.required !== this.markRequired ||
      (this.held !== undefined && this.held.mark > 0) ||
      this.hasTooLargeValue
    );
  }

  /** False if this evaluation's operations are too large for a batch. */
  get fits(): boolean {
    return !this.hasTooLargeValue && this.batch.length - this.markLength <= this.scope.limits.maxEffectsBytes;
  }

  /** False in the committed view. A reading command that needs to write then returns `inLatestView()`. */
  get mayWrite(): boolean {
    return !this.committed;
  }

  /** The open batch was sealed in the middle of a long write, which goes on in the next batch. */
  staged(): void {
    this.mark();
  }

  /**
   * Tells the listener of every key that this evaluation changes, and of new maps of databases.
   */
  tellChanges(listener: ChangeListener): void {
    // No header is held after a change of the databases, so these changes came before any such one.
    this.held?.eachChanged((database, key) => listener.keyChanged(database, key, true, true));
    this.batch.tellChanges(this.markLength, this.markCount, listener);
  }

  rollback(): void {
    this.announcements.length = 0;
    this.observedSequence = 0;
    if (this.committed) return;
    const batch = this.batch;
    this.held?.rollback(0, batch.length !== this.markLength);
    if (batch.length !== this.markLength) this.overlay.rollback(this.markLength, this.markCount);
    this.captured?.clear();
    batch.waiters.length = this.markWaiters;
    batch.required = this.markRequired;
    this.scope.databases.rollback(this.markDatabases);
  }

  /** The evaluation succeeds without its effects. Its announcements, such as a published message, stay. */
  dropEffects(): void {
    const announcements = [...this.announcements];
    this.rollback();
    for (const announcement of announcements) this.announcements.push(announcement);
  }

  /** The evaluation has succeeded. Runs its announcements. */
  tellAnnouncements(source: ReleaseSource, sequence: number): void {
    if (this.announcements.length === 0) return;
    const awaited = sequence === 0 ? undefined : { source, sequence };
    const announcements = this.announcements.splice(0);
    if (this.scope.options.isVoid?.() === true) return;
    for (const announcement of announcements) announcement(awaited);
  }

  /**
   * Marks a position, so that the effects of one command among several can be taken back. A mark is void after the next
   * stage.
   */
  savepoint(guests?: readonly Savepoint[]): Savepoint {
    const { batch } = this;
    return {
      length: batch.length,
      count: batch.operationCount,
      databases: this.scope.databases.mark,
      waiters: batch.waiters.length,
      required: batch.required,
      announcements: this.announcements.length,
      observedSequence: this.observedSequence,
      held: this.held === undefined ? 0 : this.held.mark,
      captured: this.captured === undefined ? 0 : this.captured.mark(),
      guests,
    };
  }

  rollbackTo(savepoint: Savepoint): void {
    const { length, count, databases, waiters, required, announcements } = savepoint;
    const { batch } = this;
    this.observedSequence = savepoint.observedSequence;
    this.announcements.length = announcements;
    this.held?.rollback(savepoint.held, batch.length !== length);
    if (batch.length !== length) this.overlay.rollback(length, count);
    this.captured?.rollback(savepoint.captured);
    batch.waiters.length = waiters;
    batch.required = required;
    this.scope.databases.rollback(databases);
  }

  /**
   * Calls `announcement` when the evaluation has succeeded, with the batch that its reply waits for. An evaluation
   * that is taken back announces nothing.
   */
  announce(announcement: Announcement): void {
    this.host.announcements.push(announcement);
  }
}
