// `npm run bench:dynamodb`: compares the DynamoDB API with a bare HTTP server and with dynalite, and measures what indexes, large tables and
// shards cost. Writes a dated report with the floor and the aim of each figure.
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  CI_SHARE_OF_FLOOR,
  CONNECTIONS,
  LEAD_IN_SECONDS,
  WARM_UP_SECONDS,
  holdsInCi,
  measure,
  resultsText,
  whole,
} from "../autocannon/index";
import type { Results } from "../autocannon/index";
import { Children } from "../children";
import { runProgram, say } from "../command-line";
import type { GivenOptions, ProgramHelp } from "../command-line";
import { diskDirectory } from "../measure/index";
import { readEnvironment, replaceReport } from "../report/index";
import type { Environment } from "../report/index";
import { serverKinds } from "../servers/index";
import { LOAD_NAMES, PARTITION_ITEMS, loads, targets } from "./loads";
import type { LoadName } from "./loads";
import { SMALL_ITEMS, Session } from "./session";

/** This file is compiled to build/bench/dynamodb/main.js. */
const ROOT = join(__dirname, "../../..");

const CI_WARM_UP_SECONDS = 1.5;
const CI_LOADS: readonly LoadName[] = ["get", "getBare", "put", "putIndexed", "putBare"];

const help = {
  command: "npm run bench:dynamodb",
  summary: "Measures the DynamoDB API on one node. Takes about seven minutes. Writes a report.",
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
    for (const name of names)
      await session.run(name, options.has("ci") ? CI_WARM_UP_SECONDS : WARM_UP_SECONDS);
    const look = () =>
      measure(names, repetitions, async (name) => {
        if (!options.has("ci")) await session.run(name, LEAD_IN_SECONDS);
        return session.run(name, seconds);
      });
    if (options.has("ci"))
      return holdsInCi(targets, await look()) || holdsInCi(targets, await look()) ? 0 : 1;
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

function renderReport(
  results: Results<LoadName>,
  environment: Environment,
  seconds: number,
  largeItems: number,
): string {
  return `# The DynamoDB API, ${environment.startedAt.slice(0, 10)}

Each server ran on one machine together with autocannon, which had ${CONNECTIONS} connections. Basalt had one node, and one shard unless a row says otherwise.
Items have ten attributes and 1 KB. The small table had ${whole(SMALL_ITEMS)} items, and the large one ${whole(largeItems)}. A query returns ${PARTITION_ITEMS} items.
The bare server is \`node:http\` with a constant reply. dynalite kept its data on the disk. No server checked signatures.

${resultsText({ targets, loads }, results, environment, seconds)}`;
}

runProgram(help, main);
