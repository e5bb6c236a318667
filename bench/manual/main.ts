// Measures the figures of the manual on one commit. Each part runs in a process of its own, and is saved as soon as it ends.
import { mkdirSync, readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { ROOT, say, table } from "../harness/index";
import type { Cell, OptionsOf, Rig, SavedReport } from "../harness/index";
import { EXTRAS, PARTS, wordsOf } from "./parts";
import type { PartName } from "./parts";
import { CHART, savePart } from "./sections";

const NAMES = Object.keys(PARTS) as PartName[];
/** A part that takes this many times its estimate is stuck. */
const MAX_OVERRUN = 2.5;

export const SUMMARY = `Measures the figures of docs/performance.md, and writes their reports and ${CHART} to perf-reports/. The parts and their seconds:
${NAMES.map((name) => `  ${name.padEnd(10)} ${String(PARTS[name].seconds).padStart(3)}  ${PARTS[name].command}`).join("\n")}`;
export const OPTIONS = {
  only: {
    placeholder: "NAMES",
    meaning: `only these parts; the others of this commit are kept. By default, all but ${EXTRAS.join(",")}`,
  },
  minutes: { placeholder: "N", meaning: "skip each part that would end later", fallback: "55" },
  tiny: { meaning: "only show that the parts work, and write to build/reports/tiny" },
  out: { placeholder: "DIR", meaning: "another directory for the reports" },
} as const;

export async function run(options: OptionsOf<typeof OPTIONS>, rig: Rig): Promise<number> {
  const isTiny = options.has("tiny");
  const names = options.list("only", NAMES) ?? NAMES.filter((name) => !EXTRAS.includes(name));
  const endMs = performance.now() + options.number("minutes", 0.1, 10_000) * 60_000;
  const directory = options.text("out") ?? join(ROOT, isTiny ? "build/reports/tiny" : "perf-reports");
  mkdirSync(directory, { recursive: true });
  const rows: Cell[][] = [];
  const open: PartName[] = [];
  let withoutBars = new Set<PartName>();
  for (const name of names) {
    const [startedMs, estimateMs] = [performance.now(), PARTS[name].seconds * 1000];
    const fits = isTiny || startedMs + estimateMs <= endMs;
    const saved = fits
      ? await measure(rig, wordsOf(PARTS[name], isTiny), MAX_OVERRUN * estimateMs)
      : undefined;
    if (rig.isStopped) return 130;
    if (saved === undefined) open.push(name);
    else withoutBars = savePart(directory, name, saved);
    const outcome = saved !== undefined ? "saved" : fits ? "FAILED" : "skipped for lack of time";
    rows.push([name, outcome, (performance.now() - startedMs) / 1000, estimateMs / 1000]);
    say(`=== ${name}: ${outcome}\n`);
  }
  say(table(["part", "outcome", "seconds", "estimate"], rows));
  if (withoutBars.size > 0) say(`${CHART} lacks bars of: ${[...withoutBars].join(", ")}.`);
  if (open.length > 0) say(`To add the rest: npm run bench -- manual --only ${open.join()}`);
  return open.length === 0 ? 0 : 1;
}

/** A benchmark that misses a floor may fail, but has written its report. */
async function measure(
  rig: Rig,
  words: readonly string[],
  limitMs: number,
): Promise<SavedReport | undefined> {
  const out = rig.directory();
  say(`=== npm run bench -- ${words.join(" ")}`);
  await rig.benchmark([...words, "--out", out], limitMs);
  const file = rig.isStopped ? undefined : readdirSync(out).find((each) => each.endsWith(".json"));
  return file === undefined ? undefined : (JSON.parse(readFileSync(join(out, file), "utf8")) as SavedReport);
}
