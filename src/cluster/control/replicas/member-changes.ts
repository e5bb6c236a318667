// The leader of a group gives it the members that the catalog wants. README.md shows the steps.
//
// Each step follows from what is committed. So if the leader fails, the next one goes on from there.
import { nodeOfReplica } from "../../../base/primitives/index";
import { ConfChangeTransition } from "../../../raft/core/index";
import type { ConfChange } from "../../../raft/core/index";
import type { RaftGroup } from "../../../raft/host/index";
import { isChanging } from "../../../database/routing/index";
import type { ReplicaSet } from "../../../database/routing/index";
import type { ClusterScope } from "../cluster-scope";
import { eventually } from "../membership/membership-change";
import type { Replica } from "../shards/shard-groups";
import { nextMemberStep } from "./member-steps";
import type { MemberStep } from "./member-steps";
import { EPOCH_ROW } from "./replica-rows";

export interface MemberChangesOptions extends ClusterScope {
  readonly setOf: (group: number) => ReplicaSet | undefined;
  /** Tells the leader of group 1 that the group has the members of this epoch. The message may be lost. */
  readonly confirm: (group: number, epoch: number) => void;
}

/** The work of one leadership on one epoch. */
interface Attempt {
  readonly term: number;
  readonly epoch: number;
  /** The commit index at the previous poll. A member that has this entry has caught up. */
  readyIndex: number;
  isComplete: boolean;
}

const COMMIT_TIMEOUT_MS = 10_000;

export class MemberChanges {
  private readonly attempts = new WeakMap<RaftGroup, Attempt>();

  constructor(private readonly options: MemberChangesOptions) {}

  /** Takes all steps that are possible now. Call it again and again while this node leads, but one call at a time. */
  async advance(replica: Replica): Promise<void> {
    const { raft, evaluator, group } = replica;
    const set = this.options.setOf(group);
    if (set === undefined || !isChanging(set)) return;
    const attempt = await this.attemptOf(replica, set);
    if (attempt === undefined) return;
    let step = this.nextStep(raft, set, attempt);
    while (step.kind === "change" && (await this.change(raft, step.changes))) {
      step = this.nextStep(raft, set, attempt);
    }
    attempt.readyIndex = raft.status.commitIndex;
    if (step.kind === "handOver") raft.transferLeadership(nodeOfReplica(step.to));
    if (step.kind !== "done") return;
    // A voter that has a later entry knows that the last change is committed. Until then, it may need the old voters for an election.
    attempt.isComplete ||= await EPOCH_ROW.write(evaluator, set.epoch);
    if (attempt.isComplete) this.options.confirm(group, set.epoch);
  }

  /** Logs the epoch first. A later leader whose catalog is older then waits, and does not add a retired replica again. */
  private async attemptOf(
    { raft, evaluator, group }: Replica,
    { epoch }: ReplicaSet,
  ): Promise<Attempt | undefined> {
    const { term } = raft;
    const known = this.attempts.get(raft);
    if (known?.term === term && known.epoch === epoch) return known;
    if (this.isOutdated(group, epoch) || !(await EPOCH_ROW.write(evaluator, epoch))) return undefined;
    const attempt = { term, epoch, readyIndex: raft.status.commitIndex, isComplete: false };
    this.attempts.set(raft, attempt);
    return attempt;
  }

  private isOutdated(group: number, epoch: number): boolean {
    return epoch < (EPOCH_ROW.read(this.options.storage, group) ?? 0);
  }

  private nextStep(raft: RaftGroup, set: ReplicaSet, { term, readyIndex }: Attempt): MemberStep {
    const { pendingChangeIndex, applied, progress, slowVoters, wrongClockVoters } = raft.report();
    if (!raft.status.leading || raft.term !== term || pendingChangeIndex > applied) return { kind: "wait" };
    const isReady = (id: number): boolean => {
      const node = nodeOfReplica(id);
      const { isAnswering = false, match = 0 } = progress.get(node) ?? {};
      return id === raft.replicaId || (isAnswering && match >= readyIndex && this.options.isConnected(node));
    };
    const mayLead = (id: number): boolean =>
      ![...slowVoters, ...wrongClockVoters].includes(nodeOfReplica(id));
    return nextMemberStep(set, {
      leader: raft.replicaId,
      configuration: raft.replicaConfiguration,
      isReady,
      mayLead,
    });
  }

  /** Resolves with true when the change is applied. */
  private async change(raft: RaftGroup, changes: ConfChange["changes"]): Promise<boolean> {
    const { scheduler, logger } = this.options;
    const outcome = raft.proposeConfChange({ transition: ConfChangeTransition.auto, changes, context: null });
    if (outcome !== "proposed") return false;
    const isOver = (): boolean => {
      const { pendingChangeIndex, applied } = raft.report();
      return !raft.status.leading || pendingChangeIndex <= applied;
    };
    if (!(await eventually(scheduler, COMMIT_TIMEOUT_MS, isOver)) || !raft.status.leading) return false;
    const { voters, learners } = raft.configuration;
    logger.debug({ group: raft.id, voters, learners }, "the members of a shard have changed");
    return true;
  }
}
