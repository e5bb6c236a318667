// Commands such as DEL and HMGET take any number of keys or names. Half a million would stop the node for a second, and the other
// nodes would elect a new leader. So a very long list is worked through in parts.
import { assert } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { loaded, notReady } from "../../../database/kv/index";
import type { NotReady, Steps } from "../../../database/kv/index";
import type { Arguments } from "../../../formats/resp/index";
import type { DataContext } from "../table/data-context";
import type { Pace } from "./pace";

/** Up to this many arguments are handled in one turn. Reading in parts is slower (perf-reports/rows.md). */
export const MAX_ARGUMENTS_AT_ONCE = 10_000;
export const ARGUMENTS_A_PART = 250;

export const ITEMS_A_STEP = 1000;

/** The arguments [from, to) as texts. */
export function wordsOf(args: Arguments, from: number, to = args.count): ByteString[] {
  const words: ByteString[] = [];
  for (let at = from; at < to; at++) words.push(args.string(at));
  return words;
}

/** Whether a loop over arguments or elements pauses at this position. */
export function isPauseDue(at: number): boolean {
  return at % ITEMS_A_STEP === ITEMS_A_STEP - 1;
}

/** A loop with pauses, for work that reads no rows. */
export function* eachInSteps<T>(items: readonly T[], visit: (item: T, at: number) => void): Steps {
  for (let at = 0; at < items.length; at++) {
    visit(items[at]!, at);
    if (isPauseDue(at)) yield "pause";
  }
}

/** The same for texts, which may be long. */
export function* eachTextInSteps(
  texts: readonly ByteString[],
  pace: Pace,
  visit: (text: ByteString) => void,
): Steps {
  for (const text of texts) {
    visit(text);
    if (pace.isSpentByItem(text.length)) yield "pause";
  }
}

/** For a command that reads no rows. Steps would suspend its connection, so they are run at once if the items are few. */
export function atOnceIfFew(items: number, steps: Steps): void | Steps {
  if (items > MAX_ARGUMENTS_AT_ONCE) return steps;
  for (const step of steps) assert(step === "pause", "these steps wait for nothing");
}

/** Visits the positions of the arguments from `first` on, in a command that reads no rows. Then calls `finish`. */
export function eachArgument(
  { args }: DataContext,
  first: number,
  visit: (at: number) => void,
  finish?: () => void,
): void | Steps {
  function* steps(): Steps {
    for (let at = first; at < args.count; at++) {
      visit(at);
      if (isPauseDue(at)) yield "pause";
    }
    finish?.();
  }
  return atOnceIfFew(args.count, steps());
}

/** Handles the arguments [from, to). After `notReady`, its part of the reply is dropped, and it may be called again with the same range. */
type Part = (from: number, to: number) => void | NotReady;

/** Handles the arguments from `first` on, then calls `finish`. */
export function eachPart(
  context: DataContext,
  first: number,
  part: Part,
  finish?: () => void,
): void | NotReady | Steps {
  const { count } = context.args;
  if (count - first > MAX_ARGUMENTS_AT_ONCE) return overSeveralTurns(context, first, part, finish);
  if (part(first, count) === notReady) return notReady;
  finish?.();
}

function* overSeveralTurns(
  { args, reply }: DataContext,
  first: number,
  part: Part,
  finish?: () => void,
): Steps {
  yield "long";
  for (let from = first; from < args.count; from += ARGUMENTS_A_PART) {
    yield* loaded(() => {
      const mark = reply.length;
      if (part(from, Math.min(args.count, from + ARGUMENTS_A_PART)) !== notReady) return;
      reply.rollback(mark);
      return notReady;
    });
    yield "pause";
  }
  finish?.();
}
