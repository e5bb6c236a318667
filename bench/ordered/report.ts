// The report of `npm run bench:ordered`, as Markdown.
import { targetTable } from "../report/index";
import type { Environment } from "../report/index";
import { median } from "../statistics";
import { CLIENTS, CONNECTIONS, VALUE_BYTES, loads, targets } from "./loads";
import type { LoadName } from "./loads";
import type { LoadRun } from "./session";

/** The runs of each load, in the order of the repetitions. */
export type Results = ReadonlyMap<LoadName, readonly LoadRun[]>;

export interface Facts {
  readonly environment: Environment;
  /** Its version. */
  readonly etcd: string | undefined;
  readonly keys: number;
  readonly seconds: number;
}

const FIGURES = {
  speed: ({ operations, elapsedUs }: LoadRun): number => (operations / elapsedUs) * 1e6,
  cost: ({ cpuUs, operations }: LoadRun): number => cpuUs / operations,
} as const;

const whole = (value: number): string => Math.round(value).toLocaleString("en-US");

export function renderReport(results: Results, { environment, etcd, keys, seconds }: Facts): string {
  const { startedAt, commit, modified, processor, cores, kernel, node, dataFileSystem, loadAverage } =
    environment;
  return `# Ordered keys over gRPC, ${startedAt.slice(0, 10)}

Three nodes of Basalt${etcd === undefined ? "" : ` and three members of etcd ${etcd}`} ran on one machine together with the load generator. Only one of them had load at a time.
The same generator drove both: ${CLIENTS} clients on ${CONNECTIONS} connections, to the leader unless a row says otherwise. There were ${whole(keys)} keys with values of ${VALUE_BYTES} bytes.

${targetTable(targets, (name, compares) => (results.get(name) ?? []).map(FIGURES[compares]))}

Each load ran for ${seconds} s in each repetition. Ratios were formed within a repetition, and the tables show medians.

| load | requests per second | p99, ms | CPU of all three, µs per request |
| --- | ---: | ---: | ---: |
${[...results].map(([name, runs]) => loadRow(name, runs)).join("\n")}

${cores} × ${processor}, Linux ${kernel}, Node ${node}; data on ${dataFileSystem}; load average at the start ${loadAverage.toFixed(2)};
started ${startedAt}; commit ${commit}${modified ? " with uncommitted changes" : ""}.

\`\`\`sh
${environment.command}
\`\`\`
`;
}

function loadRow(name: LoadName, runs: readonly LoadRun[]): string {
  const p99Ms = median(runs.map(({ latency }) => latency.percentilesUs[99]! / 1000));
  const [speed, cost] = [median(runs.map(FIGURES.speed)), median(runs.map(FIGURES.cost))];
  return `| ${loads[name].title} | ${whole(speed)} | ${p99Ms.toFixed(1)} | ${whole(cost)} |`;
}
