// Gives each open batch of a group its room in memory.
import { Batch } from "./batch";

const MIN_BUFFER_BYTES = 1024;
/** The batch of a transaction has no limit, and none follows it. */
const MAX_EXPECTED_BYTES = 1024 * 1024;
/** Batches follow one another in a buffer. So each has room to grow without a copy, and little room is wasted. */
const BATCHES_IN_BUFFER = 3;

export function firstBatch(sequence = 1): Batch {
  return new Batch(sequence, MIN_BUFFER_BYTES);
}

export class BatchBuffers {
  /** The likely size of the next batch. It falls slowly, because small and large batches often alternate. */
  private expectedBytes = 0;

  constructor(private readonly maxBatchBytes: number) {}

  batchAfter(sealed: Batch): Batch {
    const recentBytes = Math.max(sealed.length, this.expectedBytes * 0.75);
    // A full batch exceeds its limit by a part of its last command.
    const fullBytes = Math.min(this.maxBatchBytes, MAX_EXPECTED_BYTES) * 1.25;
    this.expectedBytes = Math.max(MIN_BUFFER_BYTES, Math.min(fullBytes, recentBytes)) | 0;
    const newBytes = this.expectedBytes * BATCHES_IN_BUFFER;
    // The open batch of an idle group must not keep the buffer of a huge one alive.
    const isUseful =
      sealed.bytes.length - sealed.length >= this.expectedBytes &&
      sealed.bytes.buffer.byteLength <= 4 * newBytes;
    return new Batch(sealed.sequence + 1, isUseful ? sealed.takeRoom() : newBytes);
  }
}
