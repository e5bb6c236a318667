// One member of a Raft group, as its host sees it. It is single-threaded and has no clock or I/O of its own. The host
// passes in ticks, proposals and messages, and does the work that `ready` hands out.
//
// The host reports finished work in one of two modes:
//
//   synchronous    The host stores, applies and sends everything in a Ready and then calls `advance`.
//                  It handles one Ready at a time.
//   asynchronous   (`asyncStorageWrites`, used by Basalt) Storage work comes as messages to APPEND_THREAD and
//                  APPLY_THREAD. Each thread works in order. When a message is done, its `responses` are stepped
//                  here or sent to other members. The next Ready need not wait for this.
import { assert } from "../../base/primitives/index";
import { settings } from "./config";
import type { RaftConfig } from "./config";
import { proposeData } from "./leader";
import { encodedSizeOf } from "./log/entry-size";
import { applyConfChange, loadConfiguration } from "./membership";
import type { Message } from "./message";
import {
  MessageType,
  NO_MESSAGES,
  isLocalMessageType,
  isResponseMessageType,
  isStorageThread,
  localMessage,
} from "./message";
import { ProgressState } from "./progress/progress";
import { encodeConfChange } from "./quorum/conf-change";
import type { ConfChange } from "./quorum/conf-change";
import { Raft, hex } from "./raft";
import type { StepResult } from "./raft";
import { storageAppend, storageAppendResp, storageApply, storageApplyResp } from "./ready";
import type { Ready, ReadyParts } from "./ready";
import { becomeFollower } from "./roles";
import { statusOf } from "./status";
import type { RaftStatus } from "./status";
import { step, tick } from "./step";
import { EntryType, NO_ENTRIES, NO_NODE, StateType, isEmptyHardState } from "./types";
import type { ConfState, HardState, LogIndex, NodeId, ReadState, SoftState, Term } from "./types";

/**
 * A leader's `ok` means that the proposal was appended at `lastIndex`. A follower's `ok` only means that it was
 * forwarded. `dropped` means that it was certainly not appended.
 */
export type ProposeResult = "ok" | "dropped";

const NO_READ_STATES: readonly ReadState[] = [];

export class RawNode {
  protected readonly raft: Raft;
  private readonly async: boolean;
  private handedLeader: NodeId;
  private handedState: StateType;
  private handedHardState: HardState;
  /** Synchronous mode: messages to step when the current Ready is done. */
  private onAdvance: Message[] = [];

  /** Loads the state from storage. Throws RAFT_CONFIG_INVALID if the options contradict each other. */
  constructor(config: RaftConfig) {
    const filled = settings(config);
    const raft = new Raft(filled);
    const { hardState, confState } = filled.storage.initialState();
    loadConfiguration(raft, confState);
    if (!isEmptyHardState(hardState)) raft.loadHardState(hardState);
    if (filled.applied > 0) raft.raftLog.appliedTo(filled.applied, 0);
    becomeFollower(raft, raft.term, NO_NODE);
    const { raftLog } = raft;
    raft.sink?.info(
      `newRaft ${hex(raft.id)} [peers: [${raft.tracker.voters.map(hex).join(",")}], term: ${raft.term}, ` +
        `commit: ${raftLog.committed}, applied: ${raftLog.applied}, lastindex: ${raftLog.lastIndex()}, ` +
        `lastterm: ${raftLog.lastTerm()}]`,
    );
    this.raft = raft;
    this.async = filled.asyncStorageWrites;
    this.handedLeader = raft.leader;
    this.handedState = raft.state;
    this.handedHardState = raft.hardState();
  }

  get id(): NodeId {
    return this.raft.id;
  }

  get term(): Term {
    return this.raft.term;
  }

  /** The known leader, or NO_NODE. */
  get leader(): NodeId {
    return this.raft.leader;
  }

  get state(): StateType {
    return this.raft.state;
  }

  get isLeader(): boolean {
    return this.raft.state === StateType.leader;
  }

  /**
   * Index of the last log entry, stable or not. After a leader's `propose` returned `ok`, this is the proposal's index.
   */
  get lastIndex(): LogIndex {
    return this.raft.raftLog.lastIndex();
  }

  /** 0 if the log lacks the entry. */
  termOrZero(index: LogIndex): Term {
    return this.raft.raftLog.termOrZero(index);
  }

  /** The member to which leadership is being transferred, or NO_NODE. */
  get leadTransferee(): NodeId {
    return this.raft.leadTransferee;
  }

  /** After a leader's `proposeConfChange` returned `ok`: the index of that change, unless it was refused. */
  get pendingConfIndex(): LogIndex {
    return this.raft.pendingConfIndex;
  }

  get committed(): LogIndex {
    return this.raft.raftLog.committed;
  }

  get applied(): LogIndex {
    return this.raft.raftLog.applied;
  }

  status(): RaftStatus {
    return statusOf(this.raft);
  }

  tick(): void {
    tick(this.raft);
  }

  /** Allows or forbids this node to start elections, including those for a transfer. Allowed at first. */
  allowCampaigns(allowed: boolean): void {
    this.raft.mayCampaign = allowed;
  }

  /** Gives up leadership without naming a successor. The others elect one after their election timeout. */
  stepDown(): void {
    if (this.raft.state === StateType.leader) becomeFollower(this.raft, this.raft.term, NO_NODE);
  }

  /** A leader sends heartbeats now. */
  beat(): void {
    step(this.raft, localMessage(MessageType.beat, NO_NODE));
  }

  /** The host knows by other means that the leader has just been alive. This counts like a heartbeat. */
  heardLeader(): void {
    if (this.raft.state === StateType.follower) this.raft.electionElapsed = 0;
  }

  /** The same on the leader, for a member. This counts for the next quorum check, but confirms no read. */
  heardMember(id: NodeId): void {
    const progress = this.raft.tracker.progress.get(id);
    if (this.raft.state === StateType.leader && progress !== undefined) progress.recentActive = true;
  }

  /** On the leader: whether the member has the whole log, and was heard from since the last quorum check. */
  hasCaughtUp(id: NodeId): boolean {
    const progress = this.raft.tracker.progress.get(id);
    if (progress === undefined || !progress.recentActive) return false;
    return progress.state === ProgressState.replicate && progress.match === this.lastIndex;
  }

  /** On the leader: whether the member was heard from since the last quorum check but one. */
  isAnswering(id: NodeId): boolean {
    const progress = this.raft.tracker.progress.get(id);
    return progress !== undefined && (progress.recentActive || progress.wasActive);
  }

  /** Starts an election without waiting for the timeout. */
  campaign(): void {
    step(this.raft, localMessage(MessageType.hup, NO_NODE));
  }

  /** Starts an election if the shortest possible timeout has ended. Returns whether it has. */
  campaignIfAllowed(): boolean {
    const { raft } = this;
    if (
      raft.state !== StateType.follower ||
      raft.electionElapsed < raft.settings.electionTicks ||
      !raft.promotable
    )
      return false;
    raft.electionElapsed = 0;
    this.campaign();
    return true;
  }

  /** Keeps `data` without copying it. The caller must not change it afterwards. */
  propose(data: Uint8Array): ProposeResult {
    if (this.raft.state === StateType.leader) return proposeData(this.raft, data);
    return this.proposeEntry(EntryType.normal, data, this.raft.id);
  }

  /**
   * Proposes a configuration change. If it is not allowed now, for example because another one is under way, an empty
   * entry is appended instead. `asV1` uses the old format, which holds exactly one change.
   */
  proposeConfChange(change: ConfChange, asV1 = false): ProposeResult {
    const { type, data } = encodeConfChange(change, asV1);
    return this.proposeEntry(type, data, NO_NODE);
  }

  private proposeEntry(type: EntryType, data: Uint8Array, from: NodeId): ProposeResult {
    const message = localMessage(MessageType.prop, from);
    message.entries = [{ term: 0, index: 0, type, data }];
    return step(this.raft, message) === "ok" ? "ok" : "dropped";
  }

  /** Call this for each committed configuration change when it is applied. Pass no changes to refuse it. */
  applyConfChange(change: ConfChange): ConfState {
    return applyConfChange(this.raft, change);
  }

  /**
   * Handles a message from another member or a response from a storage thread, and takes ownership of it. Returns
   * `localMessage` for types that must not come from the network, and `peerNotFound` for answers from a node that is
   * not a member.
   */
  step(message: Message): StepResult {
    if (!isStorageThread(message.from)) {
      if (isLocalMessageType(message.type)) return "localMessage";
      if (isResponseMessageType(message.type) && !this.raft.tracker.progress.has(message.from)) {
        return "peerNotFound";
      }
    }
    return step(this.raft, message);
  }

  /**
   * Requests an index from which a read is linearizable. The answer is a ReadState with the same context, which must be
   * unique.
   */
  readIndex(context: Uint8Array): void {
    const message = localMessage(MessageType.readIndex, NO_NODE);
    message.entries = [{ term: 0, index: 0, type: EntryType.normal, data: context }];
    step(this.raft, message);
  }

  /** Transfers leadership, or asks the leader to do so. Proposals are dropped meanwhile. */
  transferLeader(transferee: NodeId): void {
    step(this.raft, localMessage(MessageType.transferLeader, transferee));
  }

  /** Lets a follower vote although it has a leader, until it hears from that leader again. */
  forgetLeader(): void {
    step(this.raft, localMessage(MessageType.forgetLeader, NO_NODE));
  }

  /** The last message to this member was lost. */
  reportUnreachable(id: NodeId): void {
    step(this.raft, localMessage(MessageType.unreachable, id));
  }

  /** Whether a snapshot that ends with this entry would replace the log. If not, this node has the entry already. */
  needsSnapshot(index: LogIndex, term: Term): boolean {
    const { raftLog } = this.raft;
    return index > raftLog.committed && !raftLog.matchTerm(index, term);
  }

  /** True while a snapshot that was passed to `step` waits to be accepted or stored. */
  get awaitsSnapshot(): boolean {
    return this.raft.heldSnapshot !== null || this.raft.raftLog.unstable.snapshot !== null;
  }

  /** Reports how the transfer of a snapshot ended. Until then, the member is sent nothing else. */
  reportSnapshot(id: NodeId, outcome: "finished" | "failed"): void {
    const message = localMessage(MessageType.snapStatus, id);
    message.reject = outcome === "failed";
    step(this.raft, message);
  }

  hasReady(): boolean {
    const { raft } = this;
    const { raftLog } = raft;
    return (
      raft.messages.length > 0 ||
      raft.messagesAfterAppend.length > 0 ||
      raftLog.unstable.hasNextEntries() ||
      raftLog.hasNextCommittedEntries(!this.async) ||
      this.hardStateChanged() ||
      raft.leader !== this.handedLeader ||
      raft.state !== this.handedState ||
      raftLog.unstable.nextSnapshot() !== null ||
      raft.readStates.length > 0
    );
  }

  private hardStateChanged(): boolean {
    const { raft, handedHardState } = this;
    return (
      raft.raftLog.committed !== handedHardState.commit ||
      raft.term !== handedHardState.term ||
      raft.vote !== handedHardState.vote
    );
  }

  /** Hands out all pending work. The host must do all of it, because it is not handed out again. */
  ready(): Ready {
    const { raft } = this;
    assert(this.onAdvance.length === 0, "a Ready is advanced before the next one is taken");
    const ready = this.takeParts();
    const afterAppend = this.takeMessagesAfterAppend();
    if (this.async) this.addStorageMessages(ready, afterAppend);
    else this.addMessagesAfterAppend(ready, afterAppend);
    raft.raftLog.unstable.acceptInProgress();
    const { committedEntries } = ready;
    if (committedEntries.length > 0) {
      const last = committedEntries[committedEntries.length - 1]!.index;
      raft.raftLog.acceptApplying(last, encodedSizeOf(committedEntries), !this.async);
    }
    return ready;
  }

  private takeParts(): ReadyParts {
    const { raft, handedHardState } = this;
    const { raftLog } = raft;
    const entries = raftLog.unstable.hasNextEntries() ? raftLog.unstable.nextEntries() : NO_ENTRIES;
    const committedEntries = raftLog.nextCommittedEntries(!this.async);
    const messages = raft.messages;
    raft.messages = [];
    const mustSync =
      entries.length > 0 || raft.vote !== handedHardState.vote || raft.term !== handedHardState.term;
    const hardState = this.hardStateChanged() ? raft.hardState() : null;
    if (hardState !== null) this.handedHardState = hardState;
    const snapshot = raftLog.unstable.nextSnapshot();
    const readStates = raft.readStates.length > 0 ? raft.readStates : NO_READ_STATES;
    if (readStates.length > 0) raft.readStates = [];
    const softState = this.takeSoftState();
    return { softState, hardState, readStates, entries, snapshot, committedEntries, messages, mustSync };
  }

  /** Takes the array away from the core. Messages queued from now on must wait for the next Ready. */
  private takeMessagesAfterAppend(): Message[] | null {
    const messages = this.raft.messagesAfterAppend;
    if (messages.length === 0) return null;
    this.raft.messagesAfterAppend = [];
    return messages;
  }

  private takeSoftState(): SoftState | null {
    const { leader, state } = this.raft;
    if (leader === this.handedLeader && state === this.handedState) return null;
    this.handedLeader = leader;
    this.handedState = state;
    return { leader, state };
  }

  private addStorageMessages(ready: ReadyParts, afterAppend: Message[] | null): void {
    const append = storageAppend(this.raft, ready, afterAppend);
    if (append !== null) ready.messages.push(append);
    if (ready.committedEntries.length > 0) {
      ready.messages.push(storageApply(this.raft, ready.committedEntries));
    }
  }

  /**
   * In synchronous mode the host stores before it sends, so messages that claim stored data can be sent with the
   * others.
   */
  private addMessagesAfterAppend(ready: ReadyParts, afterAppend: Message[] | null): void {
    const { raft, onAdvance } = this;
    for (const message of afterAppend ?? NO_MESSAGES) {
      if (message.to === raft.id) onAdvance.push(message);
      else ready.messages.push(message);
    }
    const stable = storageAppendResp(raft, ready.snapshot);
    if (stable !== null) onAdvance.push(stable);
    if (ready.committedEntries.length > 0) onAdvance.push(storageApplyResp(raft, ready.committedEntries));
  }

  /** Synchronous mode: the work of the last Ready is done. */
  advance(): void {
    assert(!this.async, "advance is called only with synchronous storage");
    const messages = this.onAdvance;
    this.onAdvance = [];
    for (const message of messages) step(this.raft, message);
  }
}
