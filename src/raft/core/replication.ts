// How a leader replicates its log: appending, sending entries, snapshots and heartbeats, and advancing the commit
// index. Each follower's `Progress` decides what may be sent to it. Every message gets its own array of entries.
import { assert } from "../../base/primitives/index";
import { payloadSizeOf } from "./log/entry-size";
import { Message, MessageType } from "./message";
import { ProgressState } from "./progress/progress";
import type { Progress } from "./progress/progress";
import type { Raft } from "./raft";
import { hex } from "./raft";
import { NO_ENTRIES, isEmptySnapshot } from "./types";
import type { EntryType, NodeId } from "./types";

/**
 * Appends an entry to the leader's own log. Returns false if too many bytes are waiting to be applied. The leader
 * acknowledges the entry to itself, like a follower, with a message that is delivered once the entry is durable.
 */
export function appendOwn(raft: Raft, type: EntryType, data: Uint8Array | null): boolean {
  const bytes = data === null ? 0 : data.length;
  if (bytes > 0 && !reserveUncommitted(raft, bytes)) return false;
  const index = raft.raftLog.lastIndex() + 1;
  raft.raftLog.append({ term: raft.term, index, type, data });
  acknowledgeOwn(raft, index);
  return true;
}

/** Acknowledges the leader's own log up to `index`, once it is durable. */
export function acknowledgeOwn(raft: Raft, index: number): void {
  const acknowledgement = new Message(MessageType.appResp, raft.id);
  acknowledgement.index = index;
  raft.send(acknowledgement);
}

/** Counts `bytes` against the limit. If nothing is waiting, a proposal of any size is accepted. */
export function reserveUncommitted(raft: Raft, bytes: number): boolean {
  if (bytes > 0 && raft.uncommittedBytes > 0) {
    if (raft.uncommittedBytes + bytes > raft.settings.maxUncommittedBytes) {
      raft.sink?.warn(
        `${hex(raft.id)} appending new entries to log would exceed uncommitted entry size limit; dropping proposal`,
      );
      return false;
    }
  }
  raft.uncommittedBytes += bytes;
  return true;
}

export function releaseUncommitted(raft: Raft, bytes: number): void {
  // A new leader starts counting at 0, although older entries may still be waiting. So the result could be negative.
  raft.uncommittedBytes = Math.max(raft.uncommittedBytes - bytes, 0);
}

/** Commits up to the index that a quorum has stored, if the entry there is of the current term. */
export function maybeCommit(raft: Raft): boolean {
  return raft.raftLog.maybeCommit(raft.tracker.committed(), raft.term);
}

export function broadcastAppend(raft: Raft): void {
  const { ids } = raft.tracker;
  for (let at = 0; at < ids.length; at++) {
    const id = ids[at]!;
    if (id !== raft.id) maybeSendAppend(raft, id, true);
  }
}

/** Sends the next entries, or a snapshot if they were compacted. Returns false if nothing was sent. */
export function maybeSendAppend(raft: Raft, to: NodeId, sendIfEmpty: boolean): boolean {
  const progress = raft.tracker.progress.get(to);
  assert(progress !== undefined, "entries are sent to members only");
  if (progress.paused) return false;
  const previousIndex = progress.next - 1;
  const previousTerm = raft.raftLog.term(previousIndex);
  if (previousTerm < 0) return maybeSendSnapshot(raft, to, progress);

  let entries: Message["entries"] | null = NO_ENTRIES;
  // While the window is full, only empty messages are sent. The follower's answer then frees the window, even if all
  // messages in flight were lost.
  if (progress.state !== ProgressState.replicate || !progress.inflights.full) {
    entries = raft.raftLog.entriesFrom(progress.next, raft.settings.maxMessageBytes);
  }
  if (entries === null) return sendIfEmpty ? maybeSendSnapshot(raft, to, progress) : false;
  if (entries.length === 0 && !sendIfEmpty) return false;

  const committed = raft.raftLog.committed;
  const append = new Message(MessageType.app, to);
  append.index = previousIndex;
  append.logTerm = previousTerm;
  append.entries = entries;
  append.commit = committed;
  raft.send(append);
  progress.sentEntries(entries.length, payloadSizeOf(entries));
  progress.noteSentCommit(committed);
  return true;
}

function maybeSendSnapshot(raft: Raft, to: NodeId, progress: Progress): boolean {
  const { sink } = raft;
  if (!progress.recentActive) {
    sink?.debug(`ignore sending snapshot to ${hex(to)} since it is not recently active`);
    return false;
  }
  const snapshot = raft.raftLog.snapshot();
  if (snapshot === "temporarilyUnavailable") {
    sink?.debug(
      `${hex(raft.id)} failed to send snapshot to ${hex(to)} because snapshot is temporarily unavailable`,
    );
    return false;
  }
  assert(!isEmptySnapshot(snapshot), "a compacted log has a snapshot");
  sink?.debug(
    `${hex(raft.id)} [firstindex: ${raft.raftLog.firstIndex()}, commit: ${raft.raftLog.committed}] sent ` +
      `snapshot[index: ${snapshot.index}, term: ${snapshot.term}] to ${hex(to)} [${progress.toString()}]`,
  );
  progress.becomeSnapshot(snapshot.index);
  sink?.debug(`${hex(raft.id)} paused sending replication messages to ${hex(to)} [${progress.toString()}]`);
  const message = new Message(MessageType.snap, to);
  message.snapshot = snapshot;
  raft.send(message);
  return true;
}

/** Sends a heartbeat to all members, with the context of the newest read that waits for confirmation. */
export function broadcastHeartbeat(raft: Raft, context: Uint8Array | null): void {
  const { ids, progresses } = raft.tracker;
  for (let at = 0; at < ids.length; at++) {
    const id = ids[at]!;
    if (id !== raft.id) sendHeartbeat(raft, id, progresses[at]!, context);
  }
}

function sendHeartbeat(raft: Raft, to: NodeId, progress: Progress, context: Uint8Array | null): void {
  // The follower may lack committed entries, so it may commit only up to what it is known to have.
  const commit = Math.min(progress.match, raft.raftLog.committed);
  const heartbeat = new Message(MessageType.heartbeat, to);
  heartbeat.commit = commit;
  heartbeat.context = context !== null && context.length > 0 ? context : null;
  raft.send(heartbeat);
  progress.noteSentCommit(commit);
}
