// How a leader handles messages. It appends proposals to its log and sends them to all members. Answers of followers
// update their `Progress`, and may advance the commit index, confirm reads or complete a leadership transfer.
import { assert } from "../../base/primitives/index";
import { payloadSizeOf } from "./log/entry-size";
import { Message, MessageType } from "./message";
import { ProgressState } from "./progress/progress";
import type { Progress } from "./progress/progress";
import { applyChange } from "./quorum/changer";
import { confChangeText, decodeConfChange } from "./quorum/conf-change";
import type { ConfChange } from "./quorum/conf-change";
import { configurationText, isJoint } from "./quorum/configuration";
import { VoteResult } from "./quorum/quorum";
import { hex } from "./raft";
import type { StepResult, Raft } from "./raft";
import { answerRead, receiveRead, releaseWaitingReads } from "./read-index";
import {
  acknowledgeOwn,
  appendOwn,
  broadcastAppend,
  broadcastHeartbeat,
  maybeCommit,
  maybeSendAppend,
  reserveUncommitted,
} from "./replication";
import { becomeFollower } from "./roles";
import { EntryType, NO_NODE } from "./types";
import type { Entry, LogIndex, NodeId } from "./types";

export function stepLeader(raft: Raft, message: Message): StepResult {
  switch (message.type) {
    case MessageType.beat:
      broadcastHeartbeat(raft, raft.readOnly.lastContext());
      return "ok";
    case MessageType.checkQuorum:
      checkQuorum(raft);
      return "ok";
    case MessageType.prop:
      return proposeEntries(raft, message.entries);
    case MessageType.readIndex:
      receiveRead(raft, message);
      return "ok";
    case MessageType.forgetLeader:
      return "ok";
    default:
      return stepFollowersMessage(raft, message);
  }
}

/** Handles messages from or about one member. */
function stepFollowersMessage(raft: Raft, message: Message): StepResult {
  const progress = raft.tracker.progress.get(message.from);
  if (progress === undefined) {
    raft.sink?.debug(`${hex(raft.id)} no progress available for ${hex(message.from)}`);
    return "ok";
  }
  switch (message.type) {
    case MessageType.appResp:
      receiveAppendResponse(raft, message, progress);
      break;
    case MessageType.heartbeatResp:
      receiveHeartbeatResponse(raft, message, progress);
      break;
    case MessageType.snapStatus:
      receiveSnapshotStatus(raft, message, progress);
      break;
    case MessageType.unreachable:
      // If several append messages were in flight, some of them were probably lost.
      if (progress.state === ProgressState.replicate) progress.becomeProbe();
      raft.sink?.debug(
        `${hex(raft.id)} failed to send message to ${hex(message.from)} because it is unreachable [${progress.toString()}]`,
      );
      break;
    case MessageType.transferLeader:
      startTransfer(raft, message.from, progress);
      break;
    default:
      // Late votes, and messages meant for followers.
      break;
  }
  return "ok";
}

/** Steps down if no quorum was heard from since the last check. */
function checkQuorum(raft: Raft): void {
  if (!raft.tracker.quorumActive()) {
    raft.sink?.warn(`${hex(raft.id)} stepped down to follower since quorum is not active`);
    becomeFollower(raft, raft.term, NO_NODE);
  }
  const { ids, progresses } = raft.tracker;
  for (let at = 0; at < ids.length; at++) {
    const progress = progresses[at]!;
    progress.wasActive = progress.recentActive;
    if (ids[at] !== raft.id) progress.recentActive = false;
  }
}

/** False if this leader has been removed from the group or is handing leadership over. */
function takesProposals(raft: Raft): boolean {
  if (!raft.tracker.progress.has(raft.id)) return false;
  if (raft.leadTransferee === NO_NODE) return true;
  raft.sink?.debug(
    `${hex(raft.id)} [term ${raft.term}] transfer leadership to ${hex(raft.leadTransferee)} is in progress; dropping proposal`,
  );
  return false;
}

/** Proposes one normal entry without building a message. This is the hot path. */
export function proposeData(raft: Raft, data: Uint8Array): "ok" | "dropped" {
  if (!takesProposals(raft) || !appendOwn(raft, EntryType.normal, data)) return "dropped";
  broadcastAppend(raft);
  return "ok";
}

/** Appends all of the proposed entries or none. Their term and index are filled in here. */
export function proposeEntries(raft: Raft, proposed: readonly Entry[]): "ok" | "dropped" {
  assert(proposed.length > 0, "a proposal has an entry");
  if (!takesProposals(raft)) return "dropped";
  const before = raft.raftLog.lastIndex();
  const entries = proposed.map((entry, at) => admit(raft, entry, before + 1 + at));
  if (!reserveUncommitted(raft, payloadSizeOf(entries))) return "dropped";
  for (const entry of entries) raft.raftLog.append(entry);
  acknowledgeOwn(raft, before + entries.length);
  broadcastAppend(raft);
  return "ok";
}

/** Builds the entry for position `index`. A configuration change that is not allowed now becomes an empty entry. */
function admit(raft: Raft, entry: Entry, index: LogIndex): Entry {
  const { type, data } = entry;
  if (type !== EntryType.normal) {
    const change = decodeConfChange(entry);
    const refused = refusal(raft, change, index);
    if (refused !== null && !raft.settings.disableConfChangeValidation) {
      raft.sink?.info(
        `${hex(raft.id)} ignoring conf change ${confChangeText(change, type)} at config ` +
          `${configurationText(raft.tracker.configuration)}: ${refused}`,
      );
      return { term: raft.term, index, type: EntryType.normal, data: null };
    }
    raft.pendingConfIndex = index;
  }
  return { term: raft.term, index, type, data };
}

/**
 * Returns why a configuration change is not allowed now, or null. Only one change is under way at a time, so the
 * current configuration is the one to which the change will be applied. An impossible change is therefore detected
 * before it can enter the log.
 */
function refusal(raft: Raft, change: ConfChange, index: LogIndex): string | null {
  const joint = isJoint(raft.tracker.configuration);
  const wantsLeaveJoint = change.changes.length === 0;
  const { applied } = raft.raftLog;
  if (raft.pendingConfIndex > applied) {
    return `possible unapplied conf change at index ${raft.pendingConfIndex} (applied to ${applied})`;
  }
  if (joint && !wantsLeaveJoint) return "must transition out of joint config first";
  if (!joint && wantsLeaveJoint) return "not in joint state; refusing empty conf change";
  const outcome = applyChange(raft.tracker, index, change);
  return typeof outcome === "string" ? outcome : null;
}

function receiveAppendResponse(raft: Raft, message: Message, progress: Progress): void {
  progress.recentActive = true;
  if (message.reject) {
    receiveRejection(raft, message, progress);
    return;
  }
  const { from, index } = message;
  // An answer that brings nothing new still ends a probe: the follower may be up to date but was reported unreachable.
  // But index 0 acknowledges nothing. It may answer a heartbeat that this leader sent in an earlier term. Sending would
  // then begin at entry 1, or with a snapshot.
  const endsProbe = index > 0 && progress.match === index && progress.state === ProgressState.probe;
  if (!progress.maybeUpdate(index) && !endsProbe) return;
  if (progress.state === ProgressState.probe) {
    progress.becomeReplicate();
  } else if (progress.state === ProgressState.replicate) {
    progress.inflights.freeUpTo(index);
  } else if (progress.match + 1 >= raft.raftLog.firstIndex()) {
    // The follower may have received any snapshot, from anyone. It can now catch up from this log.
    raft.sink?.debug(
      `${hex(raft.id)} recovered from needing snapshot, resumed sending replication messages to ${hex(from)} [${progress.toString()}]`,
    );
    progress.becomeProbe();
    progress.becomeReplicate();
  }
  if (maybeCommit(raft)) {
    releaseWaitingReads(raft);
    broadcastAppend(raft);
  } else if (from !== raft.id && progress.canBumpCommit(raft.raftLog.committed)) {
    maybeSendAppend(raft, from, true);
  }
  if (from !== raft.id) {
    // The answer has freed space in the window. Send everything that fits.
    while (maybeSendAppend(raft, from, false));
  }
  if (from === raft.leadTransferee && progress.match === raft.raftLog.lastIndex()) {
    raft.sink?.info(`${hex(raft.id)} sent MsgTimeoutNow to ${hex(from)} after received MsgAppResp`);
    sendTimeoutNow(raft, from);
  }
}

/**
 * Handles a follower's answer that it lacks the entry before the ones sent. The answer names the last position where
 * the logs may agree, and the follower's term there. The leader skips all its own entries with higher terms. So each
 * term in either log costs at most one probe.
 */
function receiveRejection(raft: Raft, message: Message, progress: Progress): void {
  const { from, index, rejectHint, logTerm } = message;
  raft.sink?.debug(
    `${hex(raft.id)} received MsgAppResp(rejected, hint: (index ${rejectHint}, term ${logTerm})) from ${hex(from)} for index ${index}`,
  );
  const nextProbe = logTerm > 0 ? raft.raftLog.findConflictByTerm(rejectHint, logTerm) : rejectHint;
  if (!progress.maybeDecrease(index, nextProbe)) return;
  raft.sink?.debug(`${hex(raft.id)} decreased progress of ${hex(from)} to [${progress.toString()}]`);
  if (progress.state === ProgressState.replicate) progress.becomeProbe();
  maybeSendAppend(raft, from, true);
}

function receiveHeartbeatResponse(raft: Raft, message: Message, progress: Progress): void {
  progress.recentActive = true;
  progress.flowPaused = false;
  // Even an empty append is useful: its answer ends a probe, or frees a window whose messages were lost.
  if (progress.match < raft.raftLog.lastIndex() || progress.state === ProgressState.probe) {
    maybeSendAppend(raft, message.from, true);
  }
  const { context } = message;
  if (raft.settings.readOnly !== "safe" || context === null || context.length === 0) return;
  const acknowledged = raft.readOnly.acknowledge(message.from, context);
  if (acknowledged === null || raft.tracker.voteResult(acknowledged) !== VoteResult.won) return;
  for (const read of raft.readOnly.confirm(context)) answerRead(raft, read.request, read.index);
}

function receiveSnapshotStatus(raft: Raft, message: Message, progress: Progress): void {
  if (progress.state !== ProgressState.snapshot) return;
  if (message.reject) {
    // The snapshot never arrived, so the probe must start before it.
    progress.pendingSnapshot = 0;
    progress.becomeProbe();
  } else {
    progress.becomeProbe();
  }
  raft.sink?.debug(
    `${hex(raft.id)} snapshot ${message.reject ? "failed" : "succeeded"}, resumed sending replication messages to ` +
      `${hex(message.from)} [${progress.toString()}]`,
  );
  // After a success, the follower's own answer comes next. After a failure, wait for the next heartbeat.
  progress.flowPaused = true;
}

/** Hands leadership to a voter (thesis §3.10): at once if its log is complete, otherwise as soon as it is. */
function startTransfer(raft: Raft, transferee: NodeId, progress: Progress): void {
  const { sink, id, term } = raft;
  if (progress.isLearner) {
    sink?.debug(`${hex(id)} is learner. Ignored transferring leadership`);
    return;
  }
  const previous = raft.leadTransferee;
  if (previous !== NO_NODE) {
    if (previous === transferee) {
      sink?.info(
        `${hex(id)} [term ${term}] transfer leadership to ${hex(transferee)} is in progress, ignores request to same node ${hex(transferee)}`,
      );
      return;
    }
    raft.leadTransferee = NO_NODE;
    sink?.info(`${hex(id)} [term ${term}] abort previous transferring leadership to ${hex(previous)}`);
  }
  if (transferee === id) {
    sink?.debug(`${hex(id)} is already leader. Ignored transferring leadership to self`);
    return;
  }
  sink?.info(`${hex(id)} [term ${term}] starts to transfer leadership to ${hex(transferee)}`);
  // The transfer may take one election timeout from now.
  raft.electionElapsed = 0;
  raft.leadTransferee = transferee;
  if (progress.match === raft.raftLog.lastIndex()) {
    sendTimeoutNow(raft, transferee);
    sink?.info(
      `${hex(id)} sends MsgTimeoutNow to ${hex(transferee)} immediately as ${hex(transferee)} already has up-to-date log`,
    );
  } else {
    maybeSendAppend(raft, transferee, true);
  }
}

function sendTimeoutNow(raft: Raft, to: NodeId): void {
  raft.send(new Message(MessageType.timeoutNow, to));
}
