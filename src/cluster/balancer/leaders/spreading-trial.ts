// Finds out whether leaders are better together or apart, when their clients use several nodes. No formula can tell: it depends on the
// commands, the cores and the disks. So the balancer tries the other arrangement for five seconds, and compares the throughput.
//
//   together ── their node is saturated ──▶ trial ── apart is 15 % faster ──▶ apart
//      ▲                                    │   ▲                              │ │
//      ├───────────── it is not ────────────┘   └───── minutes later ──────────┘ │
//      └────────────────────────── one thread can do all the work ───────────────┘
import type { LeaderTuning } from "./leader-tuning";

/** One second of load. */
export interface LoadSample {
  readonly perSecond: number;
  /** Of the busiest node that leads several of the shards. 0 if none does. */
  readonly busiestPercent: number;
  /** The sum over all nodes that lead one of the shards. */
  readonly totalPercent: number;
  /** Differs from the previous one if a leader has changed. */
  readonly leaders: string;
  /** Most requests use several shards. With leaders apart, they would take turns on the locks of their keys. */
  readonly isSpanning: boolean;
}

type Arrangement = "together" | "apart";

interface Verdict extends Readonly<Record<Arrangement, number>> {
  readonly winner: Arrangement;
  readonly atMs: number;
  readonly validMs: number;
}

const SAMPLES = 4;
const SATURATED_PERCENT = 85;
/** One thread cannot do the work of more than four, whatever forwarding it saves. */
const HOPELESS_PERCENT = 400;
/** Throughput that rises faster says nothing yet: the load grows, or a node compiles the code of its new role. */
const MAX_RISE = 1.15;
/** A verdict does not apply to a load with this many times more or fewer requests. It then lasts only a tenth of its time. */
const OTHER_LOAD = 2;
const MAX_VALID_MS = 3_600_000;
/** A trial without a result ends after this time, and the next one waits as long. */
const TRIAL_TIMEOUT_MS = 30_000;

export class SpreadingTrial {
  arrangement: Arrangement = "together";
  private trial:
    | { readonly from: Arrangement; readonly perSecond: number; readonly atMs: number }
    | undefined;
  private verdict: Verdict | undefined;
  private cancelledMs = -Infinity;
  /** The latest ones with the same leaders. */
  private samples: readonly LoadSample[] = [];
  private leaders = "";
  private isSpanning = false;

  constructor(private readonly tuning: LeaderTuning) {}

  get isRunning(): boolean {
    return this.trial !== undefined;
  }

  /** A trial has shown that more leading nodes do not help. */
  get hasFailed(): boolean {
    return this.verdict?.winner === "together";
  }

  /** Why the leaders have this arrangement. */
  get reason(): string {
    const { arrangement, trial, verdict } = this;
    if (trial !== undefined)
      return `for a few seconds, to compare the throughput with that of leaders ${trial.from}`;
    if (this.isSpanning && arrangement === "together")
      return "because most requests would be slower otherwise";
    if (verdict?.winner === arrangement) {
      const [together, apart] = [Math.round(verdict.together), Math.round(verdict.apart)];
      return `because a trial has measured ${together} requests a second together, and ${apart} apart`;
    }
    return arrangement === "apart"
      ? "because one thread could not do their work"
      : "until that node's thread is the bottleneck";
  }

  observe(sample: LoadSample, nowMs: number): void {
    // The first sample after a change has partly measured the old leaders.
    this.samples = sample.leaders === this.leaders ? [...this.samples.slice(1 - SAMPLES), sample] : [];
    this.leaders = sample.leaders;
    this.isSpanning = sample.isSpanning;
    if (this.trial !== undefined && nowMs - this.trial.atMs > TRIAL_TIMEOUT_MS) return this.cancel(nowMs);
    if (this.trial === undefined && sample.totalPercent > HOPELESS_PERCENT) return this.arrange("apart");
    if (sample.isSpanning && this.trial === undefined) return this.arrange("together");
    if (this.samples.length < SAMPLES || isRising(this.samples)) return;
    const perSecond = meanRate(this.samples);
    if (this.trial !== undefined) return this.judge(this.trial.perSecond, perSecond, nowMs);
    const isApart = this.arrangement === "apart";
    if (isApart && this.samples.every(({ totalPercent }) => totalPercent < SATURATED_PERCENT))
      return this.arrange("together");
    const isSaturated = this.samples.every(({ busiestPercent }) => busiestPercent >= SATURATED_PERCENT);
    if (!(isApart || isSaturated) || !this.isDue(perSecond, nowMs)) return;
    this.trial = { from: this.arrangement, perSecond, atMs: nowMs };
    this.arrange(isApart ? "together" : "apart");
  }

  /** The load has stopped, or has become one that needs no trial. */
  cancel(nowMs: number): void {
    this.samples = [];
    this.leaders = "";
    if (this.trial === undefined) return;
    this.arrange(this.trial.from);
    this.trial = undefined;
    this.cancelledMs = nowMs;
  }

  private isDue(perSecond: number, nowMs: number): boolean {
    const { verdict } = this;
    if (nowMs - this.cancelledMs < TRIAL_TIMEOUT_MS) return false;
    if (verdict === undefined) return true;
    const ratio = perSecond / verdict[this.arrangement];
    const isOtherLoad = ratio > OTHER_LOAD || ratio < 1 / OTHER_LOAD;
    return nowMs - verdict.atMs >= (isOtherLoad ? verdict.validMs / 10 : verdict.validMs);
  }

  private judge(before: number, now: number, nowMs: number): void {
    const { leastGain, retrialMs } = this.tuning;
    const [together, apart] = this.arrangement === "apart" ? [before, now] : [now, before];
    const winner = apart >= leastGain * together ? "apart" : "together";
    const validMs =
      this.verdict?.winner === winner ? Math.min(2 * this.verdict.validMs, MAX_VALID_MS) : retrialMs;
    this.verdict = { together, apart, winner, atMs: nowMs, validMs };
    this.trial = undefined;
    this.arrange(winner);
  }

  private arrange(arrangement: Arrangement): void {
    if (arrangement !== this.arrangement) this.samples = [];
    this.arrangement = arrangement;
  }
}

function isRising(samples: readonly LoadSample[]): boolean {
  return meanRate(samples.slice(SAMPLES / 2)) > MAX_RISE * meanRate(samples.slice(0, SAMPLES / 2));
}

function meanRate(samples: readonly LoadSample[]): number {
  return samples.reduce((sum, { perSecond }) => sum + perSecond, 0) / samples.length;
}
