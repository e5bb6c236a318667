// `npm run bench:apps`: applications through their real libraries, on one node, on a cluster and on Redis. Writes a dated report.
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BasaltError, SeededRandom } from "../../src/base/index";
import { Children } from "../children";
import { runProgram, say, usage } from "../command-line";
import type { GivenOptions, ProgramHelp } from "../command-line";
import { diskDirectory } from "../measure/index";
import { readEnvironment, replaceReport } from "../report/index";
import { ServerProcess, serverKinds } from "../servers/index";
import { ShardedCluster } from "../shards/sharded-cluster";
import { PIPELINE, SERVERS, loads, quiet } from "./loads";
import type { Load, Run, Server, ServerName, Setting } from "./loads";
import { renderReport } from "./report";
import type { RowName } from "./report";

/** This file is compiled to build/bench/apps/main.js. */
const ROOT = join(__dirname, "../../..");
const kinds = serverKinds(ROOT);
/** The leaders of a cluster gather at the node of their clients after about 7 s of steady load. Cold code and the pauses between runs delay that. */
const GATHERING_MS = 40_000;

const help = {
  command: "npm run bench:apps",
  summary:
    "Compares Basalt with Redis for BullMQ, a session store, a rate limiter and pipelines. Takes about eight minutes. Writes a report.",
  options: {
    repeat: { placeholder: "N", meaning: "repetitions of each load", fallback: "5" },
    seconds: { placeholder: "N", meaning: "duration of each load except BullMQ", fallback: "2" },
    jobs: { placeholder: "N", meaning: "BullMQ jobs in each repetition", fallback: "3000" },
    "warm-ups": { placeholder: "N", meaning: "runs of each load that do not count", fallback: "2" },
    loads: { placeholder: "NAMES", meaning: `some of ${Object.keys(loads).join(",")}` },
    servers: { placeholder: "NAMES", meaning: `some of ${Object.keys(SERVERS).join(",")}` },
    dir: { placeholder: "DIR", meaning: "directory of the servers' data, on a disk" },
    "no-report": { meaning: "write no report" },
  },
} as const satisfies ProgramHelp<string>;

async function main(options: GivenOptions<keyof typeof help.options>): Promise<number> {
  const repetitions = options.integer("repeat", 1, 1000);
  const warmUps = options.integer("warm-ups", 0, 1000);
  const seconds = options.number("seconds", 0.1, 600);
  const jobs = options.integer("jobs", 1, 1_000_000);
  const wanted = options.list("servers", Object.keys(SERVERS)) ?? Object.keys(SERVERS);
  const plan = (options.list("loads", Object.keys(loads)) ?? Object.keys(loads)).map((name) => ({
    name,
    load: loads[name]!,
    names: loads[name]!.servers.filter((server) => wanted.includes(server)),
  }));
  if (plan.every(({ names }) => names.length === 0))
    throw usage("None of these loads runs on these servers.");
  for (const kind of wanted.includes("redis") ? [kinds.basalt, kinds.redis] : [kinds.basalt]) {
    if (kind.version() === undefined)
      throw new BasaltError("NOT_INSTALLED", `${kind.title} is missing: ${kind.remedy}.`);
  }
  const given = options.text("dir");
  const data = diskDirectory(given === undefined ? [tmpdir(), join(ROOT, "data-bench")] : [given]);
  const environment = readEnvironment(ROOT, process.argv.slice(2), data.fileSystem, help.command);
  const children = new Children();
  const setting = { children, random: new SeededRandom(1), seconds, jobs };
  const results = new Map<RowName, Run[]>();
  children.stopOnSignals();
  try {
    for (const { name, load, names } of plan) {
      const servers: (Server & { readonly runs: Run[] })[] = [];
      for (const serverName of names) {
        say(`${load.title}: warming up on ${SERVERS[serverName]}`);
        const server = await start(serverName, data.path, setting);
        await warmUp(load, server, setting, warmUps, serverName === "cluster" ? GATHERING_MS : 0);
        const runs: Run[] = [];
        servers.push({ ...server, runs });
        results.set(`${name} ${serverName}`, runs);
      }
      // Every second time in the opposite order, so that no server always has the quieter moment.
      for (let repetition = 0; repetition < repetitions; repetition++, servers.reverse()) {
        for (const server of servers) {
          server.runs.push(await load.run(server, setting));
          await quiet(server);
        }
      }
      await children.endAll();
    }
  } finally {
    await children.stop();
  }
  const text = renderReport(results, { environment, redisVersion: kinds.redis.version(), seconds, jobs });
  say(`\n${text}`);
  if (!options.has("no-report"))
    say(`report: ${replaceReport(join(ROOT, "perf-reports"), environment, "apps", text, [])}`);
  return 0;
}

async function start(name: ServerName, dataDir: string, { children, jobs }: Setting): Promise<Server> {
  if (name === "cluster") {
    const setting = { basalt: kinds.basalt, children, dataDir, keys: PIPELINE.keys, jobs };
    const { ports, pids } = await ShardedCluster.start("three", setting);
    return { port: ports[1]!, pids };
  }
  const kind = name === "node" ? kinds.basalt : kinds.redis;
  const { port, pid } = await children.started(ServerProcess.start(kind, dataDir, children.environment));
  return { port, pids: [pid] };
}

async function warmUp(
  load: Load,
  server: Server,
  setting: Setting,
  runs: number,
  leastMs: number,
): Promise<void> {
  await load.prepare?.(server, setting);
  const endMs = performance.now() + (runs === 0 ? 0 : leastMs);
  for (let done = 0; done < runs || performance.now() < endMs; done++) await load.run(server, setting);
  await quiet(server);
}

runProgram(help, main);
