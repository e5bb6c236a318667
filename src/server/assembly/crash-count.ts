// Counts the processes in a row that have crashed soon after their start. Between two crashes a node looks well, so health needs this.
//
// The metadata `early-ends` is format u8 (1) ‖ count u8. A start adds one. A clean stop, or half a minute of running, sets it to 0.
import type { Scheduler } from "../../base/primitives/index";
import type { Storage } from "../../storage/engine/index";

const RECORD = "early-ends";
const FORMAT = "\x01";
const STEADY_MS = 30_000;
/** One crash is an accident. */
const LOOP = 2;

export class CrashCount {
  private before = 0;
  private cancel: (() => void) | undefined;

  constructor(
    private readonly storage: Pick<Storage, "readMetadata" | "writeMetadata">,
    private readonly scheduler: Scheduler,
  ) {}

  /** The crashes before this process. 0 if they are no loop, or if this process has run steadily. */
  get ofLoop(): number {
    return this.before >= LOOP ? this.before : 0;
  }

  start(): void {
    const record = this.storage.readMetadata(RECORD);
    this.before = record?.length === 2 && record.startsWith(FORMAT) ? record.charCodeAt(1) : 0;
    this.store(Math.min(this.before + 1, 0xff));
    this.cancel = this.scheduler.after(STEADY_MS, () => this.clear());
  }

  /** The process has run steadily, or stops cleanly. */
  clear(): void {
    if (this.cancel === undefined) return;
    this.halt();
    this.before = 0;
    this.store(this.before, "mayLag");
  }

  /** The storage has failed. */
  halt(): void {
    this.cancel?.();
    this.cancel = undefined;
  }

  private store(count: number, urgency?: "mayLag"): void {
    this.storage.writeMetadata(RECORD, FORMAT + String.fromCharCode(count), urgency);
  }
}
