// `npm run bench:ordered`: compares ordered keys over gRPC with etcd, on three nodes each, and a key with many versions with a key that
// has one. Writes a dated report with the floor and the aim of each figure.
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BasaltError } from "../../src/base/index";
import { Children } from "../children";
import { etcdVersion } from "../cluster/members";
import { runProgram, say } from "../command-line";
import type { GivenOptions, ProgramHelp } from "../command-line";
import { diskDirectory } from "../measure/index";
import { readEnvironment, replaceReport } from "../report/index";
import { serverKinds } from "../servers/index";
import { LOAD_NAMES, loads } from "./loads";
import type { LoadName } from "./loads";
import { renderReport } from "./report";
import type { Results } from "./report";
import { Session } from "./session";
import type { LoadRun } from "./session";

/** This file is compiled to build/bench/ordered/main.js. */
const ROOT = join(__dirname, "../../..");

const help = {
  command: "npm run bench:ordered",
  summary: "Compares ordered keys over gRPC with etcd. Takes about four minutes. Writes a report.",
  options: {
    repeat: { placeholder: "N", meaning: "repetitions of each load", fallback: "5" },
    seconds: { placeholder: "N", meaning: "duration of each load", fallback: "2" },
    keys: { placeholder: "N", meaning: "number of keys, with values of 64 bytes", fallback: "100000" },
    loads: { placeholder: "NAMES", meaning: `only some loads, of ${LOAD_NAMES.join(",")}` },
    dir: { placeholder: "DIR", meaning: "directory of the servers' data, on a disk" },
    "no-report": { meaning: "write no report" },
  },
} as const satisfies ProgramHelp<string>;

async function main(options: GivenOptions<keyof typeof help.options>): Promise<number> {
  const repetitions = options.integer("repeat", 1, 1000);
  const seconds = options.number("seconds", 0.1, 600);
  const keys = options.integer("keys", 1, 100_000_000);
  const chosen = options.list("loads", LOAD_NAMES);
  const wanted = LOAD_NAMES.filter((name) => chosen === undefined || chosen.includes(name));
  const etcd = wanted.some((name) => loads[name].system === "etcd") ? etcdVersion() : undefined;
  const names = wanted.filter((name) => etcd !== undefined || loads[name].system !== "etcd");
  if (names.length < wanted.length) {
    say("etcd is not installed, so its rows are left out. Install it with: apt-get install etcd-server");
  }
  const { basalt } = serverKinds(ROOT);
  if (basalt.version() === undefined) throw new BasaltError("NOT_BUILT", "Basalt is not built.");
  const given = options.text("dir");
  const data = diskDirectory(given === undefined ? [tmpdir(), join(ROOT, "data-bench")] : [given]);
  const environment = readEnvironment(ROOT, process.argv.slice(2), data.fileSystem, help.command);
  const children = new Children();
  children.stopOnSignals();
  try {
    const session = await Session.start(children, basalt, data.path, { keys, hasEtcd: etcd !== undefined });
    const text = renderReport(await measure(session, names, repetitions, seconds), {
      environment,
      etcd,
      keys,
      seconds,
    });
    say(`\n${text}`);
    if (!options.has("no-report")) {
      say(`report: ${replaceReport(join(ROOT, "perf-reports"), environment, "ordered", text)}`);
    }
  } finally {
    await children.stop();
  }
  return 0;
}

async function measure(
  session: Session,
  names: readonly LoadName[],
  repetitions: number,
  seconds: number,
): Promise<Results> {
  // The nodes compile their hot code meanwhile.
  for (const name of names) await session.run(name, 2 * seconds);
  const results = new Map(names.map((name): [LoadName, LoadRun[]] => [name, []]));
  for (let repetition = 1; repetition <= repetitions; repetition++) {
    // Every second time in the opposite order, so that no load is always the one after a certain other one.
    for (const name of repetition % 2 === 0 ? names.toReversed() : names) {
      results.get(name)?.push(await session.run(name, seconds));
    }
    say(`repetition ${repetition} of ${repetitions} done`);
  }
  return results;
}

runProgram(help, main);
