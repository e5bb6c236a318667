// Writes log lines to a file descriptor on Node's thread pool, so that a slow reader never blocks the event loop.
//
// One write runs at a time and takes all waiting lines. At most MAX_PENDING_BYTES wait; further lines are dropped and
// counted. Lines that cannot be written (closed pipe, full disk) are discarded, because a log problem must never stop
// the database or keep it from exiting.
import { write, writeSync } from "node:fs";

const MAX_PENDING_BYTES = 4 * 1024 * 1024;
/** The pause before another attempt when a non-blocking pipe is full. */
const RETRY_MS = 20;

export class LogWriter {
  private pending: string[] = [];
  private pendingBytes = 0;
  private dropped = 0;
  private writing = false;
  private readonly idleCallbacks: (() => void)[] = [];

  constructor(
    private readonly descriptor: number,
    private readonly maxPendingBytes = MAX_PENDING_BYTES,
  ) {}

  write(line: string): void {
    if (this.pendingBytes + line.length > this.maxPendingBytes) {
      this.dropped++;
      return;
    }
    this.pending.push(line);
    this.pendingBytes += line.length;
    if (!this.writing) this.writeNext();
  }

  /** Calls back when all lines are written or discarded. */
  flush(callback?: () => void): void {
    if (callback === undefined) return;
    if (this.writing) this.idleCallbacks.push(callback);
    else callback();
  }

  /** Tries once to write the lines that no write has taken yet. Synchronous, for the exit of the process. */
  writeRest(): void {
    try {
      const rest = this.take();
      if (rest !== "") writeSync(this.descriptor, rest);
    } catch {
      // There is nowhere left to report this.
    }
  }

  private take(): string {
    const text = this.pending.join("");
    const { dropped } = this;
    this.pending = [];
    this.pendingBytes = 0;
    this.dropped = 0;
    return dropped === 0
      ? text
      : `${text}{"level":"warn","dropped":${dropped},"msg":"log lines were dropped"}\n`;
  }

  private writeNext(): void {
    const text = this.take();
    this.writing = text !== "";
    if (this.writing) this.writeFrom(Buffer.from(text), 0);
    else for (const callback of this.idleCallbacks.splice(0)) callback();
  }

  private writeFrom(bytes: Buffer, start: number): void {
    write(this.descriptor, bytes, start, bytes.length - start, null, (error, written) => {
      if (error?.code === "EAGAIN") setTimeout(() => this.writeFrom(bytes, start), RETRY_MS);
      else if (error === null && start + written < bytes.length) this.writeFrom(bytes, start + written);
      else this.writeNext();
    });
  }
}
