// Decides which wall clock a node's time follows. While all clocks agree, that is the machine's own. Otherwise the node asks the voters
// of its first group for their clocks, and follows their majority. Without such a majority it takes no large step.
//
// A start without such a majority needs an estimate. Example: node 1 is down, and the clocks of nodes 2 and 3 show 12:00 and 15:00. Either may
// be right, so both take 12:00, at which no key expires too soon. If a log has reached 14:50, they take that time instead.
import { nodeOfReplica } from "../../../base/primitives/index";
import { VoteResult, jointVote } from "../../core/index";
import type { ConfState, NodeId } from "../../core/index";
import { MAX_OFFSET_MS } from "./node-time";
import type { NodeTime, Reading } from "./node-time";
import { hasMajority } from "./peer-clocks";
import type { PeerClocks } from "./peer-clocks";

/** A large step must last this long. All machines may have the same time server, and it may give one bad answer. */
const STEP_AFTER_MS = 5000;
/** The same if one machine is the majority. */
const LONE_STEP_AFTER_MS = 60_000;
/** A voter that starts a moment later may still make a majority of clocks. */
const ESTIMATE_AFTER_MS = 3000;
/** While clocks are in doubt, a voter is asked again when its reading has this age. */
const ASK_AFTER_MS = 200;
/** An older reading does not count. Otherwise two clocks that were wrong one after the other could agree. */
const MAX_AGE_MS = 1500;

/** `offsetMs` is the machine's wall clock minus the node's time, or the size of the step. */
export interface TimeEvent {
  readonly kind: "clockIsWrong" | "clockIsRight" | "stepped";
  readonly offsetMs: number;
}

export interface TimekeeperOptions {
  readonly nodeId: NodeId;
  readonly time: NodeTime;
  readonly peers: PeerClocks;
  /** Requests a reading of a node's clock. */
  readonly probe: (node: NodeId) => void;
  /** For each group of this node, the time of its last applied entry. */
  readonly loggedTimes: () => readonly number[];
  readonly tell: (event: TimeEvent) => void;
}

export class Timekeeper {
  /** The machine's wall clock minus the node's time. 0 while they agree. */
  clockErrorMs = 0;
  /** When this node first had the clocks of a majority, and they disagreed. */
  private disagreedMs: number | undefined;
  /** For the next tick's estimate: such clocks, and the anchors of their nodes that know a time. */
  private disputed: { readonly clocks: readonly Reading[]; readonly times: readonly number[] } | undefined;

  constructor(private readonly options: TimekeeperOptions) {}

  /** Confirms the time after a start, if a majority of these voters agrees on one. */
  confirmBy(voters: ConfState): void {
    const { time } = this.options;
    if (time.isConfirmed) return;
    const own = time.readMachine();
    const readings = this.readingsOf(voters, own);
    const agreed = agreedClock(own, readings, voters);
    if (agreed !== undefined) return time.confirm(agreed);
    const present = new Map([...readings.keys()].map((id) => [id, true]));
    if (readings.size === 0 || jointVote(voters.voters, voters.votersOutgoing, present) !== VoteResult.won)
      return;
    this.disagreedMs ??= time.monotonicMs();
    const times = [...readings.keys()].flatMap((id) => this.timeOf(nodeOfReplica(id)) ?? []);
    if (time.monotonicMs() - this.disagreedMs >= ESTIMATE_AFTER_MS)
      this.disputed = { clocks: [...readings.values()], times };
  }

  tick(voters: ConfState): void {
    const { time, peers, tell } = this.options;
    this.confirmBy(voters);
    if (!time.isConfirmed) return this.estimate();
    const own = time.readMachine();
    const agreed =
      time.isNear(own) && !peers.isAnyFar ? own : agreedClock(own, this.readingsOf(voters, own), voters);
    const stepAfterMs = voters.voters.length === 1 ? LONE_STEP_AFTER_MS : STEP_AFTER_MS;
    const stepMs = time.follow(agreed ?? own, agreed === undefined ? Infinity : stepAfterMs);
    if (stepMs !== 0) tell({ kind: "stepped", offsetMs: Math.round(stepMs) });
    const wasWrong = this.clockErrorMs !== 0;
    const offsetMs = time.isNear(own) ? 0 : Math.round(time.offsetOf(own));
    this.clockErrorMs = offsetMs;
    if (wasWrong !== (offsetMs !== 0)) tell({ kind: wasWrong ? "clockIsRight" : "clockIsWrong", offsetMs });
  }

  /** Replaces `tick` on an idle node. Returns false if the clocks need ticks. */
  followDrift(): boolean {
    const { time, peers } = this.options;
    return time.isConfirmed && this.clockErrorMs === 0 && peers.areAllNear && time.followDrift();
  }

  /** Takes the latest time that has certainly come, if only one clock is wrong. The nodes thereby arrive at the same one. */
  private estimate(): void {
    if (this.disputed === undefined) return;
    const { time, loggedTimes } = this.options;
    const { clocks, times } = this.disputed;
    this.disputed = undefined;
    const earliestMs = Math.min(...clocks.map(({ lowMs }) => lowMs));
    const latestMs = Math.max(...clocks.map(({ highMs }) => highMs)) + MAX_OFFSET_MS;
    // A log that is ahead of all clocks got its time from wrong ones.
    const logged = loggedTimes()
      .map((ms) => ms - time.monotonicMs())
      .filter((anchorMs) => anchorMs <= latestMs);
    time.estimate(Math.max(earliestMs, ...times, ...logged));
  }

  private readingsOf({ voters, votersOutgoing }: ConfState, own: Reading): Map<NodeId, Reading> {
    const { nodeId, peers } = this.options;
    const readings = new Map<NodeId, Reading>();
    for (const id of new Set([...voters, ...votersOutgoing])) {
      const node = nodeOfReplica(id);
      const reading = node === nodeId ? own : this.recent(node, peers.readingOf(node));
      if (reading !== undefined) readings.set(id, reading);
    }
    return readings;
  }

  private timeOf(node: NodeId): number | undefined {
    const { nodeId, peers } = this.options;
    return node === nodeId ? undefined : this.recent(node, peers.timeOf(node))?.anchorMs;
  }

  /** Drops an old measurement, and asks for a new one in good time. */
  private recent<T extends { readonly atMs: number }>(node: NodeId, latest: T | undefined): T | undefined {
    const { time, probe } = this.options;
    const ageMs = latest === undefined ? Infinity : time.monotonicMs() - latest.atMs;
    if (ageMs >= ASK_AFTER_MS) probe(node);
    return ageMs <= MAX_AGE_MS ? latest : undefined;
  }
}

/** A clock with which a majority agrees. The machine's own is preferred, and then the earliest, which deletes no key too soon. */
function agreedClock(
  own: Reading,
  readings: ReadonlyMap<NodeId, Reading>,
  voters: ConfState,
): Reading | undefined {
  if (readings.size === 0) return undefined;
  const candidates = [own, ...[...readings.values()].sort((one, other) => one.lowMs - other.lowMs)];
  return candidates.find((candidate) => hasMajority(candidate, readings, voters));
}
