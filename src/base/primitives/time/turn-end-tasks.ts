// The queues behind `Scheduler.atTurnEnd`, one for each phase. The schedulers of the server, the tests and the simulations
// share them, so that tasks run in the same order everywhere.
import type { TurnPhase } from "./clock";
import { RingQueue } from "../collections/ring-queue";

type Task = () => void;

export class TurnEndTasks {
  private readonly evaluate = new RingQueue<Task>();
  private readonly log = new RingQueue<Task>();
  private readonly send = new RingQueue<Task>();

  add(phase: TurnPhase, task: Task): void {
    this[phase].push(task);
  }

  get isEmpty(): boolean {
    return this.evaluate.length + this.log.length + this.send.length === 0;
  }

  /** Runs all tasks, including those that they add. A simulated process that is killed here runs only the first `maxTasks`. */
  run(maxTasks = Number.POSITIVE_INFINITY): void {
    for (let left = maxTasks; left > 0; left--) {
      const task = this.evaluate.shift() ?? this.log.shift() ?? this.send.shift();
      if (task === undefined) return;
      task();
    }
  }

  clear(): void {
    this.evaluate.clear();
    this.log.clear();
    this.send.clear();
  }
}
