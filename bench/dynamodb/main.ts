// `npm run bench:dynamodb`: compares the DynamoDB API with a bare HTTP server and with dynalite, and measures what indexes, large tables and
// shards cost. Writes a dated report with the floor and the aim of each figure.
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Children } from "../children";
import { runProgram, say } from "../command-line";
import type { GivenOptions, ProgramHelp } from "../command-line";
import { diskDirectory } from "../measure/index";
import { judgeTarget, readEnvironment, replaceReport, targetTable } from "../report/index";
import type { Environment, FiguresOf } from "../report/index";
import { serverKinds } from "../servers/index";
import { median } from "../statistics";
import { CONNECTIONS, LOAD_NAMES, PARTITION_ITEMS, loads, targets } from "./loads";
import type { LoadName } from "./loads";
import { SMALL_ITEMS, Session } from "./session";
import type { LoadRun } from "./session";

/** This file is compiled to build/bench/dynamodb/main.js. */
const ROOT = join(__dirname, "../../..");

const WARM_UP_SECONDS = 2;
const CI_LOADS: readonly LoadName[] = ["get", "getBare", "put", "putIndexed", "putBare"];
/** CI runs on busy machines, so it only finds gross mistakes. */
const CI_SHARE_OF_FLOOR = 0.5;

const help = {
  command: "npm run bench:dynamodb",
  summary: "Measures the DynamoDB API on one node. Takes about five minutes. Writes a report.",
  options: {
    repeat: { placeholder: "N", meaning: "repetitions of each load", fallback: "5" },
    seconds: { placeholder: "N", meaning: "duration of each load", fallback: "2" },
    items: { placeholder: "N", meaning: "items of 1 KB in the large table", fallback: "1000000" },
    loads: { placeholder: "NAMES", meaning: `only some loads, of ${LOAD_NAMES.join(",")}` },
    ci: {
      meaning: `only ${CI_LOADS.join(",")}; fails if a figure is twice below ${CI_SHARE_OF_FLOOR} × its floor`,
    },
    dir: { placeholder: "DIR", meaning: "directory of the servers' data, on a disk" },
    out: { placeholder: "DIR", meaning: "directory of the report, instead of perf-reports" },
    "no-report": { meaning: "write no report" },
  },
} as const satisfies ProgramHelp<string>;

/** The runs of each load, in the order of the repetitions. */
type Results = ReadonlyMap<LoadName, readonly LoadRun[]>;

async function main(options: GivenOptions<keyof typeof help.options>): Promise<number> {
  const repetitions = options.integer("repeat", 1, 1000);
  const seconds = options.number("seconds", 0.1, 600);
  const largeItems = options.integer("items", SMALL_ITEMS, 1e9);
  const chosen = options.list("loads", LOAD_NAMES) ?? (options.has("ci") ? CI_LOADS : LOAD_NAMES);
  const names = LOAD_NAMES.filter((name) => chosen.includes(name));
  const given = options.text("dir");
  const data = diskDirectory(given === undefined ? [tmpdir(), join(ROOT, "data-bench")] : [given]);
  const environment = readEnvironment(ROOT, process.argv.slice(2), data.fileSystem, help.command);
  const children = new Children();
  children.stopOnSignals();
  try {
    const session = new Session({
      children,
      basalt: serverKinds(ROOT).basalt,
      dataDir: data.path,
      largeItems,
    });
    for (const name of names) await session.prepare(name);
    // The servers compile their hot code meanwhile.
    for (const name of names) await session.run(name, Math.max(seconds, WARM_UP_SECONDS));
    const look = (): Promise<Results> => measure(session, names, repetitions, seconds);
    if (options.has("ci")) return holdsInCi(await look()) || holdsInCi(await look()) ? 0 : 1;
    const text = renderReport(await look(), environment, seconds, largeItems);
    say(`\n${text}`);
    if (!options.has("no-report"))
      say(
        `report: ${replaceReport(options.text("out") ?? join(ROOT, "perf-reports"), environment, "dynamodb", text)}`,
      );
    return 0;
  } finally {
    await children.stop();
  }
}

async function measure(
  session: Session,
  names: readonly LoadName[],
  repetitions: number,
  seconds: number,
): Promise<Results> {
  const results = new Map(names.map((name): [LoadName, LoadRun[]] => [name, []]));
  for (let repetition = 1; repetition <= repetitions; repetition++) {
    for (const name of repetition % 2 === 0 ? names.toReversed() : names)
      results.get(name)?.push(await session.run(name, seconds));
    say(`repetition ${repetition} of ${repetitions} done`);
  }
  return results;
}

function figuresIn(results: Results): FiguresOf<LoadName> {
  return (name, compares) => (results.get(name) ?? []).map((run) => run[compares]);
}

function holdsInCi(results: Results): boolean {
  const lenient = targets
    .filter(({ compares, pair }) => compares === "speed" && pair.every((name) => results.has(name)))
    .map((target) => ({ ...target, floor: target.floor * CI_SHARE_OF_FLOOR }));
  say(targetTable(lenient, figuresIn(results)));
  return lenient.every((target) => judgeTarget(target, figuresIn(results))?.reached !== undefined);
}

function renderReport(
  results: Results,
  environment: Environment,
  seconds: number,
  largeItems: number,
): string {
  const { startedAt, commit, modified, processor, cores, kernel, node, dataFileSystem, loadAverage } =
    environment;
  const whole = (value: number): string => Math.round(value).toLocaleString("en-US");
  const rows = [...results].map(([name, runs]) => {
    const figures = (["speed", "p99Ms", "cost"] as const).map((figure) =>
      whole(median(runs.map((run) => run[figure]))),
    );
    return `| ${loads[name].title} | ${figures.join(" | ")} |`;
  });
  return `# The DynamoDB API, ${startedAt.slice(0, 10)}

Each server ran on one machine together with autocannon, which had ${CONNECTIONS} connections. Basalt had one node, and one shard unless a row says otherwise.
Items have ten attributes and 1 KB. The small table had ${whole(SMALL_ITEMS)} items, and the large one ${whole(largeItems)}. A query returns ${PARTITION_ITEMS} items.
The bare server is \`node:http\` with a constant reply. dynalite kept its data on the disk. No server checked signatures.

${targetTable(targets, figuresIn(results))}

Each load ran for ${seconds} s in each repetition. Ratios were formed within a repetition, and the tables show medians.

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

runProgram(help, main);
