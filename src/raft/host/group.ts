// One Raft group of this node, for its users: the evaluator, and administration. `group-work.ts` does the group's work.
//
// It names members by their nodes, unless a comment says otherwise (`member-nodes.ts`).
import { nodeOfReplica, rarely, reached } from "../../base/primitives/index";
import { ConfChangeType, NO_NODE } from "../core/index";
import type { ConfChange, ConfState, LogIndex, NodeId, ProgressStatus, RawNode } from "../core/index";
import type { ElectionCounter } from "./leadership/election-counter";
import { forceEntry } from "./forced-entry";
import type { ForcedEntry } from "./forced-entry";
import type { GroupHandle, GroupListener, GroupReport } from "./group-interfaces";
import type { GroupWork } from "./group-work";
import type { Leadership } from "./leadership/leadership";
import type { Lease } from "./leadership/lease";
import type { History } from "./log/history";
import type { LogStore } from "./log/log-store";
import { configurationByNode, memberOn, progressByNode, statusByNode } from "./member-nodes";

const NO_BYTES = Buffer.alloc(0);

export class RaftGroup implements GroupHandle {
  readonly id: number;
  readonly log: LogStore;
  readonly history: History;
  readonly elections: ElectionCounter;
  private readonly node: RawNode;
  private readonly leadership: Leadership;
  private readonly lease: Lease;
  private named: { readonly state: ConfState; readonly voters: string } | undefined;

  constructor(private readonly work: GroupWork) {
    const { id, log, elections, node, leadership } = work;
    this.id = id;
    this.log = log;
    this.history = work.history;
    this.elections = elections;
    this.node = node;
    this.leadership = leadership;
    this.lease = leadership.lease;
  }

  listen(listener: GroupListener): void {
    this.leadership.listener = listener;
  }

  /** The disk has failed, or the group was removed from this node. */
  get failed(): boolean {
    return this.work.isClosed;
  }

  get term(): number {
    return this.node.term;
  }

  get leader(): NodeId {
    return this.failed ? NO_NODE : nodeOfReplica(this.node.leader);
  }

  get hasLease(): boolean {
    return this.lease.isValid && (this.isAlone || !rarely("a leader does not use its lease"));
  }

  get logIsBusy(): boolean {
    return this.work.surroundings.logIsBusy && this.isAlone;
  }

  awaitLogSync(): void {
    this.work.surroundings.collects(this.work);
  }

  /** True if this node is the only voter. */
  get isAlone(): boolean {
    return this.work.isAlone;
  }

  get configuration(): ConfState {
    return configurationByNode(this.replicaConfiguration);
  }

  /** Equal for groups whose voters are on the same nodes. */
  get voterNodes(): string {
    const state = this.replicaConfiguration;
    if (this.named?.state !== state) {
      const { voters, votersOutgoing } = configurationByNode(state);
      this.named = { state, voters: `${voters.toSorted().join()} ${votersOutgoing.toSorted().join()}` };
    }
    return this.named.voters;
  }

  /** The id of this node's replica. */
  get replicaId(): NodeId {
    return this.work.replicaId;
  }

  /** The members by their replica ids. */
  get replicaConfiguration(): ConfState {
    return this.work.configuration;
  }

  get status() {
    const { persistedIndex, applyWork, commits } = this.work;
    const { isAnnounced, term } = this.leadership;
    return {
      leading: isAnnounced,
      term,
      commitIndex: commits.index,
      appliedIndex: applyWork.appliedIndex,
      persistedIndex,
      lastIndex: this.log.lastIndex(),
    };
  }

  /** How far the members have confirmed the log. Only the leader knows this; elsewhere the map is empty. */
  get progress(): ReadonlyMap<NodeId, ProgressStatus> {
    return progressByNode(this.work.progress);
  }

  report(): GroupReport {
    const { node, applyWork, candidacy, rest, surroundings } = this.work;
    const heartbeatMs = rest.heardMs ?? candidacy.heartbeatMs;
    const nowMs = surroundings.clock.monotonicMs();
    const state = this.replicaConfiguration;
    return {
      ...statusByNode(node.status()),
      applied: applyWork.appliedIndex,
      configurationIndex: applyWork.configuration.index,
      pendingChangeIndex: node.pendingConfIndex,
      isHandingOver: this.leadership.isHandingOver,
      slowVoters: state.voters
        .filter((id) => surroundings.slowDisks.shouldNotLead(id, state))
        .map(nodeOfReplica),
      wrongClockVoters: state.voters
        .filter((id) => surroundings.clocks.isOffAt(id, state, surroundings.time))
        .map(nodeOfReplica),
      lastContactMs: heartbeatMs === undefined ? undefined : nowMs - heartbeatMs,
    };
  }

  propose(payload: Buffer, term: number, isAwaited = false): number {
    if (this.failed || this.leadership.term !== term || !this.leadership.takesProposals) return 0;
    if (this.node.propose(payload) !== "ok") return 0;
    reached("a leader proposes an entry");
    this.work.surroundings.proposed(isAwaited);
    this.work.wake();
    return this.node.lastIndex;
  }

  confirmLeadership(done: (confirmed: boolean) => void): void {
    this.leadership.confirm(done);
  }

  /**
   * Calls `reached` when the entries up to `index` are applied, and none behind it. Only during that call, storage shows
   * exactly this state: pin a snapshot there. Returns a function that cancels this, or undefined if it is too late.
   */
  pauseAt(index: LogIndex, reached: () => void): (() => void) | undefined {
    return this.work.applyWork.pauseAt(index, reached);
  }

  /** If this node leads, appends empty entries until the log has an entry `index`. */
  extendLog(index: LogIndex): void {
    while (this.node.lastIndex < index && this.propose(NO_BYTES, this.leadership.term) !== 0);
  }

  /** If this node leads, it gets itself elected for a new term. The listener hears `following`, and then `leading`. */
  renewTerm(): void {
    if (this.failed || !this.node.isLeader) return;
    this.leadership.renewTerm();
    this.work.wake();
  }

  /** Only for a group whose majority is lost for good. */
  force(entry: ForcedEntry): boolean {
    return forceEntry(this.work, entry);
  }

  /** Proposes a membership change, which names replica ids. It has taken effect once `configuration` shows it. */
  proposeConfChange(change: ConfChange): ConfChangeOutcome {
    const { isAnnounced, isHandingOver } = this.leadership;
    if (this.failed || !isAnnounced || isHandingOver) return "notLeading";
    if (removesLeader(change, this.replicaId)) return "removesLeader";
    if (this.node.proposeConfChange(change) !== "ok") return "notLeading";
    this.work.wake();
    return this.node.pendingConfIndex === this.node.lastIndex ? "proposed" : "notNow";
  }

  /**
   * Starts to hand leadership to another voter. Returns false if this node does not lead, is already handing over, or
   * `to` is not another voter or is among the `slowVoters` or `wrongClockVoters` of the report.
   */
  transferLeadership(to: NodeId): boolean {
    if (this.failed || !this.leadership.transfer(memberOn(this.replicaConfiguration, to))) return false;
    // The successor needs all entries, and nobody is served until it has them.
    this.work.surroundings.releaseHeld(this.id);
    return true;
  }
}

/**
 * Result of proposing a membership change. Only `proposed` means that the change is in the log; it takes effect if it
 * commits.
 * - `notLeading`: this node does not lead the group.
 * - `notNow`: another change is under way, or the change does not fit the current configuration.
 * - `removesLeader`: transfer leadership first. A removed leader could not tell the others that its removal is
 *   committed.
 */
export type ConfChangeOutcome = "proposed" | "notLeading" | "notNow" | "removesLeader";

/** Whether the change would take the leader's vote. */
export function removesLeader({ changes }: ConfChange, leader: NodeId): boolean {
  const { removeNode, addLearnerNode } = ConfChangeType;
  return changes.some(
    ({ type, nodeId }) => nodeId === leader && (type === removeNode || type === addLearnerNode),
  );
}
