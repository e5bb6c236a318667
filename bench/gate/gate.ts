// Runs the gate: a first look at everything, a second look at the figures that missed their limits, and the verdicts.
import type { Rig } from "../harness/index";
import { GateSession } from "./session";
import type { Pair, Sample, Sides } from "./session";
import type { GateForm } from "./budgets";
import { isMissed, isRatio, ratios, secondLookPairs } from "./decision";
import type { FigureName, Limit, Verdict } from "./decision";
import { PathSession } from "./path-session";
import { paths } from "./paths";

/** Number of measurements of memory, start and restart in a look. */
const SINGLE_FIRST = 1;
const SINGLE_SECOND = 3;

/** A verdict and its subject. */
export interface GateVerdict extends Verdict {
  /** The name of a load or a path, `memory` or `start`. */
  readonly subject: string;
}

/** A load or a path. */
interface Limited {
  readonly name: string;
  readonly limits: readonly Limit[];
}

export class Gate {
  private readonly session: GateSession;

  constructor(
    private readonly form: GateForm,
    private readonly sides: Sides,
    private readonly rig: Rig,
    private readonly progress: (text: string) => void,
  ) {
    this.session = new GateSession(form, sides, rig, progress);
  }

  /** Measures everything and returns the verdicts. Without a reference, limits of ratios are skipped. */
  async run(): Promise<GateVerdict[]> {
    return [
      ...(await this.loads()),
      ...(await this.latencies()),
      ...(await this.memory()),
      ...(await this.starts()),
    ];
  }

  private loads(): Promise<GateVerdict[]> {
    const hasReference = this.sides.reference !== undefined;
    const loads = this.form.loads.map((load) => ({
      ...load,
      limits: load.limits.filter(({ figure }) => hasReference || !isRatio(figure)),
    }));
    return this.inPairs(loads, (some, count) => this.session.pairs(some, count));
  }

  private async latencies(): Promise<GateVerdict[]> {
    const { form, sides, rig, progress } = this;
    const { latency } = form;
    if (latency === undefined) return [];
    const hasRedis = sides.reference?.name === "redis";
    const measurable = latency.paths.filter(
      ({ name }) => hasRedis || paths[name].base.system !== "redis-server",
    );
    return this.inPairs(measurable, (some, count) => {
      const names = some.map(({ name }) => name);
      return new PathSession(latency, sides, rig, progress).pairs(names, count);
    });
  }

  /** Looks at all loads, and again at those that have missed a limit. */
  private async inPairs<Load extends Limited>(
    loads: readonly Load[],
    measure: (loads: readonly Load[], count: number) => Promise<Pair[]>,
  ): Promise<GateVerdict[]> {
    if (loads.length === 0) return [];
    const { form } = this;
    const first = await measure(loads, form.pairs);
    const missed = loads.flatMap((load) =>
      load.limits
        .map((limit) => ({ load, limit, values: valuesOf(first, load, limit.figure) }))
        .filter(({ limit, values }) => isMissed(limit, values)),
    );
    let second: Pair[] = [];
    if (missed.length > 0) {
      const suspects = loads.filter((load) => missed.some((one) => one.load === load));
      const pairs = missed.map(({ values }) => secondLookPairs(values, form.secondPairs, form.mostPairs));
      const count = Math.max(...pairs);
      this.progress(
        `second look at ${suspects.map(({ name }) => name).join(", ")}, with fresh servers and ${count} pairs`,
      );
      second = await measure(suspects, count);
    }
    return loads.flatMap((load) =>
      load.limits.map((limit) => {
        const values = valuesOf(first, load, limit.figure);
        const again = isMissed(limit, values) ? valuesOf(second, load, limit.figure) : undefined;
        return { subject: load.name, limit, first: values, second: again };
      }),
    );
  }

  private async memory(): Promise<GateVerdict[]> {
    const budget = this.form.memory;
    if (budget === undefined) return [];
    return [
      await twice("memory", budget.limit, (count) => repeated(count, () => this.session.memory(budget))),
    ];
  }

  private async starts(): Promise<GateVerdict[]> {
    const budget = this.form.start;
    if (budget === undefined) return [];
    const measure = (count: number) => repeated(count, () => this.session.starts(budget));
    const first = await measure(SINGLE_FIRST);
    const limits = [budget.start, budget.restart];
    const values = (figures: typeof first, { figure }: Limit) =>
      figures.map(({ startMs, restartMs }) => (figure === "startMs" ? startMs : restartMs));
    const again = limits.some((limit) => isMissed(limit, values(first, limit)))
      ? await measure(SINGLE_SECOND)
      : [];
    return limits.map((limit) => {
      const one = values(first, limit);
      return {
        subject: "start",
        limit,
        first: one,
        second: isMissed(limit, one) ? values(again, limit) : undefined,
      };
    });
  }
}

async function repeated<Value>(count: number, measure: () => Promise<Value>): Promise<Value[]> {
  const values: Value[] = [];
  for (let time = 0; time < count; time++) values.push(await measure());
  return values;
}

async function twice(
  subject: string,
  limit: Limit,
  measure: (count: number) => Promise<number[]>,
): Promise<GateVerdict> {
  const first = await measure(SINGLE_FIRST);
  return { subject, limit, first, second: isMissed(limit, first) ? await measure(SINGLE_SECOND) : undefined };
}

const sampleFigures: Partial<Record<FigureName, keyof Sample>> = {
  throughputRatio: "operationsPerSecond",
  cpuRatio: "cpuUs",
  cpuUs: "cpuUs",
  p50Ratio: "p50Ms",
  p99Ratio: "p99Ms",
  p99Ms: "p99Ms",
};

/** The values of a figure over all pairs of a load. */
export function valuesOf(pairs: readonly Pair[], load: Limited, figure: FigureName): number[] {
  const field = sampleFigures[figure];
  if (field === undefined) return [];
  const of = (sample: Sample): number => sample[field] ?? NaN;
  const own = pairs.filter((pair) => pair.load === load.name);
  if (!isRatio(figure)) return own.map(({ subject }) => of(subject));
  return ratios(
    own.map(({ subject, reference }) => ({
      subject: of(subject),
      reference: reference === undefined ? undefined : of(reference),
    })),
  );
}
