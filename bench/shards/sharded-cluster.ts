// A cluster with a given number of nodes and shards, and the loads on it.
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { BasaltError } from "../../src/base/index";
import { AdminClient } from "../../src/cli/index";
import type { Children } from "../children";
import { say } from "../command-line";
import { basaltCluster, grpcAddressOf } from "../cluster/members";
import { RunningCluster } from "../cluster/running-cluster";
import { GeneratorProcess } from "../load/index";
import type { LoadSpec, SlotRange } from "../load/index";
import { processUsage, totalUs, untilQuiet } from "../measure/index";
import { Questions } from "../questions";
import type { ServerKind } from "../servers/index";
import { CLIENTS, VALUE_BYTES, layouts } from "./comparisons";
import type { CommandLoad, LayoutName, Load } from "./comparisons";
import { runBullMq, runScript } from "./queue-loads";
import type { Completed } from "./queue-loads";

const BALANCE_LIMIT_MS = 120_000;
const ASK_EVERY_MS = 200;
const CALL_MS = 10_000;
const QUIET_WINDOW_MS = 200;
const QUIET_LIMIT_MS = 1000;
const ATTEMPTS = 3;

export interface Setting {
  readonly basalt: ServerKind;
  readonly children: Children;
  readonly dataDir: string;
  readonly keys: number;
  /** Hundreds of jobs in a run of BullMQ. */
  readonly jobs: number;
}

export interface LoadRun extends Completed {
  /** CPU time of each node with all its threads, until it was quiet again. */
  readonly cpuUs: readonly number[];
}

export class ShardedCluster {
  private constructor(
    private readonly cluster: RunningCluster,
    private readonly setting: Setting,
    private readonly leaders: number,
  ) {}

  /** Starts the nodes, and waits until each leads its share of the shards. */
  static async start(layout: LayoutName, setting: Setting): Promise<ShardedCluster> {
    const { nodes, shards } = layouts[layout];
    const kind = await basaltCluster(setting.basalt, ["--shards", String(shards), "--replicas", "3"], nodes);
    const running = await RunningCluster.start(kind, setting.dataDir, setting.children);
    const cluster = new ShardedCluster(running, setting, Math.min(shards, nodes));
    await cluster.balanced();
    return cluster;
  }

  get pids(): readonly number[] {
    return this.cluster.members.map(({ pid }) => pid);
  }

  async preload(): Promise<void> {
    const load = { workload: "set", pipeline: 1, clients: CLIENTS, knowsShards: false } as const;
    await this.withGenerator(load, [], (generator) => generator.preload(this.setting.keys));
  }

  run(load: Load, seconds: number): Promise<LoadRun> {
    return this.withSteadyLeaders((slots) => this.runOnce(load, slots, seconds));
  }

  /** A run during which a leader has changed is repeated, because it has measured something else. */
  async withSteadyLeaders<T>(measure: (slots: readonly SlotRange[]) => Promise<T>): Promise<T> {
    for (let attempt = 1; attempt <= ATTEMPTS; attempt++) {
      const slots = await this.balanced();
      const run = await measure(slots);
      if (isDeepStrictEqual(slots, await this.slots())) return run;
      say("a run is repeated, because a leader has changed");
    }
    throw new BasaltError("NOT_BALANCED", "The leaders keep changing.");
  }

  private async runOnce(load: Load, slots: readonly SlotRange[], seconds: number): Promise<LoadRun> {
    switch (load.kind) {
      case "commands":
        return this.withGenerator(load, slots, (generator) =>
          this.withCpu(() => generator.closedLoop(seconds)),
        );
      case "script": {
        const ports = load.through === "all nodes" ? this.ports : [this.ports[1]!];
        return this.withCpu(() => runScript(ports, load.prefix, seconds));
      }
      case "bullmq": {
        // Sentinel clients are sent to this node.
        const { port } = await this.cluster.leader();
        return this.withCpu(() => runBullMq(port, this.setting.jobs));
      }
    }
  }

  get ports(): readonly number[] {
    return this.cluster.members.map(({ port }) => port);
  }

  private async withCpu(run: () => Promise<Completed>): Promise<LoadRun> {
    const { pids } = this;
    const usedUs = (): number[] => pids.map((pid) => totalUs(processUsage(pid)));
    const before = usedUs();
    const { operations, elapsedUs } = await run();
    await Promise.all(pids.map((pid) => untilQuiet(pid, QUIET_WINDOW_MS, QUIET_LIMIT_MS)));
    return { operations, elapsedUs, cpuUs: usedUs().map((used, at) => used - before[at]!) };
  }

  private async withGenerator<T>(
    load: Omit<CommandLoad, "kind">,
    slots: readonly SlotRange[],
    use: (generator: GeneratorProcess) => Promise<T>,
  ): Promise<T> {
    const { children, keys } = this.setting;
    const spec = commandSpec(load, this.ports, slots, keys);
    const generator = await children.started(GeneratorProcess.start(spec, children.environment));
    try {
      return await use(generator);
    } finally {
      await children.ended(generator);
    }
  }

  /** Waits until the leaders are spread over the nodes and no keys are moving. */
  private async balanced(): Promise<SlotRange[]> {
    const admin = new AdminClient({ secret: "", tls: undefined });
    try {
      const deadline = performance.now() + BALANCE_LIMIT_MS;
      while (performance.now() < deadline) {
        const { jobs } = await admin.call(
          grpcAddressOf(await this.cluster.leader()),
          "listJobs",
          {},
          CALL_MS,
        );
        const slots = await this.slots();
        if (leadersOf(slots).length === this.leaders && jobs.every(({ endedMs }) => endedMs > 0))
          return slots;
        await sleep(ASK_EVERY_MS);
      }
    } finally {
      admin.close();
    }
    throw new BasaltError(
      "NOT_BALANCED",
      "The shards have no leaders, or their leaders are not spread over the nodes.",
    );
  }

  private async slots(): Promise<SlotRange[]> {
    const questions = await Questions.connect(this.ports[0]!);
    try {
      // A range is [first, last, [host, port of its master, …], …].
      const ranges = (await questions.ask("CLUSTER", "SLOTS")) as [number, number, [string, number]][];
      return ranges.map(([first, last, [, port]]) => ({ first, last, port }));
    } finally {
      questions.close();
    }
  }
}

export function commandSpec(
  { workload, pipeline, clients, knowsShards }: Omit<CommandLoad, "kind">,
  ports: readonly number[],
  slots: readonly SlotRange[],
  keys: number,
): LoadSpec {
  const [port, ...otherPorts] = knowsShards ? leadersOf(slots) : ports;
  const data = { keys, valueBytes: VALUE_BYTES, distribution: "uniform", seed: 1 } as const;
  const servers = { port: port!, otherPorts, ...(knowsShards ? { slots } : {}) };
  return { ...servers, workload, clients, pipeline, ...data };
}

function leadersOf(slots: readonly SlotRange[]): number[] {
  return [...new Set(slots.map(({ port }) => port))];
}
