// When consumers have last asked for entries in vain. The leader keeps that in memory, so that an empty poll needs no synced write.
import type { ByteString } from "../../../../../base/primitives/index";

/** A consumer's row is written when its time has this age. So after a change of leader, its idle time is too long by this much at most. */
export const STORED_POLL_MS = 10_000;
const MAX_BYTES = 2 * 1024 * 1024;
const ENTRY_BYTES = 64;

export class Polls {
  /** By the key of the consumer's row. The older generation is dropped when the newer one is full. */
  private newer = new Map<ByteString, number>();
  private older = new Map<ByteString, number>();
  private newerBytes = 0;

  note(row: ByteString, nowMs: number): void {
    if (this.newerBytes > MAX_BYTES)
      [this.older, this.newer, this.newerBytes] = [this.newer, new Map<ByteString, number>(), 0];
    if (!this.newer.has(row)) this.newerBytes += ENTRY_BYTES + row.length;
    this.newer.set(row, nowMs);
  }

  /** 0 if no poll is known. */
  lastMs(row: ByteString): number {
    return this.newer.get(row) ?? this.older.get(row) ?? 0;
  }
}
