// Commands are generators. A generator reads and writes through a session. It yields when it has to wait, and after
// about a millisecond of work. A short command runs to its end within one turn. A long one continues over several
// turns.
//
// Example: GET of a string whose rows are on disk.
//
//     header = session.header(…)     → notReady, so yield "load"
//     header = session.header(…)     → found: the string has 300 MB, so yield "long"
//     chunks = session.scan(…)       → write 1 MiB of the reply, then yield "pause", and so on
import type { ByteString } from "../../base/primitives/index";
import { assert } from "../../base/primitives/index";

/** A read returns this if its rows are not in memory. The evaluator loads them, then the read is repeated. */
export const notReady: unique symbol = Symbol("not ready");
export type NotReady = typeof notReady;

/**
 * The requests that a command may yield.
 *
 * - `"load"`: a read returned `notReady`. The next step runs when its rows are in memory.
 * - `"pause"`: about a millisecond of work is done (1 MiB, 1,000 rows). Other commands may run now.
 * - `"long"`: the work ahead is known to be too much for one turn. Yield this before the work begins.
 * - `"stage"`: everything written so far belongs to incarnations that no header names yet, so it may be logged and
 *   applied ahead of the rest. Also a pause.
 * - a function: waits for an event. It receives a callback and calls it exactly once, immediately or on a later turn.
 */
export type StepRequest = "load" | "pause" | "long" | "stage" | ((resume: () => void) => void);

export type Steps<T = void> = Generator<StepRequest, T, void>;

/** Repeats a read until its rows are in memory. */
export function* loaded<T>(read: () => T | NotReady): Steps<T> {
  for (;;) {
    const answer = read();
    if (answer !== notReady) return answer;
    yield "load";
  }
}

/** Calls `ask` and waits for the value it passes to its callback. */
export function* answerOf<T>(ask: (done: (answer: T) => void) => void): Steps<T> {
  let answer: { readonly value: T } | undefined;
  yield (resume) =>
    ask((value) => {
      answer = { value };
      resume();
    });
  assert(answer !== undefined, "a step continues after its answer");
  return answer.value;
}

/** The same for several questions at once. The answers come in the order of the questions. */
export function* answersOf<T>(asks: readonly ((done: (answer: T) => void) => void)[]): Steps<readonly T[]> {
  const answers = new Map<number, T>();
  if (asks.length > 0) {
    yield (resume) => {
      asks.forEach((ask, at) => {
        ask((answer) => {
          answers.set(at, answer);
          if (answers.size === asks.length) resume();
        });
      });
    };
  }
  return asks.map((_, at) => answers.get(at)!);
}

/** Several reads at once: all missing rows are loaded together. */
export function allReady<T>(reads: readonly (T | NotReady)[]): readonly T[] | NotReady {
  const ready = reads.filter((read): read is T => read !== notReady);
  return ready.length === reads.length ? ready : notReady;
}

/** Rows of a range, page by page. `next` is undefined on the last page. */
export interface Page {
  readonly keys: readonly ByteString[];
  readonly values: readonly ByteString[];
  readonly next: ByteString | undefined;
}
