// Repeats loads in alternating order, and judges the ratios of their figures.
import { say } from "../command-line";
import { judgeTarget, targetTable } from "../report/index";
import type { Environment, FiguresOf, Target } from "../report/index";
import { median } from "../statistics";
import type { LoadRun } from "./http-load";

/** CI runs on busy machines, so it only finds gross mistakes. */
export const CI_SHARE_OF_FLOOR = 0.5;

/** V8's compilers are busy for the first five seconds of a load on Basalt: these, and the first lead-in. */
export const WARM_UP_SECONDS = 4;

/** Each load of a report begins this long before it is measured, so that it inherits nothing from the one before. */
export const LEAD_IN_SECONDS = 2;

/** The runs of each load, in the order of the repetitions. */
export type Results<Name> = ReadonlyMap<Name, readonly LoadRun[]>;

export async function measure<Name>(
  names: readonly Name[],
  repetitions: number,
  run: (name: Name) => Promise<LoadRun>,
): Promise<Results<Name>> {
  const results = new Map(names.map((name): [Name, LoadRun[]] => [name, []]));
  for (let repetition = 1; repetition <= repetitions; repetition++) {
    for (const name of repetition % 2 === 0 ? names.toReversed() : names)
      results.get(name)?.push(await run(name));
    say(`repetition ${repetition} of ${repetitions} done`);
  }
  return results;
}

function figuresIn<Name extends string>(results: Results<Name>): FiguresOf<Name> {
  return (name, compares) => (results.get(name) ?? []).map((run) => run[compares]);
}

export function holdsInCi<Name extends string>(
  targets: readonly Target<Name>[],
  results: Results<Name>,
): boolean {
  const lenient = targets
    .filter(({ compares, pair }) => compares === "speed" && pair.every((name) => results.has(name)))
    .map((target) => ({ ...target, floor: target.floor * CI_SHARE_OF_FLOOR }));
  say(targetTable(lenient, figuresIn(results)));
  return lenient.every((target) => judgeTarget(target, figuresIn(results))?.reached !== undefined);
}

export function whole(value: number): string {
  return Math.round(value).toLocaleString("en-US");
}

/** The part of a report that follows its introduction. */
export function resultsText<Name extends string>(
  { targets, loads }: { targets: readonly Target<Name>[]; loads: Record<Name, { readonly title: string }> },
  results: Results<Name>,
  environment: Environment,
  seconds: number,
): string {
  const { startedAt, commit, modified, processor, cores, kernel, node, dataFileSystem, loadAverage } =
    environment;
  const rows = [...results].map(([name, runs]) => {
    const figures = (["speed", "p99Ms", "cost"] as const).map((figure) =>
      whole(median(runs.map((run) => run[figure]))),
    );
    return `| ${loads[name].title} | ${figures.join(" | ")} |`;
  });
  return `${targetTable(targets, figuresIn(results))}

Each load ran for ${LEAD_IN_SECONDS} s in each repetition, and was then measured for ${seconds} s. Ratios were formed within a repetition, and the tables show medians.

| load | requests per second | p99, ms | CPU of the server, µs per request |
| --- | ---: | ---: | ---: |
${rows.join("\n")}

${cores} × ${processor}, Linux ${kernel}, Node ${node}; data on ${dataFileSystem}; load average at the start ${loadAverage.toFixed(2)};
started ${startedAt}; commit ${commit}${modified ? " with uncommitted changes" : ""}.

\`\`\`sh
${environment.command}
\`\`\`
`;
}
