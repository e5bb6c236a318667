// Finds out whether leaders are better together or apart, when their clients use several nodes. No formula can tell: it depends on the
// commands, the cores and the disks. So the balancer tries the other arrangement for five seconds, and compares the throughput.
//
//   together ── saturated for a minute ───▶ trial ── apart is 15 % faster ──▶ apart
//      ▲                                    │   ▲                              │ │
//      ├───────────── it is not ────────────┘   └───── minutes later ──────────┘ │
//      └────────────────────────── one thread can do all the work ───────────────┘
//
// Leaders that gather need no trial, because the seconds before show the throughput apart. If that was 15 % higher, they spread again.
import type { LeaderTuning } from "./leader-tuning";

/** One second of load. */
export interface LoadSample {
  readonly perSecond: number;
  /** Of the busiest node that leads several of the shards. 0 if none does. */
  readonly busiestPercent: number;
  /** The sum over all nodes that lead one of the shards. */
  readonly totalPercent: number;
  /** Of each shard. */
  readonly leaders: readonly number[];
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
/** A verdict does not apply to a load with this many times more or fewer requests. It then lasts only a part of its time. */
const OTHER_LOAD = 1.5;
const OTHER_LOAD_SHARE = 1 / 30;
const MAX_VALID_MS = 3_600_000;
/** A trial without a result ends after this time, and the next one waits as long. */
const TRIAL_TIMEOUT_MS = 30_000;

export class SpreadingTrial {
  arrangement: Arrangement = "together";
  arrangedMs = -Infinity;
  private trial:
    | { readonly from: Arrangement; readonly perSecond: number; readonly atMs: number }
    | undefined;
  private verdict: Verdict | undefined;
  private cancelledMs = -Infinity;
  /** The latest ones with the same leaders. */
  private samples: readonly LoadSample[] = [];
  private leaders: readonly number[] = [];
  /** The throughput before the leaders gathered, until they have reached it. */
  private rateApart: number | undefined;
  private saturatedSinceMs: number | undefined;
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
    this.record(sample, nowMs);
    const { trial, tuning } = this;
    if (trial !== undefined && nowMs - trial.atMs > TRIAL_TIMEOUT_MS) return this.cancel(nowMs);
    if (trial === undefined && sample.totalPercent > HOPELESS_PERCENT) return this.arrange("apart", nowMs);
    if (trial === undefined && sample.isSpanning) return this.arrange("together", nowMs);
    const latest = this.samples.slice(-SAMPLES);
    if (latest.length < SAMPLES || isRising(latest)) return;
    const perSecond = meanRate(latest);
    const isApart = this.arrangement === "apart";
    const before = trial?.perSecond ?? this.rateApart;
    if (before !== undefined) {
      const isBehind = !isApart && before >= tuning.leastGain * perSecond;
      // With fewer requests and time to spare, the load has fallen.
      if (trial === undefined && !(isBehind && this.saturatedSinceMs !== undefined))
        this.rateApart = undefined;
      else if (!isBehind || this.isWarm) this.judge(before, perSecond, nowMs);
      return;
    }
    if (isApart && latest.every(({ totalPercent }) => totalPercent < SATURATED_PERCENT))
      return this.arrange("together", nowMs);
    const isSaturated = nowMs - (this.saturatedSinceMs ?? Infinity) >= tuning.saturatedMs;
    if (!(isApart || isSaturated) || !this.isDue(perSecond, nowMs)) return;
    this.trial = { from: this.arrangement, perSecond, atMs: nowMs };
    this.arrange(isApart ? "together" : "apart", nowMs);
  }

  private record(sample: LoadSample, nowMs: number): void {
    const { samples, leaders } = this;
    const hasGathered =
      this.arrangement === "together" && new Set(sample.leaders).size < new Set(leaders).size;
    if (hasGathered && this.trial === undefined && samples.length >= SAMPLES && !sample.isSpanning)
      this.rateApart ??= meanRate(samples.slice(-SAMPLES));
    // The first sample after a change has partly measured the old leaders.
    const kept = Math.max(SAMPLES, this.tuning.warmUpSeconds);
    this.samples = sample.leaders.join() === leaders.join() ? [...samples, sample].slice(-kept) : [];
    this.leaders = sample.leaders;
    this.isSpanning = sample.isSpanning;
    if (sample.busiestPercent < SATURATED_PERCENT) this.saturatedSinceMs = undefined;
    else this.saturatedSinceMs ??= nowMs;
  }

  private get isWarm(): boolean {
    return this.samples.length >= this.tuning.warmUpSeconds && !isRising(this.samples.slice(-2 * SAMPLES));
  }

  /** The load has stopped, or has become one that needs no trial. */
  cancel(nowMs: number): void {
    this.samples = [];
    this.leaders = [];
    this.rateApart = undefined;
    this.saturatedSinceMs = undefined;
    if (this.trial === undefined) return;
    this.arrange(this.trial.from, nowMs);
    this.trial = undefined;
    this.cancelledMs = nowMs;
  }

  private isDue(perSecond: number, nowMs: number): boolean {
    const { verdict } = this;
    if (nowMs - this.cancelledMs < TRIAL_TIMEOUT_MS) return false;
    if (verdict === undefined) return true;
    const ratio = perSecond / verdict[this.arrangement];
    const isOtherLoad = ratio > OTHER_LOAD || ratio < 1 / OTHER_LOAD;
    return nowMs - verdict.atMs >= (isOtherLoad ? OTHER_LOAD_SHARE * verdict.validMs : verdict.validMs);
  }

  private judge(before: number, now: number, nowMs: number): void {
    const { leastGain, retrialMs } = this.tuning;
    const [together, apart] = this.arrangement === "apart" ? [before, now] : [now, before];
    const winner = apart >= leastGain * together ? "apart" : "together";
    const validMs =
      this.verdict?.winner === winner ? Math.min(2 * this.verdict.validMs, MAX_VALID_MS) : retrialMs;
    this.verdict = { together, apart, winner, atMs: nowMs, validMs };
    this.trial = undefined;
    this.arrange(winner, nowMs);
  }

  private arrange(arrangement: Arrangement, nowMs: number): void {
    if (arrangement === this.arrangement) return;
    this.arrangement = arrangement;
    this.arrangedMs = nowMs;
    this.samples = [];
    this.rateApart = undefined;
  }
}

function isRising(samples: readonly LoadSample[]): boolean {
  const half = Math.floor(samples.length / 2);
  return meanRate(samples.slice(half)) > MAX_RISE * meanRate(samples.slice(0, half));
}

function meanRate(samples: readonly LoadSample[]): number {
  return samples.reduce((sum, { perSecond }) => sum + perSecond, 0) / samples.length;
}
