// Makes background work give way to clients. A job works in steps of about a millisecond, and asks after each how long to rest.
//
// All jobs of a node share one pacer, so together they get one share of the time: a third of what is spare, but at least an eleventh, so
// that they end. Without clients, nothing rests.
//
// Example: 0.6 cores are idle, so the share is a fifth. After a step of 1 ms, a job rests for 4 ms. If a second job then ends a step of
// 2 ms, it rests for these 4 ms and 8 more.
import type { Clock } from "./clock";

/** The counters only grow. */
export interface Foreground {
  /** Those of clients, and those that other nodes have forwarded for theirs. */
  requests(): number;
  /** Of the clients of other nodes. They wait for this node, too, as a follower. */
  requestsPerSecondElsewhere(): number;
  /** The time for which the JavaScript thread has worked. */
  busyMs(): number;
  /** The idle time of the machine's cores, as a sum. */
  idleMs(): number;
}

/** Monitoring and background jobs make fewer requests than this. */
const BUSY_REQUESTS_PER_SECOND = 100;
const SAMPLE_MS = 200;
const MAX_SAMPLE_MS = 1000;
/** Several nodes may share a machine, and clients suffer long before it is full. */
const SHARE_OF_SPARE = 1 / 3;
const REST_PER_WORK = { least: 1, most: 10 };
/** Waits grow while fewer than 0.75 cores are spare. */
const STRETCH = { fromRest: 3, most: 3 };
/** A step that has waited for an election has not worked all that time. */
const MAX_REST_MS = 500;

export class Pacer {
  private sample = { atMs: -Infinity, requests: 0, busyMs: 0, idleMs: 0, restPerWork: 0 };
  private freeAtMs = -Infinity;

  constructor(
    private readonly clock: Clock,
    private readonly foreground: Foreground,
  ) {}

  /** Whether there are clients. Steps must then be short. */
  get yields(): boolean {
    return this.restPerWork > 0;
  }

  /** A rest is this many times as long as the step before it. Threads that pace themselves need only this figure. */
  get restPerWork(): number {
    const atMs = this.clock.monotonicMs();
    if (atMs - this.sample.atMs >= SAMPLE_MS) this.measure(atMs);
    return this.sample.restPerWork;
  }

  /**
   * Lengthens a wait for more work, up to threefold, as the processors fill up. Work then comes more slowly, and a fixed wait would end before
   * it. That would cause more messages and syncs just when there is no time for them.
   */
  stretch(waitMs: number): number {
    const fullness = (this.restPerWork - STRETCH.fromRest) / (REST_PER_WORK.most - STRETCH.fromRest);
    return Math.round(waitMs * (1 + (STRETCH.most - 1) * Math.max(0, fullness)));
  }

  /** Returns how long to wait after a step that has worked for this long. */
  restMs(workMs: number): number {
    const { restPerWork } = this;
    if (restPerWork === 0) return 0;
    const nowMs = this.clock.monotonicMs();
    this.freeAtMs = Math.max(this.freeAtMs, nowMs) + Math.min(MAX_REST_MS, restPerWork * workMs);
    return this.freeAtMs - nowMs;
  }

  private measure(atMs: number): void {
    const { foreground, sample } = this;
    const [requests, busyMs, idleMs] = [foreground.requests(), foreground.busyMs(), foreground.idleMs()];
    const spanMs = atMs - sample.atMs;
    // After a long time without a question, only the last moments count. They are not known, so any request does.
    const perSecond = (1000 * (requests - sample.requests)) / Math.min(spanMs, MAX_SAMPLE_MS);
    const hasClients =
      Math.max(perSecond, foreground.requestsPerSecondElsewhere()) > BUSY_REQUESTS_PER_SECOND;
    // Idle cores do not help clients that wait for a busy JavaScript thread.
    const spareCores = Math.min(
      (idleMs - sample.idleMs) / spanMs,
      2 * (1 - (busyMs - sample.busyMs) / spanMs),
    );
    const wanted = 1 / (SHARE_OF_SPARE * Math.max(0, spareCores)) - 1;
    const restPerWork = hasClients ? Math.min(Math.max(wanted, REST_PER_WORK.least), REST_PER_WORK.most) : 0;
    this.sample = { atMs, requests, busyMs, idleMs, restPerWork };
  }
}
