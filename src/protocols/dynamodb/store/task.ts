// A task is the work for one request or one background job: a generator that runs operations, and waits for their outcomes.
// Operations use no promises, so a request that needs no waiting is answered within its call, and a simulator can replay it.
import type { Clock, Eras, Scheduler, Span } from "../../../base/primitives/index";
import { REFUSAL_PAUSE_MS } from "../../../database/dispatch/index";
import type { Operation, OperationRunner, Outcome } from "../../../database/dispatch/index";
import { DynamoError, errorOfOutcome, unavailable } from "./errors";
import type { TableOperations } from "./operations/all-operations";
import { MAX_TABLES } from "./operations/tables";
import type { Table } from "./rows/table";
import type { Item } from "./values/attribute-values";

/** Yields functions that start a wait. Each calls `resume` once, immediately or later. */
export type Flow<Result> = Generator<(resume: () => void) => void, Result, void>;

export interface SlotOwners {
  /** Of this node's catalog. */
  readonly version: number;
  /** Those that own slots. */
  readonly groups: readonly number[];
  /** Also those that have no slots so far. */
  readonly allGroups: readonly number[];
  /** Changes only when the slots are divided anew. */
  readonly layout: string;
}

export interface TimeSpan {
  readonly fromMs: number;
  readonly toMs: number;
}

/** The cluster's continuous backup. */
export interface TableArchive {
  /** The times that it can restore; undefined while it is off. Rejects with a DynamoError. */
  windows(): Promise<readonly TimeSpan[] | undefined>;
  /** In small pages. */
  items(table: string, momentMs: number, signal: AbortSignal): AsyncIterable<readonly Item[]>;
  failed(table: string, error: unknown): void;
}

export interface TaskScope {
  readonly runner: OperationRunner;
  readonly operations: TableOperations;
  readonly owners: () => SlotOwners;
  readonly clock: Clock;
  /** False from the start until a majority has vouched for the node's time. Until then, `clock` may be wrong by years. */
  readonly isTimeConfirmed: () => boolean;
  readonly eras: Eras;
  readonly scheduler: Scheduler;
  readonly archive?: TableArchive | undefined;
}

/** Longer than the runner waits for a leader, so that its reason reaches the client. */
const TIMEOUT_MS = 15_000;

export class Task {
  readonly operations: TableOperations;
  /** An operation that writes was started. */
  mayHaveWritten = false;
  /** Releases what the flow holds. A cancelled flow does not reach its `finally`. */
  onCancel: (() => void) | undefined;
  private readonly span: Span | undefined;
  private deadlineMs = 0;
  private waits: readonly { cancel(): void }[] = [];
  private isCancelled = false;

  constructor(readonly scope: TaskScope) {
    this.operations = scope.operations;
    this.span = scope.runner.tracer?.active;
    this.renewDeadline();
  }

  /** Runs a flow. Calls `done` or `failed` once, unless the task is cancelled, and possibly within this call. */
  start<Result>(flow: Flow<Result>, done: (result: Result) => void, failed: (error: unknown) => void): void {
    let isStepping = false;
    let isResumed = false;
    const resume = (): void => {
      isResumed = true;
      if (isStepping) return;
      isStepping = true;
      while (isResumed && !this.isCancelled) {
        isResumed = false;
        let step;
        try {
          step = flow.next();
          if (step.done !== true) step.value(resume);
        } catch (error) {
          this.cancel();
          return failed(error);
        }
        if (step.done === true) return done(step.value);
      }
      isStepping = false;
    };
    resume();
  }

  cancel(): void {
    this.isCancelled = true;
    for (const wait of this.waits) wait.cancel();
    this.onCancel?.();
  }

  /** A long job calls this for each of its steps. */
  renewDeadline(): void {
    this.deadlineMs = this.scope.clock.monotonicMs() + TIMEOUT_MS;
  }

  /** Runs the operation for all inputs at once. The outcomes are in their order. */
  *outcomes<In, Out>(operation: Operation<In, Out>, inputs: readonly In[]): Flow<readonly Outcome<Out>[]> {
    const outcomes = new Array<Outcome<Out>>(inputs.length);
    const options = { consistency: "strong", deadlineMs: this.deadlineMs, span: this.span } as const;
    let open = inputs.length;
    if (open === 0) return outcomes;
    if (operation.kind !== "read") this.mayHaveWritten = true;
    yield (resume) => {
      this.waits = inputs.map((input, at) =>
        this.scope.runner.run(operation, input, options, (outcome) => {
          outcomes[at] = outcome;
          if (--open === 0) resume();
        }),
      );
    };
    return outcomes;
  }

  /** Throws a DynamoError unless the operation is done. */
  *run<In, Out>(operation: Operation<In, Out>, input: In): Flow<Out> {
    return outputOf((yield* this.outcomes(operation, [input]))[0]!);
  }

  /** Throws a DynamoError unless all runs are done. */
  *runAll<In, Out>(operation: Operation<In, Out>, inputs: readonly In[]): Flow<readonly Out[]> {
    return (yield* this.outcomes(operation, inputs)).map(outputOf);
  }

  /** `runAll` for the groups of `owners`. undefined if a run has failed and the catalog has changed, which may have removed its group. */
  *runInGroups<In, Out>(
    owners: SlotOwners | undefined,
    operation: Operation<In, Out>,
    inputs: readonly In[],
  ): Flow<readonly Out[] | undefined> {
    const outcomes = yield* this.outcomes(operation, inputs);
    const isOutdated = owners !== undefined && owners.version !== this.scope.owners().version;
    return isOutdated && outcomes.some(({ kind }) => kind !== "done") ? undefined : outcomes.map(outputOf);
  }

  /** For the archive, which lies outside of the node. */
  *awaited<Value>(promise: Promise<Value>): Flow<Value> {
    let results: readonly PromiseSettledResult<Value>[] = [];
    yield (resume) =>
      void Promise.allSettled([promise]).then((all) => {
        results = all;
        resume();
      });
    const result = results[0]!;
    if (result.status === "rejected") throw result.reason;
    return result.value;
  }

  /** With 0, this lets other clients run. */
  *pause(ms: number): Flow<void> {
    yield (resume) => {
      this.waits = [{ cancel: this.scope.scheduler.after(ms, resume) }];
    };
  }

  /** Call this before the clock is used for a position in a stream, or for a time that a table keeps. */
  *confirmTime(): Flow<void> {
    while (!this.scope.isTimeConfirmed())
      yield* this.pauseBeforeRetry("No majority has confirmed the time of this node.");
  }

  /** Waits before another try of a request that has not run. Throws a DynamoError at the deadline. */
  *pauseBeforeRetry(why: string): Flow<void> {
    if (this.scope.clock.monotonicMs() + 2 * REFUSAL_PAUSE_MS >= this.deadlineMs) throw unavailable(why);
    yield (resume) => {
      this.waits = [this.scope.runner.awaitRoutes(resume)];
    };
  }
}

function outputOf<Out>(outcome: Outcome<Out>): Out {
  if (outcome.kind !== "done") throw errorOfOutcome(outcome);
  return outcome.value;
}

/**
 * Replaces a definition by the result of `change`. null stands for no table. If another change comes between, `change` is asked again.
 * It may throw a DynamoError, or return its argument to change nothing. Returns the definitions before and after.
 */
export function* changeTable(
  task: Task,
  name: string,
  change: (table: Table | null) => Table | null,
): Flow<{ readonly before: Table | null; readonly after: Table | null }> {
  const { readTable, writeTable, deleteTable } = task.operations;
  for (;;) {
    const before = yield* task.run(readTable, name);
    const table = change(before);
    if (table === before) return { before, after: before };
    const request = { name, revision: before?.revision ?? 0, table };
    const changed = yield* task.run(table === null ? deleteTable : writeTable, request);
    if (changed === "tooMany")
      throw new DynamoError("LimitExceededException", `A cluster can have ${MAX_TABLES} tables.`);
    if (changed !== "conflict") return { before, after: changed.table };
    yield* task.pauseBeforeRetry("Others keep changing the table, or `basalt recover` has not finished.");
  }
}
