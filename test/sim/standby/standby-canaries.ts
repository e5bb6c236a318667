// Bugs that the simulators of a standby must find. Each replaces one method for the length of a run.
import { MergedLogs } from "../../../src/server/standby/merged-logs";
import { Standby } from "../../../src/server/standby/standby";
import { StandbyGroups } from "../../../src/server/standby/standby-groups";
import { UnfinishedWork } from "../../../src/server/standby/unfinished-work";
import type { Writes } from "../../../src/server/standby/unfinished-work";
import { replacing } from "../canary";
import type { MethodCanary } from "../canary";

const nothing = (): void => undefined;
const noWrites = (): Writes => new Map();
const step = Reflect.get(MergedLogs.prototype, "step");

export const STANDBY_CANARIES: readonly MethodCanary[] = [
  replacing("a transaction is shown only by its ends", UnfinishedWork.prototype, "addEffects", nothing),
  replacing("a round is shown only by its ends", UnfinishedWork.prototype, "ofRounds", noWrites),
  replacing(
    "moved keys have no owner until their target logs that",
    UnfinishedWork.prototype,
    "addNewOwners",
    nothing,
  ),
  replacing(
    "a promotion does not take back early changes of databases and owners",
    UnfinishedWork.prototype,
    "undoneForRecovery",
    noWrites,
  ),
  replacing(
    "the moment of a step counts as closed",
    StandbyGroups.prototype,
    "timesAfter",
    function (this: StandbyGroups, { momentMs }: { momentMs: number }) {
      return { momentMs: Math.max(momentMs, this.momentMs), closedMs: Math.max(momentMs, this.momentMs) };
    },
  ),
];

export const LONE_STANDBY_CANARIES: readonly MethodCanary[] = [
  replacing(
    "a step ends within a millisecond",
    MergedLogs.prototype,
    "step",
    function (this: MergedLogs, ...request: Parameters<typeof step>) {
      Object.assign(this["limits"], { maxStepBytes: 1 });
      return step.apply(this, request);
    },
  ),
  replacing(
    "a standby never starts again from a base",
    Standby.prototype,
    "startAgain",
    (): Promise<undefined> => Promise.resolve(undefined),
  ),
];
