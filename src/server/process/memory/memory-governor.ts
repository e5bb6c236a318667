// Keeps the process within `--memory`. Heaps, buffers and compactions grow and shrink with the load, and cannot be given fixed parts.
// So the governor reads the resident size, and gives the two caches the rest of the budget.
//
// Example, with 256 MiB: the process may have 320 MiB of its own, and aims at 296. If everything else takes 140 MiB, the caches get
// 156. The hot rows hold only 40, so the block cache may grow to 116.
//
// Freed memory often stays resident: the allocator keeps it for later, and dead buffers wait for a collection. Near the limit, the
// governor therefore gives the first back, and starts the second. While the next full collection has to wait, it collects young objects.
//
// If all that is not enough for five seconds, it logs a warning. It logs the next one only after the process has fitted for a while.
import { IDLE_POLL_MS, Periodic } from "../../../base/primitives/index";
import type { Clock, Scheduler } from "../../../base/primitives/index";

const MIB = 2 ** 20;
/** Node.js needs this much without any data, besides the pages of its code. */
const RUNTIME_BYTES = 64 * MIB;
/** Left for what the process allocates between two readings. */
const HEADROOM_BYTES = 24 * MIB;
/** A reading takes half a millisecond. So the shortest interval holds only near the limit, and while the process grows this quickly. */
const [FLOOD_INTERVAL_MS, NEAR_INTERVAL_MS, FAR_INTERVAL_MS] = [10, 50, 1000];
const FLOOD_BYTES_PER_MS = MIB / 4;
/** More than a busy node allocates within the longer interval. */
const FAR_BYTES = 512 * MIB;
/** Each cache keeps this part of its share. Without it, every read would also load an index. */
const LEAST_SHARE = 1 / 4;
/** The caches change in steps of this part of the budget, so that small swings evict nothing. */
const STEP_SHARE = 1 / 64;
/** The governor's full collections take at most this part of the time: while they may free much or enough memory, and otherwise. */
const [USEFUL_SHARE, FUTILE_SHARE] = [1 / 6, 1 / 50];
/** An excess begins and ends only when it has lasted this long, so a size that swings around the limit does not fill the log. */
const [EXCESS_BEGINS_MS, EXCESS_ENDS_MS] = [5000, 30_000];

export interface GovernedProcess {
  /** Resident, without the pages of mapped files. */
  ownBytes(): number;
  /** The part of that which the allocator could give back. */
  freeBytes(): number;
  releaseFree(done: () => void): void;
  collectGarbage(): void;
  /** Much quicker, but frees only short-lived objects. */
  collectYoungGarbage(): void;
  hotRowsBytes(): number;
  limitHotRows(bytes: number): void;
  /** Returns the bytes that the block cache then holds. */
  limitBlockCache(bytes: number): number;
}

export interface GovernedCache {
  readonly bytes: number;
  /** An option has set the size. */
  readonly isFixed: boolean;
}

export interface GovernorOptions {
  readonly memoryBytes: number;
  readonly hotRows: GovernedCache;
  readonly blockCache: GovernedCache;
  readonly process: GovernedProcess;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly logger: Record<"info" | "warn", (figures: object, text: string) => void>;
}

export class MemoryGovernor extends Periodic {
  /** The process stays larger than the manual promises. */
  isOverBudget = false;
  /** The time of the last reading that agreed with `isOverBudget`. */
  private agreedMs: number;
  private blockCacheBytes: number;
  private isReleasing = false;
  private reading = { atMs: 0, usedBytes: 0 };
  /** The bytes in use after the last collection, full or young. */
  private leftBytes = 0;
  private collected = { startedMs: 0, tookMs: 0, leftBytes: 0, isUseful: true };

  constructor(private readonly options: GovernorOptions) {
    super(options.scheduler, NEAR_INTERVAL_MS);
    this.blockCacheBytes = options.blockCache.bytes;
    this.agreedMs = options.clock.monotonicMs();
  }

  /** Also call this when much memory has become garbage within one turn. */
  poll(): void {
    const { memoryBytes, process } = this.options;
    const aimBytes = memoryBytes + RUNTIME_BYTES - HEADROOM_BYTES;
    const ownBytes = process.ownBytes();
    this.reportExcess(ownBytes);
    // The allocator's figures are not free, and matter only near the limit.
    const freeBytes = ownBytes > aimBytes - HEADROOM_BYTES ? process.freeBytes() : 0;
    const usedBytes = ownBytes - freeBytes;
    this.planNextReading(usedBytes, aimBytes - ownBytes);
    this.divide(aimBytes - usedBytes);
    if (ownBytes <= aimBytes) return;
    this.options.scheduler.polls?.stir();
    this.collect(usedBytes, aimBytes + HEADROOM_BYTES / 2);
    if (process.freeBytes() > HEADROOM_BYTES / 4) this.release();
  }

  private planNextReading(usedBytes: number, roomBytes: number): void {
    const [last, atMs] = [this.reading, this.options.clock.monotonicMs()];
    this.reading = { atMs, usedBytes };
    const isFlooded = usedBytes - last.usedBytes > (atMs - last.atMs) * FLOOD_BYTES_PER_MS;
    const nearMs = isFlooded && roomBytes < HEADROOM_BYTES ? FLOOD_INTERVAL_MS : NEAR_INTERVAL_MS;
    this.intervalMs = roomBytes > FAR_BYTES ? FAR_INTERVAL_MS : nearMs;
    this.idleMs = roomBytes > FAR_BYTES ? IDLE_POLL_MS : FAR_INTERVAL_MS;
  }

  private reportExcess(ownBytes: number): void {
    const { clock, logger, memoryBytes } = this.options;
    // With the pages of the code, this is about the 150 MiB that the manual allows.
    const isOver = ownBytes > memoryBytes + RUNTIME_BYTES + HEADROOM_BYTES;
    const nowMs = clock.monotonicMs();
    if (isOver === this.isOverBudget) this.agreedMs = nowMs;
    if (nowMs - this.agreedMs < (isOver ? EXCESS_BEGINS_MS : EXCESS_ENDS_MS)) return;
    this.isOverBudget = isOver;
    this.agreedMs = nowMs;
    const figures = { ownBytes, memoryBytes };
    if (!isOver) return logger.info(figures, "this node is within its memory budget again");
    const advice =
      "INFO memory shows the owners. Raise --memory, or look for large commands and slow readers.";
    logger.warn({ ...figures, advice }, "this node stays over its memory budget");
  }

  /** `spareBytes` is negative if the caches must shrink. */
  private divide(spareBytes: number): void {
    const { blockCache, hotRows, memoryBytes, process } = this.options;
    const stepBytes = memoryBytes * STEP_SHARE;
    const within = (cache: GovernedCache, bytes: number, mostBytes: number): number =>
      cache.isFixed
        ? cache.bytes
        : Math.floor(Math.max(cache.bytes * LEAST_SHARE, Math.min(mostBytes, bytes - (bytes % stepBytes))));
    const blocksBytes = process.limitBlockCache(this.blockCacheBytes);
    const rowsBytes = process.hotRowsBytes();
    const bothBytes = spareBytes + blocksBytes + rowsBytes;
    // Each cache may take what the other does not use. The block cache follows at once, the hot rows only as they age.
    const rowsLimit = within(hotRows, bothBytes - Math.min(blocksBytes, bothBytes / 2), hotRows.bytes);
    process.limitHotRows(rowsLimit);
    this.blockCacheBytes = within(blockCache, bothBytes - rowsBytes, blockCache.bytes + hotRows.bytes);
    process.limitBlockCache(this.blockCacheBytes);
  }

  private release(): void {
    if (this.isReleasing) return;
    this.isReleasing = true;
    this.options.process.releaseFree(() => {
      this.isReleasing = false;
    });
  }

  private collect(usedBytes: number, limitBytes: number): void {
    const { clock, process } = this.options;
    const startedMs = clock.monotonicMs();
    const last = this.collected;
    // Growth since a futile collection may be garbage.
    const isPromising = last.isUseful || usedBytes - last.leftBytes > HEADROOM_BYTES / 2;
    const dueMs = last.startedMs + last.tookMs / (isPromising ? USEFUL_SHARE : FUTILE_SHARE);
    const isDue = startedMs >= dueMs;
    if (usedBytes <= limitBytes || (!isDue && usedBytes - this.leftBytes <= HEADROOM_BYTES / 2)) return;
    if (isDue) process.collectGarbage();
    else process.collectYoungGarbage();
    const leftBytes = process.ownBytes() - process.freeBytes();
    this.leftBytes = leftBytes;
    this.reading = { atMs: clock.monotonicMs(), usedBytes: leftBytes };
    if (!isDue) return;
    const isUseful = leftBytes <= limitBytes || usedBytes - leftBytes > HEADROOM_BYTES / 2;
    this.collected = { startedMs, tookMs: clock.monotonicMs() - startedMs, leftBytes, isUseful };
  }
}
