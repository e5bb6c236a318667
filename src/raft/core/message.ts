// Messages between members, and between a node and its own storage threads.
//
// There is only one class, with the fields of all message types. So V8 uses a single hidden class on the hot path.
// Unused fields keep their zero values. A message belongs to its receiver: the core does not keep messages that it has
// handed out, and takes ownership of those passed to `step`.
import { APPEND_THREAD, APPLY_THREAD, NO_ENTRIES, NO_NODE } from "./types";
import type { Entry, LogIndex, NodeId, Snapshot, Term } from "./types";

/** The numbers are those of etcd's raftpb. */
export const MessageType = {
  hup: 0,
  beat: 1,
  prop: 2,
  app: 3,
  appResp: 4,
  vote: 5,
  voteResp: 6,
  snap: 7,
  heartbeat: 8,
  heartbeatResp: 9,
  unreachable: 10,
  snapStatus: 11,
  checkQuorum: 12,
  transferLeader: 13,
  timeoutNow: 14,
  readIndex: 15,
  readIndexResp: 16,
  preVote: 17,
  preVoteResp: 18,
  storageAppend: 19,
  storageAppendResp: 20,
  storageApply: 21,
  storageApplyResp: 22,
  forgetLeader: 23,
} as const;
export type MessageType = (typeof MessageType)[keyof typeof MessageType];

/** The names that etcd prints, indexed by MessageType. */
export const MESSAGE_TYPE_NAMES: readonly string[] = Object.keys(MessageType).map(
  (name) => `Msg${name.charAt(0).toUpperCase()}${name.slice(1)}`,
);

export function messageTypeName(type: MessageType): string {
  return MESSAGE_TYPE_NAMES[type] ?? `unknown message type ${type}`;
}

export class Message {
  type: MessageType;
  to: NodeId;
  from: NodeId = NO_NODE;
  /** The sender's term. Local messages, proposals and read requests have none (0). */
  term: Term = 0;
  /**
   * A term that belongs to an index: of the entry before `entries` (app), of the hint (appResp), or of the last entry
   * (vote).
   */
  logTerm: Term = 0;
  index: LogIndex = 0;
  commit: LogIndex = 0;
  vote: NodeId = NO_NODE;
  reject = false;
  rejectHint: LogIndex = 0;
  entries: readonly Entry[] = NO_ENTRIES;
  snapshot: Snapshot | null = null;
  context: Uint8Array | null = null;
  /** Reserved for the host. The answer to a heartbeat carries the stamp of that heartbeat. 0: none. */
  stamp = 0;
  /** For storage threads: the messages to deliver when this message's work is done. */
  responses: readonly Message[] = NO_MESSAGES;

  constructor(type: MessageType, to: NodeId) {
    this.type = type;
    this.to = to;
  }
}

export const NO_MESSAGES: readonly Message[] = Object.freeze<Message[]>([]);

/** Creates a message that the core sends to itself. It has a sender but no term. */
export function localMessage(type: MessageType, from: NodeId): Message {
  const message = new Message(type, NO_NODE);
  message.from = from;
  return message;
}

export function isStorageThread(id: NodeId): boolean {
  return id === APPEND_THREAD || id === APPLY_THREAD;
}

/** True for messages that never travel between members. */
export function isLocalMessageType(type: MessageType): boolean {
  switch (type) {
    case MessageType.hup:
    case MessageType.beat:
    case MessageType.unreachable:
    case MessageType.snapStatus:
    case MessageType.checkQuorum:
    case MessageType.storageAppend:
    case MessageType.storageAppendResp:
    case MessageType.storageApply:
    case MessageType.storageApplyResp:
      return true;
    default:
      return false;
  }
}

/** True for messages that are accepted only from members of the configuration or from a storage thread. */
export function isResponseMessageType(type: MessageType): boolean {
  switch (type) {
    case MessageType.appResp:
    case MessageType.voteResp:
    case MessageType.heartbeatResp:
    case MessageType.unreachable:
    case MessageType.readIndexResp:
    case MessageType.preVoteResp:
    case MessageType.storageAppendResp:
    case MessageType.storageApplyResp:
      return true;
    default:
      return false;
  }
}
