// This node's leadership of one group: its lease, and how it begins and ends.
//
//   elected ──▶ an entry of the own term is applied ──▶ announced ──▶ another node leads
//                                                        ▲    │
//                      the term ends: elected again ─────┤    ▼ transfer
//                      entries did not commit in time ───┴─ handing over
//
// The listener hears `leading` when the leadership is announced, and only then evaluates commands.
import { assert, reached } from "../../../base/primitives/index";
import { Message, MessageType, NO_NODE, StateType } from "../../core/index";
import type { ConfState, LogIndex, NodeId, RawNode, Term } from "../../core/index";
import type { ApplyWork } from "../log/apply-work";
import type { CommitNews } from "../log/commit-news";
import { isAlone, otherMembers } from "../member-nodes";
import { Confirmation } from "./confirmation";
import type { GroupListener, GroupSurroundings } from "../group-interfaces";
import { Lease } from "./lease";

/**
 * The steps of handing leadership to another voter (Raft thesis §3.10) without failing any command.
 *
 *   draining   no new commands; the last entries commit, and their clients get their replies
 *   asked      the core asks the other voter to campaign
 *
 * Each step may take one election timeout. If draining takes longer, this node goes on leading in the same term. If the
 * other voter is not elected, this node must begin a new term, because it has surrendered its lease (`lease.ts`).
 */
interface Handover {
  readonly to: NodeId;
  stage: "draining" | "asked";
  ticks: number;
}

export interface LeadershipScope {
  readonly surroundings: GroupSurroundings;
  readonly node: RawNode;
  readonly applyWork: ApplyWork;
  readonly commits: CommitNews;
  /** Schedules the group's work. */
  wake(): void;
  /** When the last pulse was sent that this member has answered as a follower; 0: never. */
  answeredPulseMs(member: NodeId): number;
  /** The leadership, or an attempt at it, has ended. */
  ended(): void;
}

export class Leadership {
  readonly lease: Lease;
  listener: GroupListener | undefined;
  /** While this node leads: its term. Otherwise 0. */
  term: Term = 0;
  /** The listener has heard `leading`. */
  isAnnounced = false;
  /** The first entry of the leader's term. */
  private firstIndex: LogIndex = 0;
  /** This node should not lead, and it has already tried to hand leadership over. */
  private triedToYield = false;
  readonly confirmation = new Confirmation();
  private handover: Handover | undefined;
  private readonly replicaId: NodeId;

  constructor(private readonly scope: LeadershipScope) {
    const { clock, timing, tickMs } = scope.surroundings;
    const { electionTicks, leaseMarginTicks } = timing;
    assert(
      electionTicks > leaseMarginTicks && leaseMarginTicks >= 1,
      "the lease is shorter than the election timeout",
    );
    this.replicaId = scope.node.id;
    this.lease = new Lease(clock, (electionTicks - leaseMarginTicks) * tickMs, () => this.hearPulses());
  }

  private hearPulses(): void {
    for (const member of otherMembers(this.configuration, this.replicaId)) {
      this.lease.heard(member, this.scope.answeredPulseMs(member), this.configuration);
    }
  }

  /** Nothing is under way that needs ticks or heartbeats. */
  get isQuiet(): boolean {
    return this.isAnnounced && !this.isHandingOver && this.confirmation.isIdle && this.lease.isValid;
  }

  private get configuration(): ConfState {
    return this.scope.applyWork.configuration.state;
  }

  // ── Beginning and end ──────────────────────────────────────────────────────────────────────────────────────────────

  /** The core has changed its role. */
  follow(state: StateType): void {
    const { node } = this.scope;
    if (state === StateType.leader) {
      reached("a node is elected");
      this.term = node.term;
      this.firstIndex = node.lastIndex;
      this.lease.begin(this.replicaId, this.configuration);
      // Without a lease, the commands that have waited for this election would each need a stand-in.
      node.beat();
      this.scope.wake();
      // Clients wait until the first entry is applied.
      this.scope.surroundings.storage.hurryApply?.();
      return;
    }
    const wasAnnounced = this.isAnnounced;
    this.end();
    if (wasAnnounced) this.listener?.following();
  }

  end(): void {
    this.term = 0;
    this.isAnnounced = false;
    this.triedToYield = false;
    this.lease.end();
    this.handover = undefined;
    this.confirmation.end(false);
    this.scope.ended();
  }

  /** Entries were applied. */
  applied(): void {
    if (this.isAnnounced || this.term === 0 || this.scope.applyWork.appliedIndex < this.firstIndex) return;
    this.isAnnounced = true;
    this.listener?.leading(this.term);
    this.scope.surroundings.leaderChanged();
    // Reads may already wait for a confirmation.
    this.scope.wake();
  }

  /** A membership change is in force. */
  reconfigured(state: ConfState): void {
    reached("the members of a group change");
    this.lease.renew(state);
    // The core does not answer reads whose heartbeat round is no longer needed.
    if (this.isAnnounced && isAlone(state, this.replicaId)) this.confirmation.end(true);
  }

  // ── Reads without a lease ──────────────────────────────────────────────────────────────────────────────────────────

  confirm(done: (confirmed: boolean) => void): void {
    this.confirmation.ask(done);
    this.scope.wake();
  }

  /** Reads wait for a heartbeat round, and none is under way. */
  get wantsRound(): boolean {
    return this.isAnnounced && this.confirmation.wantsRound;
  }

  beginRound(): void {
    // A single voter has nobody to ask.
    if (isAlone(this.configuration, this.replicaId)) this.confirmation.end(true);
    else this.scope.node.readIndex(this.confirmation.begin());
  }

  /** The listener knows the current commit index. */
  committed(): void {
    this.confirmation.committed(this.scope.commits.index);
    this.advanceHandover();
  }

  // ── Handing over ───────────────────────────────────────────────────────────────────────────────────────────────────

  get isHandingOver(): boolean {
    return this.handover !== undefined;
  }

  get takesProposals(): boolean {
    const { handover, listener } = this;
    return handover === undefined || (handover.stage === "draining" && listener?.isDraining === true);
  }

  /** `RaftGroup.transferLeadership` explains the result. */
  transfer(to: NodeId): boolean {
    if (!this.isAnnounced || this.isHandingOver || to === this.replicaId) return false;
    if (!this.maySucceed(to)) return false;
    // The evaluator seals its open batch during this call and evaluates nothing afterwards.
    this.listener?.yielding();
    if (this.term === 0) return false;
    this.handover = { to, stage: "draining", ticks: 0 };
    this.advanceHandover();
    this.scope.wake();
    return true;
  }

  /** Once all entries are committed, lets the core ask the other voter to campaign. */
  private advanceHandover(): void {
    const { handover } = this;
    const { node, commits } = this.scope;
    if (handover?.stage !== "draining" || this.takesProposals || commits.index < node.lastIndex) return;
    handover.stage = "asked";
    reached("a leader asks its successor to campaign");
    this.lease.surrender();
    node.transferLeader(handover.to);
  }

  /** `isUnfit`: this node should not lead, because its wall clock is wrong or its disk is slow. */
  tick(isUnfit: boolean): void {
    this.tickHandover();
    if (isUnfit) this.resign();
    else this.triedToYield = false;
  }

  private tickHandover(): void {
    const { handover } = this;
    const { node, surroundings } = this.scope;
    if (handover === undefined || !node.isLeader) return;
    const givesUp = ++handover.ticks >= surroundings.timing.electionTicks && handover.stage === "draining";
    const isOver = handover.stage === "asked" && node.leadTransferee === NO_NODE;
    if (!givesUp && !isOver) return;
    this.handover = undefined;
    if (givesUp) this.listener?.leading(this.term);
    else this.renewTerm();
    surroundings.leaderChanged();
  }

  /**
   * Gets this node elected for a new term, for example because it has surrendered its lease for a handover that failed.
   *
   * Voters agree at once, because this is a transfer campaign. If this node may not campaign (`candidacy.ts`), it has
   * stepped down instead.
   */
  renewTerm(): void {
    const { node } = this.scope;
    node.stepDown();
    const request = new Message(MessageType.timeoutNow, this.replicaId);
    request.from = this.replicaId;
    node.step(request);
  }

  /** Hands leadership over, or steps down if that fails. Neither needs this node's disk. */
  private resign(): void {
    const { node } = this.scope;
    if (this.isHandingOver || !node.isLeader) return;
    const to = this.triedToYield ? NO_NODE : this.mostAdvancedVoter();
    this.triedToYield = true;
    if (to === NO_NODE || !this.transfer(to)) node.stepDown();
  }

  private maySucceed(member: NodeId): boolean {
    const { configuration } = this;
    const { slowDisks, clocks, time } = this.scope.surroundings;
    return (
      configuration.voters.includes(member) &&
      !slowDisks.shouldNotLead(member, configuration) &&
      !clocks.isOffAt(member, configuration, time)
    );
  }

  private mostAdvancedVoter(): NodeId {
    let best = NO_NODE;
    let bestMatch = -1;
    for (const [id, { match, isAnswering }] of this.scope.node.status().progress) {
      if (id === this.replicaId || !isAnswering || !this.maySucceed(id)) continue;
      if (match > bestMatch) [best, bestMatch] = [id, match];
    }
    return best;
  }
}
