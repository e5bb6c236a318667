// The loads of `npm run bench:apps`, their targets, and one measured run.
import type { SeededRandom } from "../../src/base/index";
import type { Children } from "../children";
import { GeneratorProcess, workloads } from "../load/index";
import type { WorkloadName } from "../load/index";
import { processUsage, totalUs, untilQuiet } from "../measure/index";
import { runBullMq } from "../shards/queue-loads";
import type { Completed } from "../shards/queue-loads";
import { runLimiter, runSessions } from "./web-loads";

export const PIPELINE = { clients: 50, pipeline: 16, keys: 100_000, valueBytes: 1 } as const;
const QUIET_WINDOW_MS = 200;
const QUIET_LIMIT_MS = 1000;

export const SERVERS = { node: "one node", cluster: "three nodes, three shards", redis: "Redis" } as const;
export type ServerName = keyof typeof SERVERS;

export interface Server {
  readonly port: number;
  readonly pids: readonly number[];
}

export interface Setting {
  readonly children: Children;
  readonly random: SeededRandom;
  readonly seconds: number;
  readonly jobs: number;
}

export interface Run extends Completed {
  /** Of all threads of all nodes, until they were quiet again. */
  readonly cpuUs: number;
}

/** Ratios of one node to Redis. */
interface Limits {
  readonly floor: number;
  readonly aim: number;
}

export interface Load {
  readonly title: string;
  readonly servers: readonly ServerName[];
  readonly speed?: Limits;
  readonly cost?: Limits;
  prepare?(server: Server, setting: Setting): Promise<unknown>;
  run(server: Server, setting: Setting): Promise<Run>;
}

const EVERYWHERE = ["node", "cluster", "redis"] as const;

export const loads: Readonly<Record<string, Load>> = {
  bullmq: {
    title: "BullMQ, a job",
    servers: EVERYWHERE,
    speed: { floor: 0.55, aim: 1 },
    cost: { floor: 2.5, aim: 1.5 },
    async run(server, { jobs }) {
      const cpuSince = countCpu(server);
      let cpuUs = 0;
      const completed = await runBullMq(server.port, jobs, async () => {
        cpuUs = await cpuSince();
      });
      return { ...completed, cpuUs };
    },
  },
  sessions: webLoad("connect-redis, a request", runSessions),
  limiter: webLoad("rate-limiter-flexible, a request", runLimiter),
  hset: pipelined("hset", 0.8),
  incr: pipelined("incr-spread", 0.8),
  zadd: pipelined("zadd-change", 0.45),
};

function webLoad(title: string, run: (port: number, seconds: number) => Promise<Completed>): Load {
  return {
    title,
    servers: EVERYWHERE,
    run: (server, { seconds }) => withCpu(server, () => run(server.port, seconds)),
  };
}

function pipelined(workload: WorkloadName, floor: number): Load {
  const { title, preload } = workloads[workload];
  const withGenerator = async <T>(
    { port }: Server,
    { children, random }: Setting,
    use: (generator: GeneratorProcess) => Promise<T>,
  ): Promise<T> => {
    // With the same seed, a run would give most members the scores that they have already.
    const spec = { port, workload, ...PIPELINE, distribution: "uniform", seed: random.next32() } as const;
    const generator = await children.started(GeneratorProcess.start(spec, children.environment));
    try {
      return await use(generator);
    } finally {
      await children.ended(generator);
    }
  };
  return {
    title: `${title}, pipeline ${PIPELINE.pipeline}`,
    servers: ["node", "redis"],
    speed: { floor, aim: 1 },
    prepare: (server, setting) =>
      withGenerator(server, setting, (generator) => generator.preload(PIPELINE.keys, [preload])),
    run: (server, setting) =>
      withGenerator(server, setting, (generator) =>
        withCpu(server, () => generator.closedLoop(setting.seconds)),
      ),
  };
}

async function withCpu(server: Server, run: () => Promise<Completed>): Promise<Run> {
  const cpuSince = countCpu(server);
  const { operations, elapsedUs } = await run();
  return { operations, elapsedUs, cpuUs: await cpuSince() };
}

/** Returns a function that waits until the server is quiet, and tells its CPU time since this call. */
function countCpu(server: Server): () => Promise<number> {
  const usedUs = (): number => server.pids.reduce((sum, pid) => sum + totalUs(processUsage(pid)), 0);
  const beforeUs = usedUs();
  return async () => {
    await quiet(server);
    return usedUs() - beforeUs;
  };
}

export async function quiet({ pids }: Server): Promise<void> {
  await Promise.all(pids.map((pid) => untilQuiet(pid, QUIET_WINDOW_MS, QUIET_LIMIT_MS)));
}
