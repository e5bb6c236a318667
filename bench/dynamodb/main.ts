// `npm run bench:dynamodb`: compares the DynamoDB API with a bare HTTP server and with dynalite, and measures what indexes, large tables and
// shards cost. Writes a dated report with the floor and the aim of each figure.
import { CONNECTIONS, commonOptions, runBenchmark, whole } from "../autocannon/index";
import { runProgram } from "../command-line";
import type { ProgramHelp } from "../command-line";
import { LOAD_NAMES, PARTITION_ITEMS, loads, targets } from "./loads";
import type { LoadName } from "./loads";
import { SMALL_ITEMS, Session } from "./session";

const CI_WARM_UP_SECONDS = 1.5;
const CI_LOADS: readonly LoadName[] = ["get", "getBare", "put", "putIndexed", "putBare"];

const help = {
  command: "npm run bench:dynamodb",
  summary: "Measures the DynamoDB API on one node. Takes about seven minutes. Writes a report.",
  options: {
    ...commonOptions(LOAD_NAMES, CI_LOADS),
    items: { placeholder: "N", meaning: "items of 1 KB in the large table", fallback: "1000000" },
  },
} as const satisfies ProgramHelp<string>;

function settingOf(largeItems: number): string {
  return `Each server ran on one machine together with autocannon, which had ${CONNECTIONS} connections. Basalt had one node, and one shard unless a row says otherwise.
Items have ten attributes and 1 KB. The small table had ${whole(SMALL_ITEMS)} items, and the large one ${whole(largeItems)}. A query returns ${PARTITION_ITEMS} items.
The bare server is \`node:http\` with a constant reply. dynalite kept its data on the disk. No server checked signatures.`;
}

runProgram(help, (options) => {
  const largeItems = options.integer("items", SMALL_ITEMS, 1e9);
  return runBenchmark(
    {
      name: "dynamodb",
      command: help.command,
      title: "The DynamoDB API",
      setting: settingOf(largeItems),
      loadNames: LOAD_NAMES,
      loads,
      targets,
      ciLoads: CI_LOADS,
      ciWarmUpSeconds: CI_WARM_UP_SECONDS,
      async start(servers, names) {
        const session = new Session({ ...servers, largeItems });
        for (const name of names) await session.prepare(name);
        return session;
      },
    },
    options,
  );
});
