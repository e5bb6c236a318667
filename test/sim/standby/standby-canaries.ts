// Bugs that the simulators of a standby must find. Each replaces one method for the length of a run.
import { MergedLogs } from "../../../src/standby/merged-logs";
import { Standby } from "../../../src/standby/standby";
import { StandbyGroups } from "../../../src/standby/standby-groups";
import { UnfinishedWork } from "../../../src/standby/unfinished-work";
import type { Writes } from "../../../src/standby/unfinished-work";
import type { MethodCanary } from "../archives/archive-canaries";

const nothing = (): void => undefined;
const noWrites = (): Writes => new Map();
const step = Reflect.get(MergedLogs.prototype, "step");

export const STANDBY_CANARIES: readonly MethodCanary[] = [
  {
    name: "a transaction is shown only by its ends",
    owner: UnfinishedWork.prototype,
    method: "addEffects",
    replacement: nothing,
  },
  {
    name: "a round is shown only by its ends",
    owner: UnfinishedWork.prototype,
    method: "ofRounds",
    replacement: noWrites,
  },
  {
    name: "moved keys have no owner until their target logs that",
    owner: UnfinishedWork.prototype,
    method: "addNewOwners",
    replacement: nothing,
  },
  {
    name: "a promotion does not take back early changes of databases and owners",
    isRare: true,
    owner: UnfinishedWork.prototype,
    method: "undoneForRecovery",
    replacement: noWrites,
  },
  {
    name: "the moment of a step counts as closed",
    isRare: true,
    owner: StandbyGroups.prototype,
    method: "timesAfter",
    replacement: function (this: StandbyGroups, { momentMs }: { momentMs: number }) {
      return { momentMs: Math.max(momentMs, this.momentMs), closedMs: Math.max(momentMs, this.momentMs) };
    },
  },
];

export const LONE_STANDBY_CANARIES: readonly MethodCanary[] = [
  {
    name: "a step ends within a millisecond",
    owner: MergedLogs.prototype,
    method: "step",
    replacement: function (this: MergedLogs, ...request: Parameters<typeof step>) {
      Object.assign(this["limits"], { maxStepBytes: 1 });
      return step.apply(this, request);
    },
  },
  {
    name: "a standby never starts again from a base",
    owner: Standby.prototype,
    method: "startAgain",
    replacement: (): Promise<undefined> => Promise.resolve(undefined),
  },
];
