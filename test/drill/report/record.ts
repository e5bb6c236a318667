// Everything that the terminal and the page show of a drill.
import type { Observer } from "../../support/cluster/load/command-outcomes";
import type { Strike } from "../faults/schedule";

export interface StrikeRecord {
  readonly strike: Strike;
  /** Seconds since the start. The last two are undefined if the drill has ended before. */
  readonly began: number;
  ended?: number;
  healthy?: number;
  /** The longest wait of a witness on a node that had to serve, and its errors. */
  longestWaitMs?: number;
  readonly notes: string[];
}

export interface Verdict {
  readonly word: keyof typeof EXIT_CODES;
  readonly sentence: string;
  readonly findings: readonly string[];
}

export const EXIT_CODES = { PASSED: 0, FAILED: 1, ABORTED: 2, INTERRUPTED: 130 } as const;

/** The requests that have ended in one interval. Latencies are those of the answered ones, in milliseconds. */
export interface Sample {
  readonly answered: number;
  readonly notRun: number;
  readonly unknown: number;
  readonly median: number | null;
  readonly p99: number | null;
  readonly slowest: number | null;
}

const MAX_SAMPLES = 900;

export class DrillRecord {
  readonly strikes: StrikeRecord[] = [];
  readonly totals = { answered: 0, notRun: 0, unknown: 0 };
  readonly errors = new Map<string, number>();
  /** The checks, each with its number of cases. */
  readonly checks = new Map<string, number>();
  readonly samples: Sample[] = [];
  readonly sampleSeconds: number;
  private startMs = performance.now();
  private open = { latencies: [] as number[], notRun: 0, unknown: 0 };

  constructor(minutes: number) {
    this.sampleSeconds = Math.max(1, Math.ceil((minutes * 60) / MAX_SAMPLES));
  }

  get seconds(): number {
    return (performance.now() - this.startMs) / 1000;
  }

  /** Call this before the first request. */
  begin(): void {
    this.startMs = performance.now();
  }

  readonly observer: Observer = (kind, ms, error) => {
    this.closeSamples();
    this.totals[kind]++;
    if (kind === "answered") this.open.latencies.push(ms);
    else this.open[kind]++;
    if (error !== undefined) this.errors.set(error, (this.errors.get(error) ?? 0) + 1);
  };

  checked(what: string, cases: number): void {
    this.checks.set(what, (this.checks.get(what) ?? 0) + cases);
  }

  /** Ends all intervals that have passed, also those without a request. */
  closeSamples(): void {
    while ((this.samples.length + 1) * this.sampleSeconds <= this.seconds) {
      const { latencies, notRun, unknown } = this.open;
      const sorted = Float64Array.from(latencies).sort();
      const at = (share: number): number | null =>
        sorted.length === 0 ? null : Number(sorted[Math.ceil(share * sorted.length) - 1]!.toFixed(2));
      this.samples.push({
        answered: sorted.length,
        notRun,
        unknown,
        median: at(0.5),
        p99: at(0.99),
        slowest: at(1),
      });
      this.open = { latencies: [], notRun: 0, unknown: 0 };
    }
  }
}
