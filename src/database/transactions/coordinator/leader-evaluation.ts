// Lets the leaders evaluate the commands of an attempt, each its own part. They keep the effects until the prepare.
//
// The parts of a MULTI must see one time, which is the latest clock of the groups. Most results would be the same at that time. The others are evaluated once more:
//
//   group 1, at 100   INCR a         holds until a expires
//   group 2, at 101   EXPIRE b 60    holds at 101 only, so it runs again at 102
//   group 3, at 102   EXPIRE c 60
import { reached } from "../../../base/primitives/index";
import { FIRST_TIME, laterTime } from "../../kv/index";
import type { Evaluated, HlcTime, ReadRequest } from "../protocol";
import type { FoundRows } from "./read-set";
import type { DividedCommands } from "./transaction-command";

export interface LeaderEvaluationScope {
  /** `arrived` is not called if the attempt ends first. */
  read(
    group: number,
    wanted: Pick<ReadRequest, "commands" | "time">,
    arrived: (found: FoundRows) => void,
  ): void;
  declined(): void;
  evaluated(clock: HlcTime, hasEffects: boolean): void;
}

/** Whether a group's results would be the same at the time `clock`. */
export function holdsAt(clock: HlcTime, { validUntilMs = 0 }: Evaluated): boolean {
  return validUntilMs === 0 || clock.ms < validUntilMs;
}

export function evaluateOnLeaders(
  { needsOneTime, parts, replies }: DividedCommands,
  scope: LeaderEvaluationScope,
): void {
  const answers = new Map<number, FoundRows>();
  let clock = FIRST_TIME;
  const ask = (groups: readonly number[], time: HlcTime | undefined, answered: () => void): void => {
    let unanswered = groups.length;
    if (unanswered === 0) answered();
    for (const group of groups) {
      scope.read(group, { commands: parts.get(group)!, time }, (found) => {
        if (found.replies === undefined || found.replies.length === 0) return scope.declined();
        answers.set(group, found);
        replies.set(group, found.replies);
        clock = laterTime(clock, found.clock);
        if (--unanswered === 0) answered();
      });
    }
  };
  const groups = [...parts.keys()];
  ask(groups, undefined, () => {
    const early = groups.filter((group) => needsOneTime && !holdsAt(clock, answers.get(group)!));
    if (early.length > 0) reached("a leader evaluates its commands again at a later time");
    ask(early, clock, () =>
      scope.evaluated(
        clock,
        groups.some((group) => answers.get(group)!.hasEffects),
      ),
    );
  });
}
