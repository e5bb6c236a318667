// A cluster with a given number of nodes and shards, and the loads on it.
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { BasaltError, SLOT_COUNT } from "../../src/base/primitives/index";
import { SETTLED, cpuUs, say, timed } from "../harness/index";
import type { Completed, Load as GeneratorLoad, Rig, Sample } from "../harness/index";
import type { GeneratorProcess, SlotRange } from "../load/index";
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

/** The id of the node that leads each shard with slots. */
type Leaders = readonly number[];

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
    return this.withSteadyLeaders((leaders) => this.runOnce(load, leaders, seconds));
  }

  /** A run during which a leader has changed is repeated, because it has measured something else. */
  async withSteadyLeaders<T>(measure: (leaders: Leaders) => Promise<T>): Promise<T> {
    for (let attempt = 1; attempt <= ATTEMPTS; attempt++) {
      const leaders = await this.settledAsLaidOut();
      const run = await measure(leaders);
      if (isDeepStrictEqual(leaders, await this.settled())) return run;
      say("a run is repeated, because a leader has changed");
    }
    throw new BasaltError("NOT_BALANCED", "The leaders keep changing.");
  }

  /** After an election, one node may lead two shards that should stay apart. */
  private async settledAsLaidOut(): Promise<Leaders> {
    const leaders = await this.settled();
    if (this.layout.staysApart !== true || new Set(leaders).size === leaders.length) return leaders;
    await this.setBalancer(true);
    await this.settled(leaders.length);
    await this.setBalancer(false);
    return this.settled(leaders.length);
  }

  private async runOnce(load: Load, leaders: Leaders, seconds: number): Promise<LoadRun> {
    const ports = this.entrances(load.through, leaders);
    switch (load.kind) {
      case "commands": {
        const generator = await this.connected(load, leaders);
        return this.withCosts(leaders, () => generator.closedLoop(seconds));
      }
      case "script":
        return this.withCosts(leaders, () => runScript(ports, seconds));
      case "bullmq":
        return this.withCosts(leaders, () => runBullMq(ports[0]!, 100 * this.setting.jobs));
    }
  }

  get ports(): readonly number[] {
    return this.cluster.ports;
  }

  private entrances(through: Entrance, leaders: Leaders): readonly number[] {
    if (through !== "one node") return this.ports;
    return [this.ports[this.layout.shards === 1 ? leaders[0]! - 1 : 1]!];
  }

  private async withCosts(leaders: Leaders, run: () => Promise<Completed>): Promise<LoadRun> {
    const workSince = await countWork(this.cluster.members.map((node) => portOf(node, "router-metrics")));
    const beforeUs = this.pids.map((pid) => cpuUs([pid]));
    const sample = await timed(this.pids, run, SETTLED);
    const busiestUs = Math.max(...this.pids.map((pid, at) => cpuUs([pid]) - beforeUs[at]!));
    const capacity = (sample.operations / busiestUs) * 1e6;
    return { ...sample, capacity, work: await workSince(), leaders: new Set(leaders).size };
  }

  private async connected(load: Omit<CommandLoad, "kind">, leaders: Leaders): Promise<GeneratorProcess> {
    const { rig, keys } = this.setting;
    return rig.connected(await commandLoad(load, this.entrances(load.through, leaders), keys));
  }

  /**
   * Waits until all slots have leaders, on at least `nodes` nodes, and no keys are moving. It does not ask for CLUSTER SLOTS, because
   * the balancer would take that for a client that knows the shards.
   */
  private async settled(nodes = 1): Promise<Leaders> {
    const deadline = performance.now() + BALANCE_LIMIT_MS;
    while (performance.now() < deadline) {
      const [{ jobs }, { shards }, health] = await this.cluster.withAdmin((admin, address) =>
        Promise.all([
          admin.call(address, "listJobs", {}, CALL_MS),
          admin.call(address, "listShards", {}, CALL_MS),
          admin.call(address, "getHealth", {}, CALL_MS),
        ]),
      );
      const leaders = shards
        .filter(({ slots }) => slots > 0)
        .map(({ groupId }) => health.shards.find(({ shard }) => shard === groupId)?.leader ?? 0);
      const isComplete =
        shards.reduce((sum, { slots }) => sum + slots, 0) === SLOT_COUNT && !leaders.includes(0);
      if (isComplete && new Set(leaders).size >= nodes && jobs.every(({ endedMs }) => endedMs > 0))
        return leaders;
      await sleep(ASK_EVERY_MS);
    }
    throw new BasaltError(
      "NOT_BALANCED",
      "The shards have no leaders, or their leaders are not spread over the nodes.",
    );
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

/** Clients that know the shards read the map of slots first. */
export async function commandLoad(
  { workload, pipeline, clients, through }: Omit<CommandLoad, "kind">,
  ports: readonly number[],
  keys: number,
): Promise<GeneratorLoad> {
  const slots = through === "leaders" ? await slotsOf(ports[0]!) : undefined;
  const [port, ...otherPorts] = slots === undefined ? ports : new Set(slots.map((range) => range.port));
  return { port: port!, otherPorts, ...(slots && { slots }), workload, clients, pipeline, keys };
}

export async function slotsOf(nodePort: number): Promise<SlotRange[]> {
  const reply = await asking(nodePort, (node) => node.ask("CLUSTER", "SLOTS"));
  // A range is [first, last, [host, port of its master, …], …].
  return (reply as [number, number, [string, number]][]).map(([first, last, [, port]]) => ({
    first,
    last,
    port,
  }));
}
