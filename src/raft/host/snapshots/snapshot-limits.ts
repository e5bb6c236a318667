// How fast snapshots are sent. Log entries share the network and the disk with them and must not wait.
import type { Pacer } from "../../../base/primitives/index";

export interface SnapshotLimits {
  readonly chunkBytes: number;
  /** Chunks that are on their way to a member or wait for its disk. */
  readonly chunksInFlight: number;
  /** For the writing of files, and again for all transfers of a node together. */
  readonly bytesPerSecond: number;
}

export const DEFAULT_SNAPSHOT_LIMITS: SnapshotLimits = {
  chunkBytes: 256 * 1024,
  chunksInFlight: 8,
  bytesPerSecond: 200 * 1024 * 1024,
};

/** The bytes that a node may send in the present tick. */
export class SendBudget {
  private leftBytes = 0;

  constructor(
    private readonly bytesPerTick: number,
    private readonly pacer?: Pick<Pacer, "restPerWork">,
  ) {}

  tick(): void {
    // The last chunk of a tick may exceed the budget. The next tick pays for it.
    this.leftBytes = Math.min(this.leftBytes + this.bytesPerTick, this.bytesPerTick);
  }

  get isSpent(): boolean {
    return this.leftBytes <= 0;
  }

  spend(bytes: number): void {
    this.leftBytes -= bytes * (1 + (this.pacer?.restPerWork ?? 0));
  }
}
