// Runs an operation for the control plane, which is written with `async`.
import type { Clock } from "../../../base/primitives/index";
import type { Outcome } from "../outcome";
import type { Operation, OperationRunner } from "./operation";

/** A little longer than the wait for a leader. */
const TIMEOUT_MS = 12_000;

export function outcomeOf<In, Out>(
  { runner, clock }: { readonly runner: OperationRunner; readonly clock: Clock },
  operation: Operation<In, Out>,
  input: In,
): Promise<Outcome<Out>> {
  const options = { consistency: "strong", deadlineMs: clock.monotonicMs() + TIMEOUT_MS } as const;
  return new Promise((resolve) => void runner.run(operation, input, options, resolve));
}
