// `npm run flame:shards`: profiles all nodes of a cluster under the loads of `npm run bench:shards`. Prints the CPU time
// of their parts, and draws a flame graph of each side.
import { mkdirSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { Children } from "../children";
import { runProgram, say } from "../command-line";
import type { GivenOptions, ProgramHelp } from "../command-line";
import { diskDirectory } from "../measure/index";
import { serverKinds } from "../servers/index";
import type { ServerKind } from "../servers/index";
import { COMPARISON_NAMES, comparisons } from "../shards/comparisons";
import type { Side } from "../shards/comparisons";
import { startClusters } from "../shards/preparation";
import type { ShardedCluster } from "../shards/sharded-cluster";
import { flameGraph } from "./flame-graph";
import { costTable, costsOf } from "./parts";
import type { Part } from "./parts";
import { NAMES_OPTION, checkPerf, recorded, removeNames } from "./perf";
import { foldedText } from "./stacks";

/** This file is compiled to build/bench/flame/shards.js. */
const ROOT = join(__dirname, "../../..");
const KEYS = 100_000;
/** In hundreds. */
const JOBS = 30;

const help = {
  command: "npm run flame:shards",
  summary: "Profiles all nodes with perf, on both sides of the comparisons of `npm run bench:shards`.",
  options: {
    loads: { placeholder: "NAMES", meaning: `some of ${COMPARISON_NAMES.join(",")}`, fallback: "set" },
    seconds: { placeholder: "N", meaning: "recorded seconds of each load", fallback: "5" },
    "warm-up-seconds": {
      placeholder: "N",
      meaning: "seconds of load before, not recorded",
      fallback: "20",
    },
    out: { placeholder: "DIR", meaning: "directory of the output", fallback: "build/flame/shards" },
    dir: { placeholder: "DIR", meaning: "directory of the servers' data, on a disk" },
  },
} as const satisfies ProgramHelp<string>;

async function main(options: GivenOptions<keyof typeof help.options>): Promise<number> {
  const chosen = options.list("loads", COMPARISON_NAMES) ?? [help.options.loads.fallback];
  const names = COMPARISON_NAMES.filter((name) => chosen.includes(name));
  const seconds = options.number("seconds", 0.2, 600);
  const warmUpSeconds = options.number("warm-up-seconds", 0.1, 600);
  checkPerf();
  const out = resolve(ROOT, options.text("out") ?? help.options.out.fallback);
  mkdirSync(out, { recursive: true });
  const given = options.text("dir");
  const data = diskDirectory(given === undefined ? [tmpdir(), join(ROOT, "data-bench")] : [given]);
  const children = new Children();
  children.stopOnSignals();
  const pids: number[] = [];
  try {
    const sides = new Map<string, Side>(
      names.flatMap((name) => [
        [`${name}-base`, comparisons[name].base],
        [name, comparisons[name].measured],
      ]),
    );
    const setting = { basalt: withNames(), children, dataDir: data.path, keys: KEYS, jobs: JOBS };
    const clusters = await startClusters([...sides.values()], setting);
    for (const cluster of clusters.values()) pids.push(...cluster.pids);
    const profiles = new Map<string, Map<Part, number>>();
    for (const [title, side] of sides) {
      const cluster = clusters.get(side.layout)!;
      await cluster.warmUp(side.load, warmUpSeconds);
      profiles.set(title, await profile(cluster, side, seconds, join(out, title)));
    }
    say(`\n${costTable(profiles)}\n\nThese are the sums of all nodes. The flame graphs are in ${out}.`);
  } finally {
    await children.stop();
    pids.forEach(removeNames);
  }
  return 0;
}

/** The server, with the names of its compiled functions for perf. V8's other log is not needed. */
function withNames(): ServerKind {
  const { basalt } = serverKinds(ROOT);
  const options = [NAMES_OPTION, "--logfile=/dev/null", "--no-logfile-per-isolate"];
  return { ...basalt, args: (port, dataDir) => [...options, ...basalt.args(port, dataDir)] };
}

async function profile(
  cluster: ShardedCluster,
  { load, layout }: Side,
  seconds: number,
  stem: string,
): Promise<Map<Part, number>> {
  const recording = { pids: cluster.pids, callGraph: "fp", file: `${stem}.data`, root: ROOT } as const;
  const { stacks, result } = await recorded(recording, () => cluster.run(load, seconds));
  writeFileSync(`${stem}.folded`, foldedText(stacks));
  writeFileSync(`${stem}.svg`, flameGraph(`Basalt, shards: ${layout}`, stacks));
  say(
    `${stem}.svg: ${Math.round((result.operations / result.elapsedUs) * 1e6)} requests/s under the profiler`,
  );
  return costsOf(stacks, result.operations);
}

runProgram(help, main);
