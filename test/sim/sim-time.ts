// Simulated time and event-loop turns. The world has one true time. A process sees it through its node's clock, which
// may be wrong and may jump. A turn ends and a timer runs only when the world says so. A dead process runs nothing.
import { TurnEndTasks } from "../../src/base/primitives/index";
import type { Clock, Scheduler, TurnPhase } from "../../src/base/primitives/index";
import { EPOCH_MS } from "./cluster/nodes/node-clock";

export class WorldTime {
  /** Milliseconds since the run began; never goes back. */
  nowMs = 0;
}

export class SimClock implements Clock {
  /** How far this node's wall clock is off. A clock jump changes it. */
  offsetMs = 0;

  constructor(private readonly time: WorldTime) {}

  wallMs(): number {
    return EPOCH_MS + this.time.nowMs + this.offsetMs;
  }

  monotonicMs(): number {
    return this.time.nowMs;
  }
}

interface Timer {
  readonly dueMs: number;
  readonly task: () => void;
}

export class SimScheduler implements Scheduler {
  private readonly tasks = new TurnEndTasks();
  private timers: Timer[] = [];
  private dead = false;

  constructor(private readonly time: WorldTime) {}

  atTurnEnd(phase: TurnPhase, task: () => void): void {
    if (!this.dead) this.tasks.add(phase, task);
  }

  after(delayMs: number, task: () => void): () => void {
    const timer = { dueMs: this.time.nowMs + delayMs, task };
    this.timers.push(timer);
    return () => {
      this.timers = this.timers.filter((other) => other !== timer);
    };
  }

  get hasTurn(): boolean {
    return !this.tasks.isEmpty;
  }

  get hasDueTimer(): boolean {
    return this.timers.some((timer) => timer.dueMs <= this.time.nowMs);
  }

  /** Ends the turn. Runs at most `maxTasks` of its tasks, including those that they add. */
  endTurn(maxTasks?: number): void {
    this.tasks.run(maxTasks);
  }

  /** Runs the timer that was due first, if any is due. */
  runTimer(): void {
    let first: Timer | undefined;
    for (const timer of this.timers) if (first === undefined || timer.dueMs < first.dueMs) first = timer;
    if (first === undefined || first.dueMs > this.time.nowMs) return;
    this.timers = this.timers.filter((other) => other !== first);
    first.task();
  }

  die(): void {
    this.dead = true;
    this.tasks.clear();
    this.timers = [];
  }
}

/**
 * Resolves when nothing goes on any more after promises that were resolved. Node.js runs a next tick when the queue of
 * promises is empty. It does so only for callers that have awaited a promise themselves.
 */
export async function promisesSettled(): Promise<void> {
  await Promise.resolve();
  await new Promise<void>((resolve) => process.nextTick(resolve));
}
