// Deletes the garbage of ordered keys in the groups that this node leads. A pass visits each group's older versions and the states
// of its transactions. Passes are a quarter of the retention apart, so a version is examined about five times in its life.
import type { Clock } from "../../../base/primitives/index";
import { Call } from "./call";
import type { Cancellable } from "./call";
import type { FoundGarbage, GarbagePlace } from "./operations/garbage";
import type { OrderedKeysOptions } from "./ordered-keys";

export interface CollectorOptions extends Omit<OrderedKeysOptions, "routes"> {
  readonly clock: Clock;
  readonly retentionMs: number;
  /** Counts only rows that stay. Otherwise writers could make garbage faster than it goes. */
  readonly rowsPerSecond: number;
  readonly ledGroups: () => readonly number[];
}

const MIN_REST_MS = 250;
const MAX_REST_MS = 60 * 60_000;
/** A node that restarts often must collect, too. */
const MAX_FIRST_REST_MS = 60_000;
const PAGE_TIMEOUT_MS = 10_000;

export class Collector {
  deletedRowsTotal = 0;
  private tasks: GarbagePlace[] = [];
  /** The page or the pause that is under way. */
  private current: Cancellable | undefined;
  private readonly restMs: number;

  constructor(private readonly options: CollectorOptions) {
    this.restMs = Math.min(Math.max(options.retentionMs / 4, MIN_REST_MS), MAX_REST_MS);
  }

  start(): void {
    this.after(Math.min(this.restMs, MAX_FIRST_REST_MS), () => this.beginPass());
  }

  stop(): void {
    this.current?.cancel();
  }

  private beginPass(): void {
    this.tasks = this.options.ledGroups().flatMap((group): GarbagePlace[] => [
      { group, kind: "transactions" },
      { group, kind: "versions" },
    ]);
    this.nextTask();
  }

  private nextTask(): void {
    const task = this.tasks.pop();
    if (task === undefined) this.after(this.restMs, () => this.beginPass());
    else this.collect(task, null);
  }

  private collect(task: GarbagePlace, from: string | null): void {
    const { runner, operations, clock, ledGroups, rowsPerSecond } = this.options;
    if (!ledGroups().includes(task.group)) return this.after(0, () => this.nextTask());
    const call = new Call<FoundGarbage>(runner, clock.monotonicMs() + PAGE_TIMEOUT_MS, (result) => {
      // The next pass finds what a failed page has left.
      if (result.kind !== "done") return this.after(0, () => this.nextTask());
      const { next, keptRows } = result.value;
      this.after((keptRows * 1000) / rowsPerSecond, () =>
        next === null ? this.nextTask() : this.collect(task, next),
      );
    });
    this.current = call;
    call.run(operations.findGarbage, { ...task, from }, (found) => {
      const { garbage, abandoned } = found;
      call.runAll(
        operations.deleteGarbage,
        garbage.length === 0 ? [] : [{ ...task, garbage }],
        ([deletedRows = 0]) => {
          this.deletedRowsTotal += deletedRows;
          const rollbacks = abandoned.map((start) => ({ start, user: null }));
          call.runAll(operations.rollback, rollbacks, () => call.answer(found));
        },
      );
    });
  }

  private after(delayMs: number, step: () => void): void {
    this.current = { cancel: this.options.scheduler.after(delayMs, step) };
  }
}
