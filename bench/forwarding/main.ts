// Compares the CPU time of a forwarded SET, on all three nodes together, with that of another built checkout.
import { resolve } from "node:path";
import { loadOf, loads, titleOf } from "../cluster/loads";
import { Systems, warmUpSecondsOf } from "../cluster/systems";
import { ROOT, against, builtBasalt, inTurns, medianInterval, say, usage } from "../harness/index";
import type { OptionsOf, Report, Rig } from "../harness/index";

const NAMES = ["setFollower", "setFollowerP16", "setP16"] as const;
const SIDES = ["base", "this tree"] as const;
const KEYS = 100_000;

export const SUMMARY =
  "Compares the CPU time of SET on three nodes with that of another checkout. Takes about three minutes.";
export const OPTIONS = {
  "base-dir": { placeholder: "DIR", meaning: "the other checkout, which is built" },
  pairs: {
    placeholder: "N",
    meaning: "pairs of runs for each load; six give a 95 % interval",
    fallback: "10",
  },
  seconds: { placeholder: "N", meaning: "duration of each run", fallback: "2" },
} as const;

export async function run(options: OptionsOf<typeof OPTIONS>, rig: Rig, report: Report): Promise<void> {
  const baseDir = options.text("base-dir");
  if (baseDir === undefined) throw usage("Name the other checkout with --base-dir.");
  const [pairs, seconds] = [options.integer("pairs", 1, 1000), options.number("seconds", 0.1, 600)];
  const systems = {
    base: await Systems.clusterOnly(rig, builtBasalt(resolve(baseDir))),
    "this tree": await Systems.clusterOnly(rig, builtBasalt(ROOT)),
  };
  report.add(
    `Two clusters took turns of ${seconds} s. Ratios divide this tree by the base. CPU time is that of all three nodes.`,
  );
  for (const name of NAMES) {
    const title = titleOf(name);
    const runFor = (side: (typeof SIDES)[number], runSeconds: number) =>
      systems[side].run(loads[name].system, ({ port }) => loadOf(loads[name], port, KEYS), runSeconds);
    say(title);
    for (const side of SIDES) await runFor(side, warmUpSecondsOf(seconds));
    const results = await inTurns(SIDES, pairs, (side) => runFor(side, seconds));
    const comparison = against(title, ["this tree", "base"], undefined, undefined, "cost");
    report.compare([comparison], results, (side) => `${title}, ${side}`);
    const interval = medianInterval(
      results.get("this tree")!.map(({ cost }, at) => cost / results.get("base")![at]!.cost),
    );
    if (interval !== undefined)
      report.add(
        `The 95 % interval of the ratio of CPU time is ${interval.low.toFixed(2)} to ${interval.high.toFixed(2)}.`,
      );
  }
}
