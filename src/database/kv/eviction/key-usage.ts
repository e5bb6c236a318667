// When and how often keys were used, without storing the keys. All groups of a node share one table, and only leaders write to it.
//
// The hash of a key chooses a bucket of four entries. A full bucket forgets its least valuable one. A key without an entry was last
// used when its version was written.
import { timeInEra } from "../../../base/primitives/index";

/** The words of an entry. The last has the counter in its low byte, and above it the idle seconds that RESTORE has given. */
const [HASH, TICK, EXTRA, WORDS] = [0, 1, 2, 3];
const BUCKET_WORDS = 4 * WORDS;
const FIRST_BUCKETS = 64;
/** 768 KiB without a size limit, and up to 48 MiB with one. */
const [USUAL_BUCKETS, MAX_BUCKETS] = [2 ** 14, 2 ** 20];
/** Differences of 32 bits then reach 99 days. */
const TICK_MS = 4;
const SPARE_USES_PER_SECOND = 20_000;
const MAX_GIVEN_SECONDS = 2 ** 24 - 1;
/** As in Redis. A new key must have time to be used before it is the first victim. */
const [NEW_COUNTER, MAX_COUNTER] = [5, 255];
/** Above every time, so that the time only orders equal counters. */
const COUNTER_RANK = 2 ** 42;
/** A version further ahead than this was written under a wrong clock. */
const MAX_LEAD_MS = 10_000;

export interface Counting {
  readonly settings: { readonly lfuLogFactor: number; readonly lfuDecayMinutes: number };
  readonly random: { fraction(): number };
}

/** The name of a key in the table. Never 0, which marks a free entry. */
export function usageHash(database: number, keyHash: number): number {
  return keyHash ^ Math.imul(database, 0x9e3779b1) || 1;
}

export class KeyUsage {
  /** Set while an LFU policy is selected. */
  counting: Counting | undefined = undefined;
  private words = new Int32Array(FIRST_BUCKETS * BUCKET_WORDS);
  private mask = FIRST_BUCKETS - 1;
  private allowedBuckets = USUAL_BUCKETS;
  /** A size limit needs every use, and so does a client that has asked for an idle time. */
  private isNeeded = false;
  private budget = { sinceMs: 0, left: 0 };
  /** The last use that was not recorded. */
  private skippedMs = 0;

  get bytes(): number {
    return this.words.byteLength;
  }

  /** Lets the table grow to a bucket for each key. It never shrinks. */
  allow(keys: number): void {
    this.isNeeded = true;
    this.allowedBuckets = Math.min(MAX_BUCKETS, Math.max(USUAL_BUCKETS, keys));
  }

  /** Whether to call `touch` for a read. Recording all of them would cost a busy node a tenth of its pipelined GETs. */
  records(nowMs: number): boolean {
    if (this.isNeeded || this.counting !== undefined) return true;
    if (Math.abs(nowMs - this.budget.sinceMs) >= 1000)
      this.budget = { sinceMs: nowMs, left: SPARE_USES_PER_SECOND };
    if (this.budget.left-- > 0) return true;
    this.skippedMs = nowMs;
    return false;
  }

  /** A write of a key without an entry counts as its creation. */
  touch(hash: number, nowMs: number, isWrite: boolean): void {
    const { counting } = this;
    const at = this.find(hash);
    let counter = NEW_COUNTER;
    if (counting !== undefined && (at >= 0 || !isWrite)) {
      if (at >= 0) counter = this.counterAt(at, nowMs);
      const odds = Math.max(0, counter - NEW_COUNTER) * counting.settings.lfuLogFactor + 1;
      if (counter < MAX_COUNTER && counting.random.fraction() * odds < 1) counter++;
    }
    this.write(at < 0 ? this.vacate(hash, nowMs) : at, hash, nowMs, counter);
  }

  /** For RESTORE. */
  set(hash: number, nowMs: number, idleSeconds = 0, counter = NEW_COUNTER): void {
    const at = this.find(hash);
    const extra = (Math.min(idleSeconds, MAX_GIVEN_SECONDS) << 8) | counter;
    this.write(at < 0 ? this.vacate(hash, nowMs) : at, hash, nowMs, extra);
  }

  forget(hash: number): void {
    const at = this.find(hash);
    if (at >= 0) this.words[at + HASH] = 0;
  }

  /** The logarithmic counter of Redis, from 0 to 255. */
  frequency(hash: number, versionMs: number, nowMs: number): number {
    const at = this.find(hash);
    return at >= 0
      ? this.counterAt(at, nowMs)
      : this.decayed(NEW_COUNTER, nowMs - writtenMs(versionMs, nowMs));
  }

  /** The key with the lowest rank is the best victim. */
  rank(hash: number, versionMs: number, nowMs: number): number {
    const usedMs = this.usedMs(this.find(hash), versionMs, nowMs);
    return this.counting === undefined
      ? usedMs
      : this.frequency(hash, versionMs, nowMs) * COUNTER_RANK + usedMs;
  }

  /** Never too long: a key without an entry may have been used before `sinceMs`, or before the oldest entry of a full bucket. */
  idleMs(hash: number, versionMs: number, nowMs: number, sinceMs: number): number {
    const at = this.find(hash);
    const unknownMs = Math.max(
      this.skippedMs,
      at >= 0 ? 0 : Math.max(sinceMs, this.forgottenMs(hash, nowMs)),
    );
    this.isNeeded = true;
    return Math.max(0, nowMs - Math.max(unknownMs, this.usedMs(at, versionMs, nowMs)));
  }

  private find(hash: number): number {
    const { words } = this;
    const start = (hash & this.mask) * BUCKET_WORDS;
    for (let at = start; at < start + BUCKET_WORDS; at += WORDS) if (words[at + HASH] === hash) return at;
    return -1;
  }

  private write(at: number, hash: number, nowMs: number, extra: number): void {
    const { words } = this;
    words[at + HASH] = hash;
    words[at + TICK] = nowMs / TICK_MS;
    words[at + EXTRA] = extra;
  }

  /** After the table has grown, each entry has a copy in a bucket to which it does not belong. */
  private isFree(at: number, bucket: number): boolean {
    const hash = this.words[at + HASH]!;
    return hash === 0 || (hash & this.mask) !== bucket;
  }

  private vacate(hash: number, nowMs: number): number {
    const { words, mask, counting } = this;
    const bucket = hash & mask;
    let least = 0;
    let leastRank = Infinity;
    for (let at = bucket * BUCKET_WORDS; at < (bucket + 1) * BUCKET_WORDS; at += WORDS) {
      if (this.isFree(at, bucket)) return at;
      const rank =
        this.timeAt(at, nowMs) + (counting === undefined ? 0 : this.counterAt(at, nowMs) * COUNTER_RANK);
      if (rank >= leastRank) continue;
      least = at;
      leastRank = rank;
    }
    if (mask + 1 >= this.allowedBuckets) return least;
    this.words = new Int32Array(2 * words.length);
    this.words.set(words);
    this.words.set(words, words.length);
    this.mask = 2 * mask + 1;
    return this.vacate(hash, nowMs);
  }

  private forgottenMs(hash: number, nowMs: number): number {
    const bucket = hash & this.mask;
    let oldestMs = nowMs;
    for (let at = bucket * BUCKET_WORDS; at < (bucket + 1) * BUCKET_WORDS; at += WORDS)
      oldestMs = Math.min(oldestMs, this.isFree(at, bucket) ? 0 : this.timeAt(at, nowMs));
    return oldestMs;
  }

  private usedMs(at: number, versionMs: number, nowMs: number): number {
    const written = writtenMs(versionMs, nowMs);
    if (at < 0) return written;
    const touchedMs = this.timeAt(at, nowMs);
    if (written >= touchedMs + TICK_MS) return written;
    const givenMs = (this.words[at + EXTRA]! >>> 8) * 1000;
    return givenMs === 0 ? Math.max(written, touchedMs) : Math.max(0, touchedMs - givenMs);
  }

  private timeAt(at: number, nowMs: number): number {
    const now = Math.floor(nowMs / TICK_MS);
    return (now - Math.abs((now - this.words[at + TICK]!) | 0)) * TICK_MS;
  }

  private counterAt(at: number, nowMs: number): number {
    return this.decayed(this.words[at + EXTRA]! & MAX_COUNTER, nowMs - this.timeAt(at, nowMs));
  }

  private decayed(counter: number, idleMs: number): number {
    const periodMs = (this.counting?.settings.lfuDecayMinutes ?? 0) * 60_000;
    return periodMs === 0 ? counter : Math.max(0, counter - Math.floor(Math.max(0, idleMs) / periodMs));
  }
}

function writtenMs(versionMs: number, nowMs: number): number {
  const ms = timeInEra(versionMs);
  return ms > nowMs + MAX_LEAD_MS ? 0 : ms;
}
