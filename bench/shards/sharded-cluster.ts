// A cluster with a given number of nodes and shards, and the loads on it.
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { BasaltError, SLOT_COUNT } from "../../src/base/index";
import type { Children } from "../children";
import { say } from "../command-line";
import { basaltCluster } from "../cluster/members";
import { RunningCluster } from "../cluster/running-cluster";
import { GeneratorProcess } from "../load/index";
import type { LoadSpec, SlotRange } from "../load/index";
import { processUsage, totalUs, untilQuiet } from "../measure/index";
import { Questions } from "../questions";
import { freePort, withMetrics } from "../servers/index";
import type { ServerKind } from "../servers/index";
import { CLIENTS, VALUE_BYTES, layouts } from "./comparisons";
import type { CommandLoad, Entrance, Layout, LayoutName, Load } from "./comparisons";
import { runBullMq, runScript } from "./queue-loads";
import type { Completed } from "./queue-loads";
import { countWork } from "./work-counts";
import type { WorkCounts } from "./work-counts";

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
  readonly work: WorkCounts;
  /** The number of nodes that have led shards. */
  readonly leaders: number;
}

export class ShardedCluster {
  private constructor(
    private readonly cluster: RunningCluster,
    private readonly setting: Setting,
    private readonly layout: Layout,
    private readonly metricsPorts: readonly number[],
  ) {}

  /** Starts the nodes, and waits until each leads its share of the shards. */
  static async start(layout: LayoutName, setting: Setting): Promise<ShardedCluster> {
    const { nodes, shards, staysApart, flags = [] }: Layout = layouts[layout];
    const kind = await basaltCluster(
      setting.basalt,
      ["--shards", String(shards), "--replicas", "3", ...flags],
      nodes,
    );
    const metricsPorts = await Promise.all(kind.members.map(() => freePort()));
    const members = kind.members.map((member, at) => withMetrics(member, metricsPorts[at]!));
    const running = await RunningCluster.start({ ...kind, members }, setting.dataDir, setting.children);
    const cluster = new ShardedCluster(running, setting, layouts[layout], metricsPorts);
    await cluster.settled(Math.min(shards, nodes));
    if (staysApart === true) await cluster.setBalancer(false);
    return cluster;
  }

  setBalancer(isOn: boolean): Promise<void> {
    return this.cluster.setBalancer(isOn);
  }

  get pids(): readonly number[] {
    return this.cluster.members.map(({ pid }) => pid);
  }

  async preload(): Promise<void> {
    const load = { workload: "set", pipeline: 1, clients: CLIENTS, through: "one node" } as const;
    await this.withGenerator(load, await this.settled(), (generator) => generator.preload(this.setting.keys));
  }

  /** The leaders may move meanwhile. */
  async warmUp(load: Load, seconds: number): Promise<void> {
    const endMs = performance.now() + 1000 * seconds;
    // A run of BullMQ ends with its jobs, whatever the time.
    while (performance.now() < endMs) await this.runOnce(load, await this.settled(), seconds);
  }

  run(load: Load, seconds: number): Promise<LoadRun> {
    return this.withSteadyLeaders((slots) => this.runOnce(load, slots, seconds));
  }

  /** A run during which a leader has changed is repeated, because it has measured something else. */
  async withSteadyLeaders<T>(measure: (slots: readonly SlotRange[]) => Promise<T>): Promise<T> {
    for (let attempt = 1; attempt <= ATTEMPTS; attempt++) {
      const slots = await this.settled();
      const run = await measure(slots);
      if (isDeepStrictEqual(slots, await this.slots())) return run;
      say("a run is repeated, because a leader has changed");
    }
    throw new BasaltError("NOT_BALANCED", "The leaders keep changing.");
  }

  private async runOnce(load: Load, slots: readonly SlotRange[], seconds: number): Promise<LoadRun> {
    const ports = this.entrances(load.through, slots);
    switch (load.kind) {
      case "commands":
        return this.withGenerator(load, slots, (generator) =>
          this.withCosts(slots, () => generator.closedLoop(seconds)),
        );
      case "script":
        return this.withCosts(slots, () => runScript(ports, seconds));
      case "bullmq":
        return this.withCosts(slots, () => runBullMq(ports[0]!, 100 * this.setting.jobs));
    }
  }

  get ports(): readonly number[] {
    return this.cluster.members.map(({ port }) => port);
  }

  private entrances(through: Entrance, slots: readonly SlotRange[]): readonly number[] {
    if (through !== "one node") return this.ports;
    return this.layout.shards === 1 ? leadersOf(slots) : [this.ports[1]!];
  }

  private async withCosts(slots: readonly SlotRange[], run: () => Promise<Completed>): Promise<LoadRun> {
    const { pids } = this;
    const usedUs = (): number[] => pids.map((pid) => totalUs(processUsage(pid)));
    const workSince = await countWork(this.metricsPorts);
    const before = usedUs();
    const { operations, elapsedUs } = await run();
    await Promise.all(pids.map((pid) => untilQuiet(pid, QUIET_WINDOW_MS, QUIET_LIMIT_MS)));
    const cpuUs = usedUs().map((used, at) => used - before[at]!);
    return { operations, elapsedUs, cpuUs, work: await workSince(), leaders: leadersOf(slots).length };
  }

  private async withGenerator<T>(
    load: Omit<CommandLoad, "kind">,
    slots: readonly SlotRange[],
    use: (generator: GeneratorProcess) => Promise<T>,
  ): Promise<T> {
    const { children, keys } = this.setting;
    const spec = commandSpec(load, this.entrances(load.through, slots), slots, keys);
    const generator = await children.started(GeneratorProcess.start(spec, children.environment));
    try {
      return await use(generator);
    } finally {
      await children.ended(generator);
    }
  }

  /** Waits until all slots have leaders, on at least `leaders` nodes, and no keys are moving. */
  private async settled(leaders = 1): Promise<SlotRange[]> {
    const deadline = performance.now() + BALANCE_LIMIT_MS;
    while (performance.now() < deadline) {
      const { jobs } = await this.cluster.withAdmin((admin, address) =>
        admin.call(address, "listJobs", {}, CALL_MS),
      );
      const slots = await this.slots();
      const isComplete = slots.reduce((sum, { first, last }) => sum + last - first + 1, 0) === SLOT_COUNT;
      if (isComplete && leadersOf(slots).length >= leaders && jobs.every(({ endedMs }) => endedMs > 0))
        return slots;
      await sleep(ASK_EVERY_MS);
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
  { workload, pipeline, clients, through }: Omit<CommandLoad, "kind">,
  ports: readonly number[],
  slots: readonly SlotRange[],
  keys: number,
): LoadSpec {
  const knowsShards = through === "leaders";
  const [port, ...otherPorts] = knowsShards ? leadersOf(slots) : ports;
  const data = { keys, valueBytes: VALUE_BYTES, distribution: "uniform", seed: 1 } as const;
  const servers = { port: port!, otherPorts, ...(knowsShards ? { slots } : {}) };
  return { ...servers, workload, clients, pipeline, ...data };
}

function leadersOf(slots: readonly SlotRange[]): number[] {
  return [...new Set(slots.map(({ port }) => port))];
}
