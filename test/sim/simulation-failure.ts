// Describes a failed run for people: the seed, the step, the reason, and the history around the failure.
import { historyLines } from "./checks/history";
import type { Operation } from "./checks/history";
import type { Trace } from "./trace";

const HISTORY_LINES = 90;
/** This many of the lines come after the failure. */
const LINES_BEHIND = 15;

/** Carries the seed, the step, the reason, and the history around the failure. */
export class SimulationFailure extends Error {
  /** An SVG of the events around it, if the world draws one. */
  picture: string | undefined;

  constructor(
    readonly seed: number,
    readonly step: number,
    readonly reason: string,
    readonly history: string,
    cause: unknown,
  ) {
    super(`seed ${seed}, step ${step}: ${reason}\n${history}`, { cause });
    this.name = "SimulationFailure";
  }
}

/** The parts of a world that a failure shows. */
export interface FailedWorld {
  readonly trace: Trace;
  readonly history: { readonly operations: readonly Operation[] };
}

export function failureOf(seed: number, { trace, history }: FailedWorld, cause: unknown): SimulationFailure {
  const reason = cause instanceof Error ? cause.message : String(cause);
  const { step, events } = trace;
  const lines = historyLines(history.operations, events);
  const behind = lines.findIndex((line) => line.step > step);
  const end = Math.min(lines.length, (behind < 0 ? lines.length : behind) + LINES_BEHIND);
  const text = lines
    .slice(Math.max(0, end - HISTORY_LINES), end)
    .map((line) => `${String(line.step).padStart(8)} ${line.text}`)
    .join("\n");
  return new SimulationFailure(seed, step, reason, text, cause);
}
