// Compares the CPU time of every command on data, and of requests of applications, with that of a Redis that syncs.
import { BasaltError, Glob, errorText } from "../../src/base/primitives/index";
import { installed, table, thousands, usage } from "../harness/index";
import type { Cell, OptionsOf, Report, Rig } from "../harness/index";
import { ThreadClock } from "../measure/index";
import { withNodeFlags } from "../servers/index";
import type { ServerKind } from "../servers/index";
import { APPLICATION, SIZES, allCases } from "./cases";
import { COLLECTS_ON_MAIN_THREAD, costOf } from "./cost";
import type { Cost, MeasuredServer } from "./cost";
import { CONNECTIONS, DEPTH, LoadedServer } from "./loaded-server";
import type { Case } from "./requests";

/** The most that any command should cost, in times the CPU time of Redis. */
const FLOOR = 6;
/** A case above the floor is measured again if a request costs less than this. The second figure counts. */
const REPEATED_US = 10_000;
/** Redis is steady from its first request on. */
const REDIS_ROUND_SHARE = 1 / 3;
/** These cases run first, for the code that all commands share. */
const WARMING = ["get", "set", "hdel", "lpop"];
const WARMING_ROUND_MS = 80;

export const SUMMARY =
  "Measures the CPU time of every command on data, and of applications' requests, against a Redis that syncs.";
export const OPTIONS = {
  only: {
    placeholder: "P[,P…]",
    meaning: `patterns for commands or families, such as hget, 'z*store', @sorted-set or @${APPLICATION}`,
  },
  size: { placeholder: "N[,N…]", meaning: "elements or bytes", fallback: SIZES.join() },
  "round-ms": {
    placeholder: "N",
    meaning: "CPU time of a round; longer ones give steadier figures",
    fallback: "15",
  },
} as const;

interface Row {
  readonly of: Case;
  readonly basalt: Cost;
  /** Undefined if Redis lacks a command of the case. */
  readonly redis: Cost | undefined;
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
  const redisKind = installed(rig.kinds.redis);
  const start = async (kind: ServerKind, needsWarmUp: boolean): Promise<MeasuredServer> => {
    const { pid, port } = await rig.server(kind);
    const loaded = await LoadedServer.connect(port);
    return {
      loaded,
      clock: new ThreadClock(pid),
      needsWarmUp,
      roundMs: roundMs * (needsWarmUp ? 1 : REDIS_ROUND_SHARE),
    };
  };
  const [basalt, redis] = [
    await start(withNodeFlags(rig.basalt, COLLECTS_ON_MAIN_THREAD), true),
    await start(redisKind, false),
  ];
  const rows: Row[] = [];
  try {
    for (const each of allCases().filter(({ name, size }) => WARMING.includes(name) && size === SIZES[0]))
      await costOf(each, { ...basalt, roundMs: WARMING_ROUND_MS });
    for (const each of cases) {
      let row = await rowOf(each, basalt, redis);
      // A new path can make V8 discard shared code, and compile it again only later. A compaction of earlier cases' rows may count, too.
      if ((row.ratio ?? 0) > FLOOR && row.basalt.cpuUs < REPEATED_US) row = await rowOf(each, basalt, redis);
      rows.push(row);
      const ratio = row.ratio === undefined ? "" : `, ${row.ratio.toFixed(1)} ×`;
      const figures = `${row.basalt.cpuUs.toFixed(1)} µs${ratio}`;
      process.stderr.write(
        `${rows.length}/${cases.length} ${each.name} of ${thousands(each.size)}: ${figures}\n`,
      );
    }
  } finally {
    for (const { loaded } of [basalt, redis]) loaded.close();
  }
  report.add(
    `The CPU time of all threads for a request, without V8's compiler, against Redis ${redisKind.version()} with \`appendfsync always\`. ` +
      `${CONNECTIONS} connections sent ${DEPTH.usual} requests at once, in rounds of ${roundMs} ms of CPU time.`,
  );
  rows.sort((one, other) => (other.ratio ?? 0) - (one.ratio ?? 0) || other.basalt.cpuUs - one.basalt.cpuUs);
  const head = ["case", "size", "ratio", "Basalt, µs", "Redis, µs", "reply, bytes", "request"];
  report.add(table(head, rows.map(cellsOf)));
  report.add(summaryOf(rows));
}

async function rowOf(of: Case, ours: MeasuredServer, theirs: MeasuredServer): Promise<Row> {
  try {
    const basalt = await costOf(of, ours);
    const redis = (await theirs.loaded.canRun(of)) ? await costOf(of, theirs) : undefined;
    return { of, basalt, redis, ratio: redis && basalt.cpuUs / redis.cpuUs };
  } catch (error) {
    throw new BasaltError("CASE_FAILED", `The case ${of.name} of ${of.size} has failed. ${errorText(error)}`);
  }
}

function cellsOf({ of, basalt, redis, ratio }: Row): Cell[] {
  const [ours, theirs] = [basalt.replyBytes, redis?.replyBytes ?? basalt.replyBytes];
  // The servers then do different work, as when a SCAN returns a small value whole.
  const differs = Math.max(ours, theirs) > 2 * Math.min(ours, theirs) + 16;
  const bytes = differs ? `${thousands(ours)}; Redis ${thousands(theirs)}` : thousands(ours);
  const request = `\`${of.request.replaceAll("\t", " ")}\``;
  return [of.name.replace("|", " "), of.size, ratio, basalt.cpuUs, redis?.cpuUs, bytes, request];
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
