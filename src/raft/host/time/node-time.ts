// The time of a node: an anchor plus the monotonic clock. Everything in a node reads this instead of the machine's wall clock, so a
// jump of that clock changes nothing at first.
//
// Example: the wall clock jumps a year ahead, and is corrected a second later. The node's time goes on from its anchor, and no key
// expires. Had a majority of the machines shown the new year for five seconds, the node would have moved its anchor.
import { reached } from "../../../base/primitives/index";
import type { Clock } from "../../../base/primitives/index";

/** Clocks that differ by no more than this agree. A step of this size is small. */
export const MAX_OFFSET_MS = 500;
/** Small steps make the time run faster or slower by at most this share. */
const SLEW_RATE = 0.1;
/** As much as one tick may slew. */
const MAX_DRIFT_MS = 5;

/** A wall clock, as the anchor that would make the node's time equal to it. The true anchor lies between both values. */
export interface Reading {
  readonly lowMs: number;
  readonly highMs: number;
}

export class NodeTime implements Clock {
  /**
   * `unknown`: the node shows its machine's time, and must not lead. `estimated`: the clocks of a majority disagree, so the node uses a time
   * that is not too late. `confirmed`: a majority has vouched for the time.
   */
  private phase: "unknown" | "estimated" | "confirmed" = "unknown";
  private anchorMs: number;
  private followedMs: number;
  /** After a small step back, the time stands still here. Otherwise a later write to another group could get an earlier timestamp. */
  private leastMs = 0;
  /** A large step that the node has not taken yet. */
  private pending: { readonly anchorMs: number; readonly sinceMs: number } | undefined;

  constructor(private readonly machine: Clock) {
    this.anchorMs = this.readMachine().lowMs;
    this.followedMs = machine.monotonicMs();
  }

  get isKnown(): boolean {
    return this.phase !== "unknown";
  }

  get isConfirmed(): boolean {
    return this.phase === "confirmed";
  }

  wallMs(): number {
    return Math.max(this.leastMs, Math.floor(this.anchorMs + this.machine.monotonicMs()));
  }

  monotonicMs(): number {
    return this.machine.monotonicMs();
  }

  readMachine(): Reading {
    const beforeMs = this.machine.monotonicMs();
    const wallMs = this.machine.wallMs();
    // The wall clock drops the fraction of its millisecond.
    return { lowMs: wallMs - this.machine.monotonicMs(), highMs: wallMs + 0.999 - beforeMs };
  }

  /** How far a clock is certainly ahead of this time. Negative if it is behind. */
  offsetOf({ lowMs, highMs }: Reading): number {
    return Math.min(Math.max(this.anchorMs, lowMs), highMs) - this.anchorMs;
  }

  isNear(reading: Reading): boolean {
    return Math.abs(this.offsetOf(reading)) <= MAX_OFFSET_MS;
  }

  /** Takes the first time that a majority vouches for. */
  confirm(reading: Reading): void {
    this.anchorMs += this.offsetOf(reading);
    this.phase = "confirmed";
  }

  /** The true time is at least that of this anchor. After the first call, the time only moves forward. */
  estimate(anchorMs: number): void {
    this.anchorMs = this.isKnown ? Math.max(this.anchorMs, anchorMs) : anchorMs;
    reached("the clocks of a starting majority disagree");
    this.phase = "estimated";
  }

  /** Moves to the machine's clock if that is very near, and returns whether it is. The time without ticks allows no larger step later. */
  followDrift(): boolean {
    const offsetMs = this.offsetOf(this.readMachine());
    this.followedMs = this.machine.monotonicMs();
    if (Math.abs(offsetMs) > MAX_DRIFT_MS) return false;
    this.slew(offsetMs);
    return true;
  }

  /**
   * Call this at every tick. Moves towards a clock that is near. Steps to a clock that is far when the same step has been asked for during
   * `stepAfterMs`. Returns the size of such a step, or 0.
   */
  follow(reading: Reading, stepAfterMs: number): number {
    const nowMs = this.machine.monotonicMs();
    const slewMs = (nowMs - this.followedMs) * SLEW_RATE;
    const offsetMs = this.offsetOf(reading);
    this.followedMs = nowMs;
    if (Math.abs(offsetMs) <= MAX_OFFSET_MS) {
      this.slew(Math.min(Math.max(offsetMs, -slewMs), slewMs));
      this.pending = undefined;
      return 0;
    }
    const anchorMs = this.anchorMs + offsetMs;
    const isSame = this.pending !== undefined && Math.abs(this.pending.anchorMs - anchorMs) <= MAX_OFFSET_MS;
    const sinceMs = isSame && stepAfterMs !== Infinity ? this.pending!.sinceMs : nowMs;
    this.pending = { anchorMs, sinceMs };
    if (nowMs - sinceMs < stepAfterMs) return 0;
    reached("a node steps to a far time");
    this.anchorMs = anchorMs;
    this.leastMs = 0;
    this.pending = undefined;
    return offsetMs;
  }

  private slew(byMs: number): void {
    this.leastMs = this.wallMs();
    this.anchorMs += byMs;
  }
}
