// The keys of a group that transactions over several groups have locked. A transaction locks its keys when it prepares, and
// holds them until its end is committed.
//
//   prepare evaluated    prepare committed    end evaluated        end committed
//   ├──────────────────────────── locked ────────────────────────────────┤
//                        the client may have  the latest view shows  the committed view
//                        its OK               the effects            shows the effects
//
// An evaluation that meets a lock is taken back. It runs again from its start when the lock has ended, so it holds nothing while
// it waits. The latest view waits only until the end is evaluated: its answers wait for the commit anyway. Reads of committed data wait
// longer: the client of the transaction may have its OK although its effects are not committed.
// While there are no locks, all this costs one comparison.
//
// Every transaction also locks the map of databases for reading. FLUSHALL, FLUSHDB and SWAPDB lock it for writing, and with it
// all keys. A transaction that reads all keys, as KEYS does, locks all of them, too.
import { assert } from "../../../base/primitives/index";
import type { ByteString, Scheduler } from "../../../base/primitives/index";
import { Space, headerKey, isPlainRow } from "../../../storage/engine/index";
import { PLAIN_PHYSICAL } from "../databases";
import { KeyIndex } from "../key-events/key-index";
import { isLater } from "../hlc-time";
import type { Attempt, HlcTime } from "./attempt";

export interface LockedKey {
  /** The physical database. `PLAIN_PHYSICAL` for a plain row. */
  readonly database: number;
  readonly userKey: ByteString;
  /** Others may read a key that is locked only for reading, as long as it has not expired. */
  readonly isWritten: boolean;
}

/** The keys that a transaction locks. */
export interface LockRequest {
  readonly attempt: Attempt;
  readonly keys: readonly LockedKey[];
  /** Whether the transaction locks all keys. Others may read them if it only reads them itself. */
  readonly locksAll: false | "reading" | "writing";
  /** The transaction has seen a key alive that expires at this time. 0 if there is none. Of several keys, the first one counts. */
  readonly expiresMs: number;
  /** The transaction stamps rows in this group, and its commit time is not below this time. */
  readonly time?: HlcTime | undefined;
}

/** One transaction's locks. */
export class KeyLock {
  /** Evaluations that run again when the lock has ended, or its end is evaluated. */
  readonly waiters: (() => void)[] = [];
  /** The end of the transaction is being evaluated, or has been. From now on, only reads of committed data heed the lock. */
  isEnding = false;
  /** Locks are numbered in the order in which they are added. */
  number = 0;

  constructor(readonly request: LockRequest) {}

  /** The client may have its OK before the effects are visible. */
  get hasEffects(): boolean {
    const { keys, locksAll } = this.request;
    return locksAll === "writing" || keys.some(({ isWritten }) => isWritten);
  }
}

interface Entry {
  readonly lock: KeyLock;
  readonly isWritten: boolean;
}

export class KeyLocks {
  /** The number of transactions that hold locks. Every evaluation compares it with 0. */
  count = 0;
  /** Rises when a transaction that changes all groups prepares, or may have prepared under another leader. */
  changesOfAll = 0;
  /** The attempt for which rows are being read. Its own locks do not stop it. */
  reader: Attempt | undefined;
  /** The closed time at which rows are being read. Transactions that will commit after it do not stop the read. */
  readTime: HlcTime | undefined;
  /** The `mark` of the present evaluation, if locks of single keys that were added after it do not stop its reads. */
  readMark: number | undefined;
  private lastNumber = 0;
  /** Marks below this number are from an earlier leadership. */
  private firstMark = 0;
  private readonly locks = new Set<KeyLock>();
  /** The lock of a transaction that has locked all keys. It is the only one until its end is evaluated. */
  private whole: KeyLock | undefined;
  private readonly entries = new KeyIndex<Entry>();
  private readonly entriesOf = new Map<KeyLock, Entry[]>();
  /** Ended transactions whose effects may not be applied yet, and the time at which a key expires that they have seen alive. */
  private ended: { readonly sequence: number; readonly expiresMs: number }[] = [];
  /** They need a moment without locks. No transaction may lock keys while somebody waits here. */
  private readonly awaitNone: (() => void)[] = [];
  /** Plain rows that operations of this group wait to change, and how many do. */
  private readonly wantedRows = new Map<ByteString, number>();
  /** They hear of every new lock. */
  readonly listeners = new Set<(lock: KeyLock) => void>();

  constructor(private readonly scheduler: Scheduler) {}

  add(lock: KeyLock): void {
    const { keys, locksAll } = lock.request;
    // The end of a flush locks the streams of feeds.
    const isFree = locksAll === false ? this.whole?.isEnding !== false : this.count === 0;
    assert(isFree, "locks do not conflict");
    this.count++;
    lock.number = ++this.lastNumber;
    this.locks.add(lock);
    if (locksAll !== false) this.whole = lock;
    if (locksAll === "writing") this.changesOfAll++;
    const entries = keys.map(({ database, userKey, isWritten }) => {
      const entry = { lock, isWritten };
      this.entries.add(database, userKey, entry);
      return entry;
    });
    this.entriesOf.set(lock, entries);
    for (const listener of this.listeners) listener(lock);
  }

  /** The transaction's end is evaluated. If it is lost before its commit, everything that was evaluated later is lost, too. */
  endEvaluated(lock: KeyLock): void {
    this.resumeLater(lock.waiters);
  }

  /** The transaction's end is committed, in batch `sequence`. */
  end(lock: KeyLock, sequence = 0): void {
    const { expiresMs } = lock.request;
    if (expiresMs !== 0 && sequence !== 0) this.ended.push({ sequence, expiresMs });
    assert(this.locks.delete(lock), "a lock ends once");
    this.count--;
    if (lock === this.whole) this.whole = undefined;
    const entries = this.entriesOf.get(lock)!;
    this.entriesOf.delete(lock);
    lock.request.keys.forEach(({ database, userKey }, at) =>
      this.entries.delete(database, userKey, entries[at]!),
    );
    this.resumeLater(lock.waiters);
    if (this.count === 0) this.resumeLater(this.awaitNone);
  }

  /** Leadership was lost. Everybody who waits must look for the new leader. */
  clear(): void {
    this.changesOfAll++;
    this.ended = [];
    this.firstMark = ++this.lastNumber;
    for (const lock of [...this.locks]) this.end(lock);
  }

  /** Divides the present locks from later ones. An `earlier` mark stays, unless the locks were cleared: old transactions then lock again. */
  mark(earlier: number | undefined): number {
    return earlier !== undefined && earlier >= this.firstMark ? earlier : this.lastNumber;
  }

  /**
   * A lock that conflicts with a read of the key or, unless `onlyReads`, with a change of it. `isLatest`: the read or change belongs to the
   * latest view.
   */
  on(database: number, userKey: ByteString, onlyReads: boolean, isLatest: boolean): KeyLock | undefined {
    const whole = this.wholeFor(onlyReads, isLatest);
    if (whole !== undefined) return whole;
    for (const { lock, isWritten } of this.entries.of(database, userKey))
      if ((!onlyReads || (isWritten && !this.isAfterMark(lock))) && !this.isPassed(lock, isLatest))
        return lock;
    return undefined;
  }

  /** The lock of all keys, if it conflicts with a read or a change of the present evaluation. */
  wholeFor(onlyReads: boolean, isLatest: boolean): KeyLock | undefined {
    const { whole } = this;
    if (whole === undefined || this.isPassed(whole, isLatest)) return undefined;
    return onlyReads && whole.request.locksAll === "reading" ? undefined : whole;
  }

  /**
   * Whether a lock does not stop the present evaluation: the latest view shows the effects already, they lie after the time of the read,
   * or the reading attempt holds the lock itself.
   */
  private isPassed({ isEnding, request }: KeyLock, isLatest: boolean): boolean {
    if (isLatest && isEnding) return true;
    const { readTime } = this;
    if (readTime !== undefined && request.time !== undefined && isLater(request.time, readTime)) return true;
    return this.reader !== undefined && isSameAttempt(request.attempt, this.reader);
  }

  private isAfterMark({ number }: KeyLock): boolean {
    return this.readMark !== undefined && number > this.readMark;
  }

  /** A lock that conflicts with a read of [lower, upper): its transaction changes headers or plain rows there, or has locked all keys. */
  inRange(lower: ByteString, upper: ByteString, onlyReads: boolean, isLatest: boolean): KeyLock | undefined {
    const isPlain = isPlainRow(lower);
    if ((!isPlain && lower.charCodeAt(0) !== Space.header) || this.whole !== undefined)
      return this.wholeFor(onlyReads, isLatest);
    for (const lock of this.locks) {
      if (this.isPassed(lock, isLatest) || this.isAfterMark(lock)) continue;
      for (const { database, userKey, isWritten } of lock.request.keys) {
        if (!isWritten || isPlain !== (database === PLAIN_PHYSICAL)) continue;
        const key = isPlain ? userKey : headerKey(database, userKey);
        if (key >= lower && key < upper) return lock;
      }
    }
    return undefined;
  }

  /** A transaction has locked all keys. */
  get areAllLocked(): boolean {
    return this.whole !== undefined;
  }

  /** They all conflict with a change of the map of databases. */
  get present(): KeyLock[] {
    return [...this.locks];
  }

  /** The locks of other transactions that conflict with the given keys. */
  conflictsWith({ attempt, keys, locksAll }: Omit<LockRequest, "expiresMs">): KeyLock[] {
    if (this.count === 0) return [];
    const found = new Set<KeyLock>();
    if (this.whole !== undefined) found.add(this.whole);
    if (locksAll !== false) for (const lock of this.locks) found.add(lock);
    for (const { database, userKey, isWritten } of keys)
      for (const entry of this.entries.of(database, userKey))
        if ((isWritten || entry.isWritten) && !entry.lock.isEnding) found.add(entry.lock);
    return [...found].filter((lock) => !isSameAttempt(lock.request.attempt, attempt));
  }

  /**
   * Calls `resume` when the effects of all present transactions are visible. There may be new transactions by then. Returns false,
   * and does not call it, if there are no effects to wait for.
   */
  whenEffectsShow(resume: () => void): boolean {
    const locks = [...this.locks].filter((lock) => lock.hasEffects);
    let waiting = locks.length;
    const ended = (): void => {
      if (--waiting === 0) resume();
    };
    for (const lock of locks) lock.waiters.push(ended);
    return waiting > 0;
  }

  /**
   * A view of the applied batches judges expiry at the time `nowMs`. Returns false if it would omit a key as expired that a
   * transaction has seen alive, and would not show that transaction either. Then `again` is called when that has changed.
   *
   * Example: SUNIONSTORE b a has seen a. Then a expires. A view without a and without b would contradict it.
   */
  agreesWithView(nowMs: number, appliedSequence: number, again: () => void): boolean {
    const lock = this.expiredBy(nowMs);
    if (lock !== undefined) lock.waiters.push(again);
    if (lock !== undefined || this.ended.length === 0) return lock === undefined;
    this.ended = this.ended.filter(({ sequence }) => sequence > appliedSequence);
    if (!this.ended.some(({ expiresMs }) => expiresMs <= nowMs)) return true;
    // The next view waits until everything is applied.
    again();
    return false;
  }

  private expiredBy(nowMs: number): KeyLock | undefined {
    for (const lock of this.locks) {
      const { expiresMs } = lock.request;
      if (expiresMs !== 0 && expiresMs <= nowMs) return lock;
    }
    return undefined;
  }

  /**
   * An operation waits to change a plain row. Until it calls the result, no further transaction may lock the row. Otherwise transactions
   * that only read the row could overlap for ever.
   */
  want(row: ByteString): () => void {
    const { wantedRows } = this;
    wantedRows.set(row, (wantedRows.get(row) ?? 0) + 1);
    return () => {
      const others = wantedRows.get(row)! - 1;
      if (others === 0) wantedRows.delete(row);
      else wantedRows.set(row, others);
    };
  }

  areWanted(keys: readonly LockedKey[]): boolean {
    const { wantedRows } = this;
    return (
      wantedRows.size > 0 &&
      keys.some(({ database, userKey }) => database === PLAIN_PHYSICAL && wantedRows.has(userKey))
    );
  }

  /** Whether an attempt holds a lock in this group. */
  holds(attempt: Attempt): boolean {
    for (const lock of this.locks) if (isSameAttempt(lock.request.attempt, attempt)) return true;
    return false;
  }

  /** Calls `resume` at a moment without locks. Until then, only transactions that hold locks may lock more keys. */
  whenNone(resume: () => void): void {
    assert(this.count > 0 || this.isNoneAwaited, "only present locks are waited for");
    this.awaitNone.push(resume);
  }

  /** Takes a call of `whenNone` back. The others look again, because they may only have been behind it. */
  stopAwaiting(resume: () => void): void {
    const at = this.awaitNone.indexOf(resume);
    if (at < 0) return;
    this.awaitNone.splice(at, 1);
    this.resumeLater(this.awaitNone);
  }

  /** Somebody needs a moment without locks. */
  get isNoneAwaited(): boolean {
    return this.awaitNone.length > 0;
  }

  /** An evaluation has changed a key. A key that another transaction has locked must never change. */
  checkChange(database: number, userKey: ByteString): void {
    assert(this.on(database, userKey, false, true) === undefined, "a locked key is not changed");
  }

  /** The waiters may evaluate commands, so they do not run within the present call. */
  private resumeLater(waiters: (() => void)[]): void {
    if (waiters.length === 0) return;
    this.scheduler.atTurnEnd("evaluate", () => {
      for (const resume of waiters.splice(0)) resume();
    });
  }
}

export function isSameAttempt(one: Attempt, other: Attempt): boolean {
  return one.number === other.number && one.node === other.node && one.process === other.process;
}
