// A cluster with a given number of nodes and shards, and the loads on it.
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { BasaltError, SLOT_COUNT } from "../../src/base/index";
import { SETTLED, cpuUs, say, timed } from "../harness/index";
import type { Completed, Load as GeneratorLoad, Rig, Sample } from "../harness/index";
import type { SlotRange } from "../load/index";
import { asking, portOf } from "../servers/index";
import type { RunningCluster, ServerKind } from "../servers/index";
import { CLIENTS, layouts } from "./comparisons";
import type { CommandLoad, Entrance, Layout, LayoutName, Load, Side } from "./comparisons";
import { runBullMq, runScript } from "./queue-loads";
import { countWork } from "./work-counts";
import type { WorkCounts } from "./work-counts";

const BALANCE_LIMIT_MS = 120_000;
const ASK_EVERY_MS = 200;
const CALL_MS = 10_000;
const ATTEMPTS = 3;

export interface Setting {
  readonly rig: Rig;
  readonly basalt?: ServerKind;
  readonly keys: number;
  /** Hundreds of jobs in a run of BullMQ. */
  readonly jobs: number;
}

export interface LoadRun extends Completed, Sample {
  readonly work: WorkCounts;
  /** The number of nodes that have led shards. */
  readonly leaders: number;
  /** Requests per CPU second of the busiest node. */
  readonly capacity: number;
}

export class ShardedCluster {
  private constructor(
    private readonly cluster: RunningCluster,
    private readonly setting: Setting,
    private readonly layout: Layout,
  ) {}

  /** Starts the nodes, and waits until each leads its share of the shards. */
  static async start(layout: LayoutName, setting: Setting): Promise<ShardedCluster> {
    const { nodes, shards, staysApart, flags = [] }: Layout = layouts[layout];
    const all = ["--shards", shards, "--replicas", 3, ...flags];
    const running = await setting.rig.cluster(
      { nodes, flags: all, ports: ["router-metrics"] },
      setting.basalt,
    );
    const cluster = new ShardedCluster(running, setting, layouts[layout]);
    await cluster.settled(Math.min(shards, nodes));
    if (staysApart === true) await cluster.setBalancer(false);
    return cluster;
  }

  setBalancer(isOn: boolean): Promise<void> {
    return this.cluster.setBalancer(isOn);
  }

  get pids(): readonly number[] {
    return this.cluster.pids;
  }

  async preload(): Promise<void> {
    const load = { workload: "set", pipeline: 1, clients: CLIENTS, through: "one node" } as const;
    await (await this.connected(load, await this.settled())).preload(this.setting.keys);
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
      case "commands": {
        const generator = await this.connected(load, slots);
        return this.withCosts(slots, () => generator.closedLoop(seconds));
      }
      case "script":
        return this.withCosts(slots, () => runScript(ports, seconds));
      case "bullmq":
        return this.withCosts(slots, () => runBullMq(ports[0]!, 100 * this.setting.jobs));
    }
  }

  get ports(): readonly number[] {
    return this.cluster.ports;
  }

  private entrances(through: Entrance, slots: readonly SlotRange[]): readonly number[] {
    if (through !== "one node") return this.ports;
    return this.layout.shards === 1 ? leadersOf(slots) : [this.ports[1]!];
  }

  private async withCosts(slots: readonly SlotRange[], run: () => Promise<Completed>): Promise<LoadRun> {
    const workSince = await countWork(this.cluster.members.map((node) => portOf(node, "router-metrics")));
    const beforeUs = this.pids.map((pid) => cpuUs([pid]));
    const sample = await timed(this.pids, run, SETTLED);
    const busiestUs = Math.max(...this.pids.map((pid, at) => cpuUs([pid]) - beforeUs[at]!));
    const capacity = (sample.operations / busiestUs) * 1e6;
    return { ...sample, capacity, work: await workSince(), leaders: leadersOf(slots).length };
  }

  private connected(load: Omit<CommandLoad, "kind">, slots: readonly SlotRange[]) {
    const { rig, keys } = this.setting;
    return rig.connected(commandLoad(load, this.entrances(load.through, slots), slots, keys));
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
    const reply = await asking(this.ports[0]!, (node) => node.ask("CLUSTER", "SLOTS"));
    // A range is [first, last, [host, port of its master, …], …].
    return (reply as [number, number, [string, number]][]).map(([first, last, [, port]]) => ({
      first,
      last,
      port,
    }));
  }
}

/** Starts the clusters that the sides need, and writes all keys. */
export async function startClusters(
  sides: readonly Side[],
  setting: Setting,
): Promise<Map<LayoutName, ShardedCluster>> {
  const clusters = new Map<LayoutName, ShardedCluster>();
  for (const layout of new Set(sides.map((side) => side.layout))) {
    const cluster = await ShardedCluster.start(layout, setting);
    if (sides.some(({ load }) => load.kind === "commands")) await cluster.preload();
    clusters.set(layout, cluster);
  }
  return clusters;
}

export function commandLoad(
  { workload, pipeline, clients, through }: Omit<CommandLoad, "kind">,
  ports: readonly number[],
  slots: readonly SlotRange[],
  keys: number,
): GeneratorLoad {
  const knowsShards = through === "leaders";
  const [port, ...otherPorts] = knowsShards ? leadersOf(slots) : ports;
  return { port: port!, otherPorts, ...(knowsShards && { slots }), workload, clients, pipeline, keys };
}

export function leadersOf(slots: readonly SlotRange[]): number[] {
  return [...new Set(slots.map(({ port }) => port))];
}
