// Applications through their real libraries, on one node, on a cluster and on Redis.
import { SeededRandom } from "../../src/base/primitives/index";
import { against, inTurns, installed, quiet, say, thousands, usage } from "../harness/index";
import type { Comparison, OptionsOf, Report, Rig, Sample } from "../harness/index";
import { ShardedCluster } from "../shards/sharded-cluster";
import { PIPELINE, SERVERS, loads } from "./loads";
import type { Server, ServerName } from "./loads";

const SERVER_NAMES = Object.keys(SERVERS) as ServerName[];

export const SUMMARY =
  "Compares Basalt with Redis for BullMQ, a session store, a rate limiter and pipelines. Takes about eight minutes.";
export const OPTIONS = {
  repeat: { placeholder: "N", meaning: "repetitions of each load", fallback: "5" },
  seconds: { placeholder: "N", meaning: "duration of each load except BullMQ", fallback: "2" },
  jobs: { placeholder: "N", meaning: "BullMQ jobs in each repetition", fallback: "3000" },
  "warm-ups": { placeholder: "N", meaning: "runs of each load that do not count", fallback: "2" },
  // The leaders gather after about 7 s of steady load. Cold code and the pauses between runs delay that.
  "gather-seconds": {
    placeholder: "N",
    meaning: "least warm-up of the cluster, while its leaders follow the clients",
    fallback: "40",
  },
  loads: { placeholder: "NAMES", meaning: `some of ${Object.keys(loads).join(",")}` },
  servers: { placeholder: "NAMES", meaning: `some of ${SERVER_NAMES.join(",")}` },
} as const;

export async function run(options: OptionsOf<typeof OPTIONS>, rig: Rig, report: Report): Promise<void> {
  const repetitions = options.integer("repeat", 1, 1000);
  const warmUps = options.integer("warm-ups", 0, 1000);
  const gatherMs = warmUps === 0 ? 0 : options.number("gather-seconds", 0, 600) * 1000;
  const seconds = options.number("seconds", 0.1, 600);
  const jobs = options.integer("jobs", 1, 1_000_000);
  const wanted = options.some("servers", SERVER_NAMES);
  const peer = wanted.includes("redis")
    ? `Redis ${installed(rig.kinds.redis).version()} synced before every reply. `
    : "";
  const setting = { rig, random: new SeededRandom(1), seconds, jobs };
  const results = new Map<string, readonly Sample[]>();
  const comparisons: Comparison<string>[] = [];
  for (const load of options.some("loads", Object.keys(loads)).map((name) => loads[name]!)) {
    const titleOf = (name: ServerName): string => `${load.title}: ${SERVERS[name]}`;
    const servers = new Map<ServerName, Server>();
    for (const name of load.servers.filter((each) => wanted.includes(each))) {
      say(titleOf(name));
      const server = await start(name, rig);
      servers.set(name, server);
      await load.prepare?.(server, setting);
      const endMs = performance.now() + (name === "cluster" ? gatherMs : 0);
      for (let done = 0; done < warmUps || performance.now() < endMs; done++) await load.run(server, setting);
      await quiet(server.pids);
    }
    const own = await inTurns([...servers.keys()], repetitions, async (name) => {
      const sample = await load.run(servers.get(name)!, setting);
      await quiet(servers.get(name)!.pids);
      return sample;
    });
    await rig.endAll();
    for (const [name, samples] of own) results.set(titleOf(name), samples);
    comparisons.push(
      against(`${titleOf("node")} / Redis`, [titleOf("node"), titleOf("redis")], load.floor, 1),
      against(`${titleOf("cluster")} / Redis`, [titleOf("cluster"), titleOf("redis")]),
    );
  }
  if (results.size === 0) throw usage("None of these loads runs on these servers.");
  report.add(`${peer}A run had ${thousands(jobs)} jobs, or lasted ${seconds} s.`);
  if ([...results.keys()].some((title) => title.includes("pipeline")))
    report.add(
      `Pipelines came from ${PIPELINE.clients} clients, over ${thousands(PIPELINE.keys)} keys or members.`,
    );
  report.compare(comparisons, results);
}

async function start(name: ServerName, rig: Rig): Promise<Server> {
  if (name === "cluster") {
    const { ports, pids } = await ShardedCluster.start("three", { rig, keys: PIPELINE.keys, jobs: 0 });
    return { port: ports[1]!, pids };
  }
  const { port, pid } = await rig.server(name === "node" ? rig.basalt : rig.kinds.redis);
  return { port, pids: [pid] };
}
