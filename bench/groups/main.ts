// The cost of many Raft groups: the CPU time for a SET on single nodes, of which only one has load at a time, and idle clusters.
import { setTimeout as sleep } from "node:timers/promises";
import { SETTLED, against, cpuUs, inTurns, median, table, timed } from "../harness/index";
import type { Cell, OptionsOf, Report, Rig } from "../harness/index";
import { residentBytes } from "../measure/index";
import { withFlags } from "../servers/index";
import type { ServerProcess } from "../servers/index";

const CLUSTERS = ["1", "100", "1000"];

export const SUMMARY = "Measures what many shards cost, busy and idle. Takes about six minutes.";
export const OPTIONS = {
  repeat: { placeholder: "N", meaning: "repetitions of each load", fallback: "7" },
  seconds: { placeholder: "N", meaning: "duration of each load", fallback: "2" },
  idle: { placeholder: "N", meaning: "number of idle shards beside the busy one", fallback: "999" },
  clients: { placeholder: "N", meaning: "number of clients", fallback: "50" },
  pipeline: { placeholder: "N", meaning: "requests that each client sends at once", fallback: "1" },
  clusters: { placeholder: "N,…", meaning: "shards of the idle clusters", fallback: CLUSTERS.join(",") },
  // Leaders are still being spread over the nodes, at most eight of them in two seconds.
  "settle-seconds": {
    placeholder: "N",
    meaning: "wait before an idle cluster is watched for a third of that",
    fallback: "30",
  },
} as const;

const COMPARISONS = [
  against(
    "one busy shard beside idle ones, against this shard alone",
    ["busy", "alone"],
    1.05,
    undefined,
    "cost",
  ),
  against("writes spread over 10 shards, against one", ["ten", "one"], 1.5, undefined, "cost"),
  against("writes spread over 100 shards, against one", ["hundred", "one"], 1.5, undefined, "cost"),
];

export async function run(options: OptionsOf<typeof OPTIONS>, rig: Rig, report: Report): Promise<void> {
  const [seconds, repetitions] = [options.number("seconds", 0.1, 600), options.integer("repeat", 1, 1000)];
  const [clients, pipeline] = [options.integer("clients", 1, 10_000), options.integer("pipeline", 1, 1000)];
  const [clusters, settleSeconds] = [
    options.some("clusters", CLUSTERS),
    options.number("settle-seconds", 0.1, 600),
  ];
  const loads = {
    alone: { shards: 1, workload: "set-one-slot" },
    busy: { shards: options.integer("idle", 1, 9999) + 1, workload: "set-one-slot" },
    one: { shards: 1, workload: "set" },
    ten: { shards: 10, workload: "set" },
    hundred: { shards: 100, workload: "set" },
  } as const;
  const names = Object.keys(loads) as (keyof typeof loads)[];
  const servers = new Map<number, ServerProcess>();
  for (const shards of new Set(names.map((name) => loads[name].shards)))
    servers.set(shards, await rig.server(withFlags(rig.basalt, "--shards", shards)));
  const once = async (name: keyof typeof loads) => {
    const { port, pid } = servers.get(loads[name].shards)!;
    const generator = await rig.connected({ port, workload: loads[name].workload, clients, pipeline });
    return timed([pid], () => generator.closedLoop(seconds), SETTLED);
  };
  // The first round only warms up.
  await inTurns(names, 1, once);
  report.add(
    `${clients} clients sent SETs at pipeline ${pipeline} to one node, for ${seconds} s in each repetition.`,
  );
  report.compare(
    COMPARISONS,
    await inTurns(names, repetitions, once),
    (name) =>
      `writes to ${loads[name].workload === "set" ? "all" : "one slot"} of ${loads[name].shards} shards`,
  );
  await rig.endAll();

  const rows: Cell[][] = [];
  for (const shards of clusters) rows.push([shards, ...(await measureIdle(rig, shards, settleSeconds))]);
  report.add(`Medians of three nodes without load, ${settleSeconds} s after their start. A thousand idle shards should need less than 2 % of a core
and 200 KiB each, and a node with them should start within 10 s.`);
  report.add(
    table(
      ["shards", "CPU, % of a core", "resident memory, MiB", "restart until PING, s", "its CPU time, s"],
      rows,
    ),
  );
}

async function measureIdle(rig: Rig, shards: string, settleSeconds: number): Promise<number[]> {
  const { members, pids } = await rig.cluster({ flags: ["--shards", shards] });
  await sleep(settleSeconds * 1000);
  const [before, startedMs] = [pids.map((pid) => cpuUs([pid])), performance.now()];
  await sleep((settleSeconds * 1000) / 3);
  const cpuPercent =
    median(pids.map((pid, at) => cpuUs([pid]) - before[at]!)) / (performance.now() - startedMs) / 10;
  const residentMiB = median(pids.map(residentBytes)) / 2 ** 20;
  const member = members[0]!;
  await member.kill("SIGTERM");
  const restartedMs = performance.now();
  await member.restart();
  const figures = [
    cpuPercent,
    residentMiB,
    (performance.now() - restartedMs) / 1000,
    cpuUs([member.pid]) / 1e6,
  ];
  await rig.endAll();
  return figures;
}
