// The servers of one setup, and the loads on them.
import { cpus } from "node:os";
import type { GeneratorProcess, LoadSpec, SlotRange } from "../load/index";
import { processUsage, totalUs } from "../measure/index";
import { ServerProcess } from "../servers/index";
import type { ServerKind } from "../servers/index";
import { ShardedCluster, commandSpec } from "../shards/sharded-cluster";
import type { Setting } from "../shards/sharded-cluster";
import { CLIENTS_PER_THREAD, loads } from "./plan";
import type { LoadName, Setup } from "./plan";
import { cap, evaluatingProcesses, javaScriptCpuUs, machineIdleUs } from "./thread-caps";

/** New connections are accepted and get their first replies before a run begins. */
const SETTLE_SECONDS = 0.3;

export interface CappedRun {
  readonly perSecond: number;
  /** CPU time for each request, as sums of all processes of the servers. */
  readonly javaScriptUs: number;
  readonly allThreadsUs: number;
  /** Shares of one core: of the busiest JavaScript thread, and of the generator. */
  readonly busiestThread: number;
  readonly generator: number;
  /** The share of all cores that was not idle. */
  readonly machine: number;
}

type Servers = Pick<ShardedCluster, "pids" | "ports" | "withSteadyLeaders"> &
  Partial<Pick<ShardedCluster, "setBalancer">>;

export class RunningSetup {
  private constructor(
    private readonly setup: Setup,
    private readonly servers: Servers,
    private readonly keys: number,
  ) {}

  static async start(setup: Setup, setting: Setting): Promise<RunningSetup> {
    const { children, dataDir, keys } = setting;
    const basalt = configured(setting.basalt, setup);
    if (setup.layout !== undefined) {
      const cluster = await ShardedCluster.start(setup.layout, { ...setting, basalt });
      // Without caps, the nodes share their cores. The balancer would learn the wrong lesson from the warm-up.
      await cluster.setBalancer(false);
      return new RunningSetup(setup, cluster, keys);
    }
    const { pid, port } = await children.started(ServerProcess.start(basalt, dataDir, children.environment));
    return new RunningSetup(setup, { pids: [pid], ports: [port], withSteadyLeaders: (run) => run([]) }, keys);
  }

  specOf(load: LoadName, slots: readonly SlotRange[] = []): LoadSpec {
    const clients = this.setup.threads * CLIENTS_PER_THREAD;
    const { workload, knowsShards } = loads[load];
    const through = knowsShards ? "leaders" : "all nodes";
    return commandSpec({ workload, through, clients, pipeline: 1 }, this.servers.ports, slots, this.keys);
  }

  /** Runs without caps, so that V8 finds the hot code sooner. */
  async warmUp(generator: GeneratorProcess, load: LoadName, seconds: number): Promise<void> {
    await this.servers.withSteadyLeaders((slots) => generator.connect(this.specOf(load, slots)));
    await generator.closedLoop(seconds);
  }

  /** Lets the balancer find the leaders for this load. */
  async settle(generator: GeneratorProcess, load: LoadName, seconds: number): Promise<void> {
    if (this.servers.setBalancer === undefined || this.setup.layout === "one") return;
    await this.servers.setBalancer(true);
    await this.warmUp(generator, load, seconds);
  }

  cap(): void {
    this.servers.pids.flatMap(evaluatingProcesses).forEach(cap);
  }

  run(generator: GeneratorProcess, load: LoadName, seconds: number): Promise<CappedRun> {
    return this.servers.withSteadyLeaders(async (slots) => {
      await generator.connect(this.specOf(load, slots));
      await generator.closedLoop(SETTLE_SECONDS);
      return measured(this.servers.pids.flatMap(evaluatingProcesses), generator, seconds);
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
  const allUs = growthOf(() => sum(pids.map((pid) => totalUs(processUsage(pid)))));
  const generatorUs = growthOf(() => totalUs(processUsage(generator.pid)));
  const idleUs = growthOf(machineIdleUs);
  const { operations, elapsedUs } = await generator.closedLoop(seconds);
  const usedUs = threadsUs.map((growth) => growth());
  return {
    perSecond: (operations / elapsedUs) * 1e6,
    javaScriptUs: sum(usedUs) / operations,
    allThreadsUs: allUs() / operations,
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

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
