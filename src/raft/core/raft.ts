// The state of one group member.
//
// The rules are functions over this class, one file per topic: step, election, leader, follower, replication,
// read-index, membership. Hosts use `RawNode` instead.
//
// A message that claims something durable, such as a vote, a candidacy or appended entries, waits in
// `messagesAfterAppend` until the host has synced it.
import { AssertionFailure, assert } from "../../base/primitives/index";
import type { LogSink, RandomSource, RaftSettings } from "./config";
import { RaftLog } from "./log/raft-log";
import { MessageType, messageTypeName } from "./message";
import type { Message } from "./message";
import { Tracker } from "./progress/tracker";
import { ReadOnlyQueue } from "./read-only";
import { NO_NODE, StateType } from "./types";
import type { HardState, LogIndex, NodeId, ReadState, Term } from "./types";

/** Outcome of a step. `dropped` means that the proposal was certainly not appended. */
export type StepResult = "ok" | "dropped" | "localMessage" | "peerNotFound";

export class Raft {
  readonly id: NodeId;
  readonly settings: RaftSettings;
  readonly sink: LogSink | null;
  readonly raftLog: RaftLog;
  tracker: Tracker;

  term: Term = 0;
  vote: NodeId = NO_NODE;
  leader: NodeId = NO_NODE;
  state: StateType = StateType.follower;
  isLearner = false;

  /** Leader: ticks since the last quorum check. Others: ticks since they heard from a leader or granted a vote. */
  electionElapsed = 0;
  /** Ticks since the last heartbeat round. Used only by a leader. */
  heartbeatElapsed = 0;
  /** False while the host forbids this node to campaign. It may still vote. */
  mayCampaign = true;
  /** Random in [electionTicks, 2 × electionTicks). Drawn again whenever the role changes. */
  randomizedElectionTicks = 0;

  /** The member to which leadership is being transferred. Proposals are dropped meanwhile. */
  leadTransferee: NodeId = NO_NODE;
  /**
   * The next configuration change must wait until the entry at this index is applied. So only one is under way at a
   * time.
   */
  pendingConfIndex: LogIndex = 0;
  /** Payload bytes that this leader has appended and that are not yet applied. May be too low, but never too high. */
  uncommittedBytes = 0;

  /** A snapshot that waits for entries under application (`handleSnapshot` in follower.ts). */
  heldSnapshot: Message | null = null;

  readonly readOnly = new ReadOnlyQueue();
  /** Read requests that arrived before this leader had committed an entry of its term. */
  waitingReads: Message[] = [];
  readStates: ReadState[] = [];

  messages: Message[] = [];
  messagesAfterAppend: Message[] = [];

  private readonly random: RandomSource;

  /** Expects checked settings. `raw-node.ts` loads the hard state and, through `membership.ts`, the configuration. */
  constructor(settings: RaftSettings) {
    this.id = settings.id;
    this.settings = settings;
    this.sink = settings.log;
    this.random = settings.random;
    this.raftLog = new RaftLog(settings.storage, settings.maxCommittedBytesPerReady, settings.log);
    this.tracker = new Tracker(settings.maxInflightMessages, settings.maxInflightBytes);
  }

  hardState(): HardState {
    return { term: this.term, vote: this.vote, commit: this.raftLog.committed };
  }

  loadHardState(state: HardState): void {
    const { committed } = this.raftLog;
    const last = this.raftLog.lastIndex();
    if (state.commit < committed || state.commit > last) {
      throw new AssertionFailure(
        `the stored commit index ${state.commit} is out of the log's [${committed}, ${last}]`,
      );
    }
    this.raftLog.committed = state.commit;
    this.term = state.term;
    this.vote = state.vote;
  }

  drawElectionTimeout(): void {
    const { electionTicks } = this.settings;
    this.randomizedElectionTicks = electionTicks + this.random.below(electionTicks);
  }

  /** True if this node could become leader. */
  get promotable(): boolean {
    if (!this.mayCampaign) return false;
    const progress = this.tracker.progress.get(this.id);
    return progress !== undefined && !progress.isLearner && this.raftLog.unstable.snapshot === null;
  }

  /**
   * True if this leader has committed an entry of its own term. Only then does it know everything that was committed
   * before (Raft §8).
   */
  get committedInTerm(): boolean {
    return this.raftLog.term(this.raftLog.committed) === this.term;
  }

  /**
   * Queues a message and fills in its sender and term. Proposals and reads have no term, because they outlive terms.
   * Votes already carry the term of their election.
   */
  send(message: Message): void {
    if (message.from === NO_NODE) message.from = this.id;
    switch (message.type) {
      case MessageType.vote:
        assert(message.term !== 0, "a vote names its term");
        // The request claims a term and a log. If a crash lost them, this node could win the same term again with a
        // shorter log.
        if (this.settings.voteRequestsBeforeSync) break;
        this.messagesAfterAppend.push(message);
        return;
      case MessageType.preVote:
        assert(message.term !== 0, "a vote names its term");
        break;
      case MessageType.voteResp:
      case MessageType.preVoteResp:
        assert(message.term !== 0, "a vote names its term");
        this.messagesAfterAppend.push(message);
        return;
      case MessageType.appResp:
        message.term = this.term;
        this.messagesAfterAppend.push(message);
        return;
      case MessageType.prop:
      case MessageType.readIndex:
        assert(message.term === 0, "proposals and reads have no term");
        break;
      default:
        assert(message.term === 0, "the term is filled in when the message is sent");
        message.term = this.term;
    }
    if (message.to === this.id) {
      throw new AssertionFailure(`a ${messageTypeName(message.type)} is addressed to its own sender`);
    }
    this.messages.push(message);
  }
}

/** Formats a node id as in etcd's log lines. */
export function hex(id: NodeId): string {
  return id.toString(16);
}
