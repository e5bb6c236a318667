// Decides which wall clock a node's time follows. While all clocks agree, that is the machine's own. Otherwise the node asks the voters
// of its first group for their clocks, and follows their majority. Without such a majority it takes no large step.
import { nodeOfReplica } from "../../../base/index";
import { VoteResult, jointVote } from "../../core/index";
import type { ConfState, NodeId } from "../../core/index";
import { MAX_OFFSET_MS } from "./node-time";
import type { NodeTime, Reading } from "./node-time";
import type { PeerClocks } from "./peer-clocks";

/** A large step must last this long. All machines may have the same time server, and it may give one bad answer. */
const STEP_AFTER_MS = 5000;
/** The same if one machine is the majority. */
const LONE_STEP_AFTER_MS = 60_000;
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
  readonly tell: (event: TimeEvent) => void;
}

export class Timekeeper {
  /** The machine's wall clock minus the node's time. 0 while they agree. */
  clockErrorMs = 0;

  constructor(private readonly options: TimekeeperOptions) {}

  /** Confirms the time after a start, if a majority of these voters agrees on one. */
  confirmBy(voters: ConfState): void {
    const { time } = this.options;
    const agreed = time.isConfirmed ? undefined : this.agreedClock(voters, time.readMachine());
    if (agreed !== undefined) time.confirm(agreed);
  }

  tick(voters: ConfState): void {
    const { time, peers, tell } = this.options;
    this.confirmBy(voters);
    if (!time.isConfirmed) return;
    const own = time.readMachine();
    const agreed = time.isNear(own) && !peers.isAnyFar ? own : this.agreedClock(voters, own);
    const stepAfterMs = voters.voters.length === 1 ? LONE_STEP_AFTER_MS : STEP_AFTER_MS;
    const stepMs = time.follow(agreed ?? own, agreed === undefined ? Infinity : stepAfterMs);
    if (stepMs !== 0) tell({ kind: "stepped", offsetMs: Math.round(stepMs) });
    const wasWrong = this.clockErrorMs !== 0;
    const offsetMs = time.isNear(own) ? 0 : Math.round(time.offsetOf(own));
    this.clockErrorMs = offsetMs;
    if (wasWrong !== (offsetMs !== 0)) tell({ kind: wasWrong ? "clockIsRight" : "clockIsWrong", offsetMs });
  }

  /** A clock with which a majority agrees. The machine's own is preferred, and then the earliest, which deletes no key too soon. */
  private agreedClock({ voters, votersOutgoing }: ConfState, own: Reading): Reading | undefined {
    const readings = new Map<NodeId, Reading>();
    for (const id of new Set([...voters, ...votersOutgoing])) {
      const reading = nodeOfReplica(id) === this.options.nodeId ? own : this.readingOf(nodeOfReplica(id));
      if (reading !== undefined) readings.set(id, reading);
    }
    if (readings.size === 0) return undefined;
    const hasMajority = (candidate: Reading): boolean => {
      const votes = new Map([...readings].map(([id, reading]) => [id, agree(candidate, reading)]));
      return jointVote(voters, votersOutgoing, votes) === VoteResult.won;
    };
    return [own, ...[...readings.values()].sort((one, other) => one.lowMs - other.lowMs)].find(hasMajority);
  }

  private readingOf(node: NodeId): Reading | undefined {
    const { time, peers, probe } = this.options;
    const latest = peers.readingOf(node);
    const ageMs = latest === undefined ? Infinity : time.monotonicMs() - latest.atMs;
    if (ageMs >= ASK_AFTER_MS) probe(node);
    return ageMs <= MAX_AGE_MS ? latest : undefined;
  }
}

function agree(one: Reading, other: Reading): boolean {
  return one.lowMs - other.highMs <= MAX_OFFSET_MS && other.lowMs - one.highMs <= MAX_OFFSET_MS;
}
