// Administration of this node's Raft groups: what the RaftAdmin service does. Every change is logged.
import { coreOf, machineOf } from "../../../base/primitives/index";
import type { LeaderChanges } from "../../../database/dispatch/index";
import type { Answer } from "../../peers/index";
import type { GroupReport, RaftGroup } from "../../../raft/host/index";
import { FIRST_GROUP } from "../../../database/routing/index";
import type { Needs } from "../cluster-scope";
import { nextLeader } from "../membership/leader-choice";
import type { Transfer } from "../membership/leader-choice";
import type { Membership } from "../membership/membership";
import { changeMembers, eventually, refusalOf } from "../membership/membership-change";
import type { ChangeKind } from "../membership/membership-change";
import { isMember } from "../membership/membership-upkeep";
import { statusMessage } from "./group-status";
import type { MemberMessage, StatusResponse } from "./group-status";
import { noGroup, notLeading, refused } from "./refusals";
import type { Refused } from "./refusals";

/** A change applies only to the configuration with `previousIndex`. 0 accepts any. */
interface Removal {
  readonly id: number;
  readonly previousIndex: number;
}

interface Addition extends Removal {
  readonly address: string;
  readonly isVoter: boolean;
}

interface Promotion extends Removal {
  /** The learner must have the log up to here. 0 means all that is committed now. */
  readonly minAppliedIndex: number;
  readonly isUnchecked: boolean;
}

/** The nodes of the cluster, and the members of the groups besides group 1. The leader of group 1 asks it. */
export type MemberDirectory = Omit<Membership, "isReplaced" | "nodes" | "isSettled" | "join">;

export interface RaftAdministrationOptions extends Needs<"scheduler" | "logger" | "preload"> {
  readonly group: (id: number) => RaftGroup | undefined;
  readonly directory: MemberDirectory;
  readonly changes: LeaderChanges;
}

/** How long a new voter may take to catch up, if the caller names no index. */
const CATCH_UP_TIMEOUT_MS = 5000;
/** Handing over takes at most two election timeouts. */
const TRANSFER_TIMEOUT_MS = 5000;

/** Answered with the index of its log entry, when that is committed and applied. */
type Change = Promise<Answer<number>>;

export class GroupAdministration {
  private readonly addressOf = (node: number): string => this.options.directory.addressOf(node);
  /** The nodes whose removal this node is waiting for. */
  private readonly removing: number[] = [];

  constructor(private readonly options: RaftAdministrationOptions) {}

  status(id: number): Answer<StatusResponse> {
    const group = this.options.group(id);
    return group === undefined ? noGroup(id) : { value: statusMessage(group, this.addressOf) };
  }

  members(id: number): Answer<{ readonly servers: readonly MemberMessage[] }> {
    const group = this.options.group(id);
    if (group === undefined) return noGroup(id);
    const { voters, votersOutgoing, learners } = group.configuration;
    const all = [...new Set([...voters, ...votersOutgoing, ...learners])].sort((one, other) => one - other);
    const suffrageOf = (node: number): string => (learners.includes(node) ? "learner" : "voter");
    const servers = all.map((node) => ({
      id: String(node),
      address: this.addressOf(node),
      suffrage: suffrageOf(node),
    }));
    return { value: { servers } };
  }

  /**
   * A new voter is a learner until it has caught up. Otherwise the group could stop until then. The node may start later.
   */
  add(id: number, { id: node, address, isVoter, previousIndex }: Addition): Change {
    return this.asFirstLeader(id, previousIndex, async (group) => {
      const { directory } = this.options;
      if (this.isFurtherCore(node)) return followsItsServer(node);
      if (directory.isLeaving(node)) {
        return refused("FAILED_PRECONDITION", `Node ${node} is being removed. Add it again afterwards.`);
      }
      if (directory.addressOf(node) !== address && !(await directory.expect(node, address, isVoter))) {
        return refused("ABORTED", `The address of node ${node} could not be stored. Try again.`);
      }
      const outdated = changedSince(previousIndex, group.report());
      if (outdated !== undefined) return outdated;
      const { voters, learners } = group.configuration;
      if (!voters.includes(node) && !learners.includes(node)) {
        const added = await this.make(group, "addLearner", node);
        if ("refusal" in added) return added;
        if (!isVoter) return (await directory.followed(node, false)) ?? added;
      }
      if (voters.includes(node) || !isVoter) {
        return (await directory.followed(node, isVoter)) ?? { value: group.report().configurationIndex };
      }
      const promoted = await this.promoteLearner(group, node, 0);
      if ("value" in promoted) return (await directory.followed(node, true)) ?? promoted;
      if (promoted.refusal.status !== "FAILED_PRECONDITION") return promoted;
      return refused(
        "FAILED_PRECONDITION",
        `Node ${node} is a learner now, and has not caught up. Start it with --join if it is not running. Then try again.`,
      );
    });
  }

  promote(id: number, { id: node, previousIndex, minAppliedIndex, isUnchecked }: Promotion): Change {
    return this.asFirstLeader(id, previousIndex, async (group) => {
      const { voters, learners } = group.configuration;
      if (this.isFurtherCore(node)) return followsItsServer(node);
      if (voters.includes(node)) return refused("FAILED_PRECONDITION", `Node ${node} is already a voter.`);
      if (!learners.includes(node)) {
        return refused("NOT_FOUND", `Node ${node} is not a member of the shard. Add it first.`);
      }
      const promoted = isUnchecked
        ? await this.make(group, "promote", node)
        : await this.promoteLearner(group, node, minAppliedIndex);
      if ("refusal" in promoted) return promoted;
      return (await this.options.directory.followed(node, true)) ?? promoted;
    });
  }

  /**
   * `previousIndex` is checked only at the start. Once the node is marked as leaving, the removal cannot be refused any more, and may
   * itself change the members: a learner takes over the node's vote.
   */
  remove(id: number, { id: node, previousIndex }: Removal): Change {
    return this.asFirstLeader(id, previousIndex, async (group) => {
      const other = this.removing.find((each) => each !== node);
      if (previousIndex !== 0 && other !== undefined) {
        return refused(
          "ABORTED",
          `The members have changed: node ${other} is being removed. Look at them first.`,
        );
      }
      this.removing.push(node);
      try {
        return await this.removeFrom(group, node);
      } finally {
        this.removing.splice(this.removing.indexOf(node), 1);
      }
    });
  }

  /** Group 1 comes last. A node that is no longer in it would not hear that it has to leave the others. */
  private async removeFrom(group: RaftGroup, node: number): Change {
    const { directory } = this.options;
    const isIn = (): boolean => isMember(group.configuration, node);
    if (node === group.report().id) return refusalOf("removesLeader", node, group.report(), this.addressOf);
    const wasIn = isIn();
    const holding = await directory.leave(node);
    if (holding !== undefined) return holding;
    // A leader may have failed after it had removed the node, and before it wrote that down.
    const removed = isIn() ? await this.make(group, "remove", node) : undefined;
    if (removed !== undefined && "refusal" in removed) return removed;
    const unwritten = await this.removed(node);
    if (unwritten !== undefined) return unwritten;
    if (!wasIn) return refused("NOT_FOUND", `Node ${node} is not a member.`);
    return removed ?? { value: group.report().configurationIndex };
  }

  private async removed(node: number): Promise<Refused | undefined> {
    if (await this.options.directory.removed(node)) return undefined;
    return refused(
      "ABORTED",
      `Node ${node} is no longer a member of the shard, but the cluster could not write down that its id is free. Remove it again.`,
    );
  }

  /** Answered with the id of the new leader, when it leads. */
  transfer(id: number, transfer: Transfer): Change {
    return this.asLeader(id, 0, async (group) => {
      const report = group.report();
      const next = nextLeader(report, transfer, this.addressOf);
      if ("refusal" in next || next.value === report.id) return next;
      const to = next.value;
      await new Promise((resolve) => this.options.preload(id, to, resolve));
      if (group.leader !== report.id) return notLeading(group.report(), this.addressOf);
      const again = nextLeader(
        group.report(),
        { ...transfer, target: { id: to, address: "" } },
        this.addressOf,
      );
      if ("refusal" in again) return again;
      if (!group.transferLeadership(to)) {
        return refused(
          "ABORTED",
          "Leadership is being transferred already. Try again when that is complete.",
        );
      }
      this.options.logger.info({ group: id, to }, "leadership is being transferred, as requested");
      const isOver = (): boolean => !group.report().isHandingOver && group.leader !== 0;
      const isKnown = await this.options.changes.until(isOver, TRANSFER_TIMEOUT_MS);
      const { leader } = group;
      if (isKnown && leader === to) return { value: to };
      if (leader === report.id) {
        return refused(
          "ABORTED",
          `Node ${to} was not elected, so node ${leader} still leads. Look at its log.`,
        );
      }
      const result = leader === 0 ? "The new leader is not known yet" : `Node ${leader} was elected instead`;
      return refused("UNKNOWN", `${result}.`);
    });
  }

  // ──────────────────────────────────────────────────────────────────────────────────────────────────────────────────

  private isFurtherCore(node: number): boolean {
    return coreOf(node) > 1 && this.addressOf(machineOf(node)) !== "";
  }

  /** The same for changes of the members, which all groups take over from group 1. */
  private asFirstLeader(id: number, previousIndex: number, act: (group: RaftGroup) => Change): Change {
    if (id === FIRST_GROUP) return this.asLeader(id, previousIndex, act);
    const reason = `The members of shard ${id} are those of shard 1. Change them there: all shards follow. \`basalt replicas move\` moves a single copy.`;
    return Promise.resolve(refused("FAILED_PRECONDITION", reason));
  }

  /** Refuses unless this node leads the group and its members are those that the caller knows. */
  private async asLeader(id: number, previousIndex: number, act: (group: RaftGroup) => Change): Change {
    const group = this.options.group(id);
    if (group === undefined) return noGroup(id);
    const report = group.report();
    if (!group.status.leading) return notLeading(report, this.addressOf);
    return changedSince(previousIndex, report) ?? act(group);
  }

  /** Waits for a learner that lags, but only if the caller has not named the index that it must have. */
  private async promoteLearner(group: RaftGroup, node: number, minIndex: number): Change {
    const neededIndex = minIndex === 0 ? group.report().committed : minIndex;
    const matchOf = (): number => group.report().progress.get(node)?.match ?? 0;
    const isDecided = (): boolean => matchOf() >= neededIndex || !group.status.leading;
    const timeoutMs = minIndex === 0 ? CATCH_UP_TIMEOUT_MS : 0;
    if (!(await eventually(this.options.scheduler, timeoutMs, isDecided))) {
      const position = `it has the log up to ${matchOf()} and needs ${neededIndex}`;
      const reason = `Node ${node} is a learner and has not caught up: ${position}. Promote it later.`;
      return refused("FAILED_PRECONDITION", reason);
    }
    return this.make(group, "promote", node);
  }

  private make(group: RaftGroup, kind: ChangeKind, node: number): Change {
    const { scheduler, logger } = this.options;
    return changeMembers(group, kind, node, { scheduler, logger, addressOf: this.addressOf });
  }
}

function followsItsServer(core: number): Refused {
  return refused(
    "FAILED_PRECONDITION",
    `Node ${core} is core ${coreOf(core)} of node ${machineOf(core)}. It joins by --cores, and a server has only one vote.`,
  );
}

/** Refuses if the caller expects another configuration, or if the present one is about to change. */
function changedSince(previousIndex: number, report: GroupReport): Refused | undefined {
  const { configurationIndex, pendingChangeIndex, applied } = report;
  if (previousIndex === 0 || (previousIndex === configurationIndex && pendingChangeIndex <= applied)) {
    return undefined;
  }
  const current = `index ${Math.max(configurationIndex, pendingChangeIndex)}, not ${previousIndex}`;
  return refused(
    "ABORTED",
    `The members have changed: the configuration has ${current}. Look at them first.`,
  );
}
