// The settings with which a group's Raft core runs.
import type { RaftConfig } from "../core/index";
import type { GroupSurroundings } from "./group-interfaces";

const MAX_MESSAGE_BYTES = 1024 * 1024;
const MAX_COMMITTED_BYTES_PER_READY = 16 * 1024 * 1024;
const MAX_INFLIGHT_MESSAGES = 256;
/** This also limits how much the leader reads from disk in one turn for a follower that lags. */
const MAX_INFLIGHT_BYTES = 8 * 1024 * 1024;

export function coreSettings({
  random,
  timing,
}: GroupSurroundings): Omit<RaftConfig, "id" | "storage" | "applied"> {
  const { electionTicks, heartbeatTicks } = timing;
  return {
    random,
    electionTicks,
    heartbeatTicks,
    asyncStorageWrites: true,
    maxMessageBytes: MAX_MESSAGE_BYTES,
    maxCommittedBytesPerReady: MAX_COMMITTED_BYTES_PER_READY,
    maxInflightMessages: MAX_INFLIGHT_MESSAGES,
    maxInflightBytes: MAX_INFLIGHT_BYTES,
    checkQuorum: true,
    preVote: true,
    stepDownOnRemoval: true,
    disableProposalForwarding: true,
  };
}
