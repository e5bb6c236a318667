// Carries the records of one outbox to its feed's stream, on the leader of the outbox's group. One page is under way at a time.
//
//   idle ──storage shows records──▶ read a page ──▶ deliver it ──▶ delete what the stream has ──▶ pause ──▶ read a page …
//
// Storage shows only committed records, so a change that may be lost never leaves.
import type { ByteString, Clock, Scheduler } from "../../../base/index";
import type { LeaderChanges, Operation, OperationRunner, Outcome } from "../../../dispatch/index";
import { decodeRecord, recordRange } from "../../../kv/index";
import type { Evaluator, Outbox } from "../../../kv/index";
import type { Delivery, Receipt } from "./delivery";

/** Deliveries begin at most this often while the outbox keeps up. Each writes the stream's header and the path to its last leaf. */
const INTERVAL_MS = 10;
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
  /** Takes memory for a page. Returns false if the pages of other carriers have it all. */
  reserve(bytes: number): boolean;
  free(bytes: number): void;
}

export class Carrier {
  private phase: "idle" | "reading" | "readingAgain" | "delivering" = "idle";
  private failures = 0;
  private beganMs = 0;

  constructor(
    private readonly scope: CarrierScope,
    private readonly evaluator: Evaluator,
    private readonly outbox: Outbox,
  ) {}

  /** Storage may show further records. */
  wake(): void {
    if (this.phase === "reading") this.phase = "readingAgain";
    else if (this.phase === "idle") this.read();
  }

  private get mayWork(): boolean {
    return !this.outbox.isOver && this.evaluator.available && !this.scope.isHeld;
  }

  private read(): void {
    const { evaluator, outbox, scope } = this;
    const { least, most, ofBacklog } = PAGE_BYTES;
    const wanted = this.failures > 0 ? least : Math.max(least, Math.min(most, outbox.bytes * ofBacklog));
    const pageBytes = Math.min(outbox.bytes, Math.ceil(wanted));
    this.phase = "idle";
    if (pageBytes === 0 || !this.mayWork || !scope.reserve(pageBytes)) return;
    this.phase = "reading";
    this.beganMs = scope.clock.monotonicMs();
    // A record that has to wait is enough to ask whether it still must.
    const limits = { maxRows: this.failures > 0 ? 1 : PAGE_ROWS, maxBytes: pageBytes };
    const request = { ...recordRange(outbox.feed.id, outbox.start), ...limits };
    evaluator.storage.loadScan(evaluator.group, request, ({ values }) => {
      if (values.length > 0 && this.mayWork) return this.deliver(values, () => scope.free(pageBytes));
      scope.free(pageBytes);
      if (this.phase === "readingAgain") this.read();
      else this.phase = "idle";
    });
  }

  private deliver(records: readonly ByteString[], ended: () => void): void {
    const { evaluator, outbox, scope } = this;
    const { id: feed, stream } = outbox.feed;
    this.phase = "delivering";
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
      evaluator.whenFree(() => {
        ended();
        this.pause(this.mayWork && this.release(records, outcome));
      }),
    );
  }

  /** Deletes the records that the stream has. Returns false if there are none. */
  private release(records: readonly ByteString[], outcome: Outcome<Receipt>): boolean {
    if (outcome.kind !== "done") return false;
    const { evaluator, outbox } = this;
    const { cursor, clock } = outcome.value;
    let end = outbox.start;
    const delivered = records.filter(({ length }) => (end += length) <= cursor);
    if (delivered.length === 0) return false;
    evaluator.hlc.follow(clock);
    outbox.oldestMs = decodeRecord(records[delivered.length] ?? delivered.at(-1)!).timeMs;
    outbox.release(evaluator.beginLatest(), delivered, cursor);
    evaluator.finishCalmly();
    return true;
  }

  private pause(hasAdvanced: boolean): void {
    const { changes, clock, scheduler } = this.scope;
    const again = (): void => this.read();
    this.failures = hasAdvanced ? 0 : this.failures + 1;
    if (!this.mayWork) this.phase = "idle";
    else if (!hasAdvanced) changes.next(again, Math.min(2 ** this.failures, LONGEST_PAUSE_MS));
    else if (this.outbox.bytes >= PAGE_BYTES.least / 4) again();
    else scheduler.after(Math.max(0, this.beganMs + INTERVAL_MS - clock.monotonicMs()), again);
  }
}
