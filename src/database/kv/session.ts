// The session is the interface through which a command reads and writes data.
//
// Evaluation is synchronous. If a read cannot be answered from memory, it returns `notReady`. A plain function must
// then return `notReady` at once, and a generator yields "load". After the load the command runs again from its start,
// or, in a long write, goes on.
//
// A session has one of two views:
// - *latest* shows everything that was evaluated. The reply waits for the highest batch on which it depends.
// - *committed* shows only committed effects, and cannot write. The reply waits for nothing.
//
// Headers of Redis keys are addressed by database and user key, all other rows by their logical key. This file has the calls of commands, and
// rounds/spanning-session.ts has the same calls for several groups. The parts in session/ keep the state of an evaluation, and do most
// of the work. Headers are read here, because nearly every command does that, and one more call would slow it down.
import { assert, keyHashOfString, textOf } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import { hasElementRows, nodeKey } from "../../storage/engine/index";
import type { ReadTier, SlotSample, ValueHeader } from "../../storage/engine/index";
import type { Splice } from "./batches/batch";
import { PLAIN_PHYSICAL } from "./databases";
import { FIELDS_EXPIRED_BY_COMMAND } from "./hash-fields/expired-fields";
import type { StoredHash } from "./hash-fields/stored-fields";
import { authorRow } from "./key-events/key-changes";
import type { HeaderRow } from "./rows/header-row";
import type { HeldHeader, Holding } from "./batches/held-changes";
import type { EvaluatorOptions } from "./evaluator-options";
import type { HybridClock } from "./hybrid-clock";
import type { KeyLock, KeyLocks } from "./locks/key-locks";
import { countByPages, countByTallies } from "./long/session-counts";
import { sampleByPages } from "./long/slot-samples";
import type { Announcement, Reader, SlotRange } from "./reader";
import type { Overlay } from "./rows/overlay";
import type { ScanLimits, ScanResult } from "./rows/scan";
import { BulkChanges } from "./session/bulk-changes";
import type { BulkScope } from "./session/bulk-changes";
import { Effects } from "./session/effects";
import type { EffectScope, Savepoint } from "./session/effects";
import { HeaderWrites } from "./session/header-writes";
import { KeyLifecycle } from "./session/key-lifecycle";
import type { LifecycleEvents } from "./session/key-lifecycle";
import { KeyUses } from "./session/key-uses";
import type { CommandUses, UseScope } from "./session/key-uses";
import { RowReads } from "./session/row-reads";
import type { ReadScope } from "./session/row-reads";
import { RowWrites } from "./session/row-writes";
import { SessionView } from "./session/view";
import type { Rewrites } from "./values/rewrites";
import type { Gap, NamedRows, Run } from "./values/run";
import { notReady } from "./steps";
import type { NotReady, Page, Steps } from "./steps";

/** The parts of the evaluator that a session uses. The evaluator owns them. */
interface SessionScope extends ReadScope, EffectScope, BulkScope, UseScope {
  /** Only a transaction over several groups has `claimAllKeys`. Its storage has no tallies. */
  readonly options: Pick<EvaluatorOptions, "claimAllKeys" | "isVoid">;
  readonly memory: { readonly rewrites: Rewrites };
  readonly events: KeyEvents | undefined;
}

/** The members of a session that only make sense within one group. */
type OfOneGroup =
  | "beforeRowChange"
  | "begin"
  | "beginWith"
  | "deleteRange"
  | "effects"
  | "lifecycle"
  | "rows"
  | "scanNamed"
  | "stampMs"
  | "view";

/** The session of a command on Redis keys. It may span several groups (rounds/spanning-session.ts). */
export interface Session extends Omit<GroupSession, OfOneGroup | "uses"> {
  readonly uses: CommandUses;
}

export type KeyEvents = LifecycleEvents<Session>;

export class GroupSession implements Reader {
  readonly view: SessionView;
  readonly rows: RowReads;
  readonly effects: Effects;
  readonly uses: KeyUses;
  readonly lifecycle: KeyLifecycle<Session>;
  readonly bulk: BulkChanges;
  private readonly headerWrites: HeaderWrites;
  private readonly rowWrites: RowWrites;
  private readonly overlay: Overlay;
  private readonly locks: KeyLocks;
  private readonly hlc: HybridClock;
  /** The group may enter the next era during a long write. */
  private eraMs = 0;

  constructor(private readonly scope: SessionScope) {
    this.overlay = scope.overlay;
    this.locks = scope.locks;
    this.hlc = scope.hlc;
    this.view = new SessionView(scope.locks);
    this.rows = new RowReads(scope, this.view);
    this.effects = new Effects(scope, this.view);
    this.uses = new KeyUses(scope, this.view);
    this.lifecycle = new KeyLifecycle<Session>(scope, this, this.view, this.effects);
    this.bulk = new BulkChanges(scope, this, this.view, this.effects);
    this.headerWrites = new HeaderWrites(scope, this.effects, this.uses, this.lifecycle);
    this.rowWrites = new RowWrites(scope.overlay, this.effects);
  }

  // ── The evaluation ────────────────────────────────────────────────────────────────────────────────────────────────

  /** `nowMs` must not be before that of the last evaluation. */
  begin(committed: boolean, tier: ReadTier, nowMs: number, holding: Holding = "nothing"): void {
    this.view.begin(committed, nowMs);
    this.rows.begin(tier);
    this.effects.begin(holding);
    this.eraMs = this.hlc.eraMs;
    this.uses.begin();
  }

  /** Begins to take part in the evaluation of another group. */
  beginWith({ effects, rows, view }: GroupSession): void {
    this.begin(view.committed, rows.tier, view.nowMs, this.locks.count === 0 ? effects.holding : "nothing");
    this.effects.host = effects;
    if (effects.captured !== undefined) this.nameChanges(effects.captured.event);
  }

  /** The time at which this evaluation judges expiry. */
  get nowMs(): number {
    this.view.hasToldTime = true;
    return this.view.nowMs;
  }

  /** `nowMs` as the milliseconds of a timestamp. Compare this with versions and commit times. */
  get stampMs(): number {
    return this.eraMs + this.view.nowMs;
  }

  /** False in the committed view. A reading command that needs to write then returns `inLatestView()`. */
  get mayWrite(): boolean {
    return !this.view.committed;
  }

  /** A command begins. Feeds report its changes as this event. */
  nameChanges(event: string): void {
    this.effects.captured?.beginCommand(event);
  }

  get bytesRead(): number {
    return this.rows.bytesRead;
  }

  get latestNeeded(): boolean {
    return this.view.latestNeeded;
  }

  get awaitedLock(): KeyLock | undefined {
    return this.view.awaitedLock;
  }

  get hasWritten(): boolean {
    return this.effects.hasWritten;
  }

  get fits(): boolean {
    return this.effects.fits;
  }

  savepoint(others?: readonly Savepoint[]): Savepoint {
    return this.effects.savepoint(others);
  }

  rollbackTo(savepoint: Savepoint): void {
    this.effects.rollbackTo(savepoint);
  }

  rollback(): void {
    this.effects.rollback();
  }

  announce(announcement: Announcement): void {
    this.effects.announce(announcement);
  }

  withoutWatches(write: () => void): void {
    this.effects.withoutWatches(write);
  }

  /** Asks for another evaluation, in the latest view. The command returns the result of this call. */
  inLatestView(): NotReady {
    assert(this.view.committed, "the latest view cannot be left for itself");
    this.view.latestNeeded = true;
    return notReady;
  }

  /** Makes the reply wait for everything that was evaluated before, not only for the rows that were read. */
  observeAll(): void {
    this.view.observe(this.overlay.newestSequence);
  }

  // ── Reading ───────────────────────────────────────────────────────────────────────────────────────────────────────

  /** The physical id of a logical database (0 to 15). */
  database(logical: number): number {
    const { databases } = this.scope;
    if (this.view.committed) return databases.physical(logical, this.overlay.committedSequence);
    this.view.observe(databases.sequence);
    return databases.physical(logical, undefined);
  }

  /** The live header of a user key; null if there is none or it has expired. */
  header(database: number, userKey: ByteString): ValueHeader | null | NotReady {
    const held = this.effects.held?.find(database, userKey);
    if (held?.header !== undefined) return this.judgeHeld(database, userKey, held);
    if (this.locks.count !== 0 && this.view.meetsLock(database, userKey)) return notReady;
    const row = this.judge(database, this.rows.header(database, userKey));
    return this.effects.holding === "all" && row !== null && row !== notReady
      ? this.effects.keep(database, userKey, row)
      : row;
  }

  /** `header` for the user key [start, end) of `source`. Most reads use this form, because it creates no string. */
  headerOf(database: number, source: Buffer, start: number, end: number): HeaderRow | null | NotReady {
    if (this.effects.held !== undefined) this.effects.releaseHeader(database, textOf(source, start, end));
    if (this.locks.count !== 0 && this.view.meetsLock(database, textOf(source, start, end))) return notReady;
    return this.judge(database, this.rows.headerOf(database, source, start, end));
  }

  /** The row if its key exists and has not expired. It makes the text and the hash of its key only if they are needed. */
  private judge(database: number, row: HeaderRow | null | NotReady): HeaderRow | null | NotReady {
    if (row === notReady) return notReady;
    if (row === null || row.type === 0) return null;
    const { nowMs } = this.view;
    const { expiryMs } = row;
    if (expiryMs !== 0 && expiryMs <= nowMs) return this.lifecycle.meetExpired(database, row.userKey, row);
    if (this.scope.usage.records(nowMs)) this.uses.note(database, row.keyHash, false);
    return row;
  }

  private judgeHeld(database: number, userKey: ByteString, held: HeldHeader): ValueHeader | null | NotReady {
    const { view } = this;
    const { header, sequence } = held;
    this.overlay.cache.statistics.hitsTotal++;
    view.observe(sequence);
    if (!header) return null;
    if (header.expiryMs !== 0 && header.expiryMs <= view.nowMs)
      return this.lifecycle.meetExpired(database, userKey, header);
    if (this.scope.usage.records(view.nowMs)) this.uses.note(database, held.keyHash, false);
    return header;
  }

  /** Whether the header of the user key [start, end) of `source` is best changed as bytes, with `headerOf` and `putSpliced`. */
  maySplice(database: number, source: Buffer, start: number, end: number): boolean {
    return (
      this.effects.holding !== "all" &&
      this.effects.held?.find(database, textOf(source, start, end))?.header === undefined
    );
  }

  /** Whether `header` would answer now. Does not look at the row, so an expired key is not deleted. */
  isHeaderReady(database: number, userKey: ByteString): boolean {
    return (
      this.effects.held?.find(database, userKey)?.header !== undefined ||
      this.rows.isHeaderReady(database, userKey)
    );
  }

  /** Whether the hot rows have seen element rows of this key. Only a hint, which reads nothing. */
  hadElements(database: number, source: Buffer, start: number, end: number): boolean {
    const row = this.overlay.cache.headers.find(database, source, start, end);
    return row !== undefined && hasElementRows(row);
  }

  get(key: ByteString): ByteString | null | NotReady {
    return this.rows.get(key);
  }

  bytes(key: ByteString, length = 0): Buffer | null | NotReady {
    return this.rows.bytes(key, length);
  }

  getNode(prefix: ByteString, number: number): ByteString | null | NotReady {
    const { overlay } = this;
    let value = this.effects.held?.node(prefix, number);
    if (value === undefined) {
      const node = overlay.cache.nodes.find(overlay, prefix, number);
      if (node === undefined || (this.view.committed && node.sequence > overlay.committedSequence))
        return this.rows.get(nodeKey(prefix, number));
      this.view.observe(node.sequence);
      ({ value } = node);
    } else this.view.observe(this.effects.batch.sequence);
    this.rows.bytesRead += value?.length ?? 0;
    return value;
  }

  scan(from: ByteString, to: ByteString, limits: ScanLimits): ScanResult | NotReady {
    this.effects.beforeRange(from, to);
    return this.rows.scan(from, to, limits);
  }

  scanNamed(prefix: ByteString, edition: number, limits: ScanLimits): Page | NotReady {
    return this.rows.scanNamed(prefix, edition, limits, this);
  }

  cachedRun(rows: NamedRows, subKey: ByteString): Run | Gap | NotReady {
    return this.rows.cachedRun(rows, subKey);
  }

  keepPage(page: Page): void {
    this.rows.keepPage(page);
  }

  countKeys(logical: number, which: "live" | "lasting"): Steps<number> {
    this.effects.releaseAll();
    if (this.view.committed || this.scope.options.claimAllKeys !== undefined)
      return countByPages(this, logical, which);
    this.observeAll();
    return countByTallies(this, this.scope, logical, which);
  }

  sampleSlots(range: SlotRange): Steps<readonly SlotSample[]> {
    return sampleByPages(this, range);
  }

  // ── Writing ───────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Puts a string as a new incarnation, straight from the bytes of the arguments, without reading the key. */
  putInlineString(
    database: number,
    source: Buffer,
    keyStart: number,
    keyEnd: number,
    valueSource: Buffer,
    valueStart: number,
    valueEnd: number,
    expiryMs: number,
  ): void {
    this.headerWrites.putInlineString(
      database,
      source,
      keyStart,
      keyEnd,
      valueSource,
      valueStart,
      valueEnd,
      expiryMs,
    );
  }

  /**
   * Puts a header row. A new incarnation takes its version from `newVersion`. Otherwise keep the version that was read.
   */
  putHeader(database: number, userKey: ByteString, header: ValueHeader): void {
    this.headerWrites.put(database, userKey, header);
  }

  /** Changes the header that `headerOf` has just returned. Ask `maySplice` before that call. */
  putSpliced(row: HeaderRow, splice: Splice): void {
    this.headerWrites.putSpliced(row, splice);
  }

  /** A small change is about to write a long header again. Returns true if that has happened often, so that its elements should move to rows. */
  isOftenRewritten(userKey: ByteString, { versionMs, versionCounter }: ValueHeader): boolean {
    // Feeds report the value of a collection only while it is packed.
    if (this.effects.captured !== undefined) return false;
    const version = Math.imul(versionMs + versionCounter, 0x9e37_79b1);
    return this.scope.memory.rewrites.isOften(keyHashOfString(userKey) ^ version);
  }

  /**
   * Call this before a put of a key that was not read: the key may be locked. If a client wants events about old values, this
   * reads the header. No pause may lie between this call and the put.
   */
  beforePut(database: number, userKey: ByteString): void | NotReady {
    if (this.locks.count !== 0 && this.view.meetsLock(database, userKey)) return notReady;
    if (this.scope.events?.wantsPrevious === true && this.header(database, userKey) === notReady)
      return notReady;
  }

  /** Call this before a put or a deletion of a plain row: the row may be locked, also for reading. */
  beforeRowChange(key: ByteString): void | NotReady {
    if (this.locks.count !== 0 && this.view.awaits(this.locks.on(PLAIN_PHYSICAL, key, false, true)))
      return notReady;
  }

  /** Whether transactions have locked keys. If not, and if nobody wants events, `beforePut` may be left out. */
  get hasLocks(): boolean {
    return this.locks.count !== 0;
  }

  /** Whether `beforePut` would succeed now. Has no effect. */
  isReadyForPut(database: number, userKey: ByteString): boolean {
    if (this.locks.count !== 0 && this.view.meetsLock(database, userKey)) return false;
    return this.scope.events?.wantsPrevious !== true || this.isHeaderReady(database, userKey);
  }

  /** A version above all earlier ones, as two fields of a header. */
  newVersion(): { versionMs: number; versionCounter: number } {
    this.hlc.advance();
    return { versionMs: this.hlc.ms, versionCounter: this.hlc.counter };
  }

  /**
   * Deletes a key whose header was read. This is O(1): a tombstone tells the sweeper to reclaim the elements of a
   * collection.
   */
  removeHeader(database: number, userKey: ByteString, header: ValueHeader): void {
    this.headerWrites.remove(database, userKey, header);
  }

  /** Leaves the elements of a replaced header to the sweeper, by a tombstone. The few rows of a string are cheaper to delete at once. */
  abandonElements(database: number, userKey: ByteString, header: ValueHeader): void {
    this.headerWrites.abandonElements(database, userKey, header);
  }

  expireFields(hash: StoredHash, maxFields = FIELDS_EXPIRED_BY_COMMAND): ValueHeader | NotReady {
    return this.lifecycle.expireFields(hash, maxFields);
  }

  /**
   * Puts any other row. If the value or the key exceeds its limit, the whole evaluation ends as too large.
   */
  put(key: ByteString, value: ByteString | Uint8Array): void {
    this.rowWrites.put(key, value);
  }

  /** Puts a row of a counted tree, or deletes it with null. The evaluation must also write another row of the same key. */
  putNode(prefix: ByteString, number: number, value: ByteString | null): void {
    this.rowWrites.putNode(prefix, number, value);
  }

  /**
   * A collection that had no row besides its header is about to get some. All of them begin with `prefix`. Call this in a
   * command that looks for single elements later, because that may save reading.
   */
  beginElements(prefix: ByteString): void {
    this.overlay.cache.whole.add(prefix);
  }

  delete(key: ByteString): void {
    this.rowWrites.delete(key);
  }

  /** Deletes the rows in [lower, upper). The range lies in one space. */
  deleteRange(lower: ByteString, upper: ByteString): void {
    this.rowWrites.deleteRange(lower, upper);
  }

  /**
   * The same for rows that will never be read or written again: those of an incarnation, a consumer group or a physical database that nothing
   * names. Their copies may stay in memory, which saves a search among the hot rows.
   */
  deleteGarbage(lower: ByteString, upper: ByteString): void {
    this.rowWrites.deleteGarbage(lower, upper);
  }

  /**
   * In a transaction over several groups: returns false unless it has locked all keys. It then locks them, and runs the command again.
   * In one group this is always true, because nothing comes between the reads and the writes of an evaluation.
   */
  claimAllKeys(): boolean {
    return this.scope.options.claimAllKeys?.() ?? true;
  }

  /**
   * Call this if the reply omits an expired key. It logs `nowMs`, so that no later leader judges expiry at an earlier
   * time.
   */
  fixTime(): void {
    assert(!this.view.committed, "only a latest view can fix the time");
    this.hlc.observe(this.stampMs, 0);
    this.effects.batch.required = true;
    this.effects.wrote();
  }

  /**
   * Marks the effects of this evaluation as those of a client. Call it at the end of the command. A long write marks only
   * its last batch.
   */
  sign(author: ByteString): void {
    const operations = this.effects.batch.operationCount - this.effects.markCount;
    if (this.view.committed || operations === 0) return;
    this.effects.batch.put(...authorRow(author, operations));
    this.effects.wrote();
  }
}
