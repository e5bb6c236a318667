// The report of `npm run bench:apps` as Markdown.
import { targetTable, thousands } from "../report/index";
import type { Environment, Target } from "../report/index";
import { median, ratioOfPairs } from "../statistics";
import { PIPELINE, SERVERS, loads } from "./loads";
import type { Run, ServerName } from "./loads";

export type RowName = `${string} ${ServerName}`;
/** For each load and server, one run for each repetition. */
export type Results = ReadonlyMap<RowName, readonly Run[]>;

interface Facts {
  readonly environment: Environment;
  readonly redisVersion: string | undefined;
  readonly seconds: number;
  readonly jobs: number;
}

type Figure = "speed" | "cost";

const FIGURES: Readonly<Record<Figure, { readonly title: string; readonly of: (run: Run) => number }>> = {
  speed: { title: "throughput", of: ({ operations, elapsedUs }) => (operations / elapsedUs) * 1e6 },
  cost: { title: "CPU time", of: ({ operations, cpuUs }) => cpuUs / operations },
};

export function renderReport(results: Results, { environment, redisVersion, seconds, jobs }: Facts): string {
  const { startedAt, commit, modified, processor, cores, kernel, node, dataFileSystem, loadAverage } =
    environment;
  const figuresOf = (row: RowName, figure: Figure): number[] =>
    (results.get(row) ?? []).map(FIGURES[figure].of);
  const ratio = (load: string, server: ServerName, figure: Figure): string => {
    const pairs = (of: ServerName) => new Map(figuresOf(`${load} ${of}`, figure).entries());
    const found = server === "redis" ? undefined : ratioOfPairs(pairs(server), pairs("redis"));
    return found === undefined ? "–" : `${found.median.toFixed(2)} ×`;
  };
  const rows: string[] = [];
  const targets: Target<RowName>[] = [];
  for (const [name, load] of Object.entries(loads)) {
    for (const server of load.servers.filter((each) => results.has(`${name} ${each}`))) {
      const [speed, cost] = (["speed", "cost"] as const).map((figure) =>
        median(figuresOf(`${name} ${server}`, figure)),
      );
      const speeds = `${thousands(speed!)} | ${ratio(name, server, "speed")}`;
      const costs = `${cost!.toFixed(1)} | ${ratio(name, server, "cost")}`;
      rows.push(`| ${load.title} | ${SERVERS[server]} | ${speeds} | ${costs} |`);
    }
    for (const compares of ["speed", "cost"] as const) {
      const limits = load[compares];
      const title = `${load.title}: ${FIGURES[compares].title}`;
      if (limits !== undefined && results.has(`${name} node`))
        targets.push({ title, compares, pair: [`${name} node`, `${name} redis`], ...limits });
    }
  }
  return `# Applications, ${startedAt.slice(0, 10)}

| load | server | per second | against Redis | CPU for each, µs | against Redis |
| --- | --- | ---: | ---: | ---: | ---: |
${rows.join("\n")}

The targets compare one node with Redis${redisVersion === undefined ? "" : ` ${redisVersion}`}, which syncs before every reply:

${targetTable(targets, figuresOf)}

All servers ran on one machine together with their clients, and only one of them had load at a time. A run had ${thousands(jobs)} jobs, or lasted ${seconds} s.
Pipelines came from ${PIPELINE.clients} clients, over ${thousands(PIPELINE.keys)} keys or members. Ratios were formed within a repetition, and the tables show medians.

${cores} × ${processor}, Linux ${kernel}, Node ${node}; data on ${dataFileSystem}; load average at the start ${loadAverage.toFixed(2)}; started ${startedAt};
commit ${commit}${modified ? " with uncommitted changes" : ""}.

\`\`\`sh
${environment.command}
\`\`\`
`;
}
