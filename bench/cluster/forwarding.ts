// `npm run bench:forwarding`: compares the CPU time of a forwarded SET, on all three nodes together, with that of another built checkout.
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { BasaltError } from "../../src/base/index";
import { Children } from "../children";
import { runProgram, say } from "../command-line";
import type { GivenOptions, ProgramHelp } from "../command-line";
import { diskDirectory } from "../measure/index";
import { serverKinds } from "../servers/index";
import { median, medianInterval } from "../statistics";
import type { LoadName } from "./loads";
import { Session } from "./session";

/** This file is compiled to build/bench/cluster/forwarding.js. */
const ROOT = join(__dirname, "../../..");
const NAMES: readonly LoadName[] = ["setFollower", "setFollowerP16", "setP16"];
const KEYS = 100_000;

const help = {
  command: "npm run bench:forwarding",
  summary:
    "Compares the CPU time of SET on three nodes with that of another checkout. Takes about three minutes.",
  options: {
    "base-dir": { placeholder: "DIR", meaning: "the other checkout, which is built" },
    pairs: { placeholder: "N", meaning: "pairs of runs for each load", fallback: "10" },
    seconds: { placeholder: "N", meaning: "duration of each run", fallback: "2" },
  },
} as const satisfies ProgramHelp<string>;

async function main(options: GivenOptions<keyof typeof help.options>): Promise<number> {
  const base = options.text("base-dir");
  if (base === undefined) throw new BasaltError("BAD_OPTION", "Name the other checkout with --base-dir.");
  const pairs = options.integer("pairs", 1, 1000);
  const seconds = options.number("seconds", 0.1, 600);
  const data = diskDirectory([tmpdir(), join(ROOT, "data-bench")]);
  const children = new Children();
  children.stopOnSignals();
  try {
    const sessions: Session[] = [];
    for (const root of [resolve(base), ROOT]) {
      const kinds = serverKinds(root);
      if (kinds.basalt.version() === undefined)
        throw new BasaltError("NOT_BUILT", `Basalt is not built in ${root}.`);
      sessions.push(await Session.start(children, kinds, data.path, { names: NAMES, keys: KEYS }));
    }
    for (const name of NAMES) say(await compared(sessions, name, pairs, seconds));
  } finally {
    await children.stop();
  }
  return 0;
}

async function compared(
  sessions: readonly Session[],
  name: LoadName,
  pairs: number,
  seconds: number,
): Promise<string> {
  const costs = new Map(sessions.map((session) => [session, new Array<number>()]));
  for (const session of sessions) await session.warmUp(name, seconds);
  for (let pair = 0; pair < pairs; pair++) {
    for (const session of pair % 2 === 0 ? sessions : sessions.toReversed()) {
      const { cpuUs, othersCpuUs, operations } = await session.run(name, seconds);
      costs.get(session)!.push((cpuUs + othersCpuUs) / operations);
    }
  }
  const [before = [], after = []] = costs.values();
  const ratios = after.map((cost, at) => cost / before[at]!);
  const interval = medianInterval(ratios);
  const range =
    interval === undefined ? "" : ` (95 %: ${interval.low.toFixed(2)} to ${interval.high.toFixed(2)})`;
  return `${name}: ${median(after).toFixed(1)} µs against ${median(before).toFixed(1)} µs, ${median(ratios).toFixed(2)} ×${range}`;
}

runProgram(help, main);
