// Brings the members of all groups in line with the nodes of the cluster. An administrator changes group 1, and the leaders of the
// other groups follow:
//
//   a node joins     group 1 adds it as a learner ─▶ so do the others ─▶ each gives it a vote when it has caught up
//   a node leaves    its row says so ─▶ the other groups remove it ─▶ group 1 removes it ─▶ its row says that it is gone
//
// Each step follows from what is committed already. So if a leader fails, the next one goes on from there. A node that leaves stays in
// group 1 until the end. Otherwise it would not hear that it has to hand over the groups that it leads.
//
// A group that is on some nodes only follows its replica set instead (`../replicas/`). It is polled here, too, so that the two ways
// never change one group at the same time.
import { IDLE_POLL_MS, Periodic, machineOf } from "../../../base/primitives/index";
import type { Needs } from "../cluster-scope";
import { NOT_STARTED, departureRow, isFurtherCore } from "../nodes/node-row";
import type { NodeDirectory } from "../nodes/node-directory";
import type { NodeRow } from "../nodes/node-row";
import type { ConfState } from "../../../raft/core/index";
import type { RaftGroup } from "../../../raft/host/index";
import type { ShardCatalog } from "../catalog/shard-catalog";
import type { Storage } from "../../../storage/engine/index";
import type { PlacedGroups } from "../replicas/replication";
import type { Replica } from "../shards/shard-groups";
import { bestAmong } from "./leader-choice";
import { changeMembers } from "./membership-change";
import type { ChangeKind } from "./membership-change";

export interface UpkeepOptions extends Needs<"self" | "replicas" | "scheduler" | "logger"> {
  readonly directory: Pick<NodeDirectory, "nodes" | "tell" | "reaches" | "shownIndex">;
  readonly catalog: Pick<ShardCatalog, "reaches">;
  readonly placed: PlacedGroups;
  readonly storage: Pick<Storage, "get">;
}

interface Step {
  readonly kind: ChangeKind | "handOver" | "noteDeparture";
  readonly row: NodeRow;
}

const POLL_MS = 500;
/** A learner that lacks fewer entries has caught up: it gets them within a moment. */
const MAX_MISSING_ENTRIES = 1000;

export function isMember({ voters, learners }: ConfState, node: number): boolean {
  return voters.includes(node) || learners.includes(node);
}

export class MembershipUpkeep extends Periodic {
  /** Groups whose members are being changed. */
  private readonly busy = new Set<number>();
  /** The present leadership of group 1, and the last entry of earlier ones. */
  private leadership = { term: 0, afterIndex: 0 };

  constructor(private readonly options: UpkeepOptions) {
    super(options.scheduler, POLL_MS, IDLE_POLL_MS);
  }

  /** Whether all groups except group 1 have removed the node, so that none of them will let it in again. */
  hasLeftOthers(row: NodeRow): boolean {
    const { replicas, placed, directory } = this.options;
    // A server ends when its first core is removed. Another core may still have the only copy of a group.
    for (const { node, isLeaving } of directory.nodes.values())
      if (isLeaving && node !== row.node && machineOf(node) === row.node) return false;
    if (!this.knowsAllGroups || placed.groupsHolding(row.node)?.length !== 0) return false;
    return replicas.slice(1).every(({ raft }) => placed.isPlaced(raft.id) || this.hasLeft(raft, row));
  }

  /** On the leader of group 1: a learner is about to get a vote there. */
  get isPromoting(): boolean {
    const { first } = this;
    const step = this.options.placed.isPlacing ? this.nextVoterStep(first) : this.nextStep(first, true);
    return step?.kind === "promote";
  }

  private get first(): RaftGroup {
    return this.options.replicas[0]!.raft;
  }

  protected poll(): void {
    const { replicas, placed } = this.options;
    const { isPlacing } = placed;
    for (const replica of replicas) {
      const { raft } = replica;
      if (!raft.status.leading || this.busy.has(raft.id)) continue;
      const work = placed.governs(raft.id, isPlacing)
        ? placed.advance(replica)
        : this.follow(replica, isPlacing);
      if (work === undefined) continue;
      this.busy.add(raft.id);
      void work.then(() => this.busy.delete(raft.id));
    }
    if (this.first.status.leading) this.noteRemovals();
  }

  private follow(replica: Replica, isPlacing: boolean): Promise<void> | undefined {
    const { raft } = replica;
    const limitsVoters = isPlacing && raft === this.first;
    const step = (limitsVoters ? this.nextVoterStep(raft) : undefined) ?? this.nextStep(raft, !limitsVoters);
    return step === undefined ? undefined : this.make(replica, step);
  }

  private nextVoterStep(first: RaftGroup): Step | undefined {
    const { directory, placed } = this.options;
    const rows = first.configuration.learners.flatMap((node) => directory.nodes.get(node) ?? []);
    const step = placed.nextVoterStep(
      rows.filter((row) => this.getsVote(first, row)).map(({ node }) => node),
    );
    if (step === undefined) return undefined;
    const row = directory.nodes.get(step.node)!;
    if (step.kind === "promote" || row.becomesVoter) return { kind: step.kind, row };
    // Without this mark, the node would count as one that an administrator has added as a learner.
    directory.tell({ ...row, becomesVoter: true });
    return undefined;
  }

  /** The next change that the group needs. This node leads it. */
  private nextStep(raft: RaftGroup, promotes: boolean): Step | undefined {
    const { self, directory } = this.options;
    const { configuration } = raft;
    for (const row of directory.nodes.values()) {
      const { node } = row;
      const isIn = isMember(configuration, node);
      if (row.isLeaving || row.isRemoved) {
        if (isIn && node === self) return { kind: "handOver", row };
        if (isIn && (raft !== this.first || this.hasLeftOthers(row))) return { kind: "remove", row };
        // A recovery has taken the node out by force.
        if (row.isLeaving && raft !== this.first && !this.hasLeft(raft, row))
          return { kind: "noteDeparture", row };
      } else if (!isIn) {
        if (raft !== this.first && this.mayEnter(raft, row)) return { kind: "addLearner", row };
      } else if (promotes && configuration.learners.includes(node) && this.getsVote(raft, row)) {
        return { kind: "promote", row };
      }
    }
    return undefined;
  }

  private mayEnter(raft: RaftGroup, { node, incarnation }: NodeRow): boolean {
    if (!isMember(this.first.configuration, node)) return false;
    if (isFurtherCore(node, this.options.directory.nodes)) return false;
    const departed = departureRow(node).read(this.options.storage, raft.id);
    return departed === undefined || (departed !== incarnation && incarnation !== NOT_STARTED);
  }

  private getsVote(raft: RaftGroup, { node, becomesVoter }: NodeRow): boolean {
    if (isFurtherCore(node, this.options.directory.nodes)) return false;
    const votesInFirst = raft !== this.first && this.first.configuration.voters.includes(node);
    const progress = raft.progress.get(node);
    // A learner that has never answered counts as active at first.
    if (!(becomesVoter || votesInFirst) || progress?.isAnswering !== true || progress.match === 0)
      return false;
    return progress.match + MAX_MISSING_ENTRIES >= raft.status.commitIndex;
  }

  /** If a step fails, for example because another change is under way, it is tried again later. */
  private async make({ raft, evaluator }: Replica, { kind, row }: Step): Promise<void> {
    const { scheduler, logger } = this.options;
    if (kind === "handOver") return this.handOver(raft);
    if (kind === "noteDeparture")
      return void (await departureRow(row.node).write(evaluator, row.incarnation));
    if (kind === "remove" && raft !== this.first && row.incarnation !== NOT_STARTED) {
      if (!(await departureRow(row.node).write(evaluator, row.incarnation))) return;
    }
    await changeMembers(raft, kind, row.node, { scheduler, logger, addressOf: () => "" });
  }

  /** This node is leaving the cluster. */
  private handOver(raft: RaftGroup): void {
    const { directory, logger } = this.options;
    const staying = raft.configuration.voters.filter((id) => directory.nodes.get(id)?.isLeaving !== true);
    const next = bestAmong(staying, raft.report());
    if ("refusal" in next || !raft.transferLeadership(next.value)) return;
    logger.info({ group: raft.id, to: next.value }, "this node leaves the cluster: it hands leadership over");
  }

  // ── On the leader of group 1 ──────────────────────────────────────────────────────────────────────────────────────

  /** The id of a node is free when no group has it any more. */
  private noteRemovals(): void {
    const { directory } = this.options;
    for (const row of directory.nodes.values()) {
      if (!row.isLeaving || isMember(this.first.configuration, row.node) || !this.hasLeftOthers(row))
        continue;
      directory.tell({ ...row, isLeaving: false, isRemoved: true });
    }
  }

  /** This replica may lag. But once it shows the note and a configuration without the node, that stays true. */
  private hasLeft(raft: RaftGroup, { node, incarnation }: NodeRow): boolean {
    if (isMember(raft.configuration, node)) return false;
    if (incarnation === NOT_STARTED) return true;
    return departureRow(node).read(this.options.storage, raft.id) === incarnation;
  }

  /**
   * A group that was created a moment ago may have the node as a member. So the list of groups must be as new as the list of nodes, and
   * both must show everything that earlier leaders have committed.
   */
  private get knowsAllGroups(): boolean {
    const { directory, catalog } = this.options;
    const { term, lastIndex } = this.first.status;
    if (term !== this.leadership.term) this.leadership = { term, afterIndex: lastIndex };
    return directory.reaches(this.leadership.afterIndex) && catalog.reaches(directory.shownIndex);
  }
}
