// The report as Markdown, and its chart.
import { barChart } from "../charts/index";
import { judgeTarget, targetTable, thousands } from "../report/index";
import type { Environment, FiguresOf } from "../report/index";
import { median } from "../statistics";
import { CLIENTS_PER_THREAD, LOAD_NAMES, SETUP_NAMES, loads, setups, targets } from "./plan";
import type { CaseName } from "./plan";
import type { CappedRun } from "./running-setup";
import { CORE_SHARE } from "./thread-caps";

/** One run for each repetition. */
export type Results = ReadonlyMap<CaseName, readonly CappedRun[]>;

const percent = (share: number): string => `${Math.round(share * 100)} %`;

function speeds(results: Results): FiguresOf<CaseName> {
  return (name) => (results.get(name) ?? []).map(({ perSecond }) => perSecond);
}

/** `chart` is the name of the chart's file. */
export function renderReport(
  results: Results,
  environment: Environment,
  { seconds, ioThreads }: { readonly seconds: number; readonly ioThreads: number },
  chart: string,
): string {
  const { startedAt, commit, modified, processor, cores, kernel, node, dataFileSystem, loadAverage } =
    environment;
  const measured = targets.filter(({ pair }) => pair.every((name) => results.has(name)));
  return `# Scaling, ${startedAt.slice(0, 10)}

Each JavaScript thread was capped at ${percent(CORE_SHARE)} of a core, so each node ran like a slow machine of its own. Other threads were not capped.
${ioThreads === 0 ? "The capped threads also served the sockets." : "Each node had I/O threads for its sockets."}
There were ${CLIENTS_PER_THREAD} clients for each node or core, without pipelines. Plain clients send any key to any node. The others send each key to its leader.
Each run took ${seconds} s. Ratios were formed within a repetition, and the tables show medians.

${targetTable(measured, speeds(results))}

![The ratios and their floors](${chart})

CPU time is for one request, on all nodes together. "Cap used" is that of the busiest JavaScript thread. If it is well below 100 %, something else was the limit,
such as the generator's one core or the whole machine.

| load | setup | requests per second | JavaScript threads, µs | all threads, µs | cap used | generator busy | machine busy |
| --- | --- | ---: | ---: | ---: | ---: | ---: | ---: |
${caseRows(results).join("\n")}

${cores} × ${processor}, Linux ${kernel}, Node ${node}; data on ${dataFileSystem}; load average at the start ${loadAverage.toFixed(2)};
started ${startedAt}; commit ${commit}${modified ? " with uncommitted changes" : ""}.

\`\`\`sh
${environment.command}
\`\`\`
`;
}

function caseRows(results: Results): string[] {
  return LOAD_NAMES.flatMap((load) =>
    SETUP_NAMES.flatMap((setup) => {
      const runs = results.get(`${load} ${setup}`);
      if (runs === undefined) return [];
      const of = (figure: keyof CappedRun): number => median(runs.map((run) => run[figure]));
      const costs = [of("javaScriptUs"), of("allThreadsUs")].map((us) => us.toFixed(1));
      const shares = [of("busiestThread") / CORE_SHARE, of("generator"), of("machine")].map(percent);
      return `| ${[loads[load].title, setups[setup].title, thousands(of("perSecond")), ...costs, ...shares].join(" | ")} |`;
    }),
  );
}

export function renderChart(results: Results): string {
  const groups = targets.flatMap((target) => {
    const verdict = judgeTarget(target, speeds(results));
    return verdict === undefined ? [] : { name: target.title, values: [verdict.ratio.median, target.floor] };
  });
  const title = "Throughput with capped JavaScript threads";
  return barChart({ title, axisTitle: "ratio", series: ["measured", "floor"], groups });
}
