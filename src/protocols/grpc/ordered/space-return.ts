// Gives the disk space of collected versions back, on every node.
//
// RocksDB frees deleted rows when it compacts their tables. While clients write, it does so by itself. Otherwise it has to be asked.
// That rewrites all data, so it is asked only when the garbage since the last time is a good part of them.
import { Periodic } from "../../../base/primitives/index";
import type { Scheduler } from "../../../base/primitives/index";
import { notInMemory } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";
import { HORIZON, horizonKey } from "./row-formats";

export interface SpaceReturnOptions {
  readonly storage: Pick<Storage, "get" | "statistics" | "reclaimSpace">;
  readonly scheduler: Scheduler;
  readonly groups: () => readonly number[];
  readonly intervalMs: number;
}

const MIN_GARBAGE_BYTES = 8 * 1024 * 1024;
const MIN_GARBAGE_SHARE = 0.25;
/** Each request moves the deletions down by one level. */
const REQUESTS = 4;

export class SpaceReturn extends Periodic {
  /** For each group, its count of collected bytes at the last look. */
  private readonly counts = new Map<number, number>();
  private garbageBytes = 0;
  private requestsLeft = 0;

  constructor(private readonly options: SpaceReturnOptions) {
    super(options.scheduler, options.intervalMs);
  }

  override start(): void {
    this.countGarbage();
    // Rows that were collected before this start may or may not still be on the disk.
    this.garbageBytes = 0;
    super.start();
  }

  protected poll(): void {
    const { storage } = this.options;
    const isCollecting = this.countGarbage();
    const isIdle = (): boolean => (storage.statistics()["dataRunningCompactions"] ?? 0) === 0;
    if (this.requestsLeft > 0 && isIdle()) {
      this.requestsLeft--;
      storage.reclaimSpace();
    }
    // Garbage that keeps coming means that clients write, or that the collector is not through yet.
    if (isCollecting || this.garbageBytes < MIN_GARBAGE_BYTES) return;
    if (this.garbageBytes < (storage.statistics()["dataLiveSstBytes"] ?? 0) * MIN_GARBAGE_SHARE) return;
    this.garbageBytes = 0;
    this.requestsLeft = REQUESTS;
  }

  /** Returns whether there is more than at the last look. */
  private countGarbage(): boolean {
    const { storage, groups } = this.options;
    const before = this.garbageBytes;
    for (const group of groups()) {
      const row = storage.get(group, horizonKey(group), "anywhere");
      if (row === null || row === notInMemory) continue;
      const { collectedBytes } = HORIZON.decode(row);
      this.garbageBytes += collectedBytes - (this.counts.get(group) ?? 0);
      this.counts.set(group, collectedBytes);
    }
    return this.garbageBytes > before;
  }
}
