// `npm run bench:cluster`: compares three nodes with one node, a replicated Redis and etcd, and measures how long clients
// wait when the leader is killed or stopped. Writes a dated report with the floor and the aim of each figure.
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BasaltError } from "../../src/base/index";
import { Children } from "../children";
import { runProgram, say } from "../command-line";
import type { GivenOptions, ProgramHelp } from "../command-line";
import { diskDirectory } from "../measure/index";
import { readEnvironment, replaceReport } from "../report/index";
import { serverKinds } from "../servers/index";
import { killLeaders, stopLeaders } from "./leader-changes";
import { LOAD_NAMES, PEER_LOADS, loads } from "./loads";
import type { System } from "./loads";
import { versionWithWaitAof } from "./redis-replicas";
import { etcdVersion } from "./members";
import { renderReport } from "./report";
import { Session } from "./session";

/** This file is compiled to build/bench/cluster/main.js. */
const ROOT = join(__dirname, "../../..");

/** The share of the time limit after which each part begins nothing new. */
const ENDS = { loads: 0.6, kills: 0.85, stops: 0.95 } as const;

const help = {
  command: "npm run bench:cluster",
  summary:
    "Compares three nodes with one node, Redis with replicas and etcd, and measures failovers. Takes about eight minutes. Writes a report.",
  options: {
    repeat: { placeholder: "N", meaning: "repetitions of each load", fallback: "5" },
    seconds: { placeholder: "N", meaning: "duration of each load", fallback: "2" },
    keys: { placeholder: "N", meaning: "number of keys, with values of 64 bytes", fallback: "100000" },
    kills: { placeholder: "N", meaning: "how often the leader is killed; 0: never", fallback: "20" },
    stops: { placeholder: "N", meaning: "how often the leader is stopped cleanly; 0: never", fallback: "10" },
    minutes: {
      placeholder: "N",
      meaning: "time limit. On a slow machine, fewer repetitions fit",
      fallback: "12",
    },
    loads: { placeholder: "NAMES", meaning: `only some loads, of ${LOAD_NAMES.join(",")}` },
    peers: {
      meaning: "only the main comparisons with Redis and etcd, without failovers: about four minutes",
    },
    dir: { placeholder: "DIR", meaning: "directory of the servers' data, on a disk" },
    "no-report": { meaning: "write no report" },
  },
} as const satisfies ProgramHelp<string>;

type Options = GivenOptions<keyof typeof help.options>;

async function main(options: Options): Promise<number> {
  const repetitions = options.integer("repeat", 1, 1000);
  const seconds = options.number("seconds", 0.1, 600);
  const keys = options.integer("keys", 1, 100_000_000);
  const kills = options.has("peers") ? 0 : options.integer("kills", 0, 1000);
  const stops = options.has("peers") ? 0 : options.integer("stops", 0, 1000);
  const limitMs = options.number("minutes", 0.1, 1000) * 60_000;
  const chosen = options.list("loads", LOAD_NAMES) ?? (options.has("peers") ? PEER_LOADS : LOAD_NAMES);
  const wanted = LOAD_NAMES.filter((name) => chosen.includes(name));
  const etcd = etcdVersion();
  const kinds = serverKinds(ROOT);
  const redis = versionWithWaitAof(kinds.redis);
  const missing = new Map<System, string>();
  if (etcd === undefined) missing.set("etcd", "apt-get install etcd-server");
  if (redis === undefined) missing.set("Redis", "put redis-server 7.2 or later on the PATH");
  for (const [system, remedy] of missing) say(`The rows of ${system} are left out. To get them: ${remedy}`);
  const names = wanted.filter((name) => !missing.has(loads[name].system));
  if (kinds.basalt.version() === undefined) throw new BasaltError("NOT_BUILT", "Basalt is not built.");
  const given = options.text("dir");
  const data = diskDirectory(given === undefined ? [tmpdir(), join(ROOT, "data-bench")] : [given]);
  const environment = readEnvironment(ROOT, process.argv.slice(2), data.fileSystem, help.command);
  const children = new Children();
  children.stopOnSignals();
  const startedMs = performance.now();
  const lastMs = (part: keyof typeof ENDS): number => startedMs + limitMs * ENDS[part];
  try {
    const session = await Session.start(children, kinds, data.path, { names, keys });
    const results = await session.measure(repetitions, seconds, lastMs("loads"));
    await session.endOthers();
    const afterKill = await killLeaders(session.cluster, { count: kills, lastMs: lastMs("kills") });
    const afterStop = await stopLeaders(session.cluster, { count: stops, lastMs: lastMs("stops") });
    const facts = { environment, etcd, redis, keys, seconds, repeatedRuns: session.repeated };
    const text = renderReport({ results, afterKill, afterStop }, facts);
    say(`\n${text}`);
    if (!options.has("no-report"))
      say(`report: ${replaceReport(join(ROOT, "perf-reports"), environment, "cluster", text)}`);
  } finally {
    await children.stop();
  }
  return 0;
}

runProgram(help, main);
