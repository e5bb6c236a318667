// What a session reads, in one of its two views (session.ts explains them).
import { assert, bytesOf, keyHashOfString, prefixEnd, textOf } from "../base/index";
import type { ByteString } from "../base/index";
import {
  RowKeys,
  MAX_KEY_BYTES,
  Space,
  hasElementRows,
  headerKey,
  isPlainRow,
  mayBeRowKey,
  notInMemory,
  rowBound,
} from "../storage/index";
import type { ReadTier, RowStorage, ScanRequest, SlotSample, ValueHeader } from "../storage/index";
import { PLAIN_PHYSICAL } from "./databases";
import type { Databases } from "./databases";
import { usageHash } from "./eviction/key-usage";
import type { KeyUsage } from "./eviction/key-usage";
import type { StoredHash } from "./hash-fields/stored-fields";
import { countByPages, countByTallies } from "./long/session-counts";
import { sampleByPages } from "./long/slot-samples";
import { bytesByGet } from "./reader";
import type { Announcement, Reader, SlotRange } from "./reader";
import type { Ownership } from "./ownership/ownership";
import type { HeaderRow } from "./rows/header-row";
import type { Overlay } from "./rows/overlay";
import { keepNames, knownNames } from "./values/known-names";
import type { Gap, NamedRows, Run } from "./values/run";
import { Wanted, findRun, keepRuns, limitsForRuns } from "./values/runs";
import type { RunView } from "./values/runs";
import { mergeScan } from "./rows/scan";
import type { ScanLimits, ScanResult } from "./rows/scan";
import { notReady } from "./steps";
import type { NotReady, Page, Steps } from "./steps";
import type { KeyLock, KeyLocks } from "./locks/key-locks";
import type { EvaluatorOptions } from "./evaluator-options";

/** The parts of the evaluator that reads use. The evaluator owns them. */
export interface ReadScope {
  readonly group: number;
  readonly storage: RowStorage;
  readonly overlay: Overlay;
  readonly locks: KeyLocks;
  readonly databases: Databases;
  readonly ownership: Ownership;
  readonly usage: KeyUsage;
  readonly leadsSinceMs: number;
  /** Only a transaction over several groups has `claimAllKeys`. Its storage has no tallies. */
  readonly options: Pick<EvaluatorOptions, "claimAllKeys">;
}

export abstract class SessionReads<Scope extends ReadScope> implements Reader {
  protected readonly overlay: Overlay;
  protected readonly locks: KeyLocks;
  protected committed = false;
  protected tier: ReadTier = "memory";
  /** The highest batch this evaluation depends on or wrote to; 0 for none. */
  observedSequence = 0;
  /** Set with `notReady` when the committed view met an expired key: evaluate again in the latest view. */
  latestNeeded = false;
  /** Set with `notReady` when the evaluation met a locked key: evaluate again when this lock has ended. */
  awaitedLock: KeyLock | undefined;
  /** This evaluation changes nothing, so it passes keys that are locked for reading. Always true in the committed view. */
  passesReadLocks = false;
  /** Headers that are not among the hot rows count as missing, so that other threads read them. Each evaluation begins with false. */
  defersHeaders = false;
  /** The same for elements. Only for commands that read one element, so that one load is enough. */
  defersElements = false;
  /** The rows that were left to other threads without a try. */
  readonly deferred = new RowKeys();
  /** Logical keys that were not in memory. */
  readonly missing: ByteString[] = [];
  /** Scans that were not in memory: loading them brings their blocks there. */
  readonly missingScans: ScanRequest[] = [];
  /** The time at which this evaluation judges expiry. */
  nowMs = 0;
  bytesRead = 0;
  /** False while a command only inspects keys. Each evaluation begins with true. */
  countsUse = true;
  /** A command that reads a key and then writes it has used it once. */
  private lastUsed = 0;
  private readonly runView: RunView = {
    kind: "latest",
    shown: 0,
    mayShow: 0,
    observe: (sequence) => this.observe(sequence),
  };

  constructor(protected readonly scope: Scope) {
    this.overlay = scope.overlay;
    this.locks = scope.locks;
  }

  protected beginReading(committed: boolean, tier: ReadTier, nowMs: number): void {
    this.committed = committed;
    this.passesReadLocks = committed;
    this.tier = tier;
    this.observedSequence = 0;
    this.latestNeeded = false;
    this.defersHeaders = false;
    this.defersElements = false;
    this.awaitedLock = undefined;
    if (this.deferred.count > 0) this.deferred.clear();
    if (this.missing.length > 0) this.missing.length = 0;
    if (this.missingScans.length > 0) this.missingScans.length = 0;
    this.nowMs = nowMs;
    this.bytesRead = 0;
    this.lastUsed = 0;
    this.countsUse = true;
  }

  get hasMissed(): boolean {
    return this.deferred.count > 0 || this.missing.length > 0 || this.missingScans.length > 0;
  }

  /** How long a key was not used, and its counter for the LFU policies. */
  usageOf({ database, key, header }: StoredHash, nowMs: number): { idleMs: number; frequency: number } {
    const { usage, leadsSinceMs } = this.scope;
    const hash = usageHash(database, keyHashOfString(key));
    return {
      idleMs: usage.idleMs(hash, header.versionMs, nowMs, leadsSinceMs),
      frequency: usage.frequency(hash, header.versionMs, nowMs),
    };
  }

  protected use(database: number, keyHash: number, isWrite: boolean): void {
    const hash = usageHash(database, keyHash);
    if (!this.countsUse || hash === this.lastUsed) return;
    this.lastUsed = hash;
    this.scope.usage.touch(hash, this.nowMs, isWrite);
  }

  /** Asks for another evaluation, in the latest view. The command returns the result of this call. */
  inLatestView(): NotReady {
    assert(this.committed, "the latest view cannot be left for itself");
    this.latestNeeded = true;
    return notReady;
  }

  /** Decides whether reads may block on the disk from now on. */
  readFrom(tier: ReadTier): void {
    this.tier = tier;
  }

  /** The physical id of a logical database (0 to 15). */
  database(logical: number): number {
    const { databases } = this.scope;
    if (this.committed) return databases.physical(logical, this.overlay.committedSequence);
    this.observe(databases.sequence);
    return databases.physical(logical, undefined);
  }

  /** The live header of a user key; null if there is none or it has expired. */
  header(database: number, userKey: ByteString): ValueHeader | null | NotReady {
    if (this.locks.count !== 0 && this.meetsLock(database, userKey)) return notReady;
    const row = this.overlay.header(database, userKey, this.committed);
    if (row !== undefined) return this.judge(row, database);
    if (userKey.length > MAX_KEY_BYTES) return null;
    const stored = this.storedHeader(database, userKey);
    return stored === undefined ? this.missed(database, userKey) : this.judgeStored(stored, database);
  }

  /** `header` for the user key [start, end) of `source`. Most reads use this form, because it creates no string. */
  headerOf(database: number, source: Buffer, start: number, end: number): HeaderRow | null | NotReady {
    if (this.locks.count !== 0 && this.meetsLock(database, textOf(source, start, end))) return notReady;
    const row = this.overlay.headerOf(database, source, start, end, this.committed);
    if (row !== undefined) return this.judge(row, database);
    if (end - start > MAX_KEY_BYTES) return null;
    const { storage, group } = this.scope;
    this.overlay.cache.misses.count();
    if (this.defersHeaders) {
      this.deferred.addHeader(database, source, start, end);
      return notReady;
    }
    const stored = this.overlay.cache.headers.read(storage, group, this.tier, database, source, start, end);
    this.askedFor(stored);
    if (stored === undefined) return this.missed(database, textOf(source, start, end));
    return this.judgeStored(stored, database);
  }

  private storedHeader(database: number, userKey: ByteString): HeaderRow | undefined {
    const { storage, group } = this.scope;
    const { cache } = this.overlay;
    cache.misses.count();
    if (this.defersHeaders) return undefined;
    const stored = cache.headers.readText(storage, group, this.tier, database, userKey);
    this.askedFor(stored);
    return stored;
  }

  private askedFor(stored: HeaderRow | undefined): void {
    const { misses } = this.overlay.cache;
    misses.asked(stored === undefined);
    if (stored !== undefined && stored.type !== 0) misses.found();
  }

  private judge(row: HeaderRow, database: number): HeaderRow | null | NotReady {
    this.overlay.cache.statistics.hitsTotal++;
    const { sequence } = row;
    if (sequence > this.observedSequence) this.observe(sequence);
    return this.judgeStored(row, database);
  }

  /** The row if its key exists and has not expired. */
  private judgeStored(row: HeaderRow, database: number): HeaderRow | null | NotReady {
    if (row.type === 0) return null;
    const { expiryMs } = row;
    if (expiryMs !== 0 && expiryMs <= this.nowMs) return this.meetExpired(database, row.userKey, row);
    if (this.scope.usage.records(this.nowMs)) this.use(database, row.keyHash, false);
    return row;
  }

  /** Whether `header` would answer now. Does not look at the row, so an expired key is not deleted. */
  isHeaderReady(database: number, userKey: ByteString): boolean {
    if (this.overlay.header(database, userKey, this.committed) !== undefined) return true;
    if (userKey.length > MAX_KEY_BYTES) return true;
    if (this.storedHeader(database, userKey) !== undefined) return true;
    this.missed(database, userKey);
    return false;
  }

  /** The value of any other row; null if there is none. A key beyond the size limit has no row. */
  get(key: ByteString): ByteString | null | NotReady {
    if (
      this.locks.count !== 0 &&
      (isPlainRow(key) ? this.meetsLock(PLAIN_PHYSICAL, key) : this.meetsLockOfAll(key))
    )
      return notReady;
    const row = this.overlay.element(key, this.committed);
    if (row !== undefined) {
      this.observe(row.sequence);
      return this.counted(this.overlay.valueOf(row));
    }
    if (!mayBeRowKey(key) || this.overlay.cache.whole.covers(key)) return null;
    const { misses } = this.overlay.cache;
    if (this.defersElements) {
      misses.count();
      this.deferred.add(key);
      return notReady;
    }
    const value = this.scope.storage.get(this.scope.group, key, this.tier);
    if (this.committed && value !== null) {
      misses.count();
      misses.asked(value === notInMemory);
      if (value !== notInMemory) misses.found();
    }
    if (value === notInMemory) {
      this.missing.push(key);
      return notReady;
    }
    // A write that finds no row usually adds one, and then the absence is not asked for again.
    if (value !== null || this.committed) this.overlay.cache.elements.keep(key, value);
    return this.counted(value);
  }

  private counted(value: ByteString | null): ByteString | null {
    if (value !== null) this.bytesRead += value.length;
    return value;
  }

  bytes(key: ByteString, length = 0): Buffer | null | NotReady {
    const { overlay, scope } = this;
    const { elements } = overlay.cache;
    let row = overlay.element(key, this.committed);
    if (row === undefined && length > 0)
      row = elements.readLong(scope.storage, scope.group, this.tier, key, length);
    if (row !== undefined) {
      this.observe(row.sequence);
      return overlay.bytesOf(row);
    }
    const bytes = bytesByGet(this, key);
    // Unlike a member, an absent row of a string is asked for again and again.
    if (bytes === null && !this.committed) elements.keep(key, null);
    return bytes;
  }

  /** Whether the hot rows have seen element rows of this key. Only a hint, which reads nothing. */
  hadElements(database: number, source: Buffer, start: number, end: number): boolean {
    const row = this.overlay.cache.headers.find(database, source, start, end);
    return row !== undefined && hasElementRows(row);
  }

  /** Makes the reply wait for everything that was evaluated before, not only for the rows that were read. */
  observeAll(): void {
    this.observe(this.overlay.newestSequence);
  }

  /**
   * A page of rows in [from, to), in key order. The range lies in one space. Headers are returned as stored: the caller
   * must check whether they have expired. Rows of other groups' keys are left out, so a page before the last may be empty.
   */
  scan(from: ByteString, to: ByteString, limits: ScanLimits): ScanResult | NotReady {
    if (
      this.locks.count !== 0 &&
      this.awaits(this.locks.inRange(from, to, this.passesReadLocks, !this.committed))
    )
      return notReady;
    const result = this.scanIn(this.committed, from, to, limits);
    if (result === notReady) return notReady;
    this.observe(result.observedSequence);
    const { ownership } = this.scope;
    return ownership.row === undefined ? result : ownership.visible(result);
  }

  scanNamed(prefix: ByteString, edition: number, limits: ScanLimits): Page | NotReady {
    const { cache, committedSequence } = this.overlay;
    const names = knownNames(cache.nodes, prefix, edition);
    if (names !== undefined) return this.pageOf(prefix, names);
    const page = this.scan(prefix, prefixEnd(prefix)!, limits);
    if (page === notReady || page.next !== undefined) return page;
    if (this.committed || page.observedSequence <= committedSequence)
      keepNames(cache.nodes, prefix, edition, page.keys);
    return page;
  }

  private pageOf(prefix: ByteString, names: readonly ByteString[]): Page | NotReady {
    const keys: ByteString[] = [];
    const values: ByteString[] = [];
    let isReady = true;
    for (const name of names) {
      const key = prefix + name;
      const value = this.get(key);
      if (value === notReady) isReady = false;
      else if (value !== null) {
        keys.push(key);
        values.push(value);
      }
    }
    return isReady ? { keys, values, next: undefined } : notReady;
  }

  private scanIn(
    committed: boolean,
    from: ByteString,
    to: ByteString,
    limits: ScanLimits,
  ): ScanResult | NotReady {
    const { storage, group } = this.scope;
    const lower = rowBound(from);
    const upper = rowBound(to);
    const page = storage.scan(group, { lower, upper, ...limits }, this.tier);
    if (page !== notInMemory) return mergeScan(this.overlay, committed, lower, upper, limits, page);
    this.missingScans.push({ lower, upper, ...limits });
    return notReady;
  }

  cachedRun(rows: NamedRows, subKey: ByteString): Run | Gap | NotReady {
    const { overlay, runView } = this;
    runView.kind = this.committed ? "committed" : "latest";
    runView.shown = overlay.committedSequence;
    runView.mayShow = overlay.committedSequence;
    const found = findRun(overlay, runView, rows, subKey);
    if (!(found instanceof Wanted)) return found;
    const page = this.scanIn(true, found.lower, found.upper, limitsForRuns(1));
    if (page === notReady) return notReady;
    keepRuns(overlay, runView, found, page);
    return findRun(overlay, runView, rows, subKey);
  }

  /** Keeps the rows of a page in memory. It must come from `scan` just now, with whole values. */
  keepPage({ keys, values }: Page): void {
    const { elements } = this.overlay.cache;
    keys.forEach((key, at) => {
      if (elements.findText(0, key) === undefined) elements.keep(key, values[at]!);
    });
  }

  countKeys(logical: number, which: "live" | "lasting"): Steps<number> {
    if (this.committed || this.scope.options.claimAllKeys !== undefined)
      return countByPages(this, logical, which);
    this.observeAll();
    return countByTallies(this, this.scope, logical, which);
  }

  sampleSlots(range: SlotRange): Steps<readonly SlotSample[]> {
    return sampleByPages(this, range);
  }

  abstract getNode(prefix: ByteString, number: number): ByteString | null | NotReady;
  abstract expireFields(hash: StoredHash): ValueHeader | NotReady;
  abstract fixTime(): void;
  abstract announce(announcement: Announcement): void;

  /** An expired key does not exist. Only the latest view may say so, because it can delete the key. */
  protected abstract meetExpired(database: number, userKey: ByteString, row: ValueHeader): null | NotReady;

  /** Whether a transaction has locked the key. Then the evaluation must end with `notReady`. */
  protected meetsLock(database: number, userKey: ByteString): boolean {
    return this.awaits(this.locks.on(database, userKey, this.passesReadLocks, !this.committed));
  }

  /** A row that belongs to no key, such as a library, is locked by a transaction that locks all keys. Elements are found through a header. */
  private meetsLockOfAll(key: ByteString): boolean {
    return (
      key.charCodeAt(0) === Space.meta &&
      this.awaits(this.locks.wholeFor(this.passesReadLocks, !this.committed))
    );
  }

  protected awaits(lock: KeyLock | undefined): boolean {
    this.awaitedLock ??= lock;
    return lock !== undefined;
  }

  protected observe(sequence: number): void {
    if (!this.committed && sequence > this.observedSequence) this.observedSequence = sequence;
  }

  private missed(database: number, userKey: ByteString): NotReady {
    if (this.defersHeaders) this.deferred.addHeader(database, bytesOf(userKey), 0, userKey.length);
    else this.missing.push(headerKey(database, userKey));
    return notReady;
  }
}
