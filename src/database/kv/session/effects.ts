// The effects of one evaluation: where they begin in the open batch, which of them are held (batches/held-changes.ts), how they are taken back, and
// what is announced when they stay.
import { assert } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { OperationReader, Space, ValueType, changedHeader } from "../../../storage/engine/index";
import type { ValueHeader } from "../../../storage/engine/index";
import type { Batch, ChangeListener } from "../batches/batch";
import { HELD_REST_MAX_BYTES, HeldChanges } from "../batches/held-changes";
import type { Holding } from "../batches/held-changes";
import type { ReleaseSource } from "../batches/release";
import type { Databases } from "../databases";
import type { EvaluatorLimits, EvaluatorOptions } from "../evaluator-options";
import { CapturedChanges } from "../feeds/captured-changes";
import { FEED_LIST_ROW } from "../feeds/feed-list";
import type { GroupFeeds } from "../feeds/group-feeds";
import type { Announcement } from "../reader";
import { HeaderRow } from "../rows/header-row";
import type { Overlay } from "../rows/overlay";
import { overlaps } from "../values/run-table";
import type { SessionView } from "./view";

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
  readonly others: readonly Savepoint[] | undefined;
}

/** The parts of the evaluator that effects use. */
export interface EffectScope {
  readonly overlay: Overlay;
  readonly databases: Databases;
  readonly options: Pick<EvaluatorOptions, "isVoid">;
  readonly limits: Pick<EvaluatorLimits, "maxEffectsBytes">;
  readonly feeds: GroupFeeds;
  readonly events: { readonly wantsCreated: boolean } | undefined;
}

export class Effects {
  private readonly overlay: Overlay;
  batch: Batch;
  private markLength = 0;
  markCount = 0;
  private markDatabases = 0;
  private markWaiters = 0;
  private markRequired = false;
  private hasTooLargeValue = false;
  /** "nothing" from the moment at which this evaluation needs all headers in the batch. */
  holding: Holding = "nothing";
  /** The held changes of the open batch, if it has some and this evaluation uses them. */
  held: HeldChanges | undefined = undefined;
  private readonly announcements: Announcement[] = [];
  /** The session that makes this one's announcements. They keep their order over all groups of a command. */
  host: Effects = this;
  /** Expired keys that this evaluation deleted. */
  expiredKeys = 0;
  /** The changes of this evaluation that feeds want. undefined while there is no feed. */
  captured: CapturedChanges | undefined = undefined;
  private lastCaptured: CapturedChanges | undefined = undefined;

  /** Watches hear of every change of a held header. So one that they must not hear of is not held. */
  private isWatched = true;

  constructor(
    private readonly scope: EffectScope,
    private readonly view: SessionView,
  ) {
    this.overlay = scope.overlay;
    this.batch = scope.overlay.open;
  }

  begin(holding: Holding): void {
    const { committed } = this.view;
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

  private beginCapture(): CapturedChanges {
    const { feeds } = this.scope;
    this.lastCaptured ??= new CapturedChanges(feeds, (database, key) => {
      const held = this.held?.find(database, key)?.header;
      return held === undefined ? feeds.headerOf(database, key) : held;
    });
    this.lastCaptured.clear();
    this.captured = this.lastCaptured;
    return this.captured;
  }

  /** The first feed begins with the row that defines it. */
  captureRow(key: ByteString, value: ByteString | Uint8Array | null): void {
    if (this.captured !== undefined) this.captured.row(key, value);
    else if (key === FEED_LIST_ROW) this.beginCapture().row(key, value);
  }

  /** Call this after every change. The reply then waits for the open batch. */
  wrote(): void {
    assert(!this.view.committed, "a committed view does not write");
    this.view.observedSequence = this.batch.sequence;
  }

  /** The whole evaluation will end as too large. */
  refuseAsTooLarge(): void {
    this.hasTooLargeValue = true;
    this.wrote();
  }

  beginHolding(): HeldChanges {
    this.held ??= new HeldChanges(this.batch, this.overlay.cache.nodes);
    this.batch.held = this.held;
    return this.held;
  }

  /** Keeps a header that was read, so that the batch's later commands need not decode it again. Returns it in a form that lasts. */
  keep(database: number, userKey: ByteString, row: ValueHeader): ValueHeader {
    // An empty batch may stay open for ever, and would keep the memory.
    if (this.batch.isEmpty || restBytesOf(row) > HELD_REST_MAX_BYTES) return row;
    const changes = this.beginHolding();
    const held = changes.find(database, userKey) ?? changes.add(database, userKey);
    if (held === undefined) return row;
    const header = lasting(row);
    changes.keep(held, header, this.view.observedSequence);
    return header;
  }

  /** Call this before anything that reads or changes headers without naming their keys. */
  releaseAll(): void {
    this.held?.releaseHeaders();
    this.held?.releaseNodes(() => true);
    this.holding = "nothing";
  }

  /** Also call this when the open batch was sealed in the middle of a long write, which goes on in the next batch. */
  mark(): void {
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
    if (this.view.committed) return false;
    return (
      batch.operationCount !== this.markCount ||
      batch.required !== this.markRequired ||
      (this.held !== undefined && this.held.mark > 0) ||
      this.hasTooLargeValue
    );
  }

  /** The operations of an evaluation that holds nothing, in `batch.bytes`. */
  get operations(): OperationReader {
    const { bytes, length, operationCount } = this.batch;
    return new OperationReader(bytes, this.markLength, length, operationCount - this.markCount);
  }

  /** Subscribers or feeds would hear of this evaluation, so it has more effects than its operations. */
  get isObserved(): boolean {
    return this.announcements.length > 0 || (this.captured !== undefined && this.hasWritten);
  }

  /** False if this evaluation's operations are too large for a batch. */
  get fits(): boolean {
    return !this.hasTooLargeValue && this.batch.length - this.markLength <= this.scope.limits.maxEffectsBytes;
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
    this.view.observedSequence = 0;
    if (this.view.committed) return;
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
  savepoint(others?: readonly Savepoint[]): Savepoint {
    const { batch } = this;
    return {
      length: batch.length,
      count: batch.operationCount,
      databases: this.scope.databases.mark,
      waiters: batch.waiters.length,
      required: batch.required,
      announcements: this.announcements.length,
      observedSequence: this.view.observedSequence,
      held: this.held === undefined ? 0 : this.held.mark,
      captured: this.captured === undefined ? 0 : this.captured.mark(),
      others,
    };
  }

  rollbackTo(savepoint: Savepoint): void {
    const { length, count, databases, waiters, required, announcements } = savepoint;
    const { batch } = this;
    this.view.observedSequence = savepoint.observedSequence;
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

  /** Runs `write`. Its changes do not fail a transaction that watches the key. */
  withoutWatches(write: () => void): void {
    const { isWatched } = this;
    this.isWatched = false;
    try {
      this.batch.withoutWatches(write);
    } finally {
      this.isWatched = isWatched;
    }
  }

  /** null deletes the header. */
  writeHeader(database: number, userKey: ByteString, header: ValueHeader | null): void {
    const { batch, holding } = this;
    this.captured?.header(database, userKey, header);
    let held = this.held?.find(database, userKey);
    const isWanted =
      holding === "all" || held !== undefined || (header !== null && header.type !== ValueType.string);
    if (
      holding !== "nothing" &&
      isWanted &&
      this.isWatched &&
      (header === null || restBytesOf(header) <= HELD_REST_MAX_BYTES)
    ) {
      const changes = this.beginHolding();
      held ??= changes.add(database, userKey);
      if (held !== undefined) return changes.change(held, header && lasting(header));
    }
    if (held !== undefined) this.held?.release(held);
    if (header === null) batch.deleteHeader(database, userKey);
    else batch.putHeader(database, userKey, header);
  }

  /** Call this before the header is read or written as bytes. */
  releaseHeader(database: number, userKey: ByteString): void {
    const held = this.held?.find(database, userKey);
    if (held !== undefined) this.held?.release(held);
  }

  /** Call this before a row is written by its logical key. Commands that hold anything write the nodes of a live tree only by `putNode`. */
  beforeRow(key: ByteString): void {
    const space = key.charCodeAt(0);
    if (space === Space.header) this.releaseAll();
    else if (space === Space.element && this.holding === "nothing") this.overlay.cache.nodes.forget(key);
  }

  /** Call this before the rows in [lower, upper) are read or deleted. */
  beforeRange(lower: ByteString, upper: ByteString): void {
    if (lower.charCodeAt(0) === Space.header) this.releaseAll();
    else this.held?.releaseNodes((prefix) => overlaps(prefix, lower, upper));
  }
}

function restBytesOf(header: ValueHeader): number {
  return header instanceof HeaderRow ? header.restEnd - header.restStart : header.rest.length;
}

/** The record of a row may be reused after this turn. */
function lasting(header: ValueHeader): ValueHeader {
  return header instanceof HeaderRow ? changedHeader(header, {}) : header;
}
