// Measures how far the wall clocks of other nodes differ from this node's. A leader decides when keys expire, so a node
// with a wrong clock should not lead, and a node's time follows the majority (`timekeeper.ts`).
//
// Measurements need no messages of their own: every message batch carries its sender's wall clock and echoes a send
// time of the receiver.
//
// Example: we send at 1,000 ms and receive the echo at 1,040 ms. The wall clock in the message batch is 700 ms ahead of
// ours. It was read up to 40 ms ago, so the true difference is between 700 and 740 ms, and certainly above 500 ms.
import { nodeOfReplica } from "../../../base/primitives/index";
import type { Clock } from "../../../base/primitives/index";
import { VoteResult, jointVote } from "../../core/index";
import type { ConfState, NodeId } from "../../core/index";
import type { PeerBatch } from "../messages/transport";
import { MAX_OFFSET_MS } from "./node-time";
import type { NodeTime, Reading } from "./node-time";

/** Older measurements are ignored, because clocks get corrected. */
const MAX_AGE_MS = 10_000;

interface Measurement {
  /** The other wall clock minus ours lies between these two values. */
  readonly lowMs: number;
  readonly highMs: number;
  readonly atMs: number;
  /** The other wall clock, as it arrived at `atMs`. */
  readonly wallMs: number;
}

/** Whether a quorum of these readings agree with `candidate`. */
export function hasMajority(
  candidate: Reading,
  readings: ReadonlyMap<NodeId, Reading>,
  { voters, votersOutgoing }: ConfState,
): boolean {
  const votes = new Map([...readings].map(([id, reading]) => [id, agree(candidate, reading)]));
  return jointVote(voters, votersOutgoing, votes) === VoteResult.won;
}

function agree(one: Reading, other: Reading): boolean {
  return one.lowMs - other.highMs <= MAX_OFFSET_MS && other.lowMs - one.highMs <= MAX_OFFSET_MS;
}

export class PeerClocks {
  private readonly latest = new Map<NodeId, number>();
  private readonly measured = new Map<NodeId, Measurement>();
  private readonly times = new Map<NodeId, { readonly anchorMs: number; readonly atMs: number }>();
  private readonly startedMs: number;
  private far = "";
  /** A far clock was measured after the last call of `hasChanged`. */
  private hasMeasuredFar = false;

  constructor(
    private readonly nodeId: NodeId,
    private readonly clock: Clock,
  ) {
    this.startedMs = clock.monotonicMs();
  }

  /** Takes the clock values of a message batch that has arrived. */
  received({ from, sentMs, echoMs, wallMs, timeMs }: PeerBatch): void {
    this.latest.set(from, sentMs);
    const nowMs = this.clock.monotonicMs();
    // An echo from before our start belongs to an earlier process, whose monotonic clock may have been a different one.
    if (echoMs <= this.startedMs || echoMs > nowMs) return;
    // The other clock was read at some moment between `echoMs` and now.
    const lowMs = wallMs - this.clock.wallMs();
    this.measured.set(from, { lowMs, highMs: lowMs + (nowMs - echoMs), atMs: nowMs, wallMs });
    this.hasMeasuredFar ||= this.isFar(from);
    if (timeMs !== undefined) this.times.set(from, { anchorMs: timeMs - nowMs, atMs: nowMs });
  }

  /** The time of a node that knows one, from its latest answer to a probe. The true anchor is not below this one. */
  timeOf(node: NodeId): { readonly anchorMs: number; readonly atMs: number } | undefined {
    return this.times.get(node);
  }

  /** The latest reading of a node's wall clock, and when it arrived. */
  readingOf(node: NodeId): (Reading & { readonly atMs: number }) | undefined {
    const measurement = this.measured.get(node);
    if (measurement === undefined) return undefined;
    const { lowMs, highMs, atMs, wallMs } = measurement;
    return { lowMs: wallMs - atMs, highMs: wallMs - atMs + (highMs - lowMs), atMs };
  }

  /** Whether some clock certainly differed too much from this machine's, at the last call of `hasChanged`. */
  get isAnyFar(): boolean {
    return this.far !== "";
  }

  get areAllNear(): boolean {
    return this.far === "" && !this.hasMeasuredFar;
  }

  /** The send time of the last message batch from this node, to be echoed; 0 if there was none. */
  latestFrom(node: NodeId): number {
    return this.latest.get(node) ?? 0;
  }

  /** True if a quorum of clocks agree, and this node's certainly differs too much from them. Without such a quorum, no clock is better. */
  isOff(configuration: ConfState): boolean {
    const { voters, votersOutgoing } = configuration;
    if (this.areAllNear) return false;
    const far = new Map<NodeId, Reading>();
    for (const id of [...voters, ...votersOutgoing]) {
      if (this.isFar(nodeOfReplica(id))) far.set(id, this.readingOf(nodeOfReplica(id))!);
    }
    return [...far.values()].some((candidate) => hasMajority(candidate, far, configuration));
  }

  /** The same for another member's clock. That member would not campaign if it were asked to. */
  isOffAt(member: NodeId, configuration: ConfState, time: Pick<NodeTime, "readMachine">): boolean {
    if (this.areAllNear || !this.isFar(nodeOfReplica(member))) return false;
    const suspect = this.readingOf(nodeOfReplica(member))!;
    const far = new Map<NodeId, Reading>();
    for (const id of [...configuration.voters, ...configuration.votersOutgoing]) {
      const node = nodeOfReplica(id);
      const reading = node === this.nodeId ? time.readMachine() : this.recentReadingOf(node);
      if (reading !== undefined && !agree(suspect, reading)) far.set(id, reading);
    }
    return [...far.values()].some((candidate) => hasMajority(candidate, far, configuration));
  }

  private recentReadingOf(node: NodeId): Reading | undefined {
    const reading = this.readingOf(node);
    return reading !== undefined && this.clock.monotonicMs() - reading.atMs <= MAX_AGE_MS
      ? reading
      : undefined;
  }

  /** Whether a clock has become wrong or right, compared with this node's, since the last call. */
  hasChanged(): boolean {
    if (this.areAllNear) return false;
    this.hasMeasuredFar = false;
    const before = this.far;
    this.far = [...this.measured.keys()].filter((id) => this.isFar(id)).join();
    return this.far !== before;
  }

  private isFar(id: NodeId): boolean {
    const measurement = this.measured.get(id);
    if (id === this.nodeId || measurement === undefined) return false;
    const { lowMs, highMs, atMs } = measurement;
    return (
      (lowMs > MAX_OFFSET_MS || highMs < -MAX_OFFSET_MS) && this.clock.monotonicMs() - atMs <= MAX_AGE_MS
    );
  }
}
