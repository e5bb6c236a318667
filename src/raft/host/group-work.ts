// The work of one Raft group on this node. It connects the core (`RawNode`) to the log thread, the apply thread, the other
// members and the group's listener. Only the node host and `RaftGroup` call this class.
//
// Nothing here blocks, reads timers or does I/O: log writes go into the host's log
// batch, committed entries go to the apply thread, and both report back through `synced` and `applied`. The core's
// responses are delivered then.
import { assert, nodeOfReplica } from "../../base/primitives/index";
import type { LogBatch } from "../../storage/engine/index";
import { APPEND_THREAD, APPLY_THREAD, MessageType, RawNode } from "../core/index";
import type { ConfChange, ConfState, Message, NodeId, ProgressStatus, Snapshot } from "../core/index";
import { ApplyWork } from "./log/apply-work";
import { mayAwaitBusyLeader } from "./leadership/busy-signs";
import { Candidacy } from "./leadership/candidacy";
import { CommitNews } from "./log/commit-news";
import { compactionIndex, isWorthCompacting, unheldIndex } from "./log/compaction";
import type { StoredConfiguration } from "./configuration-record";
import { coreSettings } from "./core-settings";
import { ElectionCounter } from "./leadership/election-counter";
import type { GroupListener, GroupSurroundings, WorkingGroup } from "./group-interfaces";
import { Leadership } from "./leadership/leadership";
import type { Newcomer } from "./leadership/newcomer";
import { History } from "./log/history";
import type { LogBatches } from "./log/log-batches";
import { LogStore } from "./log/log-store";
import { LogWork } from "./log/log-work";
import { GroupRest } from "./pulses/group-rest";
import type { ReceivingGroup } from "./snapshots/incoming-snapshots";
import { OutgoingSnapshots } from "./snapshots/outgoing-snapshots";
import { RestoreWork } from "./snapshots/restore-work";
import type { SnapshotMessage } from "./snapshots/snapshot-message";
import { isAlone, memberOn } from "./member-nodes";
import { SpareFollowers } from "./messages/spare-followers";
import { isExpected } from "./messages/transport";

export class GroupWork implements ReceivingGroup, WorkingGroup {
  readonly log: LogStore;
  readonly elections = new ElectionCounter();
  readonly node: RawNode;
  private readonly logWork: LogWork;
  readonly applyWork: ApplyWork;
  readonly commits: CommitNews;
  readonly history: History;
  readonly restoreWork: RestoreWork;
  readonly outgoing: OutgoingSnapshots;
  readonly leadership: Leadership;
  readonly candidacy: Candidacy;
  readonly rest: GroupRest;
  private readonly spare = new SpareFollowers();
  persistedIndex: number;
  isClosed = false;
  private toldTerm = 0;

  constructor(
    readonly id: number,
    readonly replicaId: NodeId,
    readonly surroundings: GroupSurroundings,
    initialConfiguration: StoredConfiguration | undefined,
    newcomer: Newcomer | undefined,
  ) {
    const { storage } = surroundings;
    this.log = new LogStore(storage, id, initialConfiguration, {
      snapshot: () => this.outgoing.exports.newest(),
      sizeStepBytes: surroundings.compaction.keepBytes / 16,
    });
    this.logWork = new LogWork(id, this.log, this.log.initialState().hardState);
    this.applyWork = new ApplyWork(id, storage, this.log.configuration, (change) => this.adopt(change));
    this.persistedIndex = this.applyWork.appliedIndex;
    this.commits = new CommitNews(this.applyWork.appliedIndex);
    this.restoreWork = new RestoreWork({
      logWork: this.logWork,
      restore: (snapshot, state, done) => surroundings.snapshots.restore(id, snapshot, state, done),
      ready: () => this.wake(),
      restored: (snapshot, configuration) => this.restored(snapshot, configuration),
    });
    this.outgoing = this.newOutgoing();
    this.node = new RawNode({
      ...coreSettings(surroundings),
      id: replicaId,
      storage: this.log,
      applied: this.applyWork.appliedIndex,
    });
    this.history = new History(this.node, this.log, storage.readApplied(id));
    this.candidacy = new Candidacy(surroundings, this.node, this.applyWork, newcomer);
    this.leadership = new Leadership({
      surroundings,
      node: this.node,
      applyWork: this.applyWork,
      commits: this.commits,
      wake: () => this.wake(),
      answeredPulseMs: (member) => surroundings.pulses.answeredMs(this.rest, nodeOfReplica(member)),
      ended: () => {
        this.outgoing.end();
        this.spare.clear();
        this.rest.end();
      },
    });
    this.rest = new GroupRest(this);
  }

  private newOutgoing(): OutgoingSnapshots {
    const { storage, clock, snapshots } = this.surroundings;
    const { log, applyWork } = this;
    return new OutgoingSnapshots({
      ...snapshots,
      group: this.id,
      storage,
      clock,
      get configuration() {
        return applyWork.configuration;
      },
      get firstIndex() {
        return log.firstIndex();
      },
      get lastIndex() {
        return log.lastIndex();
      },
      reportFailure: (member) => {
        this.node.reportSnapshot(member, "failed");
        this.wake();
      },
    });
  }

  private get listener(): GroupListener | undefined {
    return this.leadership.listener;
  }

  wake(): void {
    this.surroundings.wake(this);
  }

  get configuration(): ConfState {
    return this.applyWork.configuration.state;
  }

  /** True if this node is the only voter. */
  get isAlone(): boolean {
    return this.candidacy.newcomer === undefined && isAlone(this.configuration, this.replicaId);
  }

  /** The state of the members, as the core knows it. Empty if this node does not lead. */
  get progress(): ReadonlyMap<NodeId, ProgressStatus> {
    return this.node.isLeader ? this.node.status().progress : new Map();
  }

  /**
   * A single voter campaigns at once, unless its log holds a membership change that is not applied and may have added
   * voters.
   */
  start(): void {
    this.candidacy.start(this.isAlone && !this.log.mayHoldChangeBehind(this.node.committed));
  }

  get hasReady(): boolean {
    if (this.isClosed) return false;
    return this.node.hasReady() || this.restoreWork.isReady || this.leadership.wantsRound;
  }

  /** This node leads and has nobody to talk to. Time changes nothing for such a group, once its work for former members has ended. */
  private get needsNoTicks(): boolean {
    const isOnlyMember = this.isAlone && this.configuration.learners.length === 0;
    return isOnlyMember && this.node.isLeader && !this.leadership.isHandingOver && this.outgoing.isIdle;
  }

  tick(): boolean {
    if (this.isClosed || this.needsNoTicks) return true;
    const clockIsOff = this.candidacy.tick(this.leadership.isAnnounced);
    if (this.rest.isFollowing) return !this.candidacy.needsTicks;
    this.candidacy.tickCore();
    // If the core has just stepped down, the end of the leadership will stop the transfers.
    if (this.node.isLeader && !this.outgoing.isIdle) this.outgoing.tick(this.progress);
    this.leadership.tick(clockIsOff || this.candidacy.standsBack);
    if (clockIsOff) this.candidacy.probeClocks();
    if (this.hasReady || clockIsOff) this.wake();
    const mayRest = this.node.isLeader && !this.isSlow && this.candidacy.letsLeaderRest && this.rest.begin();
    return mayRest && this.leadership.isQuiet && this.outgoing.isIdle && !this.hasReady;
  }

  /** Handles a message from another member. */
  step(message: Message): void {
    // It may be meant for an earlier replica on this node.
    if (message.to !== this.replicaId) return;
    if (this.isClosed || !isExpected(message)) return;
    if (!this.history.screen(message) || !this.candidacy.screen(message)) return;
    const { type, from, term, stamp } = message;
    if (type === MessageType.appResp && term === this.node.term && this.node.isLeader)
      this.spare.answered(message, this.node.committed);
    if (type === MessageType.heartbeatResp && this.isNeedless(message)) this.node.heardMember(from);
    else this.node.step(message);
    if (stamp > 0 && term === this.node.term) this.stepStamp(type, from, stamp);
    this.wake();
  }

  /**
   * At each answer to a heartbeat, the core sends entries again that the member has not confirmed, up to a megabyte from the disk. But a
   * slow member has most likely received them. So the core hears only one answer in ten, and those that confirm reads.
   */
  private isNeedless({ from, term, context }: Message): boolean {
    if (term !== this.node.term || context !== null || !this.surroundings.slowDisks.isSlow(from))
      return false;
    return this.surroundings.random.below(10) !== 0;
  }

  /** Handles the stamp of a heartbeat, or of an answer to one, in the current term. */
  private stepStamp(type: MessageType, from: NodeId, stamp: number): void {
    if (type === MessageType.heartbeat) {
      if (this.node.leader !== from) return;
      this.candidacy.heardLeader();
      this.rest.heardHeartbeat();
    } else if (
      type === MessageType.heartbeatResp &&
      this.leadership.term === this.node.term &&
      this.node.isLeader
    ) {
      this.leadership.lease.heard(from, stamp, this.configuration);
      this.rest.heartbeatAnswered(from, stamp);
    }
  }

  /** This node lives, but cannot answer at the moment. */
  reportBusy(node: NodeId): void {
    if (this.node.isLeader) return this.node.heardMember(memberOn(this.configuration, node));
    if (nodeOfReplica(this.node.leader) !== node) return;
    if (mayAwaitBusyLeader(this.candidacy.heartbeatMs, this.surroundings.clock.monotonicMs()))
      this.node.heardLeader();
  }

  /** The last messages to this node were lost. */
  reportUnreachable(node: NodeId): void {
    if (this.isClosed) return;
    const id = memberOn(this.configuration, node);
    this.node.reportUnreachable(id);
    this.outgoing.interrupted(id);
  }

  // ── Snapshots ──────────────────────────────────────────────────────────────────────────────────────────────────────

  stepSnapshot(message: Message): void {
    if (this.isClosed) return;
    this.node.step(message);
    this.wake();
  }

  /** A member answers an offer or a chunk. */
  snapshotAnswered(from: NodeId, message: SnapshotMessage): void {
    if (!this.isClosed) this.outgoing.answered(memberOn(this.configuration, from), message);
  }

  private restored({ index, term }: Snapshot, configuration: StoredConfiguration): void {
    this.log.restored(index, term);
    this.history.reached({ index, term });
    this.applyWork.restored(index, configuration);
    this.commits.index = index;
    this.persistedIndex = index;
    this.leadership.lease.renew(configuration.state);
    this.surroundings.reconfigured();
    this.listener?.restored(index);
  }

  // ── Work ───────────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Does all the work of one Ready. */
  process(writer: LogBatches): void {
    if (this.restoreWork.isReady) this.restoreWork.finish(writer);
    if (this.leadership.wantsRound) this.leadership.beginRound();
    const ready = this.node.ready();
    if (ready.softState !== null) {
      this.elections.observe(ready.softState.state, this.node.leader);
      this.leadership.follow(ready.softState.state);
    }
    if (ready.softState !== null || this.node.term !== this.toldTerm) {
      this.toldTerm = this.node.term;
      this.surroundings.leaderChanged();
    }
    if (ready.readStates.length > 0) this.leadership.confirmation.answered(ready.readStates);
    for (const message of ready.messages) {
      if (message.to === APPEND_THREAD) {
        this.restoreWork.append(message, writer);
      } else if (message.to === APPLY_THREAD) {
        this.history.committed(message.entries);
        this.applyWork.apply(message, writer, this.deliver);
        this.commits.tell(message.entries, this.listener);
      } else {
        this.send(message);
      }
    }
    if (this.node.committed > this.commits.index) this.tellUnsyncedCommits();
    this.leadership.committed();
    this.rest.checkLeader();
  }

  /** A leader's clients wait for these entries. So may those of a slow node that has led before. */
  private tellUnsyncedCommits(): void {
    const { commits, log, node } = this;
    if (!this.leadership.isAnnounced && (!this.isSlow || node.awaitsSnapshot)) return;
    commits.tell(log.inMemoryAfter(commits.index, node.committed), this.listener);
  }

  private get isSlow(): boolean {
    return this.surroundings.slowDisks.isSlow(this.replicaId);
  }

  get awaitsSync(): boolean {
    return this.logWork.awaitsSync || this.applyWork.awaitsSync;
  }

  synced(ticket: number): void {
    this.applyWork.synced(ticket);
    if (this.logWork.synced(ticket, this.deliver)) this.wake();
  }

  /** Entries up to `index` are applied. */
  applied(index: number): void {
    this.log.releaseMemory(index);
    if (this.applyWork.applied(index, this.deliver)) this.wake();
    this.listener?.applied(index);
    this.leadership.applied();
  }

  logSynced(): void {
    if (!this.isClosed) this.listener?.logSynced();
  }

  persisted(index: number): void {
    if (index > this.persistedIndex) this.persistedIndex = index;
  }

  /** Compacts the log up to the entries that are applied on disk, but keeps those that members may still need. */
  compact(batch: LogBatch): void {
    if (this.restoreWork.isUnderWay) return;
    const limits = this.surroundings.compaction;
    const hasOthers = !this.isAlone || this.configuration.learners.length > 0;
    const { heldIndex } = this.outgoing;
    const others = hasOthers ? { progress: this.progress, heldIndex } : undefined;
    const { sizes } = this.log;
    const unneeded = compactionIndex(
      Math.min(this.persistedIndex, this.applyWork.appliedIndex),
      limits,
      sizes,
      others,
    );
    const index = Math.min(unneeded, unheldIndex(this.surroundings.holdOf?.(this.id), sizes));
    if (!isWorthCompacting(this.log.firstIndex(), index, limits, sizes)) return;
    const term = this.log.term(index);
    assert(typeof term === "number", "the log still has the entry up to which it is compacted");
    batch.compact(this.id, index, term);
    this.log.compacted(index, term);
  }

  /** The disk has failed. All groups hear this before the first one closes, because its listener may call the others. */
  failing(): void {
    this.isClosed = true;
    this.listener?.failing?.();
  }

  /** The disk has failed, or the group leaves this node. Nothing more is written or answered. */
  close(): void {
    this.isClosed = true;
    this.rest.close();
    this.leadership.end();
    this.listener?.following();
  }

  // ──────────────────────────────────────────────────────────────────────────────────────────────────────────────────

  private readonly deliver = (response: Message): void => {
    if (response.to === this.replicaId) this.node.step(response);
    else this.send(response);
  };

  private send(message: Message): void {
    // The lease counts from this stamp, so it must be taken before the message can leave.
    if (message.type === MessageType.heartbeat) message.stamp = this.surroundings.clock.monotonicMs();
    if (message.type === MessageType.snap) this.outgoing.begin(message);
    else
      this.surroundings.send(this.id, message, this.spare.mayWait(message) && !this.leadership.isHandingOver);
  }

  /** Applies a committed membership change. */
  private adopt(change: ConfChange): ConfState {
    const state = this.node.applyConfChange(change);
    this.leadership.reconfigured(state);
    this.spare.clear();
    this.rest.end();
    this.surroundings.reconfigured();
    return state;
  }
}
