// The servers of one setup, and the loads on them.
import { cpus } from "node:os";
import { cpuUs, timed } from "../harness/index";
import type { Rig, Sample } from "../harness/index";
import type { GeneratorProcess } from "../load/index";
import type { ServerKind } from "../servers/index";
import { ShardedCluster, commandLoad } from "../shards/sharded-cluster";
import { CLIENTS_PER_THREAD, loads } from "./plan";
import type { LoadName, Setup } from "./plan";
import { cap, evaluatingProcesses, javaScriptCpuUs, machineIdleUs } from "./thread-caps";

/** New connections are accepted and get their first replies before a run begins. */
const SETTLE_SECONDS = 0.3;
/** Outside cluster mode, no reply tells a client of another leader. So clients that know the shards read the map this often. */
const REFRESH_SECONDS = 4;

export interface CappedRun extends Sample {
  /** CPU time for each request, as a sum of all processes of the servers. */
  readonly javaScriptUs: number;
  /** Shares of one core: of the busiest JavaScript thread, and of the generator. */
  readonly busiestThread: number;
  readonly generator: number;
  /** The share of all cores that was not idle. */
  readonly machine: number;
  /** The number of nodes that have led shards. Absent for a server that is alone. */
  readonly leaders?: number;
}

type Servers = Pick<ShardedCluster, "pids" | "ports" | "withSteadyLeaders">;

export class RunningSetup {
  private constructor(
    private readonly rig: Rig,
    private readonly setup: Setup,
    private readonly servers: Servers,
    private readonly keys: number,
  ) {}

  /** Also writes the keys. */
  static async start(setup: Setup, rig: Rig, keys: number): Promise<RunningSetup> {
    const basalt = configured(rig.basalt, setup);
    let servers: Servers;
    if (setup.layout === undefined) {
      const { pid, port } = await rig.server(basalt);
      servers = { pids: [pid], ports: [port], withSteadyLeaders: (run) => run([]) };
    } else servers = await ShardedCluster.start(setup.layout, { rig, basalt, keys, jobs: 0 });
    const running = new RunningSetup(rig, setup, servers, keys);
    await (await running.connected("set")).preload(keys);
    return running;
  }

  private async connected(load: LoadName): Promise<GeneratorProcess> {
    const clients = this.setup.threads * CLIENTS_PER_THREAD;
    const { workload, knowsShards } = loads[load];
    const through = knowsShards ? "leaders" : "all nodes";
    return this.rig.connected(
      await commandLoad({ workload, through, clients, pipeline: 1 }, this.servers.ports, this.keys),
    );
  }

  /** V8 finds the hot code meanwhile, and the balancer the leaders. */
  async warmUp(load: LoadName, seconds: number): Promise<void> {
    const stepSeconds = loads[load].knowsShards ? REFRESH_SECONDS : seconds;
    for (let left = seconds; left > 0; left -= stepSeconds)
      await (await this.connected(load)).closedLoop(Math.min(left, stepSeconds));
  }

  cap(): void {
    this.servers.pids.flatMap(evaluatingProcesses).forEach(cap);
  }

  run(load: LoadName, seconds: number): Promise<CappedRun> {
    return this.servers.withSteadyLeaders(async (leaders) => {
      const generator = await this.connected(load);
      await generator.closedLoop(SETTLE_SECONDS);
      const run = await measured(this.servers.pids.flatMap(evaluatingProcesses), generator, seconds);
      return leaders.length === 0 ? run : { ...run, leaders: new Set(leaders).size };
    });
  }
}

function configured(basalt: ServerKind, { ioThreads = 0, threads, layout }: Setup): ServerKind {
  const cores = layout === undefined && threads > 1 ? ["--cores", String(threads)] : [];
  const args = (port: number, dataDir: string): string[] => [
    `BASALT_IO_THREADS=${ioThreads}`,
    basalt.program,
    ...basalt.args(port, dataDir),
    ...cores,
  ];
  return { ...basalt, program: "env", args };
}

async function measured(
  pids: readonly number[],
  generator: GeneratorProcess,
  seconds: number,
): Promise<CappedRun> {
  const threadsUs = pids.map((pid) => growthOf(() => javaScriptCpuUs(pid)));
  const generatorUs = growthOf(() => cpuUs([generator.pid]));
  const idleUs = growthOf(machineIdleUs);
  const sample = await timed(pids, () => generator.closedLoop(seconds));
  const { operations, elapsedUs } = sample;
  const usedUs = threadsUs.map((growth) => growth());
  return {
    ...sample,
    javaScriptUs: usedUs.reduce((sum, each) => sum + each) / operations,
    busiestThread: Math.max(...usedUs) / elapsedUs,
    generator: generatorUs() / elapsedUs,
    machine: 1 - idleUs() / elapsedUs / cpus().length,
  };
}

/** Returns a function that tells how much the counter has grown since this call. */
function growthOf(counter: () => number): () => number {
  const before = counter();
  return () => counter() - before;
}
