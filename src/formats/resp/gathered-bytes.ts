// Collects the bytes of one message that arrives in several chunks, in one contiguous buffer.
//
// The buffer grows with the bytes that have arrived, not with the announced length. It is at most four times as large
// as its content. So a client cannot reserve memory by announcing 512 MB, and copying stays linear. A buffer returned
// by `take` is never written again.
import { NO_BYTES } from "./arguments";

const GROWTH = 4;
const LEAST_GROWTH = 1.25;

export class GatheredBytes {
  buffer: Buffer = NO_BYTES;
  length = 0;

  /** Appends [from, to) of `chunk`. `expected` is the number of further bytes that are known to follow. */
  append(chunk: Buffer, from: number, to: number, expected: number): void {
    const needed = this.length + (to - from);
    if (needed > this.buffer.length) this.grow(needed, needed + expected);
    chunk.copy(this.buffer, this.length, from, to);
    this.length = needed;
  }

  /** Returns the buffer, which may be longer than `length`, and starts with an empty one. */
  take(): Buffer {
    const buffer = this.buffer;
    this.clear();
    return buffer;
  }

  clear(): void {
    this.buffer = NO_BYTES;
    this.length = 0;
  }

  private grow(needed: number, expected: number): void {
    const known = expected > needed ? Math.min(expected, needed * GROWTH) : needed * 2;
    // More arguments may follow the announced one. If the buffer only fitted that, each of them would copy all before it.
    const room = Math.max(known, Math.ceil(this.buffer.length * LEAST_GROWTH));
    const larger = Buffer.allocUnsafeSlow(room);
    this.buffer.copy(larger, 0, 0, this.length);
    this.buffer = larger;
  }
}
