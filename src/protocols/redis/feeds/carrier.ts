// Carries the records of one outbox to its feed's stream, on the leader of the outbox's group. One page is under way at a time.
//
//   idle ──records are committed──▶ take a page ──▶ deliver it ──▶ delete what the stream has ──▶ pause ──▶ take a page …
//
// Only committed records leave, so a change that may be lost never does. The newest ones are kept in memory, because storage shows them
// only some time after their commit. A new leader reads them from storage, and so does one that is behind.
import { RingQueue, assert, countWithin } from "../../../base/primitives/index";
import type { ByteString, Clock, Scheduler } from "../../../base/primitives/index";
import type { LeaderChanges, Operation, OperationRunner, Outcome } from "../../../database/dispatch/index";
import { decodeRecord, recordRange, whenCommitted } from "../../../database/kv/index";
import type { Allowance, Evaluator, Outbox } from "../../../database/kv/index";
import type { Delivery, Receipt } from "./delivery";

/** Deliveries begin at most this often while few changes wait. Each writes the stream's header and the path to its last leaf. */
const INTERVAL_MS = 10;
const FEW_BYTES = 32 * 1024;
/** After a delivery without success, the pause doubles up to this length. */
const LONGEST_PAUSE_MS = 500;
export const DELIVERY_TIMEOUT_MS = 10_000;
/** Adding a page to the stream takes some milliseconds, in which nothing else runs. A page grows only if the outbox does. */
const PAGE_BYTES = { least: 512 * 1024, most: 2 * 1024 * 1024, ofBacklog: 1 / 4 } as const;
const PAGE_ROWS = 2000;

export interface CarrierScope {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly changes: LeaderChanges;
  readonly runner: OperationRunner;
  readonly delivery: Operation<Delivery, Receipt>;
  /** Nothing may be written, or the node is stopping. */
  readonly isHeld: boolean;
  /** For the pages under way, and for the newest records. */
  readonly pages: Allowance;
  readonly kept: Allowance;
}

interface KeptRecord {
  readonly position: number;
  readonly record: ByteString;
  /** Its batch. */
  readonly sequence: number;
}

export class Carrier {
  private phase: "idle" | "committing" | "reading" | "readingAgain" | "delivering" = "idle";
  /** In order, but some may be missing. */
  private readonly kept = new RingQueue<KeptRecord>();
  private failures = 0;
  private beganMs = 0;

  constructor(
    private readonly scope: CarrierScope,
    private readonly evaluator: Evaluator,
    private readonly outbox: Outbox,
  ) {}

  /** A record has joined the open batch. The evaluator is at work, so nothing may begin here. */
  logged(position: number, record: ByteString): void {
    if (this.failures > 0 || !this.scope.kept.take(record.length)) return;
    this.kept.push({ position, record, sequence: this.evaluator.overlay.open.sequence });
    if (this.phase === "idle") this.awaitCommit();
  }

  /** Storage may show further records. */
  wake(): void {
    if (this.phase === "reading") this.phase = "readingAgain";
    else if (this.phase === "idle") this.takePage();
  }

  /** Frees the records before a position. */
  forget(position = Infinity): void {
    const { kept } = this;
    while ((kept.peek()?.position ?? Infinity) < position) this.scope.kept.free(kept.shift()!.record.length);
  }

  private get mayWork(): boolean {
    return !this.outbox.isOver && this.evaluator.available && !this.scope.isHeld;
  }

  private awaitCommit(): void {
    const { evaluator, scope } = this;
    const { sequence } = this.kept.peek()!;
    const again = (): void => this.takePage();
    this.phase = "committing";
    // The batch may be half sealed at this moment.
    scope.scheduler.atTurnEnd("evaluate", () => {
      if (this.mayWork) whenCommitted({ source: evaluator, sequence }, scope.scheduler, again);
      else this.phase = "idle";
    });
  }

  private takePage(): void {
    const { evaluator, outbox, scope } = this;
    this.phase = "idle";
    if (outbox.bytes === 0 || !this.mayWork) return;
    const first = this.kept.peek();
    const isKept = first?.position === outbox.start;
    if (isKept && first.sequence > evaluator.releasedSequence) return this.awaitCommit();
    const { least, most, ofBacklog } = PAGE_BYTES;
    const wanted = this.failures > 0 ? least : Math.max(least, Math.min(most, outbox.bytes * ofBacklog));
    const pageBytes = Math.min(outbox.bytes, Math.ceil(wanted));
    if (!scope.pages.take(pageBytes)) return;
    this.beganMs = scope.clock.monotonicMs();
    const free = (): void => scope.pages.free(pageBytes);
    if (!isKept) return this.read(pageBytes, free);
    // The caller may be the evaluator, in the middle of its own work.
    const records = this.keptPage(pageBytes);
    this.phase = "delivering";
    scope.scheduler.atTurnEnd("evaluate", () => this.deliver(records, free));
  }

  private keptPage(maxBytes: number): readonly ByteString[] {
    const { evaluator, kept, outbox } = this;
    const records: ByteString[] = [];
    for (let end = outbox.start; records.length < kept.length && end < outbox.start + maxBytes;) {
      const { position, record, sequence } = kept.at(records.length)!;
      if (position !== end || sequence > evaluator.releasedSequence) break;
      records.push(record);
      end += record.length;
    }
    return records;
  }

  private read(maxBytes: number, free: () => void): void {
    const { evaluator, outbox } = this;
    this.phase = "reading";
    // A record that has to wait is enough to ask whether it still must.
    const request = {
      ...recordRange(outbox.feed.id, outbox.start),
      maxRows: this.failures > 0 ? 1 : PAGE_ROWS,
      maxBytes,
    };
    evaluator.storage.loadScan(evaluator.group, request, ({ keys, values }) => {
      if (values.length > 0 && this.mayWork) {
        assert(keys[0] === request.lower, "an outbox has no hole");
        return this.deliver(values, free);
      }
      free();
      if (this.phase === "readingAgain") this.takePage();
      else this.phase = "idle";
    });
  }

  private deliver(records: readonly ByteString[], free: () => void): void {
    const { evaluator, outbox, scope } = this;
    const { id: feed, stream } = outbox.feed;
    const ended = (outcome?: Outcome<Receipt>): void => {
      free();
      this.pause(this.mayWork && outcome?.kind === "done" && this.release(records, outcome.value));
    };
    this.phase = "delivering";
    if (!this.mayWork) return ended();
    outbox.oldestMs = decodeRecord(records[0]!).timeMs;
    const delivery = {
      feed,
      stream,
      clock: evaluator.hlc.read(),
      group: evaluator.group,
      start: outbox.start,
      records,
    };
    const options = { consistency: "strong", deadlineMs: this.beganMs + DELIVERY_TIMEOUT_MS } as const;
    scope.runner.run(scope.delivery, delivery, options, (outcome) =>
      evaluator.whenFree(() => ended(outcome)),
    );
  }

  /** Deletes the records that the stream has. Returns false if there are none. */
  private release(records: readonly ByteString[], { cursor, clock }: Receipt): boolean {
    const { evaluator, outbox } = this;
    const count = countWithin(records, cursor - outbox.start, ({ length }) => length);
    const delivered = records.slice(0, count);
    if (delivered.length === 0 || evaluator.hlc.wouldLeap(clock.ms)) return false;
    evaluator.hlc.follow(clock);
    outbox.oldestMs = decodeRecord(records[delivered.length] ?? delivered.at(-1)!).timeMs;
    outbox.release(evaluator.beginLatest(), delivered, cursor);
    evaluator.finishCalmly();
    this.forget(outbox.start);
    return true;
  }

  private pause(hasAdvanced: boolean): void {
    const { changes, clock, scheduler } = this.scope;
    const again = (): void => this.takePage();
    this.failures = hasAdvanced ? 0 : this.failures + 1;
    if (!hasAdvanced) this.forget();
    const leftMs = this.outbox.bytes < FEW_BYTES ? this.beganMs + INTERVAL_MS - clock.monotonicMs() : 0;
    if (!this.mayWork) this.phase = "idle";
    else if (!hasAdvanced) changes.next(again, Math.min(2 ** this.failures, LONGEST_PAUSE_MS));
    else if (leftMs > 0) scheduler.after(leftMs, again);
    else again();
  }
}
