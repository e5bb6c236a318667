// The primary's part of a planned switch to a standby. It runs on the leader of group 1:
//
//   1. Make everything read-only, and ask every node whether it knows that. One that does not could lead a shard later, and take writes.
//   2. Lock all keys for a moment. That waits for the writes under way, and ends the transactions that have only read so far.
//   3. Wait until the archive has passed this moment.
//   4. When the standby has reached it, hand over to its ticket. Until then, the switch can be cancelled.
import { timeInEra } from "../../../base/primitives/index";
import type { Answer } from "../../peers/index";
import type { AllKeysLock, LockEvent } from "../../../database/transactions/index";
import { refused } from "../administration/refusals";
import type { Needs } from "../cluster-scope";
import { Tenure } from "../moves/tenure";
import { SLOW_STORE_MS } from "./archive-administration";
import type { Archiving } from "./archiving";
import type { Switch } from "./switch-state";

export interface PlannedSwitchOptions extends Needs<"evaluator" | "scheduler" | "logger" | "notLeading"> {
  readonly archiving: Archiving;
  readonly newLock: () => AllKeysLock;
  /** Resolves when all connected nodes have applied this entry of group 1. */
  readonly spread: (index: number) => Promise<void>;
  readonly nodes: () => readonly number[];
  /** Resolves with false, too, if the node does not answer. */
  readonly refusesWrites: (node: number, timeoutMs: number) => Promise<boolean>;
}

export interface StopRequest {
  readonly cluster: string;
  /** The caller will call `handOver`. Callers of level 6 promote the standby on their own. */
  readonly willHandOver: boolean;
}

export interface Stopped {
  readonly momentMs: number;
  /** 0 if the cluster will not learn the outcome. */
  readonly attempt: number;
}

export interface Cancelled {
  readonly wasStopped: boolean;
  /** The archive lacks the end of the switch. */
  readonly isBehind: boolean;
}

const MAX_TICKET_LENGTH = 64;
const NODE_MS = 2000;
const ARCHIVE_MS = 20_000;
const CANCEL_MS = { heldUp: 3000, slowStore: 60_000 } as const;
/** A write that the first lock has turned away runs before the second. */
const LOCKS = 2;
const LEADER_CHANGED = refused(
  "UNKNOWN",
  "The leader of shard 1 has changed. Writes may or may not be stopped.",
);
const NO_ARCHIVE = refused("FAILED_PRECONDITION", "The primary has no archive, so no standby follows it.");
const HANDED_OVER = refused(
  "FAILED_PRECONDITION",
  "This cluster has handed over to a standby, which is the primary now, or becomes it as soon as it reads the archive.",
);
export const OUTCOME_UNKNOWN =
  "This switch involves an earlier release, or a cluster below level 7. So the cluster cannot know whether the standby was promoted.";
export const FORCE_ADVICE =
  "If that standby takes no writes and never will, run: basalt standby cancel-switch --force";

export class PlannedSwitch {
  constructor(private readonly options: PlannedSwitchOptions) {}

  /** Answers with a time that the archive has reached, and by which all writes had ended. After a refusal, writes may stay stopped. */
  async stopWrites({ cluster, willHandOver }: StopRequest): Promise<Answer<Stopped>> {
    const { archiving, evaluator, scheduler, notLeading } = this.options;
    if (!evaluator.available) return notLeading();
    archiving.poll();
    if (archiving.switchState.applied.phase === "handedOver") return HANDED_OVER;
    if (archiving.setting === undefined) return NO_ARCHIVE;
    if (archiving.setting.cluster !== cluster)
      return refused("FAILED_PRECONDITION", "The standby follows another cluster than this one.");
    const tenure = new Tenure(evaluator, scheduler);
    const attempt = await this.endWrites(willHandOver);
    if (typeof attempt !== "number") return attempt;
    // The lock has brought the clock of group 1 past those of all groups, but only on its leader.
    if (tenure.isOver) return LEADER_CHANGED;
    const momentMs = timeInEra(evaluator.hlc.read().ms);
    return (await this.awaitArchive(momentMs)) ?? { value: { momentMs, attempt } };
  }

  /** The decision. A standby gives out its ticket when it has all writes of this attempt. */
  async handOver({
    attempt,
    ticket,
  }: {
    readonly attempt: number;
    readonly ticket: string;
  }): Promise<Answer<object>> {
    const { evaluator, notLeading, logger, archiving } = this.options;
    if (!evaluator.available) return notLeading();
    if (archiving.setting === undefined && archiving.switchState.applied.phase !== "handedOver")
      return NO_ARCHIVE;
    if (!/^\w+$/.test(ticket) || ticket.length > MAX_TICKET_LENGTH)
      return refused("INVALID_ARGUMENT", "The ticket must be the one that prepareSwitch has returned.");
    const after = await this.change((before) =>
      before.phase === "stopped" && before.attempt === attempt
        ? { ...before, phase: "handedOver", successor: ticket }
        : undefined,
    );
    if (after === undefined) return LEADER_CHANGED;
    if (after.phase !== "handedOver")
      return refused("FAILED_PRECONDITION", "The switch was cancelled meanwhile.");
    if (after.successor !== ticket) return HANDED_OVER;
    logger.warn("this cluster has handed over to a standby");
    return { value: {} };
  }

  /** With an `attempt`, it leaves any other one alone. It waits for the archive, because the standbys learn of it only there. */
  async cancel({ attempt = 0, isForced = false }): Promise<Answer<Cancelled>> {
    const { evaluator, notLeading, archiving, logger } = this.options;
    if (!evaluator.available) return notLeading();
    archiving.poll();
    let wasStopped = false;
    const after = await this.change((before) => {
      const isOpen = before.phase === "stopped" && (attempt === 0 || attempt === before.attempt);
      wasStopped = before.isClosed;
      return before.isClosed && (isOpen || isForced)
        ? { ...before, phase: "serving", isClosed: false }
        : undefined;
    });
    if (after === undefined) return LEADER_CHANGED;
    if (after.phase === "stopped") return refused("ABORTED", "Another switch has begun meanwhile.");
    const reason = after.phase === "handedOver" ? HANDED_OVER.refusal.reason : OUTCOME_UNKNOWN;
    if (after.isClosed) return refused("FAILED_PRECONDITION", `${reason} ${FORCE_ADVICE}`);
    if (wasStopped) logger.warn({ isForced }, "writes are allowed again");
    const isBehind = (await archiving.keeper?.passesNow(CANCEL_MS.heldUp, CANCEL_MS.slowStore)) === false;
    return { value: { wasStopped, isBehind } };
  }

  /** Resolves with the attempt. A stop that a caller of level 6 has seen has none, because its standby needs no handover. */
  private async endWrites(willHandOver: boolean): Promise<Answer<never> | number> {
    const { nodes, refusesWrites, evaluator, logger } = this.options;
    const after = await this.change((before) => {
      if (before.phase === "handedOver" || (before.isClosed && willHandOver)) return undefined;
      const attempt = Math.max(before.attempt + 1, evaluator.hlc.read().ms);
      return { ...before, phase: willHandOver ? "stopped" : "serving", attempt, isClosed: true };
    });
    if (after === undefined) return LEADER_CHANGED;
    if (after.phase === "handedOver") return HANDED_OVER;
    logger.warn("writes are stopped for a switch to a standby");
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
    return after.phase === "stopped" ? after.attempt : 0;
  }

  private async awaitArchive(momentMs: number): Promise<Answer<never> | undefined> {
    if ((await this.options.archiving.keeper?.passesNow(ARCHIVE_MS, SLOW_STORE_MS)) === true)
      return undefined;
    const moment = new Date(momentMs).toISOString();
    return refused(
      "ABORTED",
      `The writes up to ${moment} have not reached the archive. See: basalt archive status`,
    );
  }

  /** Resolves when all connected nodes know the result, or with undefined if the leadership ends first. */
  private change(decide: (before: Switch) => Switch | undefined): Promise<Switch | undefined> {
    const { evaluator, scheduler, spread, archiving } = this.options;
    const tenure = new Tenure(evaluator, scheduler);
    const change = async (): Promise<Switch> => {
      const after = await archiving.switchState.change(tenure, decide);
      if (after.phase !== "stopped") archiving.keeper?.wake();
      await spread(evaluator.committedIndex);
      return after;
    };
    return tenure.settle(change());
  }

  private async lockAllKeys(): Promise<boolean> {
    const lock = this.options.newLock();
    let event = await new Promise<LockEvent>((told) => lock.lock(told));
    while (event === "locked") event = await new Promise<LockEvent>((told) => lock.unlock(told));
    return event === "held";
  }
}
