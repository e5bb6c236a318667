// The report as Markdown.
import { thousands } from "../report/index";
import type { Environment } from "../report/index";
import { spread } from "../statistics";
import type { Spread } from "../statistics";
import { CLIENTS, LOAD_NAMES, VALUE_BYTES, loads } from "./loads";
import type { LoadName, ShardLoad } from "./loads";
import type { QueueFigures } from "./queue-load";
import type { LoadRun } from "./sharded-cluster";

/** The same on the cluster with one shard and on that with three. */
export interface Sides<T> {
  readonly one: T;
  readonly three: T;
}

export interface Repetition {
  readonly runs: ReadonlyMap<LoadName, Sides<LoadRun>>;
  readonly queue: Sides<QueueFigures> | undefined;
}

interface Facts {
  readonly environment: Environment;
  readonly keys: number;
  readonly seconds: number;
}

export function renderReport(results: readonly Repetition[], { environment, keys, seconds }: Facts): string {
  const { startedAt, commit, modified, processor, cores, kernel, node, dataFileSystem, loadAverage } =
    environment;
  const rows = [...LOAD_NAMES.flatMap((name) => loadRows(name, results)), ...queueRows(results)];
  return `# Three shards against one, ${startedAt.slice(0, 10)}

Two clusters of three nodes ran on one machine together with the load generator: one with three shards, one with a single shard. Only one of them had
load at a time. The clients were spread over all nodes and knew nothing of shards. Unless a row says otherwise, there were ${CLIENTS} of them.
There were ${thousands(keys)} keys with values of ${VALUE_BYTES} bytes.

| load | figure | one shard | three shards | ratio | range | limit | reached |
| --- | --- | ---: | ---: | ---: | ---: | ---: | --- |
${rows.join("\n")}

Each load ran for ${seconds} s in each of ${results.length} repetitions. Ratios were formed within a repetition, and the table shows medians. CPU is that of all
nodes together. BullMQ used a queue without a hash tag, one connection for adding and one worker with 50 jobs at a time.

${cores} × ${processor}, Linux ${kernel}, Node ${node}; data on ${dataFileSystem}; load average at the start ${loadAverage.toFixed(2)};
started ${startedAt}; commit ${commit}${modified ? " with uncommitted changes" : ""}.

\`\`\`sh
${environment.command}
\`\`\`
`;
}

function loadRows(name: LoadName, results: readonly Repetition[]): string[] {
  const load: ShardLoad = loads[name];
  const pairs = results.flatMap(({ runs }) => runs.get(name) ?? []);
  if (pairs.length === 0) return [];
  const speed = (run: LoadRun): number => (run.operations / run.elapsedUs) * 1e6;
  const cpu = (run: LoadRun): number => run.cpuUs / run.operations;
  const limits = { speed: undefined, cpu: undefined, [load.figure]: load.limit };
  return [
    row(load.title, "requests per second", pairs, speed, limits.speed, "least"),
    row(load.title, "CPU per request, µs", pairs, cpu, limits.cpu, "most"),
  ];
}

function queueRows(results: readonly Repetition[]): string[] {
  const pairs = results.flatMap(({ queue }) => queue ?? []);
  if (pairs.length === 0) return [];
  return [
    row("BullMQ", "`addBulk` of 100 jobs, ms", pairs, ({ addMs }) => addMs, undefined, "most"),
    row(
      "BullMQ",
      "jobs processed per second",
      pairs,
      ({ jobsPerSecond }) => jobsPerSecond,
      undefined,
      "least",
    ),
  ];
}

function row<T>(
  title: string,
  figure: string,
  pairs: readonly Sides<T>[],
  value: (run: T) => number,
  limit: number | undefined,
  kind: "least" | "most",
): string {
  const median = (side: keyof Sides<T>): string =>
    text(spread(pairs.map((pair) => value(pair[side]))).median);
  const ratio: Spread = spread(pairs.map(({ one, three }) => value(three) / value(one)));
  const isReached = limit !== undefined && (kind === "least" ? ratio.median >= limit : ratio.median <= limit);
  const judged =
    limit === undefined
      ? "– | –"
      : `${kind === "least" ? "≥" : "≤"} ${limit} | ${isReached ? "yes" : "**no**"}`;
  const range = `${ratio.lowest.toFixed(2)} – ${ratio.highest.toFixed(2)}`;
  return `| ${title} | ${figure} | ${median("one")} | ${median("three")} | **${ratio.median.toFixed(2)} ×** | ${range} | ${judged} |`;
}

function text(value: number): string {
  return value < 1000 ? value.toFixed(1) : thousands(value);
}
