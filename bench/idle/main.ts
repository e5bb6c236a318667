// Measures the CPU time of nodes without clients. Each repetition has new nodes, because V8 still compiles in their first minutes.
import { setTimeout as sleep } from "node:timers/promises";
import { median } from "../harness/index";
import type { OptionsOf, Report, Rig } from "../harness/index";
import { startIdleNodes, watchIdleNode } from "./idle-nodes";
import type { IdleUse } from "./idle-nodes";

const SHARDS = ["1", "3", "64"];
const FIGURES = [
  ["percent", "% of a core"],
  ["helpersPercent", "of that, on Node's further threads"],
  ["wakeUpsPerSecond", "wake-ups per second"],
] as const;

export const SUMMARY = "Measures the CPU time of idle nodes. Takes about two minutes for each repetition.";
export const OPTIONS = {
  shards: { placeholder: "N,…", meaning: "1 on one node, more on three nodes", fallback: SHARDS.join(",") },
  repeat: { placeholder: "N", meaning: "repetitions", fallback: "5" },
  "settle-seconds": { placeholder: "N", meaning: "wait after the only write", fallback: "25" },
  seconds: { placeholder: "N", meaning: "duration of each measurement", fallback: "15" },
} as const;

export async function run(options: OptionsOf<typeof OPTIONS>, rig: Rig, report: Report): Promise<void> {
  const [seconds, settleSeconds] = [
    options.number("seconds", 0.1, 3600),
    options.number("settle-seconds", 0, 3600),
  ];
  const repetitions = options.integer("repeat", 1, 1000);
  const figures: { title: string; values: number[] }[] = [];
  for (const shards of options.some("shards", SHARDS).map(Number)) {
    const runs: IdleUse[][] = [];
    while (runs.length < repetitions) {
      const nodes = await startIdleNodes(rig, shards);
      await sleep(settleSeconds * 1000);
      runs.push(await Promise.all(nodes.map((node) => watchIdleNode(node, seconds))));
      await rig.endAll();
    }
    const setup = shards === 1 ? "one node" : `three nodes, ${shards} shards`;
    for (const [name, title] of FIGURES)
      figures.push({
        title: `${setup}: ${title}`,
        values: runs.map((uses) => median(uses.map((use) => use[name]))),
      });
  }
  report.add(
    `Each node over ${seconds} s, beginning ${settleSeconds} s after the only write. Of three nodes, the median counts.`,
  );
  report.figures(figures);
}
