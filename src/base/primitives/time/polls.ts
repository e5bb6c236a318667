// The one timer of a node's periodic work. Waking a thread costs more than most polls do (perf-reports/runtime.md), so:
//
// - A poll runs at a multiple of its interval, together with all others that are due. Nodes whose wall clocks agree choose the same moments.
// - Each event *stirs* the node: a request, work of a Raft group, or anything wrong. After five seconds without one, the node is *idle*,
//   and polls use their idle intervals.
//
// Example: a poll has the intervals 200 ms and 10 s. After a write at 0.1 s, it runs at 0.2 s, 0.4 s, … 5.2 s, 10 s and 20 s. After the next
// write, at 23.5 s, it runs at 23.6 s. So it notices both writes equally soon.
import { reached } from "../marks";
import type { Clock, PollTimer, Scheduler } from "./clock";

/** The idle interval of a poll that finds work only after an event. */
export const IDLE_POLL_MS = 10_000;
/** An idle member of a cluster wakes this often, for its signs of life. All idle intervals should be multiples of it. */
export const IDLE_PULSE_MS = 200;
const IDLE_AFTER_MS = 5000;
/** The multiples count from the middle of a second, so the samples of all nodes belong to the same second. */
const ORIGIN_MS = 500;
/** A smaller change of the wall clock does not move the moments. */
const MAX_DRIFT_MS = 20;

/** The waiting tasks that have the same intervals. */
interface Round {
  readonly intervalMs: number;
  readonly idleMs: number;
  dueMs: number;
  readonly tasks: Set<() => void>;
}

/** Runs `task` once, within `intervalMs`, or within `idleMs` while the node stays idle. Returns a function that cancels it. */
export function nextPoll(
  scheduler: Scheduler,
  task: () => void,
  intervalMs: number,
  idleMs = intervalMs,
): () => void {
  return scheduler.polls?.add(task, intervalMs, idleMs) ?? scheduler.after(intervalMs, task);
}

export function isIdle({ polls }: Scheduler): boolean {
  return polls?.isIdle === true;
}

export class Polls implements PollTimer {
  isIdle = false;
  isBusy: () => boolean = () => false;
  onChange: PollTimer["onChange"];
  private wasIdle = false;
  private isStirred = true;
  private quietMs = 0;
  /** The earliest comes first. */
  private readonly rounds: Round[] = [];
  private timer: { readonly dueMs: number; readonly cancel: () => void } | undefined;
  /** The time of the current or last run. All times are monotonic. */
  private ranMs = 0;
  private isRunning = false;
  private originMs = Infinity;

  constructor(
    private readonly clock: Clock,
    private readonly after: Scheduler["after"],
    private readonly idleAfterMs = IDLE_AFTER_MS,
  ) {
    this.followWallClock(clock.monotonicMs());
  }

  stir(): void {
    this.isStirred = true;
    if (!this.isIdle) return;
    reached("an idle node is stirred");
    this.isIdle = false;
    const { nowMs } = this;
    for (const round of this.rounds)
      round.dueMs = Math.min(round.dueMs, this.multipleAfter(nowMs, round.intervalMs));
    this.rounds.sort((one, other) => one.dueMs - other.dueMs);
    this.setTimer();
  }

  add(task: () => void, intervalMs: number, idleMs: number): () => void {
    const round = this.roundOf(intervalMs, idleMs);
    round.tasks.add(task);
    return () => {
      round.tasks.delete(task);
      if (round.tasks.size > 0 || !this.rounds.includes(round)) return;
      // A timer without tasks would keep the process alive.
      this.rounds.splice(this.rounds.indexOf(round), 1);
      this.setTimer();
    };
  }

  private roundOf(intervalMs: number, idleMs: number): Round {
    const { rounds } = this;
    const dueMs = this.multipleAfter(this.nowMs, this.isIdle ? idleMs : intervalMs);
    let at = 0;
    for (; at < rounds.length && rounds[at]!.dueMs <= dueMs; at++) {
      const other = rounds[at]!;
      if (other.dueMs === dueMs && other.intervalMs === intervalMs && other.idleMs === idleMs) return other;
    }
    const round = { intervalMs, idleMs, dueMs, tasks: new Set<() => void>() };
    rounds.splice(at, 0, round);
    this.setTimer();
    return round;
  }

  private get nowMs(): number {
    return this.isRunning ? this.ranMs : Math.max(this.ranMs, this.clock.monotonicMs());
  }

  private multipleAfter(nowMs: number, intervalMs: number): number {
    return this.originMs + (Math.floor((nowMs - this.originMs) / intervalMs) + 1) * intervalMs;
  }

  private followWallClock(nowMs: number): void {
    const originMs = Math.round(nowMs - this.clock.wallMs()) + ORIGIN_MS;
    if (Math.abs(originMs - this.originMs) > MAX_DRIFT_MS) this.originMs = originMs;
  }

  private setTimer(): void {
    const dueMs = this.rounds[0]?.dueMs;
    if (this.isRunning || dueMs === this.timer?.dueMs) return;
    this.timer?.cancel();
    this.timer = undefined;
    if (dueMs === undefined) return;
    const delayMs = Math.max(0, Math.ceil(dueMs - this.clock.monotonicMs()));
    this.timer = { dueMs, cancel: this.after(delayMs, () => this.run(dueMs)) };
  }

  private run(dueMs: number): void {
    const { rounds } = this;
    const nowMs = this.clock.monotonicMs();
    // A pause of the process does not count as quiet time, because no poll has run in it.
    const sleptMs = dueMs - this.ranMs;
    this.timer = undefined;
    this.isRunning = true;
    // A timer may be a millisecond early.
    this.ranMs = Math.max(nowMs, dueMs);
    this.followWallClock(nowMs);
    if (this.isBusy()) this.stir();
    this.quietMs = this.isStirred ? 0 : this.quietMs + sleptMs;
    this.isStirred = false;
    this.isIdle = this.quietMs >= this.idleAfterMs;
    if (this.isIdle !== this.wasIdle) this.onChange?.(this.isIdle);
    this.wasIdle = this.isIdle;
    while (rounds.length > 0 && rounds[0]!.dueMs <= this.ranMs)
      for (const task of rounds.shift()!.tasks) task();
    this.isRunning = false;
    this.setTimer();
  }
}
