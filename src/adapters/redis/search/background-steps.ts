// Runs the generators of search outside any command, a millisecond at a time.

import { BasaltError, assert } from "../../../base/index";
import type { Clock, Scheduler } from "../../../base/index";
import { StepRunner } from "../../../kv/index";
import type { Steps } from "../../../kv/index";
import type { InputOf, JobName, Outcome, OutputOf, SearchThread } from "../../../search/index";

export interface StepSurroundings {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** The node stops, and its storage may have failed. Steps then end where they stand. */
  readonly isStopped: () => boolean;
}

/** The steps load their rows by `PinnedReader.during`. */
export function runSteps({ clock, scheduler, isStopped }: StepSurroundings, steps: Steps): void {
  const nothing = (): void => undefined;
  const scope = {
    clock,
    scheduler,
    turnBegins: nothing,
    turnEnds: nothing,
    ended: nothing,
    get mustEnd() {
      return isStopped();
    },
    load: () => assert(false, "background steps load their own rows"),
    pause: (_request: unknown, resume: () => void) => resume(),
  };
  new StepRunner(scope, steps).advance();
}

/** Starts a job on a thread at once, and calls `ended` at its end. The steps wait for that, and throw its BasaltError. */
export function job<Name extends JobName>(
  thread: SearchThread,
  name: Name,
  input: InputOf<Name>,
  ended?: () => void,
): Steps<OutputOf<Name>> {
  let outcome: Outcome<OutputOf<Name>> | undefined;
  let resume: (() => void) | undefined;
  thread.call(name, input, (given) => {
    outcome = given;
    ended?.();
    resume?.();
  });
  return (function* () {
    if (outcome === undefined) yield (next) => void (resume = next);
    if ("output" in outcome!) return outcome.output;
    throw new BasaltError(outcome!.code, outcome!.message);
  })();
}
