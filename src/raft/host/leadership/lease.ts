// The leader's lease. While it is valid, no other node can have been elected, so the leader may serve reads without
// asking a quorum.
//
// The lease rests on a promise (`promise.ts`): a voter that answers a heartbeat votes for no other node during the next
// 10 ticks of 50 ms. The lease is 2 ticks shorter, and it counts from the moment when the heartbeat was *sent*. Both
// sides measure with their monotonic clocks, so wall clocks do not matter. `DEFAULT_TIMING` in node-host.ts sets these
// numbers.
//
// Example: A leads B and C. B answers a heartbeat; then A is cut off from both.
//
//      0 ms    30 ms    60 ms                               400 ms     480 ms
//  A   sends ───────────lease is valid ─────────────────────ends
//  B           answers, votes for nobody else ─────────────────────────may vote for C
//  C           (never received the heartbeat)
//
// 1. The heartbeat leaves A at 0 ms. B receives it at 30 ms, and B's answer reaches A at 60 ms.
// 2. A and B are a quorum of three, so A now holds a lease until 0 + (10 − 2) × 50 = 400 ms.
// 3. C may campaign at any time, for example at 200 ms. It needs B's vote, and B ignores the request.
// 4. B's first tick may come immediately, so its 10 ticks take at least 9 × 50 = 450 ms. B ignores C until 480 ms.
// 5. If B's clock runs a tenth faster than A's, its 450 ms last only 409 ms. That is still longer than A's 400 ms.
//
// While A reaches a quorum, it sends a heartbeat every 100 ms, and each round of answers extends the lease.
//
// A leader that hands leadership over asks another node to campaign. That node may receive the request late, and the
// voters then elect it in spite of their promise. So the old leader surrenders its lease for the rest of the term. If
// the handover fails, it begins a new term (`leadership.ts`).
import type { Clock } from "../../../base/primitives/index";
import { EVERY_INDEX, NO_NODE, jointCommitted } from "../../core/index";
import type { AckedIndexes, ConfState, NodeId } from "../../core/index";

/**
 * `jointCommitted` finds the highest value that a quorum has reached. The core passes log indexes to it. This class
 * passes times: for each member, when the last heartbeat was sent that the member has answered.
 */
export class Lease implements AckedIndexes {
  /** The send time of the last answered heartbeat, for each member. */
  private readonly answered = new Map<NodeId, number>();
  /** The leader whose lease this is; NO_NODE while this node does not lead. */
  private holder: NodeId = NO_NODE;
  private surrendered = false;
  /** A single voter's lease never ends. Stored as a flag, because every command reads it. */
  private isEndless = false;
  private endMs = 0;

  constructor(
    private readonly clock: Clock,
    private readonly durationMs: number,
    /** Calls `heard` for members that have answered a pulse. It stands for the heartbeats of many groups. */
    private readonly hearPulses: () => void,
  ) {}

  /** This node leads from now on, with `configuration` in force. */
  begin(leader: NodeId, configuration: ConfState): void {
    this.end();
    this.holder = leader;
    this.renew(configuration);
  }

  end(): void {
    this.holder = NO_NODE;
    this.surrendered = false;
    this.answered.clear();
    this.isEndless = false;
    this.endMs = 0;
  }

  /** Gives the lease up for the rest of the term, before a transfer of leadership. */
  surrender(): void {
    this.surrendered = true;
    this.isEndless = false;
    this.endMs = 0;
  }

  /** A member has answered the heartbeat that this leader sent at `sentMs`. */
  heard(from: NodeId, sentMs: number, configuration: ConfState): void {
    if (sentMs <= (this.answered.get(from) ?? 0)) return;
    this.answered.set(from, sentMs);
    this.renew(configuration);
  }

  /** Computes the end of the lease again, after an answer or a membership change. */
  renew({ voters, votersOutgoing }: ConfState): void {
    if (this.surrendered || this.holder === NO_NODE) return;
    const sentMs = jointCommitted(voters, votersOutgoing, this);
    this.isEndless = sentMs === EVERY_INDEX;
    this.endMs = sentMs > 0 && !this.isEndless ? sentMs + this.durationMs : 0;
  }

  /** Called by `jointCommitted`. Returns a send time, not an index. The leader itself needs no answer. */
  ackedIndex(id: NodeId): number {
    return id === this.holder ? EVERY_INDEX : (this.answered.get(id) ?? 0);
  }

  get isValid(): boolean {
    return this.isEndless || this.isRunning || this.isExtended;
  }

  private get isRunning(): boolean {
    return this.endMs > 0 && this.clock.monotonicMs() < this.endMs;
  }

  /** While the group is idle, nobody extends the lease before it is needed. */
  private get isExtended(): boolean {
    if (this.surrendered || this.holder === NO_NODE) return false;
    this.hearPulses();
    return this.isRunning;
  }
}
