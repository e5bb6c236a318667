// The loads of applications, their floors, and one measured run.
import type { SeededRandom } from "../../src/base/primitives/index";
import { SETTLED, cpuUs, quiet, rateOf, timed } from "../harness/index";
import type { Completed, Rig, Sample } from "../harness/index";
import { workloads } from "../load/index";
import type { GeneratorProcess, WorkloadName } from "../load/index";
import { runBullMq } from "../shards/queue-loads";
import { runLimiter, runSessions } from "./web-loads";

export const PIPELINE = { clients: 50, pipeline: 16, keys: 100_000, valueBytes: 1 } as const;

export const SERVERS = { node: "one node", cluster: "three nodes, three shards", redis: "Redis" } as const;
export type ServerName = keyof typeof SERVERS;

export interface Server {
  readonly port: number;
  readonly pids: readonly number[];
}

interface Setting {
  readonly rig: Rig;
  readonly random: SeededRandom;
  readonly seconds: number;
  readonly jobs: number;
}

interface Load {
  readonly title: string;
  readonly servers: readonly ServerName[];
  /** Of the throughput of one node against Redis. */
  readonly floor?: number;
  prepare?(server: Server, setting: Setting): Promise<unknown>;
  run(server: Server, setting: Setting): Promise<Sample>;
}

const EVERYWHERE = ["node", "cluster", "redis"] as const;

export const loads: Readonly<Record<string, Load>> = {
  bullmq: {
    title: "BullMQ, a job",
    servers: EVERYWHERE,
    floor: 0.55,
    async run({ port, pids }, { jobs }) {
      let usedUs = -cpuUs(pids);
      const completed = await runBullMq(port, jobs, async () => {
        await quiet(pids);
        usedUs += cpuUs(pids);
      });
      return { speed: rateOf(completed), cost: usedUs / jobs };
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
    run: ({ port, pids }, { seconds }) => timed(pids, () => run(port, seconds), SETTLED),
  };
}

function pipelined(workload: WorkloadName, floor: number): Load {
  const { title, preload } = workloads[workload];
  // With the same seed, a run would give most members the scores that they have already.
  const connected = ({ port }: Server, { rig, random }: Setting): Promise<GeneratorProcess> =>
    rig.connected({ port, workload, ...PIPELINE, seed: random.next32() });
  return {
    title: `${title}, pipeline ${PIPELINE.pipeline}`,
    servers: ["node", "redis"],
    floor,
    prepare: async (server, setting) => (await connected(server, setting)).preload(PIPELINE.keys, [preload]),
    async run(server, setting) {
      const generator = await connected(server, setting);
      return timed(server.pids, () => generator.closedLoop(setting.seconds), SETTLED);
    },
  };
}
