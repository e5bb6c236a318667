// CLIENT PAUSE: holds all commands, or only those that write, for a given time.
//
// A held command keeps its place. Its connection runs nothing after it and stops reading its socket. When the pause
// ends, the held commands continue in order of arrival.
import type { Clock, Scheduler } from "../../../base/primitives/index";
import type { PauseKind } from "../../../database/facade/index";
import type { Command } from "../table/command";

/** Timers count in 31 bits, so longer pauses are waited for in several steps. */
const LONGEST_DELAY_MS = 2 ** 30;

/** True if the command may change data, and for EXEC if a queued command may. */
export function mayWrite(command: Command, transaction: { readonly mayReplicate: boolean }): boolean {
  return command.mayReplicate || (command.spec.name === "exec" && transaction.mayReplicate);
}

export class ClientPause {
  private readonly clock: Clock;
  private readonly scheduler: Scheduler;
  private kind: PauseKind | undefined;
  private endMs = 0;
  private cancel: (() => void) | undefined;
  private waiting: (() => void)[] = [];

  constructor(clock: Clock, scheduler: Scheduler) {
    this.clock = clock;
    this.scheduler = scheduler;
  }

  /** While a pause is active, the server's own background writes stop, too. */
  get isActive(): boolean {
    return this.kind !== undefined;
  }

  get holdsOnlyWrites(): boolean {
    return this.kind === "write";
  }

  holds(command: Command, transaction: { readonly mayReplicate: boolean }): boolean {
    if (this.kind === undefined) return false;
    // With FEED, an export finds out that it has the last write before the pause.
    return this.kind === "all" || (mayWrite(command, transaction) && !command.name.startsWith("feed|"));
  }

  /** Starts a pause, or extends the current one. A pause never becomes shorter or less strict. */
  pause(kind: PauseKind, durationMs: number): void {
    const endMs = this.clock.monotonicMs() + durationMs;
    this.endMs = this.kind === undefined ? endMs : Math.max(this.endMs, endMs);
    this.kind = this.kind === "all" ? "all" : kind;
    this.schedule();
  }

  unpause(): void {
    this.cancel?.();
    this.cancel = undefined;
    this.kind = undefined;
    // A resumed command may start another pause, so each one checks again.
    for (const resume of this.waiting.splice(0)) resume();
  }

  /** Calls `resume` when the current pause ends. Another pause may have begun by then, so check `holds` again. */
  whenOver(resume: () => void): void {
    this.waiting.push(resume);
  }

  private schedule(): void {
    this.cancel?.();
    const leftMs = Math.max(0, this.endMs - this.clock.monotonicMs());
    this.cancel = this.scheduler.after(Math.min(leftMs, LONGEST_DELAY_MS), () => {
      if (this.clock.monotonicMs() >= this.endMs) this.unpause();
      else this.schedule();
    });
  }
}
