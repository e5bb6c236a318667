// The short report of `npm run bench`: latency at a steady rate, throughput and a flame graph, for one node, a cluster and Redis.
import { mkdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { sampled, withSampler } from "../flame/sampled-server";
import { ROOT, cpuUs, inTurns, quiet, say } from "../harness/index";
import type { OptionsOf, Report, Rig } from "../harness/index";
import { STEADY_LOAD, STEADY_RATE } from "../load/index";
import type { GeneratorProcess } from "../load/index";
import { machineCpuUs } from "../measure/index";
import { asking } from "../servers/index";
import type { Findings, Round, ServerName } from "./findings";
import { pageOf } from "./page";
import { screenOf } from "./screen";
import { APPLICATIONS, ratesOf, stringLoads } from "./throughput";
import { Timetable } from "./timetable";

export const SUMMARY = `Measures latency at a steady rate, throughput and some applications on one node, on three nodes, and on redis-server
if it is installed. Prints one screen, and writes latency.html with charts and a flame graph.`;
export const OPTIONS = {
  seconds: {
    placeholder: "N",
    meaning: "time for everything, including the build; loads are shortened to fit",
    fallback: "180",
  },
  out: { placeholder: "DIR", meaning: "directory of latency.html, instead of build/reports" },
  "no-report": { meaning: "only print the screen" },
} as const;

const ROUNDS = 5;
const STEPS = {
  start: { title: "a new cluster's first seconds", loadSeconds: 30, fixedSeconds: 4 },
  warmUp: { title: "writing keys and warming up", loadSeconds: 20, fixedSeconds: 5 },
  rounds: { title: "latency at a steady rate", loadSeconds: 36, fixedSeconds: 1 },
  profile: { title: "flame graph", loadSeconds: 4, fixedSeconds: 1 },
  strings: { title: "throughput", loadSeconds: 22, fixedSeconds: 2 },
  applications: { title: "applications", loadSeconds: 34, fixedSeconds: 5 },
};

interface Server {
  readonly port: number;
  readonly pids: readonly number[];
}

export async function run(
  options: OptionsOf<typeof OPTIONS>,
  rig: Rig,
  { environment }: Report,
): Promise<void> {
  // scripts/run tells when it began to build.
  const beganMs = Number(process.env["RUN_BEGAN_SECONDS"] ?? performance.timeOrigin / 1000) * 1000;
  const endMs = beganMs + 1000 * options.number("seconds", 1, 3600);
  const out = resolve(options.text("out") ?? join(ROOT, "build/reports"));
  const writes = !options.has("no-report");
  // A wrong directory must show before the measurement.
  if (writes) mkdirSync(out, { recursive: true });
  const measured = await measure(rig, new Timetable(STEPS, () => (endMs - Date.now()) / 1000));
  const { machine, startedAt, commit, modified } = environment;
  const source = `commit ${commit}${modified ? " with uncommitted changes" : ""}`;
  const setting = `${machine}; data on ${rig.data.fileSystem}; ${startedAt.slice(0, 10)}; ${source}`;
  const findings = { ...measured, setting };
  say(screenOf(findings));
  if (!writes) return;
  writeFileSync(join(out, "latency.html"), pageOf(findings));
  say(`Charts and flame graph: ${join(out, "latency.html")}`);
}

async function measure(
  rig: Rig,
  timetable: Timetable<keyof typeof STEPS>,
): Promise<Omit<Findings, "setting">> {
  const { cluster, start, idleSeconds } = await timetable.run("start", (seconds) =>
    startCluster(rig, seconds),
  );
  const redisVersion = rig.kinds.redis.version();
  const node = await rig.server(withSampler(rig.basalt));
  const redis = redisVersion === undefined ? undefined : await rig.server(rig.kinds.redis);
  const servers = new Map<ServerName, Server>();
  servers.set("node", { port: node.port, pids: [node.pid] }).set("cluster", cluster);
  if (redis !== undefined) servers.set("redis", { port: redis.port, pids: [redis.pid] });
  const allPids = [...servers.values()].flatMap(({ pids }) => pids);
  // Writing the keys takes time, too.
  const keys = Math.round(STEADY_LOAD.keys * timetable.lowestScale);
  const steady = (port: number): Promise<GeneratorProcess> => rig.connected({ ...STEADY_LOAD, port, keys });

  await timetable.run("warmUp", async (seconds) => {
    for (const [name, { port }] of servers) {
      const filling = await rig.connected({ ...STEADY_LOAD, port, keys, clients: 16 });
      await filling.preload(keys);
      // Redis has no code to compile.
      const share = { node: 0.4, cluster: 0.55, redis: 0.05 }[name];
      await (await steady(port)).openLoop(seconds * share, STEADY_RATE);
    }
    await quiet(allPids);
  });
  const rounds = await timetable.run("rounds", (seconds) =>
    inTurns([...servers.keys()], ROUNDS, async (name) => {
      const server = servers.get(name)!;
      return roundOn(server, await steady(server.port), allPids, seconds / ROUNDS / servers.size);
    }),
  );
  const stacks = await timetable.run("profile", async (seconds) => {
    const generator = await steady(node.port);
    return sampled(node, () => generator.openLoop(seconds, STEADY_RATE));
  });
  const throughput = new Map([
    ...(await timetable.run("strings", (seconds) => ratesOf(stringLoads(keys), servers, seconds, rig))),
    ...(await timetable.run("applications", (seconds) => ratesOf(APPLICATIONS, servers, seconds, rig))),
  ]);
  return { redisVersion, keys, rounds, start, idleSeconds, throughput, stacks, scale: timetable.lowestScale };
}

/** Starts the README's cluster, and puts it under the steady load for the last third of `seconds`. Its clients use node 2. */
async function startCluster(
  rig: Rig,
  seconds: number,
): Promise<Pick<Findings, "start" | "idleSeconds"> & { cluster: Server }> {
  const beganMs = performance.now();
  const { ports, pids } = await rig.cluster({ flags: ["--shards", 3] }, rig.basalt, (2 * seconds) / 3);
  const port = ports[1]!;
  // The reply needs every shard.
  await asking(port, (node) => node.ask("DBSIZE"));
  const generator = await rig.connected({ ...STEADY_LOAD, port, mayMiss: true });
  const idleSeconds = (performance.now() - beganMs) / 1000;
  const { trace } = await generator.tracedLoop(seconds / 3, STEADY_RATE);
  return { cluster: { port, pids }, start: trace, idleSeconds };
}

async function roundOn(
  { pids }: Server,
  generator: GeneratorProcess,
  allPids: readonly number[],
  seconds: number,
): Promise<Round> {
  // The CPU time of this process would include that of its children.
  const foreignUs = (): number => machineCpuUs() - cpuUs([...allPids, generator.pid]);
  const before = { foreignUs: foreignUs(), ownUs: cpuUs(pids) };
  const { trace, operations, elapsedUs, openLoop } = await generator.tracedLoop(seconds, STEADY_RATE);
  return {
    trace,
    cpuUs: (cpuUs(pids) - before.ownUs) / operations,
    lateMs: openLoop!.lateness.percentilesUs[99]! / 1000,
    foreignCores: (foreignUs() - before.foreignUs) / elapsedUs,
  };
}
