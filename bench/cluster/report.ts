// The report as Markdown.
import { workloads } from "../load/index";
import { thousands } from "../report/index";
import type { Environment } from "../report/index";
import type { Spread } from "../statistics";
import { VALUE_BYTES, loads } from "./loads";
import { loadFigures, targets, verdictOf } from "./targets";
import type { Measured, Target } from "./targets";

export interface ReportFacts {
  readonly environment: Environment;
  readonly etcd: string | undefined;
  readonly redis: string | undefined;
  readonly keys: number;
  readonly seconds: number;
  /** Runs that were repeated because the leader had changed. */
  readonly repeatedRuns: number;
}

export function renderReport(measured: Measured, facts: ReportFacts): string {
  const { environment, etcd, redis, keys, seconds, repeatedRuns } = facts;
  const { startedAt, commit, modified, processor, cores, kernel, node, dataFileSystem, loadAverage } =
    environment;
  const peers = [
    redis === undefined
      ? "Redis 7.2 or later was not installed."
      : `Redis ${redis} had a primary and two replicas with \`appendfsync always\`. Its clients sent \`WAITAOF 1 1 0\` with each write or pipeline.`,
    etcd === undefined ? "etcd was not installed." : `etcd ${etcd} had three members.`,
  ];
  return `# Three nodes, ${startedAt.slice(0, 10)}

All systems ran on one machine together with the load generator. Only one of them
had load at a time. Every write was synced by a majority before its reply. Values had ${VALUE_BYTES} bytes, and there were ${thousands(keys)} keys.

${peers.join(" ")}

| what | measured | range | times | floor | aim | reached |
| --- | ---: | ---: | ---: | ---: | ---: | --- |
${targets.flatMap((target) => targetRow(target, target.figure(measured))).join("\n")}

Each load ran for ${seconds} s in each repetition. Ratios were formed within a repetition, and the table shows their medians. CPU per operation of a node
alone is compared with an earlier commit by \`npm run bench:gate -- --base COMMIT\`.

"CPU" is the time per request in µs: of the node that the clients used, and of the other two together. Latencies of mixed loads are those of their writes.

| load | requests per second | range | p50, ms | p99, ms | CPU | others' CPU |
| --- | ---: | ---: | ---: | ---: | ---: | ---: |
${loadRows(measured)}

${cores} × ${processor}, Linux ${kernel}, Node ${node}; data on ${dataFileSystem}; load average at the start ${loadAverage.toFixed(2)};
started ${startedAt}; commit ${commit}${modified ? " with uncommitted changes" : ""}. Runs repeated because the leader had changed: ${repeatedRuns}.

\`\`\`sh
${environment.command}
\`\`\`
`;
}

function targetRow(target: Target, figure: Spread | undefined): string | [] {
  const { title, unit, floor, aim, judged } = target;
  const text = (value: number): string =>
    unit === "×" ? `${value.toFixed(2)} ×` : `${value < 20 ? value.toFixed(1) : thousands(value)} ms`;
  if (figure === undefined) return [];
  const range = `${text(figure.lowest)} – ${text(figure.highest)}`;
  const verdict = { aim: "aim", floor: "floor", missed: "**no**" }[verdictOf(target, figure)];
  return `| ${title} | **${text(figure[judged ?? "median"])}** | ${range} | ${figure.count} | ${text(floor)} | ${text(aim)} | ${verdict} |`;
}

function loadRows({ results }: Measured): string {
  return loadFigures(results)
    .map(({ name, perSecond, p50, p99, cpu, othersCpu }) => {
      const { system, workload, clients, pipeline } = loads[name];
      const title = `${workloads[workload].title}${"isLarge" in loads[name] ? " of 4 KiB" : ""}, ${thousands(clients)} clients${pipeline === 1 ? "" : `, pipeline ${pipeline}`}: ${system}`;
      const range = `${thousands(perSecond.lowest)} – ${thousands(perSecond.highest)}`;
      return `| ${title} | ${thousands(perSecond.median)} | ${range} | ${p50.median.toFixed(2)} | ${p99.median.toFixed(2)} | ${cpu.median.toFixed(1)} | ${othersCpu.median.toFixed(1)} |`;
    })
    .join("\n");
}
