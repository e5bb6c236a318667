// The limits of a command's first turn. A command that exceeds them is taken back, and continues in long-forms.ts.
import { notReady } from "../../../../database/kv/index";
import type { Holding, NotReady, Steps } from "../../../../database/kv/index";
import type { EvaluatedFunction } from "../../table/context";
import type { Client } from "../client";

/**
 * After its first pause, a command may go on for this long in the same turn. Then it starts again as a long read or a
 * long write.
 */
const SLICE_MS = 1;
/** A command in several groups would start again as a transaction, whose locks hold others up for longer than this. */
const SPANNING_SLICE_MS = 10;

/**
 * After this many restarts for missing rows, a generator continues over several turns instead. There, it loads rows where it
 * needs them.
 */
const MAX_RESTARTS = 2;

/** The command takes more than one turn. */
export const tooLong: unique symbol = Symbol("too long");
export type TooLong = typeof tooLong;

/** Runs a generator to its end in this turn, unless it has to wait or takes too long. */
export function runStepsInTurn(
  client: Client,
  steps: Steps,
  attempt: number,
  isSpanning: boolean,
): void | NotReady | TooLong {
  let pausedMs: number | undefined;
  for (;;) {
    const step = steps.next();
    if (step.done === true) return;
    const isOverGroups = isSpanning || client.session !== client.evaluator.session;
    if (step.value === "pause" || (step.value === "stage" && isOverGroups)) {
      const nowMs = client.server.clock.monotonicMs();
      pausedMs ??= nowMs;
      if (nowMs < pausedMs + (isOverGroups ? SPANNING_SLICE_MS : SLICE_MS)) continue;
    }
    steps.return();
    return step.value === "load" && attempt < MAX_RESTARTS ? notReady : tooLong;
  }
}

/** The changes of a client with a mark must be told from those of others. */
export function holdingOf({ author }: Client, { holdsHeaders }: EvaluatedFunction): Holding {
  return author !== undefined ? "nothing" : holdsHeaders === true ? "all" : "collections";
}
