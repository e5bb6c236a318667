// Profiles all nodes of a cluster under the loads of `npm run bench:shards`. Prints the CPU time
// of their parts, and draws a flame graph of each side.
import { mkdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { ROOT, say } from "../harness/index";
import type { OptionsOf, Rig } from "../harness/index";
import { withNodeFlags } from "../servers/index";
import { COMPARISON_NAMES, comparisons } from "../shards/comparisons";
import type { Side } from "../shards/comparisons";
import { startClusters } from "../shards/sharded-cluster";
import type { ShardedCluster } from "../shards/sharded-cluster";
import { flameGraph } from "./flame-graph";
import { costTable, costsOf } from "./parts";
import type { Part } from "./parts";
import { NAMES_OPTION, checkPerf, recorded, removeNames } from "./perf";
import { foldedText } from "./stacks";

const KEYS = 100_000;
/** In hundreds. */
const JOBS = 30;

export const SUMMARY =
  "Profiles all nodes with perf, on both sides of the comparisons of `npm run bench:shards`.";
export const OPTIONS = {
  loads: { placeholder: "NAMES", meaning: `some of ${COMPARISON_NAMES.join(",")}`, fallback: "set" },
  seconds: { placeholder: "N", meaning: "recorded seconds of each load", fallback: "5" },
  "warm-up-seconds": {
    placeholder: "N",
    meaning: "seconds of load before, not recorded",
    fallback: "20",
  },
  out: { placeholder: "DIR", meaning: "directory of the output", fallback: "build/flame/shards" },
} as const;

export async function run(options: OptionsOf<typeof OPTIONS>, rig: Rig): Promise<void> {
  const names = options.some("loads", COMPARISON_NAMES);
  const seconds = options.number("seconds", 0.2, 600);
  const warmUpSeconds = options.number("warm-up-seconds", 0.1, 600);
  const out = resolve(ROOT, options.text("out")!);
  checkPerf();
  mkdirSync(out, { recursive: true });
  const pids: number[] = [];
  try {
    const sides = new Map<string, Side>(
      names.flatMap((name) => [
        [`${name}-base`, comparisons[name].base],
        [name, comparisons[name].measured],
      ]),
    );
    // perf needs the names of compiled functions, but not V8's other log.
    const basalt = withNodeFlags(rig.basalt, NAMES_OPTION, "--logfile=/dev/null", "--no-logfile-per-isolate");
    const setting = { rig, basalt, keys: KEYS, jobs: JOBS };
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
    await rig.stop();
    pids.forEach(removeNames);
  }
}

async function profile(
  cluster: ShardedCluster,
  { load, layout }: Side,
  seconds: number,
  stem: string,
): Promise<Map<Part, number>> {
  const recording = { pids: cluster.pids, callGraph: "fp", file: `${stem}.data`, root: ROOT } as const;
  const { stacks, stacksOf, result } = await recorded(recording, () => cluster.run(load, seconds));
  writeFileSync(`${stem}.folded`, foldedText(stacks));
  writeFileSync(`${stem}.svg`, flameGraph(`Basalt, shards: ${layout}`, stacks));
  say(`${stem}.svg: ${Math.round(result.speed)} requests/s under the profiler`);
  const nodes = cluster.pids.map(
    (pid, at) => [`node ${at + 1}`, costsOf(stacksOf(pid), result.operations)] as const,
  );
  say(`\n${costTable(new Map(nodes))}\n`);
  return costsOf(stacks, result.operations);
}
