// The real clock and the real event loop, behind the interfaces of `base/primitives/time/clock.ts`.
//
// A turn ends in Node's check phase (`setImmediate`): by then, the input of all sockets that were ready in one poll has
// been handled. All phases of a turn's end run there, without another pass through the event loop. A turn that input begins on an idle
// thread ends earlier, with that input (perf-reports/latency.md).
import { performance } from "node:perf_hooks";
import { Polls, TurnEndTasks } from "../../base/primitives/index";
import type { Clock, Scheduler, TurnPhase } from "../../base/primitives/index";

/** A busy thread begins its next turn sooner than this. */
const IDLE_MS = 0.02;

export class SystemClock implements Clock {
  wallMs(): number {
    return Date.now();
  }

  monotonicMs(): number {
    return performance.now();
  }
}

export class EventLoopScheduler implements Scheduler {
  readonly polls: Polls = new Polls(new SystemClock(), (delayMs, run) =>
    this.after(delayMs, () => (this.polls.isIdle ? this.handleInput(run) : run())),
  );
  private readonly tasks = new TurnEndTasks();
  private scheduled = false;
  private endedMs = 0;
  private readonly endTurn = (): void => {
    // A task that throws ends the process, so `scheduled` cannot stay true.
    this.tasks.run();
    this.scheduled = false;
    this.endedMs = performance.now();
  };

  handleInput(task: () => void): void {
    if (this.scheduled || performance.now() - this.endedMs < IDLE_MS) return task();
    this.scheduled = true;
    task();
    this.endTurn();
  }

  atTurnEnd(phase: TurnPhase, task: () => void): void {
    this.tasks.add(phase, task);
    if (this.scheduled) return;
    this.scheduled = true;
    setImmediate(this.endTurn);
  }

  after(delayMs: number, task: () => void): () => void {
    const timer = setTimeout(task, delayMs);
    return () => clearTimeout(timer);
  }
}
