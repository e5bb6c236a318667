// The primary's part of a planned switch to a standby. It runs on the leader of group 1:
//
//   1. Make everything read-only, and ask every node whether it knows that. One that does not could lead a shard later, and take writes.
//   2. Lock all keys for a moment. That waits for the writes under way, and ends the transactions that have only read so far.
//   3. Wait until the archive has passed this moment.
import { Level, timeInEra } from "../../base/index";
import { ALL_READ_ONLY, READ_ONLY_ROW, decodeReadOnly, encodeReadOnly, notReady } from "../../kv/index";
import type { Answer } from "../../peers/index";
import type { AllKeysLock, LockEvent } from "../../transactions/index";
import { BELOW_LEVEL, refused } from "../administration/refusals";
import type { Needs } from "../cluster-scope";
import { Tenure } from "../moves/tenure";
import type { Archiving } from "./archiving";

export interface PlannedSwitchOptions extends Needs<
  "evaluator" | "scheduler" | "level" | "logger" | "notLeading" | "readOnly"
> {
  readonly archiving: Archiving;
  readonly newLock: () => AllKeysLock;
  /** Resolves when all connected nodes have applied this entry of group 1. */
  readonly spread: (index: number) => Promise<void>;
  readonly nodes: () => readonly number[];
  /** Resolves with false, too, if the node does not answer. */
  readonly refusesWrites: (node: number, timeoutMs: number) => Promise<boolean>;
}

const NODE_MS = 2000;
const ARCHIVE_MS = 20_000;
/** A write that the first lock has turned away runs before the second. */
const LOCKS = 2;
const LEADER_CHANGED = refused(
  "UNKNOWN",
  "The leader of shard 1 has changed. Writes may or may not be stopped.",
);

export class PlannedSwitch {
  constructor(private readonly options: PlannedSwitchOptions) {}

  /** Answers with a time that the archive has reached, and by which all writes had ended. After a refusal, writes may stay stopped. */
  async stopWrites({ cluster }: { readonly cluster: string }): Promise<Answer<{ momentMs: number }>> {
    const { archiving, evaluator, level, notLeading } = this.options;
    if (!evaluator.available) return notLeading();
    archiving.poll();
    if (archiving.setting === undefined)
      return refused("FAILED_PRECONDITION", "The primary has no archive, so no standby follows it.");
    if (archiving.setting.cluster !== cluster)
      return refused("FAILED_PRECONDITION", "The standby follows another cluster than this one.");
    if (!level.use(Level.standby)) return BELOW_LEVEL;
    const refusal = await this.endWrites();
    if (refusal !== undefined) return refusal;
    // The lock has brought the clock of group 1 past those of all groups.
    return this.awaitArchive(timeInEra(evaluator.hlc.read().ms));
  }

  async resumeWrites(): Promise<Answer<object>> {
    const { evaluator, notLeading } = this.options;
    if (!evaluator.available) return notLeading();
    return (await this.setClosed(false)) ? { value: {} } : LEADER_CHANGED;
  }

  private async endWrites(): Promise<Answer<never> | undefined> {
    const { nodes, refusesWrites } = this.options;
    if (!(await this.setClosed(true))) return LEADER_CHANGED;
    const all = nodes();
    const answers = await Promise.all(all.map((node) => refusesWrites(node, NODE_MS)));
    const missing = all.find((_, at) => !answers[at]);
    if (missing !== undefined)
      return refused(
        "ABORTED",
        `Node ${missing} of the primary does not confirm that writes are stopped. Start it, or remove it.`,
      );
    for (let round = 0; round < LOCKS; round++)
      if (!(await this.lockAllKeys())) return refused("ABORTED", "A shard of the primary has no leader.");
    return undefined;
  }

  private async awaitArchive(momentMs: number): Promise<Answer<{ momentMs: number }>> {
    if ((await this.options.archiving.keeper?.passesNow(ARCHIVE_MS)) === true) return { value: { momentMs } };
    return refused("ABORTED", "The last writes have not reached the archive. See: basalt archive status");
  }

  private async setClosed(isClosed: boolean): Promise<boolean> {
    const { evaluator, scheduler, spread, readOnly, logger } = this.options;
    const tenure = new Tenure(evaluator, scheduler);
    const change = async (): Promise<true> => {
      await tenure.evaluate((session) => {
        const row = session.get(READ_ONLY_ROW);
        if (row === notReady) return notReady;
        const others = decodeReadOnly(row).filter((group) => group !== ALL_READ_ONLY);
        if (isClosed || row !== null)
          session.put(READ_ONLY_ROW, encodeReadOnly(isClosed ? [...others, ALL_READ_ONLY] : others));
        return undefined;
      });
      const index = evaluator.committedIndex;
      await tenure.wait((resume) => void evaluator.views.whenApplied(index, resume));
      readOnly.refresh();
      await spread(index);
      logger.warn(isClosed ? "writes are stopped for a switch to a standby" : "writes are allowed again");
      return true;
    };
    return (await tenure.settle(change())) === true;
  }

  private async lockAllKeys(): Promise<boolean> {
    const lock = this.options.newLock();
    let event = await new Promise<LockEvent>((told) => lock.lock(told));
    while (event === "locked") event = await new Promise<LockEvent>((told) => lock.unlock(told));
    return event === "held";
  }
}
