// Measures what more shards, nodes, threads and cores gain while each JavaScript thread has a fixed share of a core.
import { inTurns, say, usage } from "../harness/index";
import type { OptionsOf, Report, Rig } from "../harness/index";
import {
  CLIENTS_PER_THREAD,
  LOAD_NAMES,
  SETUP_NAMES,
  comparisons,
  hasLoad,
  loads,
  setups,
  titleOf,
} from "./plan";
import type { CaseName, LoadName, SetupName } from "./plan";
import { RunningSetup } from "./running-setup";
import type { CappedRun } from "./running-setup";
import { CORE_SHARE } from "./thread-caps";

export const SUMMARY =
  "Caps each JavaScript thread, and compares numbers of shards, nodes, threads and cores. Needs root. Takes about ten minutes.";
export const OPTIONS = {
  setups: { placeholder: "NAMES", meaning: `only some setups, of ${SETUP_NAMES.join(",")}` },
  loads: { placeholder: "NAMES", meaning: `only some loads, of ${LOAD_NAMES.join(",")}` },
  "no-io-threads": {
    meaning: "sockets stay on the capped thread, as on machines with fewer than four cores",
  },
  repeat: { placeholder: "N", meaning: "repetitions of each load", fallback: "5" },
  seconds: { placeholder: "N", meaning: "duration of each load", fallback: "1.5" },
  "warm-up-seconds": {
    placeholder: "N",
    meaning: "first load without caps, for each node or core",
    fallback: "1.5",
  },
  "settle-seconds": {
    placeholder: "N",
    meaning: "first load with caps, while the balancer places the leaders",
    fallback: "20",
  },
  keys: { placeholder: "N", meaning: "number of keys, with values of 64 bytes", fallback: "100000" },
} as const;

export async function run(options: OptionsOf<typeof OPTIONS>, rig: Rig, report: Report): Promise<void> {
  const loadNames = options.some("loads", LOAD_NAMES);
  const ioThreads = options.has("no-io-threads") ? 0 : 1;
  const [seconds, repetitions] = [options.number("seconds", 0.1, 600), options.integer("repeat", 1, 1000)];
  const warmUpSeconds = options.number("warm-up-seconds", 0.01, 600);
  const settleSeconds = options.number("settle-seconds", 0.01, 600);
  const keys = options.integer("keys", 100, 100_000_000);
  const chosen = options.some(
    "setups",
    SETUP_NAMES,
    SETUP_NAMES.filter((name) => name !== "inline" || ioThreads > 0),
  );
  if (ioThreads === 0 && chosen.includes("inline"))
    throw usage("With --no-io-threads, inline is the same as alone.");
  const all = chosen.filter((name) => loadNames.some((load) => hasLoad(setups[name], load)));
  if (all.length === 0) throw usage("A server that is alone has only the loads get and set.");

  const results = new Map<CaseName, readonly CappedRun[]>();
  // No cluster is compared with a single server, so they need not run at the same time.
  for (const isCluster of [true, false]) {
    const names = all.filter((name) => "layout" in setups[name] === isCluster);
    const having = (load: LoadName): SetupName[] => names.filter((name) => hasLoad(setups[name], load));
    const running = new Map<SetupName, RunningSetup>();
    for (const name of names)
      running.set(name, await RunningSetup.start({ ioThreads, ...setups[name] }, rig, keys));
    for (const load of loadNames)
      for (const name of having(load))
        await running.get(name)!.warmUp(load, warmUpSeconds * setups[name].threads);
    for (const setup of running.values()) setup.cap();
    for (const load of loadNames) {
      say(loads[load].title);
      // Every cluster gets the same time, also one with a single shard, so that the code of none is colder.
      if (isCluster) for (const name of having(load)) await running.get(name)!.warmUp(load, settleSeconds);
      const measured = await inTurns(having(load), repetitions, (name) =>
        running.get(name)!.run(load, seconds),
      );
      for (const [name, runs] of measured) results.set(`${load} ${name}`, runs);
    }
    await rig.endAll();
  }
  if (ioThreads === 0) report.name = "scaling-inline";
  report.add(`Each JavaScript thread was capped at ${Math.round(CORE_SHARE * 100)} % of a core, so each node ran like a slow machine of its own. Other threads were not capped.
${ioThreads === 0 ? "The capped threads also served the sockets." : "Each node had I/O threads for its sockets."} A run took ${seconds} s.
There were ${CLIENTS_PER_THREAD} clients for each node or core, without pipelines. Plain clients send any key to any node. The others send each key to its leader.
The balancer was on. Before a load was measured on a cluster, it ran there for ${settleSeconds} s.
"Cap used" is that of the busiest JavaScript thread. If it is well below 100 %, the limit was the generator's one core or the whole machine.`);
  report.compare(comparisons, results, titleOf, {
    "nodes that lead": (each) => each.leaders,
    "JavaScript threads, µs": (each) => each.javaScriptUs,
    "cap used, %": (each) => (100 * each.busiestThread) / CORE_SHARE,
    "generator busy, %": (each) => 100 * each.generator,
    "machine busy, %": (each) => 100 * each.machine,
  });
}
