// Runs commands that only read, such as MGET, on the leaders of several groups in one round, without a transaction.
//
// Every answer of a leader carries a *mark*: its last committed batch. The next read asks for keys that have not changed since that mark.
// The mark is older than the read. So if all leaders agree, all values were current at the moment when the read began:
//
//   group 1     mark ├────────── a is unchanged ──────────┤ read a
//   group 2            mark ├─── b is unchanged ───┤ read b
//                                   ▲ the read begins
//
// No clock is needed for this. A locked key is read only when its transaction has ended. If a key has changed, the answer brings a newer
// mark for a second round. If that fails too, a transaction runs the command.
import { FIRST_TIME, laterTime } from "../../kv/index";
import type { CommitMark, Evaluated } from "../protocol";
import type { DecisionScope } from "./decision";
import { holdsAt } from "./leader-evaluation";
import type { DividedCommands } from "./transaction-command";

const ROUNDS = 2;
const NO_MARK: CommitMark = { term: 0, sequence: 0 };

export class OptimisticReads {
  private readonly marks = new Map<number, CommitMark>();

  constructor(private readonly scope: Pick<DecisionScope, "send">) {}

  /** `done` is called on a later turn. Unless it hears "read", a transaction must run the commands. */
  read(commands: DividedCommands, done: (end: "read" | "changed" | "refused") => void, round = 1): void {
    const { parts, replies } = commands;
    const answers: Evaluated[] = [];
    let unanswered = parts.size;
    let clock = FIRST_TIME;
    let hasFailed = false;
    const answered = (): void => {
      const hasChanged = answers.length < parts.size;
      if (hasFailed) return done("refused");
      if (hasChanged && round < ROUNDS) return this.read(commands, done, round + 1);
      // Expiry is judged by the latest clock of all groups. Only a transaction can log that time.
      done(!hasChanged && answers.every((answer) => holdsAt(clock, answer)) ? "read" : "changed");
    };
    for (const [group, part] of parts) {
      const since = this.marks.get(group) ?? NO_MARK;
      this.scope.send(group, { kind: "optimisticRead", commands: part, keys: [], since }, (outcome) => {
        if (outcome.kind === "headers") {
          this.marks.set(group, outcome.mark);
          clock = laterTime(clock, outcome.clock);
          if (outcome.replies?.length) {
            answers.push(outcome);
            replies.set(group, outcome.replies);
          }
        } else hasFailed = true;
        if (--unanswered === 0) answered();
      });
    }
  }
}
