// Time and turns as interfaces. Everything that simulation reaches gets these handed in and calls neither Date nor
// timers itself; `server/process/` hands in the real ones, the simulator its own.

export interface Clock {
  /** Milliseconds since the Unix epoch; may jump and drift. */
  wallMs(): number;
  /** Milliseconds from an arbitrary start, never going back; counts while the process is stopped. */
  monotonicMs(): number;
}

/**
 * A turn is one pass of the event loop: the process reads the sockets that are ready and runs the commands that arrived.
 * Work that is cheaper for a whole turn than for each command waits for the turn's end, which has three phases:
 *
 *     turn        read sockets, run commands
 *      │
 *      ▼
 *     evaluate    run commands that were put off, seal the turn's effects into a batch, request missing rows
 *      │
 *      ▼
 *     log         hand the new entries of all Raft groups to the log thread, as one log batch
 *      │
 *      ▼
 *     send        send the collected replies, while the log thread is already writing
 *
 * Within a phase, tasks run in the order in which they were added. A task may add tasks to any phase of the same turn end.
 * The earliest phase that has a task always comes next. Example: a `log` task syncs the log itself, which releases a reply
 * and resumes a client that was paused. The client's next commands run (`evaluate`) before the reply leaves (`send`).
 */
export type TurnPhase = "evaluate" | "log" | "send";

export interface Scheduler {
  /** Runs `task` once, in the given phase of this turn's end. */
  atTurnEnd(phase: TurnPhase, task: () => void): void;
  /**
   * Runs `task`, which handles input that the event loop has just reported. If the thread has been idle, no other input is likely
   * to follow, and the turn may end before this returns. That saves a pass through the event loop.
   */
  handleInput?(task: () => void): void;
  /** Runs `task` once after `delayMs`; the returned function cancels it. */
  after(delayMs: number, task: () => void): () => void;
  /** Without it, each poll has its own timer, and the node is never idle. */
  readonly polls?: PollTimer | undefined;
}

/** polls.ts explains it. */
export interface PollTimer {
  readonly isIdle: boolean;
  /** Is asked before polls run, about events that do not call `stir`. */
  isBusy: () => boolean;
  /** Is called before the first polls after a change of `isIdle`. */
  onChange: ((isIdle: boolean) => void) | undefined;
  /** Something has happened. This is cheap enough for each request. */
  stir(): void;
  /** Use `nextPoll`. */
  add(task: () => void, intervalMs: number, idleMs: number): () => void;
}
