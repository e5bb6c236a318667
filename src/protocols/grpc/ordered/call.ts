// One request of a client. It runs one operation or several, and ends with the first that is not done.
import type { Scheduler, Span } from "../../../base/primitives/index";
import type { Operation, OperationRunner, Outcome } from "../../../database/dispatch/index";

/** Why a request was refused. It has changed nothing. */
export type RefusalReason =
  /** It is malformed, or beyond a fixed limit. */
  | "invalid"
  /** Its timestamp is too old. */
  | "compacted"
  /** A transaction has locked the key. */
  | "locked"
  /** The answer would be too large. */
  | "tooLarge"
  /** The transaction belongs to another user. */
  | "forbidden"
  | "alreadyCommitted";

export interface Refusal {
  readonly kind: "refused";
  readonly reason: RefusalReason;
  /** For people. */
  readonly message: string;
}

export type Result<Value> = Outcome<Value> | Refusal;
export type Done<Value> = (result: Result<Value>) => void;

export interface Cancellable {
  /** The callback is not called any more. A write may still take effect. */
  cancel(): void;
}

export function refusal(reason: RefusalReason, message: string): Refusal {
  return { kind: "refused", reason, message };
}

export class Call<Value> implements Cancellable {
  private running: Cancellable[] = [];
  private readonly span: Span | undefined;
  isOver = false;

  constructor(
    private readonly runner: OperationRunner,
    private readonly deadlineMs: number,
    private readonly done: Done<Value>,
  ) {
    this.span = runner.tracer?.active;
  }

  run<In, Out>(operation: Operation<In, Out>, input: In, then: (output: Out, index: number) => void): void {
    if (this.isOver) return;
    const options = { consistency: "strong", deadlineMs: this.deadlineMs, span: this.span } as const;
    const run = this.runner.run(operation, input, options, (outcome) => {
      if (this.isOver) return;
      if (outcome.kind === "done") then(outcome.value, outcome.index);
      else this.fail(outcome);
    });
    if (!this.isOver) this.running.push(run);
  }

  /** Runs the operation for all inputs at once. The outputs come in any order. */
  runAll<In, Out>(
    operation: Operation<In, Out>,
    inputs: readonly In[],
    then: (outputs: readonly Out[]) => void,
  ): void {
    const outputs: Out[] = [];
    if (inputs.length === 0) then(outputs);
    for (const input of inputs) {
      this.run(operation, input, (output) => {
        if (outputs.push(output) === inputs.length) then(outputs);
      });
    }
  }

  /** Lets other clients run before the next step. No operation of this call is running. */
  pause(scheduler: Scheduler, then: () => void): void {
    this.running = [{ cancel: scheduler.after(0, then) }];
  }

  awaitRoutes(then: () => void): void {
    this.running = [this.runner.awaitRoutes(then)];
  }

  answer(value: Value, index = 0): void {
    if (this.isOver) return;
    this.isOver = true;
    this.done({ kind: "done", value, index });
  }

  fail(result: Exclude<Result<Value>, { kind: "done" }>): void {
    if (this.isOver) return;
    this.cancel();
    this.done(result);
  }

  cancel(): void {
    if (this.isOver) return;
    this.isOver = true;
    for (const run of this.running) run.cancel();
  }
}
