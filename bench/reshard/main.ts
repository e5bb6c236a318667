// `npm run bench:reshard`: what clients notice of a move of keys, how long it takes, and how much memory it needs. Writes a dated report with the
// floor and the aim of each figure.
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BasaltError } from "../../src/base/index";
import { Children } from "../children";
import { runProgram, say } from "../command-line";
import type { GivenOptions, ProgramHelp } from "../command-line";
import { diskDirectory } from "../measure/index";
import { readEnvironment, replaceReport } from "../report/index";
import type { Environment } from "../report/index";
import { serverKinds } from "../servers/index";
import { CASES } from "./cases";
import type { Row } from "./cases";
import { CLIENTS, VALUE_BYTES } from "./session";

/** This file is compiled to build/bench/reshard/main.js. */
const ROOT = join(__dirname, "../../..");
const NAMES = Object.keys(CASES) as (keyof typeof CASES)[];

const help = {
  command: "npm run bench:reshard",
  summary:
    "Measures moves of keys on three nodes. Takes about twelve minutes, and 20 GB of disk. Writes a report.",
  options: {
    cases: { placeholder: "NAMES", meaning: `only some cases, of ${NAMES.join(",")}` },
    megabytes: {
      placeholder: "N",
      meaning: "data of the cases about speed; the largest move has five times as much",
      fallback: "1000",
    },
    repeat: { placeholder: "N", meaning: "runs of the case throughput", fallback: "1" },
    "growth-nodes": {
      placeholder: "N",
      meaning: "nodes of the case growth; three need a quarter of an hour more, and 50 GB of disk",
      fallback: "1",
    },
    dir: { placeholder: "DIR", meaning: "directory of the servers' data, on a disk" },
    "no-report": { meaning: "write no report" },
  },
} as const satisfies ProgramHelp<string>;

async function main(options: GivenOptions<keyof typeof help.options>): Promise<number> {
  const bytes = options.integer("megabytes", 1, 1_000_000) * 1e6;
  const growthNodes = options.integer("growth-nodes", 1, 3);
  const repetitions = options.integer("repeat", 1, 100);
  const wanted = options.list("cases", NAMES);
  const chosen = NAMES.filter((name) => wanted?.includes(name) !== false);
  const { basalt } = serverKinds(ROOT);
  if (basalt.version() === undefined) throw new BasaltError("NOT_BUILT", "Basalt is not built.");
  const given = options.text("dir");
  const data = diskDirectory(given === undefined ? [tmpdir(), join(ROOT, "data-bench")] : [given]);
  const environment = readEnvironment(ROOT, process.argv.slice(2), data.fileSystem, help.command);
  const children = new Children();
  children.stopOnSignals();
  try {
    const rows: Row[] = [];
    for (const name of chosen) {
      const place = { basalt, children, dataDir: data.path, flags: [] };
      const measured = await CASES[name](place, { bytes, growthNodes, repetitions });
      for (const row of measured) say(rowText(row));
      rows.push(...measured);
    }
    if (!options.has("no-report"))
      say(
        `report: ${replaceReport(join(ROOT, "perf-reports"), environment, "reshard", reportOf(rows, environment))}`,
      );
  } finally {
    await children.stop();
  }
  return 0;
}

function rowText({ title, value, unit, floor, aim, detail }: Row): string {
  const shown = (figure: number): string => `${figure.toFixed(unit === "×" ? 2 : 0)} ${unit}`;
  const reaches = (limit: number): boolean => ((aim ?? 0) < floor ? value <= limit : value >= limit);
  const reached = aim !== undefined && reaches(aim) ? "aim" : reaches(floor) ? "floor" : "**no**";
  return `| ${title} | **${shown(value)}** | ${shown(floor)} | ${aim === undefined ? "" : shown(aim)} | ${reached} | ${detail} |`;
}

function reportOf(rows: readonly Row[], environment: Environment): string {
  const { startedAt, commit, modified, processor, cores, kernel, node, dataFileSystem, loadAverage } =
    environment;
  return `# Moving keys between shards, ${startedAt.slice(0, 10)}

Three nodes and the load generator shared one machine and one disk. Each node had a replica of every shard, so every moved byte was written three times.
The row with one copy had a single node, and the rows about growth say how many they had.
Values had ${VALUE_BYTES} random bytes, and a load had ${CLIENTS} clients. Each run had a cluster of its own. A case ran once, unless its row lists several results.

| what | measured | floor | aim | reached | details |
| --- | ---: | ---: | ---: | --- | --- |
${rows.map(rowText).join("\n")}

${cores} × ${processor}, Linux ${kernel}, Node ${node}; data on ${dataFileSystem}; load average at the start ${loadAverage.toFixed(2)};
started ${startedAt}; commit ${commit}${modified ? " with uncommitted changes" : ""}.

\`\`\`sh
${environment.command}
\`\`\`
`;
}

runProgram(help, main);
