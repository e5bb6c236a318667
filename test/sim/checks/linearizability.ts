// Checks that a history is linearizable: there must be one order of all operations in which the sequential model gives
// every reply that the clients saw. This order must agree with real time and with the order of commands on each
// connection.
//
// Example: two clients, time runs to the right.
//
//     client 1   |-- SET a 1 --> OK |
//     client 2             |-- GET a --> ? |     |-- GET a --> 1 |
//
// The first GET overlaps the SET, so both "1" and "nil" are right. The second GET began after the SET had returned, so
// only "1" is.
//
// The search is that of Wing & Gong ("Testing and verifying concurrent objects", 1993) with Lowe's memory of
// configurations. A configuration is the position in each connection together with the state. No configuration is
// visited twice. The state covers all keys at once, so that commands on several keys are checked as atomic.
//
// An operation without a reply may take effect once within its interval, or not at all. The order in which the server
// evaluated the operations is only a hint about what to try first. With it, a correct history is confirmed without
// searching. But a read that has seen a key expire may be hinted before an operation with an earlier time, which has still found that key.
// With many clients, the search would never get back to that choice. So a second search tries such a read later.
import { assert } from "../../../src/base/primitives/index";
import { applyOperation } from "../reference/model";
import { EMPTY_STATE, stateText } from "../reference/state";
import type { State } from "../reference/state";
import { commandText, compareOrder } from "./history";
import type { Operation } from "./history";

export interface Verdict {
  readonly ok: boolean;
  /** The number of configurations visited. */
  readonly searched: number;
  /** The state after the last operation, if `ok`. */
  readonly state: State;
  /** The order that was found, if `ok`. */
  readonly order: readonly Placed[];
  /** The operations that could not be placed where the search came furthest. */
  readonly stuckAt: readonly Operation[];
  /** The reason for a failure, in words. */
  readonly reason: string;
}

/** An operation, and the state after it. */
export interface Placed {
  readonly operation: Operation;
  readonly state: State;
}

/** One history in thousands needs over 20,000, because a long read with a late time is hinted before a write with an early one. */
const DEFAULT_MAX_CONFIGURATIONS = 50_000;

interface Process {
  readonly operations: Operation[];
  /** For each position: the earliest `returned` among the operations from there on. */
  readonly earliestReturn: number[];
}

interface Frame {
  /** It has led to this frame. */
  readonly operation: Operation | undefined;
  readonly state: State;
  /**
   * The possible next moves, most likely first. A number n >= 0 runs the next operation of process n. A negative number
   * n skips the next operation of process -n - 1.
   */
  choices: readonly number[];
  next: number;
  /** The process that this frame's current choice advanced. */
  moved: number;
}

export function checkLinearizability(
  operations: readonly Operation[],
  start: State = EMPTY_STATE,
  maxConfigurations = DEFAULT_MAX_CONFIGURATIONS,
): Verdict {
  const first = new Search(operations, maxConfigurations, false).run(start);
  if (first.ok || first.searched <= maxConfigurations) return first;
  const second = new Search(operations, maxConfigurations, true).run(start);
  return second.ok ? second : first;
}

class Search {
  private readonly processes: Process[];
  private readonly total: number;
  /** For each process: how many of its operations are placed. */
  private readonly places: number[];
  /** The states that were visited, by the positions. Most positions are visited once, and then their state needs no text. */
  private readonly seen = new Map<string, State | Set<string>>();
  private visited = 0;
  private furthest = -1;
  private stuckAt: Operation[] = [];
  private reason = "";

  constructor(
    operations: readonly Operation[],
    private readonly maxConfigurations: number,
    private readonly defersExpiry: boolean,
  ) {
    const byProcess = new Map<number, Operation[]>();
    let total = 0;
    for (const operation of operations) {
      if (operation.excluded) continue;
      total++;
      const list = byProcess.get(operation.process);
      if (list === undefined) byProcess.set(operation.process, [operation]);
      else list.push(operation);
    }
    this.total = total;
    this.processes = [...byProcess.values()].map((list) => {
      assert(list.length <= 0xffff, "a position fits into one character");
      const earliestReturn = list.map((operation) => operation.returned);
      for (let at = list.length - 2; at >= 0; at--) {
        earliestReturn[at] = Math.min(earliestReturn[at]!, earliestReturn[at + 1]!);
      }
      return { operations: list, earliestReturn };
    });
    this.places = this.processes.map(() => 0);
  }

  run(start: State): Verdict {
    const stack: Frame[] = [this.frame(start)];
    let placed = 0;
    while (placed < this.total) {
      const frame = stack[stack.length - 1]!;
      const next = this.advance(frame);
      if (next !== undefined) {
        stack.push(next);
        placed++;
        continue;
      }
      stack.pop();
      const before = stack[stack.length - 1];
      if (before === undefined || this.visited > this.maxConfigurations) {
        const gaveUp = before !== undefined;
        const reason = gaveUp ? `gave up after ${this.visited} configurations; ${this.reason}` : this.reason;
        return { ok: false, searched: this.visited, state: start, order: [], stuckAt: this.stuckAt, reason };
      }
      this.places[before.moved]!--;
      placed--;
    }
    const { state } = stack[stack.length - 1]!;
    const order = stack.slice(1).map((frame) => ({ operation: frame.operation!, state: frame.state }));
    return { ok: true, searched: this.visited, state, order, stuckAt: [], reason: "" };
  }

  private frame(state: State, operation?: Operation): Frame {
    return { operation, state, choices: this.choices(), next: 0, moved: -1 };
  }

  /** Returns false if the search has been at these positions with an equal state. */
  private visit(state: State): boolean {
    const positions = String.fromCharCode(...this.places);
    const before = this.seen.get(positions);
    if (before === undefined) this.seen.set(positions, state);
    else {
      const texts = before instanceof Set ? before : new Set([stateText(before)]);
      const text = stateText(state);
      if (texts.has(text)) return false;
      this.seen.set(positions, texts.add(text));
    }
    this.visited++;
    return true;
  }

  /** The operations that may come next in real time, in the notation of `Frame.choices`. */
  private choices(): number[] {
    const { processes, places } = this;
    // An operation may come next unless another unplaced operation had returned before this one was sent.
    let earliest = Number.POSITIVE_INFINITY;
    let secondEarliest = Number.POSITIVE_INFINITY;
    let earliestAt = -1;
    for (let at = 0; at < processes.length; at++) {
      const returned = processes[at]!.earliestReturn[places[at]!];
      if (returned === undefined) continue;
      if (returned < earliest) {
        secondEarliest = earliest;
        earliest = returned;
        earliestAt = at;
      } else if (returned < secondEarliest) {
        secondEarliest = returned;
      }
    }
    const candidates: number[] = [];
    for (let at = 0; at < processes.length; at++) {
      const { operations, earliestReturn } = processes[at]!;
      const place = places[at]!;
      const operation = operations[place];
      if (operation === undefined) continue;
      if (operation.reply === undefined) candidates.push(-at - 1);
      const { invoked } = operation;
      const behindIt = earliestReturn[place + 1];
      const others = at === earliestAt ? secondEarliest : earliest;
      if (others >= invoked && (behindIt === undefined || behindIt >= invoked)) candidates.push(at);
    }
    return candidates.sort((a, b) => this.compare(a, b));
  }

  private operationOf(choice: number): Operation {
    const at = choice < 0 ? -choice - 1 : choice;
    return this.processes[at]!.operations[this.places[at]!]!;
  }

  private compare(a: number, b: number): number {
    const [one, other] = [this.operationOf(a), this.operationOf(b)];
    if (one === other) return (one.order?.survived === true ? 1 : -1) * (b - a);
    // An operation that was never evaluated has no effect, so it can go first.
    if (one.order === undefined || other.order === undefined) {
      return (
        Number(one.order !== undefined) - Number(other.order !== undefined) || one.invoked - other.invoked
      );
    }
    return compareOrder(one.order, other.order);
  }

  /** Takes the frame's next choice that leads to a configuration not visited yet. */
  private advance(frame: Frame): Frame | undefined {
    while (frame.next < frame.choices.length) {
      const choice = frame.choices[frame.next++]!;
      const skips = choice < 0;
      const at = skips ? -choice - 1 : choice;
      const operation = this.operationOf(choice);
      let { state } = frame;
      if (!skips) {
        const outcome = applyOperation(state, operation);
        if (operation.reply !== undefined && operation.reply !== outcome.reply) {
          this.noteStuck(operation, outcome.reply);
          continue;
        }
        const changesKeys = outcome.state.values !== state.values;
        if (this.defersExpiry && changesKeys && this.defer(frame, operation)) continue;
        state = outcome.state;
      }
      this.places[at]!++;
      if (!this.visit(state)) {
        this.places[at]!--;
        continue;
      }
      frame.moved = at;
      return this.frame(state, operation);
    }
    return undefined;
  }

  /**
   * If the current choice is a read, moves it behind the operations with earlier times, but behind none that would change its reply.
   * Returns whether it has moved.
   */
  private defer(frame: Frame, read: Operation): boolean {
    const { order, reply, watchSet, nowMs = 0 } = read;
    if (order?.wrote !== false || reply === undefined || watchSet !== undefined) return false;
    const left = frame.choices.slice(frame.next);
    let place = 0;
    for (const [at, choice] of left.entries()) {
      if (choice < 0) continue;
      const other = this.operationOf(choice);
      if (applyOperation(applyOperation(frame.state, other).state, read).reply !== reply) break;
      if (other.reply !== undefined && (other.nowMs ?? nowMs) < nowMs) place = at + 1;
    }
    if (place === 0) return false;
    frame.choices = left.toSpliced(place, 0, frame.choices[frame.next - 1]!);
    frame.next = 0;
    return true;
  }

  private noteStuck(operation: Operation, expected: string): void {
    const placed = this.places.reduce((sum, place) => sum + place, 0);
    if (placed < this.furthest) return;
    if (placed > this.furthest) this.stuckAt = [];
    this.furthest = placed;
    if (!this.stuckAt.includes(operation)) this.stuckAt.push(operation);
    this.reason =
      `after ${placed} of ${this.total} operations, #${operation.id} ${commandText(operation)} answered ` +
      `${operation.reply} but the model says ${expected}`;
  }
}
