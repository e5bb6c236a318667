// Counts the work for a request, and fails if it has grown. README.md in the folder above says why.
import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { ROOT, median, say } from "../../harness/index";
import type { OptionsOf, Rig } from "../../harness/index";
import { CountedNodes } from "./counted-nodes";
import { countIdleWakeUps } from "./idle-load";
import { FIGURES, exceeded, rounded, summary } from "./limits";
import type { Counts, Recorded } from "./limits";
import { COUNTED_LOADS } from "./loads";

const RECORDED = join(ROOT, "bench/counts.json");
const NODE = Number.parseInt(process.versions.node, 10);
const LOADS = [...Object.keys(COUNTED_LOADS), "idle"];
const [FIRST_SLICES, THOROUGH_SLICES] = [1, 7];

export const SUMMARY = "Counts the work for each request, and compares it with bench/counts.json.";
export const OPTIONS = {
  load: { placeholder: "L[,L…]", meaning: `only some of ${LOADS.join(", ")}` },
  record: { meaning: "write the counts to bench/counts.json" },
  require: { placeholder: "FILE", meaning: "a script that each node loads first, to test the gate" },
} as const;

export async function run(options: OptionsOf<typeof OPTIONS>, rig: Rig): Promise<number> {
  // A rehearsal would add seconds of work to each cluster.
  rig.environment["BASALT_REHEARSE"] = "no";
  const required = options.has("require") ? [resolve(options.text("require")!)] : [];
  const setting = { rig, required };
  const recorded = JSON.parse(readFileSync(RECORDED, "utf8")) as Recorded;
  const loads: Record<string, Counts> = { ...recorded.loads };
  const failures: string[] = [];
  let [one, three]: (CountedNodes | undefined)[] = [];
  say(
    `| for a request; against the record | ${FIGURES.join(" | ")} |\n|---|${"---:|".repeat(FIGURES.length)}`,
  );
  const names = options.list("load", LOADS) ?? LOADS;
  for (const name of names.filter((each) => each !== "idle")) {
    const load = COUNTED_LOADS[name]!;
    if (load.on === "one node") one ??= await CountedNodes.one(setting);
    else three ??= await CountedNodes.three(setting);
    const nodes = (load.on === "one node" ? one : three)!;
    const before = recorded.loads[name];
    const missed = (counts: Counts): readonly string[] =>
      before === undefined
        ? ["there is no record"]
        : exceeded(counts, before, recorded.node === NODE, load.on === "leaders apart");
    // Timers and slow turns only add work, so the lowest slice is judged. The record has a usual one.
    const pick = options.has("record") ? median : (values: number[]): number => Math.min(...values);
    let counts = summary(await nodes.count(load, FIRST_SLICES), pick);
    if (options.has("record") || missed(counts).length > 0)
      counts = summary(await nodes.count(load, THOROUGH_SLICES), pick);
    const shown = rounded(counts);
    const cells = FIGURES.map((figure) => {
      const base = before?.[figure] ?? 0;
      return base === 0 ? shown[figure] : `${shown[figure]}; ${(counts[figure] / base).toFixed(2)}`;
    });
    say(`| ${name} | ${cells.join(" | ")} |`);
    failures.push(...missed(counts).map((figure) => `${name}: ${figure}`));
    loads[name] = shown;
  }
  if (options.has("record")) {
    writeFileSync(RECORDED, `${JSON.stringify({ node: NODE, loads }, undefined, 2)}\n`);
    return 0;
  }
  if (names.includes("idle")) failures.push(...(await countIdleWakeUps(rig)));
  if (recorded.node !== NODE)
    say(`Allocations are not judged, because the record is of Node ${recorded.node}.`);
  say(
    failures.length === 0
      ? "No request needs more work."
      : `More work than recorded: ${failures.join("; ")}.`,
  );
  return failures.length === 0 ? 0 : 1;
}
