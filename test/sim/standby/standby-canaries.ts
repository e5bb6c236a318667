// Bugs that the simulators of a standby must find. Each replaces one method for the length of a run.
import { CopiedRows } from "../../../src/standby/copied-rows";
import { MergedLogs } from "../../../src/standby/merged-logs";
import { Standby } from "../../../src/standby/standby";
import { StandbyGroups } from "../../../src/standby/standby-groups";
import { UnfinishedWork } from "../../../src/standby/unfinished-work";
import type { Writes } from "../../../src/standby/unfinished-work";
import type { MethodCanary } from "../archives/archive-canaries";

const nothing = (): void => undefined;
const noWrites = (): Writes => new Map();
const methodOf = <Owner, Name extends keyof Owner>(owner: Owner, name: Name): Owner[Name] => owner[name];
const [step, add, log] = [
  methodOf(MergedLogs.prototype, "step"),
  methodOf(CopiedRows.prototype, "add"),
  Reflect.get(StandbyGroups.prototype, "log") as StandbyGroups["log"],
];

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
    name: "a step goes on after a change of the catalog",
    isRare: true,
    owner: CopiedRows.prototype,
    method: "add",
    replacement: function (this: CopiedRows, operations: Buffer, count: number): void {
      add.call(this, operations, count);
      // The step asks once. Its groups ask again when they have applied it.
      const changes = this.changesCatalog;
      let asked = 0;
      Object.defineProperty(this, "changesCatalog", {
        get: () => changes && asked++ > 0,
        set: nothing,
        configurable: true,
      });
    },
  },
  {
    name: "the groups log their shares of a step one after another",
    isRare: true,
    owner: StandbyGroups.prototype,
    method: "log",
    replacement: async function (this: StandbyGroups, writes: Writes): Promise<void> {
      for (const share of writes) await log.call(this, new Map([share]));
    },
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
