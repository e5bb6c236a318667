// A list of commands in execution order. Equal neighbours are stored as one run: GET, GET, SET becomes GET×2, SET×1.
// Figures that they share are then recorded once per run. The arrays are reused, so adding a command allocates nothing.
import type { Command } from "../table/command";

/** Longer arrays are released by `clear`. */
const KEPT_RUNS = 16;

export class CommandRuns {
  private commands: Command[] = [];
  private times: number[] = [];
  length = 0;
  /** Number of commands in all runs. */
  total = 0;

  add(command: Command): void {
    const last = this.length - 1;
    this.total++;
    if (last >= 0 && this.commands[last] === command) {
      this.times[last]!++;
      return;
    }
    this.commands[this.length] = command;
    this.times[this.length++] = 1;
  }

  commandAt(run: number): Command {
    return this.commands[run]!;
  }

  /** How many times the command ran in this run. */
  timesAt(run: number): number {
    return this.times[run]!;
  }

  clear(): void {
    this.length = 0;
    this.total = 0;
    if (this.commands.length > KEPT_RUNS) [this.commands, this.times] = [[], []];
  }
}
