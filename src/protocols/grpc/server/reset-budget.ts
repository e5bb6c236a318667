// A client resets the stream of each call that it cancels, or whose deadline it has missed. Node's HTTP/2 takes 1,000 resets at once, and 33
// more each second, for an attack. It then ends the connection with an error, and all its open calls fail. Node 20 cannot change these numbers.
//
// Later versions get higher numbers, and no budget. A retirement could harm them: nghttp2 1.68 takes a thousand frames that cross a GOAWAY
// for an attack, too.
//
// On Node 20, a connection is retired before the limit, by an orderly GOAWAY. Its open calls go on, and Node no longer counts their resets.
// The client opens a new connection for further calls, and repeats by itself those that had not been accepted.
//
// A reset may cross its answer, if the client, the network or the server is slow. Node counts such a reset, but does not report it. So an answer
// counts as a reset, too, unless the client acknowledges a later PING before the call's deadline. One PING covers many answers.
//
// That deadline is the client's, and a call may have waited in the socket. It is only known to be younger than the last acknowledged PING.
// Example: a PING leaves at 0 ms, and the server stands still until 700. A call with a timeout of 600 ms may have been reset by then.
import type { ServerHttp2Session } from "node:http2";
import type { Clock } from "../../../base/primitives/index";

/**
 * Options for Node's server; undefined if it has none. A client may reset all its open calls five times a second. The burst bounds memory:
 * a reset stream makes room for the next one at once, but keeps about 5 KiB until the turn ends.
 */
export const RESET_LIMITS = process.versions.node.startsWith("20.")
  ? undefined
  : { streamResetBurst: 5000, streamResetRate: 5000 };

/** For the counted resets and the calls that may still be reset. One read from the socket can bring the resets of all of those. */
const BURST = 900;
const PER_SECOND = 30;
/** Many calls alone retire no connection. */
const HARMLESS_RESETS = 30;
const ANSWERS_A_PING = 200;
const LONGEST_PING_DELAY_MS = 1000;
/** Bounds the memory for a client that acknowledges nothing. */
const LONGEST_DEADLINE_MS = 30_000;

export class ResetBudget {
  private resets = 0;
  private openCalls = 0;
  /** Calls that arrive now were sent after this time. */
  private sentAfterMs: number;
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
  ) {
    this.sentAfterMs = clock.monotonicMs();
  }

  /** A call has arrived. Returns the earliest time at which its client may give up, for `ended`. */
  began(timeoutMs: number | undefined): number | undefined {
    this.openCalls++;
    if (this.resets > HARMLESS_RESETS) this.spend(0);
    return timeoutMs === undefined ? undefined : this.sentAfterMs + timeoutMs;
  }

  /** `isReset`: the client has reset the stream, or is likely to. */
  ended(deadlineMs: number | undefined, isReset: boolean): void {
    this.openCalls--;
    if (isReset) this.spend(1);
    if (isReset || deadlineMs === undefined || this.isRetired) return;
    const nowMs = this.clock.monotonicMs();
    if (deadlineMs <= nowMs) this.spend(1);
    else this.answers.push(Math.min(deadlineMs, nowMs + LONGEST_DEADLINE_MS));
    if (deadlineMs <= nowMs || this.answers.length >= ANSWERS_A_PING) this.ping();
    if (deadlineMs > nowMs) this.planPing(nowMs, deadlineMs);
  }

  private spend(resets: number): void {
    const nowMs = this.clock.monotonicMs();
    this.resets = Math.max(0, this.resets - ((nowMs - this.spentMs) * PER_SECOND) / 1000) + resets;
    this.spentMs = nowMs;
    const possible = this.openCalls + this.unconfirmed;
    if (this.resets > HARMLESS_RESETS && this.resets + possible > BURST) this.session.close();
  }

  private get unconfirmed(): number {
    return this.answers.length + (this.pinged?.length ?? 0);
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
    this.spendLate(nowMs);
    if (this.isRetired) return;
    if (this.answers.length > 0) this.ping();
    this.checkIn(nowMs, Math.min(earliestOf(this.answers), earliestOf(this.pinged ?? [])) - nowMs);
  }

  private spendLate(nowMs: number): void {
    const before = this.unconfirmed;
    const isTimely = (deadlineMs: number): boolean => deadlineMs > nowMs;
    this.answers = this.answers.filter(isTimely);
    this.pinged = this.pinged?.filter(isTimely);
    this.spend(before - this.unconfirmed);
  }

  private ping(): void {
    if (this.pinged !== undefined || this.isRetired) return;
    const sentMs = this.clock.monotonicMs();
    this.pinged = this.answers.splice(0);
    // A PING fails only when its connection ends.
    this.session.ping(() => {
      const nowMs = this.clock.monotonicMs();
      this.spendLate(nowMs);
      this.sentAfterMs = sentMs;
      this.pinged = undefined;
      if (this.answers.length > 0) this.planPing(nowMs, earliestOf(this.answers));
    });
  }
}

function earliestOf(deadlines: readonly number[]): number {
  return deadlines.reduce((earliest, each) => Math.min(earliest, each), Infinity);
}
