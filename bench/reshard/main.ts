// Measures a move of keys: the waits of clients, its time and its memory.
import { say } from "../harness/index";
import type { Figure, OptionsOf, Report, Rig } from "../harness/index";
import { CASES } from "./cases";
import { VALUE_BYTES } from "./session";

const NAMES = Object.keys(CASES) as (keyof typeof CASES)[];

export const SUMMARY =
  "Measures moves of keys on three nodes. Takes about twelve minutes, and 20 GB of disk.";
export const OPTIONS = {
  cases: { placeholder: "NAMES", meaning: `only some cases, of ${NAMES.join(",")}` },
  megabytes: {
    placeholder: "N",
    meaning: "data of the cases about speed; the largest move has five times as much",
    fallback: "1000",
  },
  repeat: { placeholder: "N", meaning: "runs of the case throughput", fallback: "1" },
  "growth-nodes": {
    placeholder: "N",
    meaning: "nodes of the case growth; three need a quarter of an hour more, and 50 GB of disk",
    fallback: "1",
  },
} as const;

export async function run(options: OptionsOf<typeof OPTIONS>, rig: Rig, report: Report): Promise<void> {
  const sizes = {
    bytes: options.integer("megabytes", 1, 1_000_000) * 1e6,
    growthNodes: options.integer("growth-nodes", 1, 3),
    repetitions: options.integer("repeat", 1, 100),
  };
  const figures: Figure[] = [];
  for (const name of options.some("cases", NAMES)) {
    say(name);
    figures.push(...(await CASES[name](rig, sizes)));
  }
  report.add(`Three nodes shared one disk, unless a row says otherwise. Each had a replica of every shard, so every moved byte was written three times.
Values had ${VALUE_BYTES} random bytes, and a load had 50 clients. Each run had a cluster of its own.`);
  report.figures(figures);
}
