// Bytes that arrive faster than they are used. Beyond 32 MiB, they wait in files, so that the sender never has to wait: a
// Redis server disconnects a replica that reads too slowly.
//
//   read ◀── head, in memory ◀── files ◀── tail, in memory ◀── push
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BasaltError, errorText } from "../../base/primitives/index";

export interface SpillLimits {
  /** Up to this size, nothing goes to files. */
  readonly memoryBytes: number;
  readonly fileBytes: number;
}

const LIMITS: SpillLimits = { memoryBytes: 32 * 1024 * 1024, fileBytes: 16 * 1024 * 1024 };
const MIN_BYTES = 1024 * 1024;

/** The limits for each of several queues, which together take about the memory of one. */
export function sharedLimits(queues: number): SpillLimits {
  const share = (bytes: number): number => Math.max(MIN_BYTES, bytes / queues);
  return { memoryBytes: share(LIMITS.memoryBytes), fileBytes: share(LIMITS.fileBytes) };
}

export class SpillQueue {
  private head: Buffer[] = [];
  private headBytes = 0;
  private tail: Buffer[] = [];
  private tailBytes = 0;
  private readonly files: { readonly path: string; readonly bytes: number }[] = [];
  private directory: string | undefined;
  private filesWritten = 0;
  /** All bytes that wait. */
  bytes = 0;
  private failure: BasaltError | undefined;
  private wake: (() => void) | undefined;

  constructor(private readonly limits = LIMITS) {}

  /** The bytes must not change afterwards. Handlers of sockets call this, so a failed file is reported by `check` and `take`. */
  push(bytes: Buffer): void {
    if (bytes.length === 0 || this.failure !== undefined) return;
    this.bytes += bytes.length;
    if (this.files.length === 0 && this.tailBytes === 0 && this.headBytes < this.limits.memoryBytes) {
      this.head.push(bytes);
      this.headBytes += bytes.length;
    } else {
      this.tail.push(bytes);
      this.tailBytes += bytes.length;
      if (this.tailBytes >= this.limits.fileBytes) this.writeFile();
    }
    this.wakeUp();
  }

  /** Throws BasaltError SPILL_FAILED if bytes were lost. */
  check(): void {
    if (this.failure !== undefined) throw this.failure;
  }

  /** Everything that can be read without a file, or undefined if nothing waits. */
  take(): Buffer | undefined {
    this.check();
    if (this.headBytes === 0) this.refill();
    if (this.headBytes === 0) return undefined;
    const bytes = this.head.length === 1 ? this.head[0]! : Buffer.concat(this.head);
    this.head = [];
    this.headBytes = 0;
    this.bytes -= bytes.length;
    return bytes;
  }

  /** Resolves when there are bytes, or after `wakeUp`. */
  async wait(): Promise<void> {
    if (this.bytes > 0) return;
    await new Promise<void>((resolve) => {
      this.wake = resolve;
    });
  }

  wakeUp(): void {
    this.wake?.();
    this.wake = undefined;
  }

  /** Drops all bytes and deletes the files. */
  clear(): void {
    this.head = [];
    this.tail = [];
    this.headBytes = 0;
    this.tailBytes = 0;
    this.bytes = 0;
    this.files.length = 0;
    this.failure = undefined;
    if (this.directory !== undefined) rmSync(this.directory, { recursive: true, force: true });
    this.directory = undefined;
  }

  private writeFile(): void {
    try {
      this.directory ??= mkdtempSync(join(tmpdir(), "basalt-import-"));
      const path = join(this.directory, String(this.filesWritten++));
      writeFileSync(path, Buffer.concat(this.tail), { mode: 0o600 });
      this.files.push({ path, bytes: this.tailBytes });
    } catch (cause) {
      const message = `A temporary file cannot be written: ${errorText(cause)}. Set TMPDIR to a folder with enough room.`;
      this.failure = new BasaltError("SPILL_FAILED", message, { cause });
    }
    this.tail = [];
    this.tailBytes = 0;
  }

  private refill(): void {
    const file = this.files.shift();
    if (file === undefined) {
      [this.head, this.headBytes] = [this.tail, this.tailBytes];
      this.tail = [];
      this.tailBytes = 0;
      return;
    }
    this.head = [readFileSync(file.path)];
    this.headBytes = file.bytes;
    rmSync(file.path);
  }
}
