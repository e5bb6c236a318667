// Three nodes with a given number of shards, and the loads on them.
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError } from "../../src/base/index";
import type { Children } from "../children";
import { basaltCluster } from "../cluster/members";
import { RunningCluster } from "../cluster/running-cluster";
import { GeneratorProcess } from "../load/index";
import type { LoadResult, LoadSpec } from "../load/index";
import { processUsage, totalUs, untilQuiet } from "../measure/index";
import { Questions } from "../questions";
import type { ServerKind } from "../servers/index";
import { CLIENTS, VALUE_BYTES } from "./loads";
import type { ShardLoad } from "./loads";

const BALANCE_LIMIT_MS = 60_000;
const ASK_EVERY_MS = 200;
const QUIET_WINDOW_MS = 200;
const QUIET_LIMIT_MS = 1000;

export interface LoadRun extends LoadResult {
  /** CPU time of all nodes. */
  readonly cpuUs: number;
}

export class ShardedCluster {
  private constructor(
    private readonly cluster: RunningCluster,
    private readonly children: Children,
    private readonly keys: number,
  ) {}

  /** Starts three nodes, and waits until each leads its share of the shards. */
  static async start(
    basalt: ServerKind,
    shards: number,
    keys: number,
    dataDir: string,
    children: Children,
  ): Promise<ShardedCluster> {
    const kind = await basaltCluster(basalt, ["--shards", String(shards)]);
    const cluster = new ShardedCluster(await RunningCluster.start(kind, dataDir, children), children, keys);
    await cluster.balanced(Math.min(shards, cluster.ports.length));
    return cluster;
  }

  get ports(): readonly number[] {
    return this.cluster.members.map(({ port }) => port);
  }

  /** The node that Sentinel clients are sent to. */
  async masterPort(): Promise<number> {
    return (await this.cluster.leader()).port;
  }

  async preload(): Promise<void> {
    await this.withGenerator({ workload: "set", pipeline: 1 }, (generator) => generator.preload(this.keys));
  }

  run(load: ShardLoad, seconds: number): Promise<LoadRun> {
    return this.withGenerator(load, async (generator) => {
      const before = this.cpuUs;
      const result = await generator.closedLoop(seconds);
      const { members } = this.cluster;
      await Promise.all(members.map(({ pid }) => untilQuiet(pid, QUIET_WINDOW_MS, QUIET_LIMIT_MS)));
      return { ...result, cpuUs: this.cpuUs - before };
    });
  }

  private async withGenerator<T>(
    { workload, pipeline, clients = CLIENTS }: Pick<ShardLoad, "workload" | "pipeline" | "clients">,
    use: (generator: GeneratorProcess) => Promise<T>,
  ): Promise<T> {
    const { children, keys } = this;
    const [port, ...otherPorts] = this.ports;
    const data = { keys, valueBytes: VALUE_BYTES, distribution: "uniform", seed: 1 } as const;
    const spec: LoadSpec = { port: port!, otherPorts, workload, clients, pipeline, ...data };
    const generator = await children.started(GeneratorProcess.start(spec, children.environment));
    try {
      return await use(generator);
    } finally {
      await children.ended(generator);
    }
  }

  private get cpuUs(): number {
    return this.cluster.members.reduce((sum, { pid }) => sum + totalUs(processUsage(pid)), 0);
  }

  private async balanced(leaders: number): Promise<void> {
    const questions = await Questions.connect(this.ports[0]!);
    try {
      const deadline = performance.now() + BALANCE_LIMIT_MS;
      while (performance.now() < deadline) {
        const ranges = await questions.ask("CLUSTER", "SLOTS");
        // A range is [first, last, [host, port of its master, …], …].
        const masters = new Set(
          Array.isArray(ranges) ? ranges.map((range) => JSON.stringify(masterOf(range))) : [],
        );
        if (masters.size === leaders) return;
        await sleep(ASK_EVERY_MS);
      }
    } finally {
      questions.close();
    }
    throw new BasaltError(
      "NOT_BALANCED",
      "The shards have no leaders, or their leaders are not spread over the nodes.",
    );
  }
}

function masterOf(range: unknown): unknown {
  return Array.isArray(range) ? range[2] : undefined;
}
