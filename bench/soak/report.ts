// Writes the report of a soak: the verdicts first, then the figures, then the charts.
import { lineChart } from "../charts/index";
import type { Environment } from "../report/index";
import { PROTOCOLS, PROTOCOL_TITLES } from "../servers/index";
import { figuresOf, total } from "./figures";
import type { ChartName, SoakFigure, SoakSample } from "./figures";
import type { SoakLoadSpec } from "./load-messages";
import { trendOf } from "./trend";
import type { Trend } from "./trend";

const CHARTS: Readonly<Record<ChartName, { readonly title: string; readonly axis: string }>> = {
  resident: { title: "Resident memory", axis: "MiB" },
  memory: { title: "Memory in use", axis: "MiB" },
  rocksdb: { title: "RocksDB on disk", axis: "MiB" },
  descriptors: { title: "Descriptors and clients", axis: "" },
  latency: { title: "Latency of a round trip", axis: "ms" },
  load: { title: "Requests per second, keys", axis: "" },
};

const LISTED_FAILURES = 10;

export interface FigureTrend {
  readonly figure: SoakFigure;
  readonly trend: Trend;
}

export function trendsOf(samples: readonly SoakSample[]): FigureTrend[] {
  return figuresOf(samples[0]!).flatMap((figure) => {
    const { tolerance } = figure;
    if (tolerance === undefined) return [];
    const points = samples.map((sample) => ({ seconds: sample.seconds, value: figure.value(sample) }));
    return [{ figure, trend: trendOf(points, tolerance) }];
  });
}

/** The charts as SVG, by file name. */
export function soakCharts(stem: string, samples: readonly SoakSample[]): ReadonlyMap<string, string> {
  const charts = new Map<string, string>();
  for (const [name, { title, axis }] of Object.entries(CHARTS)) {
    const series = figuresOf(samples[0]!)
      .filter(({ chart }) => chart === name)
      .map((figure) => ({
        name: figure.name,
        points: samples.map((sample) => [sample.seconds / 60, figure.value(sample)] as const),
      }));
    charts.set(
      `${stem}-${name}.svg`,
      lineChart({ title, x: { title: "minutes" }, y: { title: axis }, series }),
    );
  }
  return charts;
}

/** Everything that a soak has observed. */
export interface SoakRun {
  readonly spec: SoakLoadSpec;
  readonly samples: readonly SoakSample[];
  readonly moves: number;
  /** The message of each failed request or move. */
  readonly failures: readonly string[];
}

export function conclusion(trends: readonly FigureTrend[]): string {
  const names = (verdict: Trend["verdict"]) =>
    trends.filter(({ trend }) => trend.verdict === verdict).map(({ figure }) => figure.name);
  const grows = names("grows");
  const open = names("not decided");
  if (grows.length > 0) return `Not flat. These figures grow: ${grows.join("; ")}.`;
  if (open.length > 0)
    return `No growth is proven, but the run was too short or too noisy to judge: ${open.join("; ")}.`;
  return "Flat: none of the judged figures grows.";
}

function failureText(failures: readonly string[]): string {
  if (failures.length === 0) return "No request and no move has failed.";
  const kinds = [...new Set(failures)].slice(0, LISTED_FAILURES).map((message) => `- ${message}`);
  return `**${failures.length} requests or moves have failed**, with messages such as these:\n\n${kinds.join("\n")}`;
}

export function soakReport(
  environment: Environment,
  { spec, samples, moves, failures }: SoakRun,
  trends: readonly FigureTrend[],
  charts: Iterable<string>,
): string {
  const { startedAt, commit, modified, processor, cores, kernel, node, dataFileSystem, loadAverage } =
    environment;
  const minutes = (samples.at(-1)!.seconds / 60).toFixed(0);
  const corePercent = total(({ cpuUs }) => cpuUs)(samples.at(-1)!) / samples.at(-1)!.seconds / 1e4;
  const counts = PROTOCOLS.map((protocol) => {
    const sum = (name: "requests" | "connections"): number =>
      samples.reduce((before, { load }) => before + load[protocol][name], 0);
    return `| ${PROTOCOL_TITLES[protocol]} | ${sum("requests")} | ${sum("connections")} |`;
  });
  const judged = ((trends[0]?.trend.judgedSeconds ?? 0) / 60).toFixed(1);
  const figure = (value: number) => (Math.abs(value) >= 100 ? value.toFixed(0) : value.toFixed(2));
  const rows = trends.map(
    ({ figure: { name, chart, tolerance }, trend }) =>
      `| ${name}${CHARTS[chart].axis === "" ? "" : `, ${CHARTS[chart].axis}`} | ${figure(trend.level)} | ${figure(trend.growth)} (${figure(trend.lowest)} to ${figure(trend.highest)}) | ${figure(tolerance?.(trend.level) ?? NaN)} | ${trend.verdict} |`,
  );
  return `# Soak of ${minutes} minutes, ${startedAt.slice(0, 10)}

**${conclusion(trends)}**

Three nodes with two shards served all protocols, and keys moved between the shards ${moves} times. The nodes used ${corePercent.toFixed(0)} % of a core together.
${spec.clients} Redis clients sent at most ${spec.rate} commands per second, in pipelines of ${spec.pipeline}. Each other protocol got at most ${spec.apiRate} requests per second.
All clients kept dropping their connections and opening new ones. The figures are sums over the nodes.

| protocol | requests | connections |
| --- | ---: | ---: |
${counts.join("\n")}

${failureText(failures)}

| figure | level | rise over the last ${judged} minutes (95 %) | tolerated | verdict |
| --- | ---: | ---: | ---: | --- |
${rows.join("\n")}

The first 30 % of the run are warm-up and not judged. The rise is that of a straight line through the medians of ten
blocks of samples. A figure is flat if even the upper end of the interval is tolerated.

${[...charts].map((file) => `![${file.slice(file.lastIndexOf("-") + 1, -4)}](${file})`).join("\n\n")}

${cores} × ${processor}, Linux ${kernel}, Node ${node}; data on ${dataFileSystem}; load average at the start ${loadAverage.toFixed(2)};
started ${startedAt}; commit ${commit}${modified ? " with uncommitted changes" : ""}.

\`\`\`sh
${environment.command}
\`\`\`
`;
}
