// Reads rows in a session's view: from the overlay, or else from storage. Rows that are not in memory are noted, so that they can be loaded.
import { bytesOf, prefixEnd, textOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import {
  RowKeys,
  MAX_KEY_BYTES,
  headerKey,
  isPlainRow,
  mayBeRowKey,
  notInMemory,
  rowBound,
} from "../../../storage/engine/index";
import type { ReadTier, RowStorage, ScanRequest } from "../../../storage/engine/index";
import { PLAIN_PHYSICAL } from "../databases";
import type { KeyLocks } from "../locks/key-locks";
import type { Ownership } from "../ownership/ownership";
import { bytesByGet } from "../reader";
import type { HeaderRow } from "../rows/header-row";
import type { Overlay } from "../rows/overlay";
import { mergeScan } from "../rows/scan";
import type { ScanLimits, ScanResult } from "../rows/scan";
import { notReady } from "../steps";
import type { NotReady, Page } from "../steps";
import { keepNames, knownNames } from "../values/known-names";
import type { Gap, NamedRows, Run } from "../values/run";
import { Wanted, findRun, keepRuns, limitsForRuns } from "../values/runs";
import type { RunView } from "../values/runs";
import type { SessionView } from "./view";

/** The parts of the evaluator that reads use. */
export interface ReadScope {
  readonly group: number;
  readonly storage: RowStorage;
  readonly overlay: Overlay;
  readonly locks: KeyLocks;
  readonly ownership: Ownership;
}

export class RowReads {
  private readonly overlay: Overlay;
  private readonly locks: KeyLocks;
  /** Whether reads may block on the disk. */
  tier: ReadTier = "memory";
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
  bytesRead = 0;
  private readonly runView: RunView = {
    kind: "latest",
    shown: 0,
    mayShow: 0,
    observe: (sequence) => this.view.observe(sequence),
  };

  constructor(
    private readonly scope: ReadScope,
    private readonly view: SessionView,
  ) {
    this.overlay = scope.overlay;
    this.locks = scope.locks;
  }

  begin(tier: ReadTier): void {
    this.tier = tier;
    this.defersHeaders = false;
    this.defersElements = false;
    if (this.deferred.count > 0) this.deferred.clear();
    if (this.missing.length > 0) this.missing.length = 0;
    if (this.missingScans.length > 0) this.missingScans.length = 0;
    this.bytesRead = 0;
  }

  get hasMissed(): boolean {
    return this.deferred.count > 0 || this.missing.length > 0 || this.missingScans.length > 0;
  }

  /** The header row of a key, whether or not it is there or alive. null if no row can have such a key. */
  header(database: number, userKey: ByteString): HeaderRow | null | NotReady {
    const row = this.overlay.header(database, userKey, this.view.committed);
    if (row !== undefined) return this.hit(row);
    if (userKey.length > MAX_KEY_BYTES) return null;
    return this.storedHeader(database, userKey) ?? this.missed(database, userKey);
  }

  /** `header` for the user key [start, end) of `source`. */
  headerOf(database: number, source: Buffer, start: number, end: number): HeaderRow | null | NotReady {
    const row = this.overlay.headerOf(database, source, start, end, this.view.committed);
    if (row !== undefined) return this.hit(row);
    if (end - start > MAX_KEY_BYTES) return null;
    const { storage, group } = this.scope;
    this.overlay.cache.misses.count();
    if (this.defersHeaders) {
      this.deferred.addHeader(database, source, start, end);
      return notReady;
    }
    const stored = this.overlay.cache.headers.read(storage, group, this.tier, database, source, start, end);
    this.askedFor(stored);
    return stored ?? this.missed(database, textOf(source, start, end));
  }

  private hit(row: HeaderRow): HeaderRow {
    this.overlay.cache.statistics.hitsTotal++;
    if (row.sequence > this.view.observedSequence) this.view.observe(row.sequence);
    return row;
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

  /** Whether `header` would answer now. Does not look at the row, so an expired key is not deleted. */
  isHeaderReady(database: number, userKey: ByteString): boolean {
    if (this.overlay.header(database, userKey, this.view.committed) !== undefined) return true;
    if (userKey.length > MAX_KEY_BYTES) return true;
    if (this.storedHeader(database, userKey) !== undefined) return true;
    this.missed(database, userKey);
    return false;
  }

  /** The value of any other row; null if there is none. A key beyond the size limit has no row. */
  get(key: ByteString): ByteString | null | NotReady {
    if (
      this.locks.count !== 0 &&
      (isPlainRow(key) ? this.view.meetsLock(PLAIN_PHYSICAL, key) : this.view.meetsLockOfAll(key))
    )
      return notReady;
    const row = this.overlay.element(key, this.view.committed);
    if (row !== undefined) {
      this.view.observe(row.sequence);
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
    if (this.view.committed && value !== null) {
      misses.count();
      misses.asked(value === notInMemory);
      if (value !== notInMemory) misses.found();
    }
    if (value === notInMemory) {
      this.missing.push(key);
      return notReady;
    }
    // A write that finds no row usually adds one, and then the absence is not asked for again.
    if (value !== null || this.view.committed) this.overlay.cache.elements.keep(key, value);
    return this.counted(value);
  }

  private counted(value: ByteString | null): ByteString | null {
    if (value !== null) this.bytesRead += value.length;
    return value;
  }

  bytes(key: ByteString, length = 0): Buffer | null | NotReady {
    const { overlay, scope } = this;
    const { elements } = overlay.cache;
    let row = overlay.element(key, this.view.committed);
    if (row === undefined && length > 0)
      row = elements.readLong(scope.storage, scope.group, this.tier, key, length);
    if (row !== undefined) {
      this.view.observe(row.sequence);
      return overlay.bytesOf(row);
    }
    const bytes = bytesByGet(this, key);
    // Unlike a member, an absent row of a string is asked for again and again.
    if (bytes === null && !this.view.committed) elements.keep(key, null);
    return bytes;
  }

  /**
   * A page of rows in [from, to), in key order. The range lies in one space. Headers are returned as stored: the caller
   * must check whether they have expired. Rows of other groups' keys are left out, so a page before the last may be empty.
   */
  scan(from: ByteString, to: ByteString, limits: ScanLimits): ScanResult | NotReady {
    if (
      this.locks.count !== 0 &&
      this.view.awaits(this.locks.inRange(from, to, this.view.passesReadLocks, !this.view.committed))
    )
      return notReady;
    const result = this.scanIn(this.view.committed, from, to, limits);
    if (result === notReady) return notReady;
    this.view.observe(result.observedSequence);
    const { ownership } = this.scope;
    return ownership.row === undefined ? result : ownership.visible(result);
  }

  scanNamed(
    prefix: ByteString,
    edition: number,
    limits: ScanLimits,
    scanner: Pick<RowReads, "scan">,
  ): Page | NotReady {
    const { cache, committedSequence } = this.overlay;
    const names = knownNames(cache.nodes, prefix, edition);
    if (names !== undefined) return this.pageOf(prefix, names);
    const page = scanner.scan(prefix, prefixEnd(prefix)!, limits);
    if (page === notReady || page.next !== undefined) return page;
    if (this.view.committed || page.observedSequence <= committedSequence)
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
    runView.kind = this.view.committed ? "committed" : "latest";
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

  private missed(database: number, userKey: ByteString): NotReady {
    if (this.defersHeaders) this.deferred.addHeader(database, bytesOf(userKey), 0, userKey.length);
    else this.missing.push(headerKey(database, userKey));
    return notReady;
  }
}
