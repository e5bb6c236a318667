// The threads of a process's storage. Each step that the in-memory twin has to take happens after a delay. While the
// disk is slow, some take longer. While it is stuck, some steps do not end.
import type { Clock, SeededRandom } from "../../../../src/base/primitives/index";
import type { DiskTimes } from "../../../../src/storage/engine/index";
import type { MemoryStorage } from "../../storage/memory-storage";
import type { ProcessLife } from "./process-life";

type Thread = "write" | "sync" | "apply" | "load" | "flush" | "probe" | "deliver";

/** The ways in which a disk gets stuck, with the threads that then wait. */
export const STALLS = {
  syncs: ["sync", "flush", "probe"],
  reads: ["load", "probe"],
  "the data's files": ["apply", "load", "flush"],
  everything: ["write", "sync", "apply", "load", "flush", "probe"],
} satisfies Record<string, Thread[]>;

/** How fast a node's disk is, in ms. */
export interface DiskPace {
  writeMs: number;
  syncMs: number;
  applyMs: number;
  loadMs: number;
  /** A slow disk adds up to this much to each step of one thread. */
  slowMs: number;
  slow?: Thread;
  stuck: readonly Thread[];
}

const FLUSH_MS = 5;
const UNASKED_FLUSH = 0.03;
const STUCK_POLL_MS = 50;

export class StorageThreads implements DiskTimes {
  /** When each thread has begun its step. */
  private readonly busy = new Map<Thread, number>();
  private longestMs = 0;

  constructor(
    private readonly storage: MemoryStorage,
    private readonly life: ProcessLife,
    private readonly clock: Clock,
    private readonly pace: DiskPace,
    private readonly random: SeededRandom,
  ) {}

  /** Schedules every step that storage is waiting for. */
  arrange(): void {
    const { storage, pace } = this;
    if (storage.pendingDelivery) this.begin("deliver", 0.05, () => storage.deliver());
    if (storage.pendingLog) this.begin("write", pace.writeMs, () => storage.stepLog());
    if (storage.pendingSync) this.begin("sync", pace.syncMs, () => storage.syncLog());
    if (storage.pendingApply) this.begin("apply", pace.applyMs, () => this.apply());
    if (storage.pendingLoad) this.begin("load", pace.loadMs, () => storage.stepLoad());
    if (storage.pendingFlush) this.begin("flush", FLUSH_MS, () => storage.stepFlush());
  }

  pendingMs(): number {
    const nowMs = this.clock.monotonicMs();
    return nowMs - Math.min(nowMs, ...this.busy.values());
  }

  takeLongestMs(): number {
    const { longestMs } = this;
    this.longestMs = 0;
    return longestMs;
  }

  probe(done: (ms: number) => void): void {
    this.begin("probe", this.pace.syncMs + this.pace.loadMs, done);
  }

  private apply(): void {
    this.storage.stepApply();
    // RocksDB does the same when its memtables are full.
    if (this.random.chance(UNASKED_FLUSH)) this.begin("flush", FLUSH_MS, () => this.storage.stepFlush());
  }

  private begin(thread: Thread, delayMs: number, step: (tookMs: number) => void): void {
    if (this.busy.has(thread)) return;
    const begunMs = this.clock.monotonicMs();
    this.busy.set(thread, begunMs);
    const end = (): void => {
      if (this.pace.stuck.includes(thread)) return this.life.post(STUCK_POLL_MS, end);
      const tookMs = this.clock.monotonicMs() - begunMs;
      this.longestMs = Math.max(this.longestMs, tookMs);
      this.busy.delete(thread);
      step(tookMs);
    };
    const { slow, slowMs } = this.pace;
    const isSlow = thread === slow || (thread === "probe" && slow !== "apply");
    this.life.post(
      delayMs * (0.3 + this.random.fraction() * 1.4) + (isSlow ? this.random.fraction() * slowMs : 0),
      end,
    );
  }
}
