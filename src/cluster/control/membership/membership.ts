// The nodes of the cluster: lets them join, and carries out what an administrator decides about them. The members of group 1 are those of
// the cluster. membership-upkeep.ts brings the other groups in line.
import { BasaltError, machineOf } from "../../../base/primitives/index";
import type { Needs } from "../cluster-scope";
import { NEW_MEMBER, NOT_STARTED, isFurtherCore } from "../nodes/node-row";
import type { NodeDirectory } from "../nodes/node-directory";
import type { NodeRow } from "../nodes/node-row";
import type { RaftGroup } from "../../../raft/host/index";
import type { PlacedGroups } from "../replicas/replication";
import { changeMembers, eventually } from "./membership-change";
import { isMember } from "./membership-upkeep";
import type { MembershipUpkeep } from "./membership-upkeep";
import { refused } from "../administration/refusals";
import type { Refused } from "../administration/refusals";

export interface MembershipOptions extends Needs<"replicas" | "scheduler" | "logger"> {
  readonly directory: Pick<NodeDirectory, "nodes" | "tell" | "has" | "reaches">;
  readonly upkeep: Pick<MembershipUpkeep, "hasLeftOthers" | "isPromoting">;
  readonly placed: PlacedGroups;
  /** The rows of the first members that have neither a stored row nor told their addresses. */
  readonly unheardFounders?: () => readonly NodeRow[];
}

const READ_TIMEOUT_MS = 5000;
const WRITE_TIMEOUT_MS = 5000;
/** Shorter than the timeout of an introduction. */
const VERDICT_TIMEOUT_MS = 1000;
/** How long an administrator waits for the groups besides group 1. They go on afterwards. */
const FOLLOW_TIMEOUT_MS = 20_000;
const SHOWN_GROUPS = 5;
const STOPPED = refused("UNKNOWN", "This node has stopped. The other nodes may still complete the change.");

export class Membership {
  private joinsUnderWay = 0;

  constructor(private readonly options: MembershipOptions) {}

  private get first(): RaftGroup {
    return this.options.replicas[0]!.raft;
  }

  /** All nodes that are members, or are about to be. In rising order. */
  get nodes(): readonly number[] {
    const { voters, votersOutgoing, learners } = this.first.configuration;
    const listed = [...this.options.directory.nodes.values()].filter(({ isRemoved }) => !isRemoved);
    const all = new Set([...voters, ...votersOutgoing, ...learners, ...listed.map(({ node }) => node)]);
    return [...all].sort((one, other) => one - other);
  }

  /** No node is joining through this one, and no change of the members waits in the log. */
  get isSettled(): boolean {
    const { pendingChangeIndex, applied } = this.first.report();
    return this.joinsUnderWay === 0 && pendingChangeIndex <= applied;
  }

  /**
   * Makes the node a learner. Only the leader can. Rejects with a BasaltError: MEMBERSHIP_REFUSED if the node may not join,
   * NO_LEADER if it should ask again.
   */
  async join(row: NodeRow): Promise<void> {
    this.joinsUnderWay++;
    try {
      await this.admit(row);
    } finally {
      this.joinsUnderWay--;
    }
  }

  private async admit(row: NodeRow): Promise<void> {
    const { directory, scheduler, logger } = this.options;
    // An earlier leader may have written just now that the node was removed.
    const { lastIndex } = this.first.status;
    if (!(await eventually(scheduler, READ_TIMEOUT_MS, () => directory.reaches(lastIndex)))) {
      throw notNow("The leader does not know the latest members yet. Are enough nodes up?");
    }
    const { node, incarnation } = row;
    const known = directory.nodes.get(node);
    const isSame = known?.incarnation === incarnation;
    if (known?.isLeaving === true) throw notNow(`Node ${node} is still being removed from the cluster.`);
    if (known?.isRemoved === true && isSame) {
      throw refusal(`Node ${node} was removed from the cluster. It can join again with an empty directory.`);
    }
    if (known?.isRemoved === true && this.options.placed.groupsHolding(node)?.length !== 0) {
      throw notNow(`Some shards still count the earlier node ${node} among their members.`);
    }
    if (known?.isRemoved === false && !isSame && known.incarnation !== NOT_STARTED) {
      throw refusal(
        isFurtherCore(node, directory.nodes)
          ? `Node ${node} has lost its folder in cores/. Put it back. If other servers have copies of its shards, you can instead run: basalt raft remove ${node}`
          : `Node ${node} is a member already. Choose another --node-id, or remove the old node first (basalt raft remove ${node}).`,
      );
    }
    if (isFurtherCore(node, directory.nodes)) this.checkServerOf(node);
    // An administrator may have decided already whether the node gets a vote.
    const becomesVoter = known?.isRemoved === false ? known.becomesVoter : row.becomesVoter;
    if (!(await this.write({ ...row, becomesVoter }))) {
      throw notNow("The cluster could not store the address of the new node. Are enough nodes up?");
    }
    if (isMember(this.first.configuration, node)) return;
    const addressOf = (id: number): string => this.addressOf(id);
    const answer = await changeMembers(this.first, "addLearner", node, { scheduler, logger, addressOf });
    if ("refusal" in answer) throw notNow(answer.refusal.reason);
  }

  /**
   * Whether the cluster has given a member's id to another directory. Incarnations have no order, so a node that lags would take the new
   * directory for the old one. Only a leader with a lease can tell, and any other node says no.
   */
  async isReplaced({ node, incarnation }: Pick<NodeRow, "node" | "incarnation">): Promise<boolean> {
    const { directory, scheduler } = this.options;
    const { hasLease, status } = this.first;
    const { lastIndex } = status;
    if (!hasLease || !(await eventually(scheduler, VERDICT_TIMEOUT_MS, () => directory.reaches(lastIndex))))
      return false;
    const known = directory.nodes.get(node)?.incarnation ?? NOT_STARTED;
    return known !== NOT_STARTED && known !== incarnation;
  }

  /** A first core that keeps every group would share its machine with each replica of a further core. */
  private checkServerOf(core: number): void {
    const { directory, placed } = this.options;
    const { node, becomesVoter, isLeaving, isRemoved } = directory.nodes.get(machineOf(core))!;
    if (isLeaving || isRemoved) throw notNow(`Node ${node}, the first core, is no member at the moment.`);
    if (!becomesVoter && !this.first.configuration.voters.includes(node))
      throw refusal(
        `Node ${node} is a learner, so it keeps every shard. Start it without --cores, and run: basalt raft promote ${node}`,
      );
    if (placed.hasNoFactor)
      throw refusal(
        "Every node of this cluster keeps every shard. Start without --cores, and run: basalt replicas set 3",
      );
  }

  /** A first member can be lost before its row is stored. Without a row it could not leave, and no node could join. */
  async noteUnheardFounders(): Promise<void> {
    const { directory, unheardFounders } = this.options;
    const missing = (): readonly NodeRow[] =>
      unheardFounders?.().filter(({ node }) => isMember(this.first.configuration, node)) ?? [];
    if (missing().length === 0) return;
    const { lastIndex, term } = this.first.status;
    const isCurrent = await this.soon(() => directory.reaches(lastIndex), READ_TIMEOUT_MS);
    const { status } = this.first;
    if (isCurrent && status.leading && status.term === term) for (const row of missing()) directory.tell(row);
  }

  /** Empty if the address is not known. */
  addressOf(node: number): string {
    return this.options.directory.nodes.get(node)?.address ?? "";
  }

  isLeaving(node: number): boolean {
    return this.options.directory.nodes.get(node)?.isLeaving === true;
  }

  /**
   * Adds a node that may not have started yet, or changes the address of a known one. `isVoter` says what a new node will be when
   * it has caught up. Resolves when that is committed, or with false if it was not done.
   */
  expect(node: number, address: string, isVoter: boolean): Promise<boolean> {
    const known = this.options.directory.nodes.get(node);
    if (known?.isRemoved === false) return this.write({ ...known, address });
    const row = { ...NEW_MEMBER, node, incarnation: NOT_STARTED, address, redisAddress: "" };
    return this.write({ ...row, becomesVoter: isVoter });
  }

  /** Waits until the other groups have the node as a member, or as a voter. Resolves with a refusal if that takes too long. */
  async followed(node: number, isVoter: boolean): Promise<Refused | undefined> {
    const lacksNode = ({ voters, learners }: RaftGroup["configuration"]): boolean =>
      !voters.includes(node) && (isVoter || !learners.includes(node));
    const { replicas, placed } = this.options;
    const lacking = (): readonly number[] => {
      const { isPlacing } = placed;
      const following = replicas.filter(({ group }) => !placed.governs(group, isPlacing));
      const own = following.filter(({ raft }) => lacksNode(raft.configuration)).map(({ group }) => group);
      return [...own, ...placed.groupsAwaiting(node)];
    };
    if (await this.soon(() => lacking().length === 0)) return undefined;
    if (this.first.failed) return STOPPED;
    const part = isVoter ? "voter" : "learner";
    return refused(
      "FAILED_PRECONDITION",
      `Node ${node} is a ${part} of shard 1, but not yet of ${groupsText(lacking())}. It becomes one by itself when it has caught up.`,
    );
  }

  /** A server leaves with all its cores, and they begin together. Otherwise the replicas of one would move to the next. */
  async leave(node: number): Promise<Refused | undefined> {
    const { nodes } = this.options.directory;
    const cores = [...nodes.keys()].filter((id) => id !== node && machineOf(id) === node);
    const refusals = await Promise.all([...cores, node].map((id) => this.leaveGroups(id)));
    return refusals.find((each) => each !== undefined);
  }

  /** Lets the other groups remove the node, and waits for them. Resolves with a refusal if that takes too long. */
  private async leaveGroups(node: number): Promise<Refused | undefined> {
    const { directory, replicas, upkeep, placed } = this.options;
    // The row of a first member is written after the first election. Written after the removal, it would keep the id taken.
    if (!directory.nodes.has(node) && isMember(this.first.configuration, node)) {
      await this.noteUnheardFounders();
      await this.soon(() => directory.nodes.has(node), READ_TIMEOUT_MS);
    }
    if (this.first.failed) return STOPPED;
    const known = directory.nodes.get(node);
    if (known === undefined || known.isRemoved) return undefined;
    const row = { ...known, isLeaving: true };
    if (!(await this.write(row))) {
      return refused(
        "ABORTED",
        `The cluster could not write down that node ${node} is leaving. Remove it again.`,
      );
    }
    if (await this.soon(() => upkeep.hasLeftOthers(row))) {
      // A learner may take the node's vote in group 1. After the removal, the administrator relies on that.
      await this.soon(() => !upkeep.isPromoting, WRITE_TIMEOUT_MS);
      return undefined;
    }
    if (this.first.failed) return STOPPED;
    const own = replicas.slice(1).filter(({ raft }) => isMember(raft.configuration, node));
    const holding = [...new Set([...own.map(({ group }) => group), ...(placed.groupsHolding(node) ?? [])])];
    return refused(
      "FAILED_PRECONDITION",
      `Node ${node} is leaving, but is still a member of ${groupsText(holding)}. These shards remove it as soon as most of their voters answer${placed.isPlacing ? ", and other nodes have copied its replicas" : ""}.`,
    );
  }

  /** A node has left group 1, and so the cluster. Resolves as `expect` does. */
  async removed(node: number): Promise<boolean> {
    const known = this.options.directory.nodes.get(node);
    return known === undefined || this.write({ ...known, isLeaving: false, isRemoved: true });
  }

  /** `isSo` may read the storage. It is not called after the storage has failed. */
  private async soon(isSo: () => boolean, timeoutMs = FOLLOW_TIMEOUT_MS): Promise<boolean> {
    const { first } = this;
    return (
      (await eventually(this.options.scheduler, timeoutMs, () => first.failed || isSo())) && !first.failed
    );
  }

  private write(row: NodeRow): Promise<boolean> {
    const { directory, scheduler } = this.options;
    directory.tell(row);
    return eventually(scheduler, WRITE_TIMEOUT_MS, () => directory.has(row));
  }
}

function groupsText(ids: readonly number[]): string {
  const more = ids.length - SHOWN_GROUPS;
  const list = ids.slice(0, SHOWN_GROUPS).join(", ");
  return `shard${ids.length === 1 ? "" : "s"} ${list}${more > 0 ? ` and ${more} more` : ""}`;
}

function refusal(message: string): BasaltError {
  return new BasaltError("MEMBERSHIP_REFUSED", message);
}

/** For example, leadership has changed meanwhile. The joining node asks again. */
function notNow(message: string): BasaltError {
  return new BasaltError("NO_LEADER", message);
}
