// `npm run bench:http`: compares the router's API with a bare HTTP server, and `basalt router` with a node's own port. Writes a dated
// report with the floor and the aim of each figure.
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
import { Children } from "../children";
import { runProgram, say } from "../command-line";
import type { GivenOptions, ProgramHelp } from "../command-line";
import { diskDirectory } from "../measure/index";
import { readEnvironment, replaceReport } from "../report/index";
import { serverKinds } from "../servers/index";
import { KEYS, LOAD_NAMES, Session, VALUE_BYTES, loads, targets } from "./session";

/** This file is compiled to build/bench/http/main.js. */
const ROOT = join(__dirname, "../../..");

const CI_LOADS = LOAD_NAMES.filter((name) => name !== "setRouted");

const help = {
  command: "npm run bench:http",
  summary:
    "Measures the router's HTTP API on one node, and what traces and the console cost. Takes about five minutes. Writes a report.",
  options: {
    repeat: { placeholder: "N", meaning: "repetitions of each load", fallback: "5" },
    seconds: { placeholder: "N", meaning: "duration of each load", fallback: "2" },
    loads: { placeholder: "NAMES", meaning: `only some loads, of ${LOAD_NAMES.join(",")}` },
    ci: {
      meaning: `only ${CI_LOADS.join(",")}; fails if a figure is twice below ${CI_SHARE_OF_FLOOR} × its floor`,
    },
    dir: { placeholder: "DIR", meaning: "directory of the node's data, on a disk" },
    out: { placeholder: "DIR", meaning: "directory of the report, instead of perf-reports" },
    "no-report": { meaning: "write no report" },
  },
} as const satisfies ProgramHelp<string>;

async function main(options: GivenOptions<keyof typeof help.options>): Promise<number> {
  const repetitions = options.integer("repeat", 1, 1000);
  const seconds = options.number("seconds", 0.1, 600);
  const chosen = options.list("loads", LOAD_NAMES) ?? (options.has("ci") ? CI_LOADS : LOAD_NAMES);
  const names = LOAD_NAMES.filter((name) => chosen.includes(name));
  const given = options.text("dir");
  const data = diskDirectory(given === undefined ? [tmpdir(), join(ROOT, "data-bench")] : [given]);
  const environment = readEnvironment(ROOT, process.argv.slice(2), data.fileSystem, help.command);
  const children = new Children();
  children.stopOnSignals();
  try {
    const session = await Session.start(children, serverKinds(ROOT).basalt, data.path);
    // The servers compile their hot code meanwhile.
    for (const name of names) await session.run(name, options.has("ci") ? seconds : WARM_UP_SECONDS);
    const look = () =>
      measure(names, repetitions, async (name) => {
        if (!options.has("ci")) await session.run(name, LEAD_IN_SECONDS);
        return session.run(name, seconds);
      });
    if (options.has("ci"))
      return holdsInCi(targets, await look()) || holdsInCi(targets, await look()) ? 0 : 1;
    const text = `# The router's HTTP API, ${environment.startedAt.slice(0, 10)}

All servers ran on one machine together with autocannon, which had ${CONNECTIONS} connections and sent a token. Basalt had one node, one shard, and
${whole(KEYS)} keys with values of ${VALUE_BYTES} bytes. The bare server is \`node:http\` with a constant reply. For \`basalt router\`, the CPU time is that of the router alone.
The Redis loads have as many clients. "The console" makes the calls of its first page, without a browser.

${resultsText({ targets, loads }, await look(), environment, seconds)}`;
    say(`\n${text}`);
    if (!options.has("no-report"))
      say(
        `report: ${replaceReport(options.text("out") ?? join(ROOT, "perf-reports"), environment, "http", text)}`,
      );
    return 0;
  } finally {
    await children.stop();
  }
}

runProgram(help, main);
