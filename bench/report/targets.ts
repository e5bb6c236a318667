// The table of a report that judges ratios of two loads by a floor and an aim.
import { ratioOfPairs } from "../statistics";

export interface Target<Load extends string> {
  readonly title: string;
  /** `speed` divides the requests per second, and `cost` the CPU time per request. */
  readonly compares: "speed" | "cost";
  readonly pair: readonly [Load, Load];
  readonly floor: number;
  readonly aim: number;
}

/** The figures of a load, in the order of the repetitions. */
export type FiguresOf<Load extends string> = (load: Load, compares: "speed" | "cost") => readonly number[];

const times = (value: number): string => `${value.toFixed(2)} ×`;

/** undefined if a load of the pair has not run. */
export function judgeTarget<Load extends string>(
  { compares, pair, floor, aim }: Target<Load>,
  figuresOf: FiguresOf<Load>,
) {
  const figures = (load: Load) => new Map(figuresOf(load, compares).entries());
  const ratio = ratioOfPairs(figures(pair[0]), figures(pair[1]));
  if (ratio === undefined) return undefined;
  const reaches = (limit: number): boolean =>
    compares === "speed" ? ratio.median >= limit : ratio.median <= limit;
  return { ratio, reached: reaches(aim) ? "aim" : reaches(floor) ? "floor" : undefined } as const;
}

export function targetTable<Load extends string>(
  targets: readonly Target<Load>[],
  figuresOf: FiguresOf<Load>,
): string {
  const rows = targets.map((target) => {
    const limits = `${times(target.floor)} | ${times(target.aim)}`;
    const verdict = judgeTarget(target, figuresOf);
    if (verdict === undefined) return `| ${target.title} | – | – | 0 | ${limits} | not measured |`;
    const { ratio, reached = "**no**" } = verdict;
    const range = `${times(ratio.lowest)} – ${times(ratio.highest)}`;
    return `| ${target.title} | **${times(ratio.median)}** | ${range} | ${ratio.count} | ${limits} | ${reached} |`;
  });
  return `| what | measured | range | times | floor | aim | reached |
| --- | ---: | ---: | ---: | ---: | ---: | --- |
${rows.join("\n")}`;
}
