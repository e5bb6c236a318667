// Compares the CPU time of every command on data, and of requests of applications, on two sides (sides.ts).
import { BasaltError, Glob, errorText } from "../../src/base/primitives/index";
import { table, thousands, usage } from "../harness/index";
import type { Cell, OptionsOf, Report, Rig } from "../harness/index";
import { APPLICATION, SIZES, allCases } from "./cases";
import { costOf } from "./cost";
import type { Cost } from "./cost";
import { CONNECTIONS, DEPTH } from "./loaded-server";
import type { Case } from "./requests";
import { againstRedis, withLeadersApart } from "./sides";
import type { Sides } from "./sides";

/** The most that any command should cost, in times the CPU time of the base. */
const FLOOR = 6;
/** A case above the floor is measured again if a request costs less than this. The second figure counts. */
const REPEATED_US = 10_000;
/** These cases run first, for the code that all commands share. */
const WARMING = ["get", "set", "hdel", "lpop"];
const WARMING_ROUND_MS = 80;

export const SUMMARY =
  "Measures the CPU time of every command on data, and of applications' requests, against a Redis that syncs.";
export const OPTIONS = {
  "leaders-apart": {
    meaning: "instead, compare three shards with different leaders against one shard, on three nodes",
  },
  only: {
    placeholder: "P[,P…]",
    meaning: `patterns for commands or families, such as hget, 'z*store', @sorted-set or @${APPLICATION}`,
  },
  size: { placeholder: "N[,N…]", meaning: "elements or bytes", fallback: SIZES.join() },
  "round-ms": {
    placeholder: "N",
    meaning: "CPU time of a round, for each node; longer ones give steadier figures",
    fallback: "15",
  },
} as const;

interface Row {
  readonly of: Case;
  readonly measured: Cost;
  /** Undefined if Redis lacks a command of the case. */
  readonly base: Cost | undefined;
  readonly ratio: number | undefined;
}

function chosenCases(options: OptionsOf<typeof OPTIONS>): Case[] {
  const sizes = options.list("size", SIZES.map(String))!.map(Number);
  const cases = allCases().filter(({ size }) => sizes.includes(size));
  const chosen = (options.text("only") ?? "*").split(",").flatMap((pattern) => {
    const glob = new Glob(pattern.toLowerCase());
    const found = cases.filter(({ family, name }) =>
      [`@${family}`, name, name.split(" ")[0]!].some((text) => glob.matches(text)),
    );
    if (found.length === 0) throw usage(`No case of these sizes matches ${JSON.stringify(pattern)}.`);
    return found;
  });
  return cases.filter((each) => chosen.includes(each));
}

export async function run(options: OptionsOf<typeof OPTIONS>, rig: Rig, report: Report): Promise<void> {
  const [cases, roundMs] = [chosenCases(options), options.number("round-ms", 1, 10_000)];
  const sides = await (options.has("leaders-apart") ? withLeadersApart : againstRedis)(rig, roundMs);
  const { base, measured, spread } = sides;
  const rows: Row[] = [];
  try {
    const warming = allCases().filter(({ name, size }) => WARMING.includes(name) && size === SIZES[0]);
    for (const side of [measured, base].filter(({ needsWarmUp }) => needsWarmUp)) {
      for (const each of warming) await costOf({ ...each, spread }, { ...side, roundMs: WARMING_ROUND_MS });
    }
    for (const each of cases) {
      const measure = (): Promise<Row> => sides.withSteadyLeaders(() => rowOf({ ...each, spread }, sides));
      let row = await measure();
      // A new path can make V8 discard shared code, and compile it again only later. A compaction of earlier cases' rows may count, too.
      if ((row.ratio ?? 0) > FLOOR && row.measured.cpuUs < REPEATED_US) row = await measure();
      rows.push(row);
      const ratio = row.ratio === undefined ? "" : `, ${row.ratio.toFixed(1)} ×`;
      const figures = `${row.measured.cpuUs.toFixed(1)} µs${ratio}`;
      process.stderr.write(
        `${rows.length}/${cases.length} ${each.name} of ${thousands(each.size)}: ${figures}\n`,
      );
    }
  } finally {
    for (const { loaded } of [measured, base]) loaded.close();
  }
  report.add(
    `The CPU time of all threads for a request, without V8's compiler, ${sides.description}. ` +
      `${CONNECTIONS} connections sent ${DEPTH.usual} requests at once, in rounds of ${measured.roundMs} ms of CPU time.`,
  );
  rows.sort(
    (one, other) => (other.ratio ?? 0) - (one.ratio ?? 0) || other.measured.cpuUs - one.measured.cpuUs,
  );
  const head = [
    "case",
    "size",
    "ratio",
    `${measured.title}, µs`,
    `${base.title}, µs`,
    "reply, bytes",
    "request",
  ];
  report.add(
    table(
      head,
      rows.map((row) => cellsOf(row, base.title)),
    ),
  );
  report.add(summaryOf(rows));
}

async function rowOf(of: Case, sides: Sides): Promise<Row> {
  try {
    const measured = await costOf(of, sides.measured);
    const base = (await sides.base.loaded.canRun(of)) ? await costOf(of, sides.base) : undefined;
    return { of, measured, base, ratio: base && measured.cpuUs / base.cpuUs };
  } catch (error) {
    throw new BasaltError("CASE_FAILED", `The case ${of.name} of ${of.size} has failed. ${errorText(error)}`);
  }
}

function cellsOf({ of, measured, base, ratio }: Row, baseTitle: string): Cell[] {
  const [ours, theirs] = [measured.replyBytes, base?.replyBytes ?? measured.replyBytes];
  // The servers then do different work, as when a SCAN returns a small value whole.
  const differs = Math.max(ours, theirs) > 2 * Math.min(ours, theirs) + 16;
  const bytes = differs ? `${thousands(ours)}; ${baseTitle} ${thousands(theirs)}` : thousands(ours);
  const request = `\`${of.request.replaceAll("\t", " ")}\``;
  return [of.name.replace("|", " "), of.size, ratio, measured.cpuUs, base?.cpuUs, bytes, request];
}

/** The rows must be sorted, the worst first. */
function summaryOf(rows: readonly Row[]): string {
  const commands = rows.filter(({ of }) => of.family !== APPLICATION);
  const families = [...new Set(rows.map(({ of }) => of.family))].sort();
  const groups = [
    ...families.map((family) => [family, rows.filter(({ of }) => of.family === family)] as const),
    ...SIZES.map(
      (size) => [`commands of ${thousands(size)}`, commands.filter(({ of }) => of.size === size)] as const,
    ),
    ["**all commands**", commands] as const,
  ];
  const lines = groups.flatMap(([title, members]) => {
    const ratios = members.flatMap(({ ratio }) => ratio ?? []);
    if (ratios.length === 0) return [];
    const mean = Math.exp(ratios.reduce((sum, ratio) => sum + Math.log(ratio), 0) / ratios.length);
    const { name, size } = members[0]!.of;
    const worst = `${name.replace("|", " ")} of ${thousands(size)}`;
    return [[title, ratios.length, mean, ratios.filter((ratio) => ratio > FLOOR).length, ratios[0], worst]];
  });
  return table(
    ["cases", "compared", "geometric mean", `above ${FLOOR} ×`, "worst ratio", "worst case"],
    lines,
  );
}
