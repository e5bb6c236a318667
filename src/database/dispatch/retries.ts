// The one rule for repeating. A request may be tried again if all of this holds:
//
//   1. It has certainly not run. The forwarder and the evaluator find that out; nobody asks here before.
//   2. Its group has not been without a leader for too long (leader-waits.ts).
//   3. It has not outlasted three leaders. The request itself may be the cause: a script that sorts a million strings stops its node for
//      longer than an election timeout. If it ran again under every new leader, the group would never have a leader for long.
import type { Site } from "../kv/index";
import type { LeaderWaits, Wait } from "./leader-waits";

/** A refusal that comes sooner has not followed a stop of the leader. An election timeout is at least 500 ms. */
const SLOW_MS = 400;
const MAX_INTERRUPTIONS = 2;
/** On a busy machine, one handover causes several slow refusals. So a further one in the same term counts less. */
const WEIGHT_IN_SAME_TERM = 1 / 4;

/** The retries of one request, or of a connection's requests, one after another. */
export class Retries {
  private interruptions = 0;
  private lastRequest = 0;
  private lastTerm: number | undefined;

  /** `request` tells a connection's requests apart. */
  constructor(
    private readonly waits: LeaderWaits,
    private readonly request: () => number = () => 0,
  ) {}

  /**
   * The request has not run, because `site` had no leader. Returns how to wait for the next try, or undefined if there must be none.
   * `startedMs`, monotonic, is given if a leader has begun this try.
   */
  next(site: Site | undefined, startedMs?: number): Wait | undefined {
    return startedMs !== undefined && this.isInterruptedTooOften(site, startedMs)
      ? undefined
      : this.waits.of(site);
  }

  private isInterruptedTooOften(site: Site | undefined, startedMs: number): boolean {
    if (this.waits.options.clock.monotonicMs() - startedMs < SLOW_MS) return false;
    const request = this.request();
    if (request !== this.lastRequest) this.interruptions = 0;
    this.lastRequest = request;
    this.interruptions += this.interruptions > 0 && site?.term === this.lastTerm ? WEIGHT_IN_SAME_TERM : 1;
    this.lastTerm = site?.term;
    return Math.floor(this.interruptions) > MAX_INTERRUPTIONS;
  }
}
