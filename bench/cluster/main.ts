// Compares three nodes with one node, a replicated Redis and etcd, and measures how long clients wait for a new leader.
import { inTurns, say, thousands } from "../harness/index";
import type { OptionsOf, Report, Rig } from "../harness/index";
import { killLeaders, stopLeaders } from "./leader-changes";
import { LOAD_NAMES, PEER_LOADS, loadOf, loads, titleOf } from "./loads";
import type { LoadName } from "./loads";
import { Systems, warmUpSecondsOf } from "./systems";
import type { ClusterSample } from "./systems";
import { comparisons, waits } from "./targets";

/** The share of the time limit after which each part begins nothing new. */
const ENDS = { loads: 0.6, kills: 0.85, stops: 0.95 } as const;

export const SUMMARY =
  "Compares three nodes with one node, Redis with replicas and etcd, and measures failovers. Takes about eight minutes.";
export const OPTIONS = {
  repeat: { placeholder: "N", meaning: "repetitions of each load", fallback: "5" },
  seconds: { placeholder: "N", meaning: "duration of each load", fallback: "2" },
  keys: { placeholder: "N", meaning: "number of keys, with values of 64 bytes", fallback: "100000" },
  kills: {
    placeholder: "N",
    meaning: "how often the leader is killed",
    fallback: "20",
    fallbackWith: { peers: "0" },
  },
  stops: {
    placeholder: "N",
    meaning: "how often it is stopped cleanly",
    fallback: "10",
    fallbackWith: { peers: "0" },
  },
  minutes: {
    placeholder: "N",
    meaning: "time limit. On a slow machine, fewer repetitions fit",
    fallback: "12",
  },
  loads: { placeholder: "NAMES", meaning: `only some loads, of ${LOAD_NAMES.join(",")}` },
  peers: { meaning: "only the main comparisons with Redis and etcd, without failovers: about four minutes" },
} as const;

export async function run(options: OptionsOf<typeof OPTIONS>, rig: Rig, report: Report): Promise<void> {
  const repetitions = options.integer("repeat", 1, 1000);
  const seconds = options.number("seconds", 0.1, 600);
  const keys = options.integer("keys", 1, 100_000_000);
  const [kills, stops] = [options.integer("kills", 0, 1000), options.integer("stops", 0, 1000)];
  const [startedMs, limitMs] = [performance.now(), options.number("minutes", 0.1, 1000) * 60_000];
  const lastMs = (part: keyof typeof ENDS): number => startedMs + limitMs * ENDS[part];
  const wanted = options.some("loads", LOAD_NAMES, options.has("peers") ? PEER_LOADS : LOAD_NAMES);
  report.add(`Every write was synced by a majority before its reply. There were ${thousands(keys)} keys with values of 64 bytes, and a run took ${seconds} s.
CPU time is that of all members. Latencies of mixed loads are those of their writes.`);
  const systems = await Systems.start(
    rig,
    report,
    wanted.map((name) => loads[name].system),
  );
  const names = wanted.filter((name) => systems.has(loads[name].system));
  const runFor = (name: LoadName, runSeconds: number): Promise<ClusterSample> =>
    systems.run(loads[name].system, ({ port }) => loadOf(loads[name], port, keys), runSeconds);
  // GET needs all keys.
  for (const name of names.filter((each) => loads[each].workload !== "set")) {
    const { port } = await systems.serverOf(loads[name].system);
    await (await rig.connected(loadOf(loads[name], port, keys))).preload(keys);
  }

  const results = new Map<LoadName, readonly ClusterSample[]>();
  for (const isLarge of [false, true]) {
    const some = names.filter((name) => "isLarge" in loads[name] === isLarge);
    for (const name of some) {
      say(titleOf(name));
      await runFor(name, warmUpSecondsOf(seconds));
    }
    const measured = await inTurns(some, repetitions, (name) => runFor(name, seconds), lastMs("loads"));
    for (const [name, samples] of measured) results.set(name, samples);
  }
  report.compare(comparisons, results, titleOf, {
    "CPU of the clients' node, µs": (sample) => sample.ownCost,
  });
  await systems.endOthers();
  const afterKill = await killLeaders(systems.cluster, { count: kills, lastMs: lastMs("kills") });
  const afterStop = await stopLeaders(systems.cluster, { count: stops, lastMs: lastMs("stops") });
  report.figures(waits(results.get("set") ?? [], afterKill, afterStop));
}
