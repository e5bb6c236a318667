// Clients of one node that change the same key over several groups. Their transactions would refuse one another, or wait for one another's
// locks. So they take turns here, and all who have waited share the next transaction.
//
//   client A      ├── 1 ──┤   ├── 2 ──┤
//   client B         waits ···├── 2 ──┤
//   client C           waits ·├── 2 ──┤
//
// All of these commands are under way at the same time, so any order of them is correct.
import { countWithin } from "../../../../base/primitives/index";
import type { Scheduler } from "../../../../base/primitives/index";
import type { CommandContext } from "../../table/context";
import type { QueuedCommand } from "../transaction-state";

export type PipelinedCommand = QueuedCommand<CommandContext>;

/** Other clients wait for the keys of a transaction, so it must not take long. */
export const MAX_SHARED_COMMANDS = 128;
/** Clients that have just got their replies often send again. The next transaction waits this long for them. */
const GATHERING_MS = 3;

/** The replies of a client's commands. `alone`: none of them has run, and each needs a transaction of its own. */
export type SharedAnswer = readonly Buffer[] | "unknown" | "leaderless" | "contended" | "alone";

export interface Sharer {
  readonly commands: readonly PipelinedCommand[];
  /** Runs the commands of all, with this client's database, protocol and user. */
  run(all: readonly PipelinedCommand[], done: (answer: SharedAnswer) => void): void;
  answered(answer: SharedAnswer): void;
}

interface Line {
  readonly waiting: Sharer[];
  /** Set between two transactions. The next one begins as soon as `clients` wait. */
  gathering: { readonly clients: number; readonly cancel: () => void } | undefined;
}

export class HotKeys {
  private readonly lines = new Map<string, Line>();

  constructor(private readonly scheduler: Scheduler) {}

  /** Returns undefined if the name is in use. Otherwise the caller runs its own transaction, and calls the result when that has ended. */
  claim(name: string): (() => void) | undefined {
    if (this.lines.has(name)) return undefined;
    const line: Line = { waiting: [], gathering: undefined };
    this.lines.set(name, line);
    return () => this.ended(name, line, 1);
  }

  /** For a name that is in use. The result takes the client out, unless its transaction has begun. */
  wait(name: string, sharer: Sharer): () => void {
    const line = this.lines.get(name)!;
    const { waiting, gathering } = line;
    if (waiting.push(sharer) === gathering?.clients) {
      gathering.cancel();
      line.gathering = undefined;
      this.scheduler.atTurnEnd("evaluate", () => this.begin(name, line));
    }
    return () => {
      const at = waiting.indexOf(sharer);
      if (at >= 0) waiting.splice(at, 1)[0]!.answered("leaderless");
    };
  }

  private ended(name: string, line: Line, served: number): void {
    const clients = served + line.waiting.length;
    if (clients === 1) return void this.lines.delete(name);
    line.gathering = { clients, cancel: this.scheduler.after(GATHERING_MS, () => this.begin(name, line)) };
  }

  private begin(name: string, line: Line): void {
    line.gathering = undefined;
    const { waiting } = line;
    if (waiting.length === 0) return void this.lines.delete(name);
    const fitting = countWithin(waiting, MAX_SHARED_COMMANDS, ({ commands }) => commands.length);
    const sharers = waiting.splice(0, fitting);
    const all = sharers.flatMap(({ commands }) => commands);
    sharers[0]!.run(all, (answer) => {
      this.ended(name, line, sharers.length);
      let at = 0;
      for (const sharer of sharers) {
        const end = at + sharer.commands.length;
        sharer.answered(typeof answer === "string" ? answer : answer.slice(at, end));
        at = end;
      }
    });
  }
}
