// `npm run bench:http`: compares the router's API with a bare HTTP server, and `basalt router` with a node's own port. Writes a dated
// report with the floor and the aim of each figure.
import { CONNECTIONS, commonOptions, runBenchmark, whole } from "../autocannon/index";
import { runProgram } from "../command-line";
import type { ProgramHelp } from "../command-line";
import { KEYS, LOAD_NAMES, Session, VALUE_BYTES, loads, targets } from "./session";

const CI_LOADS = LOAD_NAMES.filter((name) => name !== "setRouted");

const help = {
  command: "npm run bench:http",
  summary:
    "Measures the router's HTTP API on one node, and what traces and the console cost. Takes about five minutes. Writes a report.",
  options: commonOptions(LOAD_NAMES, CI_LOADS),
} as const satisfies ProgramHelp<string>;

const SETTING = `All servers ran on one machine together with autocannon, which had ${CONNECTIONS} connections and sent a token. Basalt had one node, one shard, and
${whole(KEYS)} keys with values of ${VALUE_BYTES} bytes. The bare server is \`node:http\` with a constant reply. For \`basalt router\`, the CPU time is that of the router alone.
The Redis loads have as many clients. "The console" makes the calls of its first page, without a browser.`;

runProgram(help, (options) =>
  runBenchmark(
    {
      name: "http",
      command: help.command,
      title: "The router's HTTP API",
      setting: SETTING,
      loadNames: LOAD_NAMES,
      loads,
      targets,
      ciLoads: CI_LOADS,
      // Only one load warms up the process of `basalt router`.
      ciWarmUpSeconds: 3,
      start: ({ children, basalt, dataDir }) => Session.start(children, basalt, dataDir),
    },
    options,
  ),
);
