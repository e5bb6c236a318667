// Compares clusters with different numbers of shards on the same cores.
import { against, inTurns, say, thousands } from "../harness/index";
import type { OptionsOf, Report, Rig } from "../harness/index";
import { CLIENTS, COMPARISON_NAMES, NAMES_WITH_FLOORS, comparisons } from "./comparisons";
import { startClusters } from "./sharded-cluster";
import type { LoadRun } from "./sharded-cluster";

const SIDES = ["base", "measured"] as const;

export const SUMMARY = "Compares three shards with one on the same cores. Takes about ten minutes.";
export const OPTIONS = {
  repeat: { placeholder: "N", meaning: "repetitions of each load", fallback: "5" },
  seconds: { placeholder: "N", meaning: "duration of each load", fallback: "3" },
  "warm-up-seconds": {
    placeholder: "N",
    meaning: "first load, while the leaders gather (in about 7 s) and the nodes compile their hot code",
    fallback: "20",
  },
  keys: { placeholder: "N", meaning: "number of keys, with values of 64 bytes", fallback: "100000" },
  jobs: { placeholder: "N", meaning: "hundreds of BullMQ jobs in each repetition", fallback: "30" },
  loads: {
    placeholder: "NAMES",
    meaning: `some of ${COMPARISON_NAMES.join(",")}; by default, those with a floor`,
  },
} as const;

export async function run(options: OptionsOf<typeof OPTIONS>, rig: Rig, report: Report): Promise<void> {
  const [seconds, repetitions] = [options.number("seconds", 0.1, 600), options.integer("repeat", 1, 1000)];
  const warmUpSeconds = options.number("warm-up-seconds", 0.1, 600);
  const chosen = options.some("loads", COMPARISON_NAMES, NAMES_WITH_FLOORS).map((name) => comparisons[name]);
  // A client that knows the shards needs keys in each of them.
  const leastKeys = chosen.some(({ measured }) => measured.load.through === "leaders") ? 100 : 1;
  const [keys, jobs] = [options.integer("keys", leastKeys, 100_000_000), options.integer("jobs", 1, 10_000)];
  const clusters = await startClusters(
    chosen.flatMap(({ base, measured }) => [base, measured]),
    { rig, keys, jobs },
  );
  const results = new Map<string, readonly LoadRun[]>();
  for (const comparison of chosen) {
    say(comparison.title);
    const clusterOf = (side: (typeof SIDES)[number]) => clusters.get(comparison[side].layout)!;
    for (const side of SIDES) await clusterOf(side).warmUp(comparison[side].load, warmUpSeconds);
    const measured = await inTurns(SIDES, repetitions, async (side) => {
      const sample = await clusterOf(side).run(comparison[side].load, seconds);
      return comparison.isCapacity ? { ...sample, speed: sample.capacity } : sample;
    });
    for (const [side, runs] of measured) results.set(`${comparison.title}: ${side}`, runs);
  }
  report.add(`Unless a row says otherwise, it compares three shards with one (the base) on three nodes, and ${CLIENTS} clients that know nothing of shards
use node 2, or the leader of the one shard. There were ${thousands(keys)} keys with values of 64 bytes and no hash tags. A run took ${seconds} s.
CPU time and work are those of all nodes for one request. For BullMQ, a request is a job of 200 bytes.`);
  report.compare(
    chosen.map(({ title, limits }) =>
      against(title, [`${title}: measured`, `${title}: base`], limits?.floor, limits?.aim),
    ),
    results,
    String,
    {
      "nodes that lead": ({ leaders }) => leaders,
      syncs: ({ work, operations }) => work.syncs / operations,
      "Raft messages": ({ work, operations }) => work.raftMessages / operations,
      "forwarding messages": ({ work, operations }) => work.forwardingMessages / operations,
      "log entries": ({ work, operations }) => work.entries / operations,
      "bytes logged": ({ work, operations }) => work.loggedBytes / operations,
    },
  );
}
