// The report as Markdown, and its chart.
import { barChart } from "../charts/index";
import { thousands } from "../report/index";
import type { Environment } from "../report/index";
import { median, spread } from "../statistics";
import { CLIENTS, VALUE_BYTES, comparisons } from "./comparisons";
import type { Comparison, ComparisonName, Sides } from "./comparisons";
import type { LoadRun } from "./sharded-cluster";
import type { WorkCounts } from "./work-counts";

/** One pair of runs for each repetition. */
export type Results = ReadonlyMap<ComparisonName, readonly Sides<LoadRun>[]>;

interface Facts {
  readonly environment: Environment;
  readonly keys: number;
  readonly seconds: number;
  readonly repetitions: number;
  /** The name of the chart's file. */
  readonly chart: string;
}

interface Figure {
  readonly title: string;
  readonly of: (run: Pick<LoadRun, "operations" | "elapsedUs" | "cpuUs">) => number;
}

export const figures = {
  throughput: {
    title: "requests per second",
    of: ({ operations, elapsedUs }) => (operations / elapsedUs) * 1e6,
  },
  cpu: {
    title: "CPU per request, µs",
    of: ({ operations, cpuUs }) => cpuUs.reduce((sum, used) => sum + used) / operations,
  },
} as const satisfies Record<string, Figure>;

const WORK_TITLES: Readonly<Record<keyof WorkCounts, string>> = {
  syncs: "syncs",
  raftMessages: "Raft messages",
  forwardingMessages: "forwarding messages",
  entries: "log entries",
  loggedBytes: "bytes logged",
};
const WORK_NAMES = Object.keys(WORK_TITLES) as readonly (keyof WorkCounts)[];

export function renderReport(
  results: Results,
  { environment, keys, seconds, repetitions, chart }: Facts,
): string {
  const { startedAt, commit, modified, processor, cores, kernel, node, dataFileSystem, loadAverage } =
    environment;
  const rows = [...results].flatMap(([name, pairs]) => rowsOf(comparisons[name], pairs));
  return `# Shards, ${startedAt.slice(0, 10)}

All clusters ran on one machine together with the load generator, and only one of them had load at a time. Unless a row says otherwise, it compares three
shards with one (the base) on three nodes, and ${CLIENTS} clients that know nothing of shards use node 2, or the leader of the one shard.
There were ${thousands(keys)} keys with values of ${VALUE_BYTES} bytes. Every shard had three copies.

| load | figure | base | measured | ratio | range | floor | aim | reached |
| --- | --- | ---: | ---: | ---: | ---: | ---: | ---: | --- |
${rows.join("\n")}

The work for each request, on all nodes together, base → measured:

| load | nodes that lead | ${Object.values(WORK_TITLES).join(" | ")} |
| --- | ---: |${" ---: |".repeat(WORK_NAMES.length)}
${[...results].map(([name, pairs]) => workRow(comparisons[name], pairs)).join("\n")}

![The ratios and their floors](${chart})

Each load ran for ${seconds} s in each of ${repetitions} repetitions. Ratios were formed within a repetition, and the table shows medians. CPU is that of all
nodes together. No key has a hash tag. For BullMQ, a request is a job of 200 bytes: 50 producers add all jobs, and then one worker completes 50 at a time.

${cores} × ${processor}, Linux ${kernel}, Node ${node}; data on ${dataFileSystem}; load average at the start ${loadAverage.toFixed(2)};
started ${startedAt}; commit ${commit}${modified ? " with uncommitted changes" : ""}.

\`\`\`sh
${environment.command}
\`\`\`
`;
}

export function renderChart(results: Results): string {
  const groups = [...results].map(([name, pairs]) => {
    const { title, limits }: Comparison = comparisons[name];
    const { of } = figures.throughput;
    const ratio = median(pairs.map(({ base, measured }) => of(measured) / of(base)));
    return { name: title, values: [ratio, limits?.floor] };
  });
  const series = ["measured", "floor"];
  return barChart({ title: "Three shards against one, on two cores", axisTitle: "ratio", series, groups });
}

function rowsOf({ title, limits }: Comparison, pairs: readonly Sides<LoadRun>[]): string[] {
  return [row(title, figures.throughput, pairs, limits), row("", figures.cpu, pairs)];
}

function workRow({ title }: Comparison, pairs: readonly Sides<LoadRun>[]): string {
  const both = (of: (run: LoadRun) => number, digits: number): string =>
    (["base", "measured"] as const)
      .map((side) => median(pairs.map((pair) => of(pair[side]))).toFixed(digits))
      .join(" → ");
  const counts = WORK_NAMES.map((name) => both(({ work, operations }) => work[name] / operations, 3));
  return `| ${[title, both(({ leaders }) => leaders, 0), ...counts].join(" | ")} |`;
}

function row(
  title: string,
  figure: Figure,
  pairs: readonly Sides<LoadRun>[],
  limits?: Comparison["limits"],
): string {
  const level = (side: keyof Sides<LoadRun>): string => {
    const value = median(pairs.map((pair) => figure.of(pair[side])));
    return value < 1000 ? value.toFixed(1) : thousands(value);
  };
  const ratio = spread(pairs.map(({ base, measured }) => figure.of(measured) / figure.of(base)));
  const range = `${ratio.lowest.toFixed(2)} – ${ratio.highest.toFixed(2)}`;
  const cells = [
    title,
    figure.title,
    level("base"),
    level("measured"),
    `**${ratio.median.toFixed(2)} ×**`,
    range,
  ];
  return `| ${[...cells, ...verdict(ratio.median, limits)].join(" | ")} |`;
}

function verdict(ratio: number, limits: Comparison["limits"]): string[] {
  if (limits === undefined) return ["–", "–", "–"];
  const { floor, aim } = limits;
  const reached = ratio >= (aim ?? Infinity) ? "aim" : ratio >= floor ? "floor" : "**no**";
  return [`${floor} ×`, aim === undefined ? "–" : `${aim} ×`, reached];
}
