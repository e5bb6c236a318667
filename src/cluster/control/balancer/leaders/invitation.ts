// Finds out whether the clients of a busy node are there only because it leads. Outside cluster mode, a client that follows CLUSTER SLOTS
// looks like any other: while one node leads all shards, both send everything there. So if a client has read that map, the leaders
// spread, and invite the clients to follow.
//
//   closed ── a busy node leads several shards, gets their requests, and the map was read ──▶ open: the leaders are evened out
//     ▲ ▲                                                                                      │ │
//     │ └─────────────── the requests arrive at the new leaders, which therefore stay ─────────┘ │
//     └─── they do not, although the map was read again, or 30 s have passed: the leaders return ┘
import type { LeaderTuning } from "./leader-tuning";

/** One second of load. */
export interface Attendance {
  /** Nearly all requests arrive at the leaders of their shards. */
  readonly isLocal: boolean;
  /** The requests of a shard arrive at several nodes. */
  readonly isShared: boolean;
  /** Requests use several shards, which no client of a Redis Cluster does. */
  readonly isSpanning: boolean;
  /** Of the busiest node that leads several shards. 0 if none does. */
  readonly crowdedPercent: number;
}

const BUSY_PERCENT = 75;
/** For this many seconds, a node must be busy, or a load must be another one. */
const LASTING_SECONDS = 3;
/** A client that has not read the map for this long would not notice the invitation. */
const READ_VALID_MS = 60_000;
/** Reports tell of a reading up to this late. */
const REPORT_DELAY_MS = 2000;
/** Seconds of load for which an invitation stays open: in all, and after the clients have had their chance. */
const OPEN_SECONDS = 30;
const ANSWER_SECONDS = 4;
const MAX_WAIT_MS = 3_600_000;

export class Invitation {
  private open: { readonly atMs: number; secondsLeft: number } | undefined;
  private readMs = -Infinity;
  private leadersChangedMs = -Infinity;
  private busySeconds = 0;
  private foreignSeconds = 0;
  /** The latest invitation that the clients have ignored, and the time until the next one. */
  private ignored: { readonly atMs: number; readonly waitMs: number } | undefined;

  constructor(private readonly tuning: LeaderTuning) {}

  get isOpen(): boolean {
    return this.open !== undefined;
  }

  mapWasRead(nowMs: number): void {
    this.readMs = nowMs;
  }

  leadersChanged(nowMs: number): void {
    this.leadersChangedMs = nowMs;
  }

  /** The next load may come from other clients, so it need not wait for its invitation. */
  forgetClients(): void {
    this.ignored = undefined;
    this.busySeconds = 0;
  }

  cancel(): void {
    this.open = undefined;
    this.forgetClients();
  }

  /** Returns true when the clients have followed. */
  observe(attendance: Attendance, nowMs: number): boolean {
    const { open } = this;
    if (open === undefined) {
      if (this.isDue(attendance, nowMs)) this.open = { atMs: nowMs, secondsLeft: OPEN_SECONDS };
      return false;
    }
    const hasSpread = this.leadersChangedMs >= open.atMs;
    if (hasSpread && attendance.isLocal) {
      this.cancel();
      return true;
    }
    const isReadAgain = hasSpread && this.readMs > this.leadersChangedMs + REPORT_DELAY_MS;
    if (isReadAgain || attendance.isShared) open.secondsLeft = Math.min(open.secondsLeft, ANSWER_SECONDS);
    if (--open.secondsLeft > 0 && !attendance.isSpanning) return false;
    const waitMs = Math.min(2 * (this.ignored?.waitMs ?? this.tuning.reinviteMs / 2), MAX_WAIT_MS);
    this.cancel();
    this.ignored = { atMs: nowMs, waitMs };
    return false;
  }

  private isDue({ isLocal, isSpanning, crowdedPercent }: Attendance, nowMs: number): boolean {
    this.foreignSeconds = isLocal ? 0 : this.foreignSeconds + 1;
    if (this.foreignSeconds > LASTING_SECONDS) this.forgetClients();
    const isBusy = isLocal && !isSpanning && crowdedPercent >= BUSY_PERCENT;
    this.busySeconds = isBusy ? this.busySeconds + 1 : 0;
    // A map that showed other leaders cannot have sent the clients here.
    const mayFollow = this.readMs > this.leadersChangedMs && nowMs - this.readMs < READ_VALID_MS;
    const hasWaited = this.ignored === undefined || nowMs - this.ignored.atMs >= this.ignored.waitMs;
    return this.busySeconds >= LASTING_SECONDS && mayFollow && hasWaited;
  }
}
