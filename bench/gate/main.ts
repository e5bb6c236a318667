// Measures a short form of the benchmark and compares it with the limits in bench/budgets.json.
// The exit status is 0 if every limit holds, 1 if one was missed twice or something failed, and 2 for a wrong command
// line.
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { BasaltError } from "../../src/base/primitives/index";
import { ROOT, builtBasalt, say, usage } from "../harness/index";
import type { OptionsOf, Rig } from "../harness/index";
import { withNodeFlags } from "../servers/index";
import { BaseTree } from "./base-tree";
import { readBudgets } from "./budgets";
import type { FormName, GateForm } from "./budgets";
import { Gate } from "./gate";
import type { GateVerdict } from "./gate";
import { conclusion, failures, verdictTable } from "./report";
import type { Sides } from "./session";

export const SUMMARY = `Compares a short benchmark with the limits in bench/budgets.json. The reference is redis-server (appendfsync always), if
installed, or a commit of this repository with --base. The gate fails only if a figure misses its limit twice.`;
export const OPTIONS = {
  ci: { meaning: "the form for CI: shorter, with generous limits for busy machines" },
  base: {
    placeholder: "REV",
    meaning: "compare the working tree with this commit, built in a temporary directory",
  },
  "base-dir": { placeholder: "DIR", meaning: "like --base, with a source tree that is already built" },
  load: { placeholder: "L[,L…]", meaning: "only these loads and paths; skips memory and start times" },
  pairs: { placeholder: "N", meaning: "pairs of the first look; results need at least 5" },
  repeat: {
    placeholder: "N",
    meaning: "run the whole gate N times and report how often it fails",
    fallback: "1",
  },
  require: {
    placeholder: "FILE",
    meaning: "load this script into the tested server, for example to prove that the gate finds a slow-down",
  },
  budgets: { placeholder: "FILE", meaning: "read the limits from this file instead of bench/budgets.json" },
  json: { placeholder: "FILE", meaning: "write the verdicts and all values to this file" },
} as const;

type Options = OptionsOf<typeof OPTIONS>;

function formOf(options: Options): GateForm {
  const compared = options.has("base") || options.has("base-dir");
  if (options.has("base") && options.has("base-dir"))
    throw usage("Give either --base or --base-dir, not both.");
  if (compared && options.has("ci")) throw usage("--ci cannot be combined with --base or --base-dir.");
  const name: FormName = compared ? "base" : options.has("ci") ? "ci" : "full";
  const form = readBudgets(options.text("budgets") ?? join(ROOT, "bench/budgets.json"), name);
  const { latency } = form;
  const names = [...form.loads, ...(latency?.paths ?? [])].map((load) => load.name);
  const wanted = options.list("load", names);
  const pairs = options.has("pairs") ? options.integer("pairs", 1, 1000) : form.pairs;
  if (wanted === undefined) return { ...form, pairs };
  const loads = form.loads.filter((load) => wanted.includes(load.name));
  const paths = latency?.paths.filter((path) => wanted.includes(path.name)) ?? [];
  return {
    ...form,
    pairs,
    loads,
    latency: latency && { ...latency, paths },
    memory: undefined,
    start: undefined,
  };
}

async function sidesOf(options: Options, rig: Rig): Promise<Sides> {
  const [basalt, script] = [builtBasalt(ROOT), options.text("require")];
  const subject = script === undefined ? basalt : withNodeFlags(basalt, "--require", resolve(script));
  const directory = options.text("base-dir");
  if (directory !== undefined) return { subject, reference: builtBasalt(resolve(directory)) };
  const revision = options.text("base");
  if (revision !== undefined) {
    const tree = await rig.started(Promise.resolve(new BaseTree(ROOT)));
    say(`building ${revision}`);
    const commit = await tree.build(revision);
    say(`the base is ${commit}`);
    return { subject, reference: builtBasalt(tree.root) };
  }
  const { redis } = rig.kinds;
  if (redis.version() !== undefined) return { subject, reference: redis };
  say("redis-server is not installed, so limits of ratios are skipped");
  return { subject, reference: undefined };
}

interface GateRun {
  readonly startedAt: string;
  readonly seconds: number;
  readonly verdicts: readonly GateVerdict[];
}

export async function run(options: Options, rig: Rig): Promise<number> {
  // A rehearsal would add seconds of work to each cluster.
  rig.environment["BASALT_REHEARSE"] = "no";
  const form = formOf(options);
  const repeat = options.integer("repeat", 1, 1000);
  const file = options.text("json");
  const runs: GateRun[] = [];
  const sides = await sidesOf(options, rig);
  for (let run = 1; run <= repeat; run++) {
    if (repeat > 1) say(`run ${run} of ${repeat}`);
    const startedAt = new Date().toISOString();
    const begun = performance.now();
    const verdicts = await new Gate(form, sides, rig, say).run();
    if (verdicts.length === 0)
      throw new BasaltError("NOT_INSTALLED", "Nothing was measured: the chosen limits need redis-server.");
    runs.push({ startedAt, seconds: (performance.now() - begun) / 1000, verdicts });
    say(`\n${verdictTable(verdicts)}\n\n${conclusion(verdicts)}`);
  }
  const failed = runs.filter(({ verdicts }) => failures(verdicts).length > 0).length;
  if (repeat > 1) say(`\n${repeatSummary(runs)}\n${failed} of ${repeat} runs failed.`);
  if (file !== undefined) {
    mkdirSync(dirname(resolve(file)), { recursive: true });
    writeFileSync(file, `${JSON.stringify({ format: 1, form: form.name, runs }, undefined, 1)}\n`);
  }
  return failed === 0 ? 0 : 1;
}

/** Summarises the looks of all runs with their limits. */
function repeatSummary(runs: readonly GateRun[]): string {
  const merged = new Map<string, GateVerdict>();
  for (const { verdicts } of runs) {
    for (const verdict of verdicts) {
      const name = `${verdict.subject} ${verdict.limit.figure}`;
      const before = merged.get(name);
      merged.set(name, before === undefined ? verdict : joined(before, verdict));
    }
  }
  const again = runs.filter(({ verdicts }) => verdicts.some(({ second }) => second !== undefined)).length;
  const mean = runs.reduce((sum, { seconds }) => sum + seconds, 0) / runs.length;
  return `all runs together (all pairs):\n${verdictTable([...merged.values()])}\n${again} of ${runs.length} runs needed a second look; a run took ${mean.toFixed(0)} s on average.`;
}

function joined(one: GateVerdict, other: GateVerdict): GateVerdict {
  const second = [...(one.second ?? []), ...(other.second ?? [])];
  return { ...one, first: [...one.first, ...other.first], second: second.length === 0 ? undefined : second };
}
