// Starts the systems and runs the loads on them in turns. One repetition runs each load once.
//
// On a busy machine, a cluster may change its leader during a run. Such a run is repeated: it would measure an election, a
// load "through a follower" might suddenly reach the leader, and the outcome of some commands is unknown.
//
// CPU time is steadier than throughput while others use the machine. So it is measured, too, until the servers are quiet.
import { BasaltError, errorText } from "../../src/base/index";
import type { Children } from "../children";
import { say } from "../command-line";
import { GeneratorProcess } from "../load/index";
import type { LoadResult } from "../load/index";
import { processUsage, totalUs, untilQuiet } from "../measure/index";
import { ServerProcess } from "../servers/index";
import type { ServerKind } from "../servers/index";
import { loads, specOf } from "./loads";
import type { LoadName, System } from "./loads";
import { basaltCluster, etcdCluster } from "./members";
import { startRedisReplicas, withoutStalls } from "./redis-replicas";
import { RunningCluster } from "./running-cluster";
import type { MeasuredServer } from "./running-cluster";

const ATTEMPTS = 5;
const QUIET_WINDOW_MS = 200;
const QUIET_LIMIT_MS = 1000;
/** On two cores, three nodes need this long to compile their hot code. */
const WARM_UP_SECONDS = 6;

export interface LoadRun extends LoadResult {
  /** CPU time of the server that the clients used, and of the other members together. */
  readonly cpuUs: number;
  readonly othersCpuUs: number;
}

/** The results of each load, by repetition. */
export type Results = ReadonlyMap<LoadName, ReadonlyMap<number, LoadRun>>;

export class Session {
  private generator: GeneratorProcess | undefined;
  /** Runs that were repeated. */
  repeated = 0;

  private constructor(
    private readonly children: Children,
    private readonly names: readonly LoadName[],
    private readonly keys: number,
    private readonly one: MeasuredServer | undefined,
    readonly cluster: RunningCluster,
    private readonly etcd: RunningCluster | undefined,
    /** The primary first. */
    private readonly redis: readonly MeasuredServer[],
  ) {}

  /** Starts the Basalt cluster, and what else the loads `names` need. */
  static async start(
    children: Children,
    { basalt, redis }: Readonly<Record<"basalt" | "redis", ServerKind>>,
    dataDir: string,
    { names, keys }: { readonly names: readonly LoadName[]; readonly keys: number },
  ): Promise<Session> {
    const needs = (system: System): boolean => names.some((name) => loads[name].system === system);
    const one = needs("one node")
      ? await children.started(ServerProcess.start(basalt, dataDir, children.environment))
      : undefined;
    const cluster = await RunningCluster.start(await basaltCluster(basalt), dataDir, children);
    await cluster.setBalancer(false);
    const etcd = needs("etcd")
      ? await RunningCluster.start(await etcdCluster(), dataDir, children)
      : undefined;
    const replicas = needs("Redis") ? await startRedisReplicas(redis, dataDir, children) : [];
    const session = new Session(children, names, keys, one, cluster, etcd, replicas);
    // GET needs all keys.
    for (const name of names.filter((each) => loads[each].workload !== "set")) {
      await (await session.connected(name, await session.serverOf(loads[name].system))).preload(keys);
    }
    return session;
  }

  /** Runs each load for `seconds`, `repetitions` times. After `lastMs`, no second or later repetition begins. */
  async measure(repetitions: number, seconds: number, lastMs: number): Promise<Results> {
    const large = this.names.filter((name) => "isLarge" in loads[name]);
    const small = this.names.filter((name) => !large.includes(name));
    return new Map([
      ...(await this.inTurns(small, repetitions, seconds, lastMs)),
      ...(await this.inTurns(large, repetitions, seconds, lastMs)),
    ]);
  }

  private async inTurns(
    names: readonly LoadName[],
    repetitions: number,
    seconds: number,
    lastMs: number,
  ): Promise<Results> {
    for (const name of names) await this.warmUp(name, seconds);
    const results = new Map(names.map((name) => [name, new Map<number, LoadRun>()]));
    for (let repetition = 1; repetition <= repetitions && names.length > 0; repetition++) {
      // Every second time in the opposite order, so that no load is always the one after a certain other one.
      for (const name of repetition % 2 === 0 ? names.toReversed() : names) {
        results.get(name)?.set(repetition, await this.run(name, seconds));
      }
      say(`repetition ${repetition} of ${repetitions} done`);
      if (performance.now() > lastMs) break;
    }
    return results;
  }

  /** Ends everything but the Basalt cluster. */
  async endOthers(): Promise<void> {
    await this.endGenerator();
    const others = [
      ...(this.one === undefined ? [] : [this.one]),
      ...(this.etcd?.members ?? []),
      ...this.redis,
    ];
    await Promise.all(others.map((process) => this.children.ended(process)));
  }

  async warmUp(name: LoadName, seconds: number): Promise<void> {
    await this.run(name, Math.min(3 * seconds, WARM_UP_SECONDS), 0);
  }

  async run(name: LoadName, seconds: number, quietLimitMs = QUIET_LIMIT_MS): Promise<LoadRun> {
    const { system } = loads[name];
    for (let attempt = 1; ; attempt++) {
      const server = await this.serverOf(system);
      try {
        const generator = await this.connected(name, server);
        const members = this.membersOf(system);
        const before = members.map(cpuUs);
        const load = (): Promise<LoadResult> => generator.closedLoop(seconds);
        const result = await (system === "Redis" ? withoutStalls(server.port, load) : load());
        await Promise.all(members.map(({ pid }) => untilQuiet(pid, QUIET_WINDOW_MS, quietLimitMs)));
        const used = members.map((member, at) => cpuUs(member) - before[at]!);
        const own = used[members.indexOf(server)]!;
        const all = used.reduce((sum, each) => sum + each, 0);
        if ((await this.serverOf(system)) === server)
          return { ...result, cpuUs: own, othersCpuUs: all - own };
        throw new BasaltError("NO_LEADER", "The leader changed.");
      } catch (error) {
        if (attempt === ATTEMPTS) throw error;
        say(`${name} is repeated: ${errorText(error)}`);
        this.repeated++;
        await this.endGenerator();
      }
    }
  }

  private async serverOf(system: System): Promise<MeasuredServer> {
    switch (system) {
      case "one node":
        return this.one!;
      case "leader":
        return this.cluster.leader();
      case "follower":
        return this.cluster.follower();
      case "Redis":
        return this.redis[0]!;
      case "etcd":
        return this.etcd!.leader();
    }
  }

  private membersOf(system: System): readonly MeasuredServer[] {
    if (system === "one node") return [this.one!];
    if (system === "Redis") return this.redis;
    return (system === "etcd" ? this.etcd! : this.cluster).members;
  }

  /** One process generates all loads, because starting one takes longer than a short load. */
  private async connected(name: LoadName, server: MeasuredServer): Promise<GeneratorProcess> {
    const spec = specOf(loads[name], server.port, this.keys);
    if (this.generator === undefined) {
      this.generator = await this.children.started(GeneratorProcess.start(spec, this.children.environment));
    } else {
      await this.generator.connect(spec);
    }
    return this.generator;
  }

  private async endGenerator(): Promise<void> {
    const { generator } = this;
    this.generator = undefined;
    if (generator !== undefined) await this.children.ended(generator);
  }
}

function cpuUs({ pid }: MeasuredServer): number {
  return totalUs(processUsage(pid));
}
