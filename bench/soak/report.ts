// Writes the report of a soak: the verdicts first, then the figures, then the charts.
import { lineChart } from "../charts/index";
import { table } from "../harness/index";
import type { Report } from "../harness/index";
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

interface FigureTrend {
  readonly figure: SoakFigure;
  readonly trend: Trend;
}

function trendsOf(samples: readonly SoakSample[]): FigureTrend[] {
  return figuresOf(samples[0]!).flatMap((figure) => {
    const { tolerance } = figure;
    if (tolerance === undefined) return [];
    const points = samples.map((sample) => ({ seconds: sample.seconds, value: figure.value(sample) }));
    return [{ figure, trend: trendOf(points, tolerance) }];
  });
}

/** Everything that a soak has observed. */
export interface SoakRun {
  readonly spec: SoakLoadSpec;
  readonly samples: readonly SoakSample[];
  readonly moves: number;
  /** The message of each failed request or move. */
  readonly failures: readonly string[];
}

function conclusion(trends: readonly FigureTrend[]): string {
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

/** Returns whether nothing has grown or failed. */
export function reportSoak(report: Report, { spec, samples, moves, failures }: SoakRun): boolean {
  const [trends, last] = [trendsOf(samples), samples.at(-1)!];
  const corePercent = total(({ cpuUs }) => cpuUs)(last) / last.seconds / 1e4;
  report.add(`**${conclusion(trends)}**`);
  report.add(`Three nodes with two shards served all protocols for ${(last.seconds / 60).toFixed(0)} minutes, and keys moved between the shards ${moves} times.
${spec.clients} Redis clients sent at most ${spec.rate} commands per second, in pipelines of ${spec.pipeline}. Each other protocol got at most ${spec.apiRate} requests per second.
All clients kept dropping their connections and opening new ones. The figures are sums over the nodes, which used ${corePercent.toFixed(0)} % of a core.`);
  const counts = PROTOCOLS.map((protocol) => {
    const sum = (name: "requests" | "connections"): number =>
      samples.reduce((before, { load }) => before + load[protocol][name], 0);
    return [PROTOCOL_TITLES[protocol], sum("requests"), sum("connections")];
  });
  report.add(table(["protocol", "requests", "connections"], counts));
  report.add(failureText(failures));
  const rise = `rise over the last ${((trends[0]?.trend.judgedSeconds ?? 0) / 60).toFixed(1)} minutes`;
  const rows = trends.map(
    ({ figure: { name, chart, tolerance }, trend: { level, growth, lowest, highest, verdict } }) => {
      const title = CHARTS[chart].axis === "" ? name : `${name}, ${CHARTS[chart].axis}`;
      return [title, level, growth, lowest, highest, tolerance?.(level), verdict];
    },
  );
  report.add(table(["figure", "level", rise, "95 %: from", "to", "tolerated", "verdict"], rows));
  report.add(`The first 30 % of the run are warm-up and not judged. The rise is that of a straight line through the medians of ten
blocks of samples. A figure is flat if even the upper end of the interval is tolerated.`);
  for (const [name, { title, axis }] of Object.entries(CHARTS)) {
    const series = figuresOf(last)
      .filter(({ chart }) => chart === name)
      .map((figure) => ({
        name: figure.name,
        points: samples.map((sample) => [sample.seconds / 60, figure.value(sample)] as const),
      }));
    report.chart(name, lineChart({ title, x: { title: "minutes" }, y: { title: axis }, series }));
  }
  return failures.length === 0 && trends.every(({ trend }) => trend.verdict !== "grows");
}
