// The groups of a standby share the moment that they show, and a gate between reads and steps (standby/README.md).
//
// Most reads run within one turn, so they see one step by themselves. A read that asks its groups in several turns enters the gate:
//
//   reads    ├── A ──┤    ├─ B ─────┤            C waits ····├─ C ─┤
//   steps                      close ···········├── step ──┤ open
import { timeInEra } from "../../base/primitives/index";
import type { Clock } from "../../base/primitives/index";
import { FIRST_TIME } from "./hlc-time";
import type { HlcTime } from "./locks/attempt";
import type { Steps } from "./steps";

/** Ends a read. Returns false if a step did not wait for it any longer. Then the read must be repeated. */
export type LeaveGate = () => boolean;

export class StandbyState {
  /** The milliseconds of the timestamp up to which the standby has all changes. */
  momentMs = 0;
  /** No later step brings a row with this commit time, or an earlier one. */
  closedTime: HlcTime = FIRST_TIME;
  private isClosed = false;
  private readonly readers = new Set<LeaveGate>();
  private readonly waiting: (() => void)[] = [];

  get hasReaders(): boolean {
    return this.readers.size > 0;
  }

  /** The clock of the evaluators. Keys expire by the shown moment, so they stay while the standby is behind. */
  clockOf(clock: Clock): Clock {
    return { wallMs: () => timeInEra(this.momentMs), monotonicMs: () => clock.monotonicMs() };
  }

  *enter(): Steps<LeaveGate> {
    while (this.isClosed) yield (resume) => void this.waiting.push(resume);
    const leave: LeaveGate = () => this.readers.delete(leave);
    this.readers.add(leave);
    return leave;
  }

  /** Resolves between two steps. */
  whenOpen(): Promise<void> {
    return this.isClosed ? new Promise((resolve) => this.waiting.push(resolve)) : Promise.resolve();
  }

  /** A step is due. No further read enters. */
  close(): void {
    this.isClosed = true;
  }

  /** The step begins. */
  overtakeReaders(): void {
    this.readers.clear();
  }

  open(): void {
    this.isClosed = false;
    for (const resume of this.waiting.splice(0)) resume();
  }
}

/**
 * Runs a read of several groups. On a standby, all its parts see the same step. If that could not be kept, `discard` gets the result, and
 * undefined is returned.
 */
export function* atOneStep<T>(
  standby: StandbyState | undefined,
  read: () => Steps<T>,
  discard?: (result: T) => void,
): Steps<T | undefined> {
  if (standby === undefined) return yield* read();
  const leave = yield* standby.enter();
  try {
    const result = yield* read();
    if (leave()) return result;
    discard?.(result);
    return undefined;
  } finally {
    leave();
  }
}
