// A client resets the stream of each call that it cancels, or whose deadline it has missed. Node's HTTP/2 takes 1,000 resets at once, and 33
// more each second, for an attack. It then ends the connection with an error, and all its open calls fail. Node 20 cannot change these numbers.
//
// So a connection is retired long before that, by an orderly GOAWAY. Its open calls go on, and Node no longer counts their resets. The client
// opens a new connection for further calls, and repeats by itself those that had not been accepted.
//
// A busy client also resets streams whose answers it has not read yet. Node counts these, but does not report them. So an answer counts as a
// reset, too, unless the client acknowledges a later PING before the call's deadline. One PING covers the answers of up to a second.
import type { ServerHttp2Session } from "node:http2";
import type { Clock } from "../../../base/index";

const BURST = 100;
const PER_SECOND = 10;
const LONGEST_PING_DELAY_MS = 1000;
/** Bounds the memory for a client that acknowledges nothing. */
const LONGEST_DEADLINE_MS = 30_000;

export class ResetBudget {
  private left = BURST;
  private spentMs = 0;
  /** The deadlines of answers that no PING has followed yet. */
  private answers: number[] = [];
  /** The same for those before the open PING. undefined if there is none. */
  private pinged: number[] | undefined;
  private timer: NodeJS.Timeout | undefined;
  private checkAtMs = Infinity;

  constructor(
    private readonly clock: Pick<Clock, "monotonicMs">,
    private readonly session: ServerHttp2Session,
  ) {}

  /** The client has reset streams, or is likely to. */
  spend(resets: number): void {
    const nowMs = this.clock.monotonicMs();
    this.left = Math.min(BURST, this.left + ((nowMs - this.spentMs) * PER_SECOND) / 1000) - resets;
    this.spentMs = nowMs;
    if (this.left < 0) this.session.close();
  }

  /** A call with a deadline has its answer. The times are monotonic. */
  answered(nowMs: number, deadlineMs: number): void {
    if (this.isRetired) return;
    this.answers.push(Math.min(deadlineMs, nowMs + LONGEST_DEADLINE_MS));
    this.planPing(nowMs, deadlineMs);
  }

  private get isRetired(): boolean {
    return this.session.closed || this.session.destroyed;
  }

  private planPing(nowMs: number, deadlineMs: number): void {
    this.checkIn(nowMs, Math.min((deadlineMs - nowMs) / 2, LONGEST_PING_DELAY_MS));
  }

  private checkIn(nowMs: number, delayMs: number): void {
    if (nowMs + delayMs >= this.checkAtMs) return;
    this.checkAtMs = nowMs + delayMs;
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.check(), Math.max(1, delayMs)).unref();
  }

  private check(): void {
    const nowMs = this.clock.monotonicMs();
    this.checkAtMs = Infinity;
    const withoutLate = (deadlines: readonly number[]): number[] => {
      const timely = deadlines.filter((deadlineMs) => deadlineMs > nowMs);
      this.spend(deadlines.length - timely.length);
      return timely;
    };
    this.answers = withoutLate(this.answers);
    this.pinged &&= withoutLate(this.pinged);
    if (this.isRetired) return;
    if (this.pinged === undefined && this.answers.length > 0) this.ping();
    this.checkIn(nowMs, Math.min(earliestOf(this.answers), earliestOf(this.pinged ?? [])) - nowMs);
  }

  private ping(): void {
    this.pinged = this.answers.splice(0);
    // A PING fails only when its connection ends.
    this.session.ping(() => {
      this.pinged = undefined;
      if (this.answers.length > 0) this.planPing(this.clock.monotonicMs(), earliestOf(this.answers));
    });
  }
}

function earliestOf(deadlines: readonly number[]): number {
  return deadlines.reduce((earliest, each) => Math.min(earliest, each), Infinity);
}
