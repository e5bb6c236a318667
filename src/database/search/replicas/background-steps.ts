// Runs the generators of search outside any command, a millisecond at a time.

import { BasaltError } from "../../../base/primitives/index";
import type { Clock, Scheduler } from "../../../base/primitives/index";
import { StepRunner } from "../../kv/index";
import type { Steps } from "../../kv/index";
import type { InputOf, JobName, Outcome, OutputOf } from "../threads/engine";
import type { SearchThread } from "../threads/threads";

export interface StepSurroundings {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** The node stops, and its storage may have failed. Steps then end where they stand. */
  readonly isStopped: () => boolean;
}

class BackgroundScope {
  readonly clock: Clock;
  readonly scheduler: Scheduler;

  constructor(private readonly surroundings: StepSurroundings) {
    this.clock = surroundings.clock;
    this.scheduler = surroundings.scheduler;
  }

  get mustEnd(): boolean {
    return this.surroundings.isStopped();
  }

  ended(): void {
    // No command waits for these steps.
  }

  pause(_request: unknown, resume: () => void): void {
    resume();
  }
}

/** The steps load their rows by `PinnedReader.during`. */
export function runSteps(surroundings: StepSurroundings, steps: Steps): void {
  new StepRunner(new BackgroundScope(surroundings), steps).advance();
}

/** Starts a job on a thread at once, and calls `ended` at its end. The steps wait for that, and throw its BasaltError. */
export function job<Name extends JobName>(
  thread: SearchThread,
  name: Name,
  input: InputOf<Name>,
  ended?: (output: OutputOf<Name> | undefined) => void,
): Steps<OutputOf<Name>> {
  const pending: Pending<OutputOf<Name>> = { outcome: undefined, resume: undefined };
  thread.call(name, input, (outcome) => {
    pending.outcome = outcome;
    ended?.("output" in outcome ? outcome.output : undefined);
    pending.resume?.();
  });
  return outputOf(pending);
}

interface Pending<Output> {
  outcome: Outcome<Output> | undefined;
  resume: (() => void) | undefined;
}

function* outputOf<Output>(pending: Pending<Output>): Steps<Output> {
  if (pending.outcome === undefined)
    yield (resume) => {
      pending.resume = resume;
    };
  const outcome = pending.outcome!;
  if ("output" in outcome) return outcome.output;
  throw new BasaltError(outcome.code, outcome.message);
}
