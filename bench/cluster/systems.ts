// Starts three nodes and the systems that they are compared with, and runs one load on one of them.
//
// On a busy machine, a cluster may change its leader during a run. Such a run is repeated: it would measure an election, a
// load "through a follower" might suddenly reach the leader, and the outcome of some commands is unknown.
import { BasaltError, errorText } from "../../src/base/primitives/index";
import { SETTLED, cpuUs, say, timed } from "../harness/index";
import type { Load, Report, Rig, Sample } from "../harness/index";
import { etcdVersion } from "../servers/index";
import type { RunningCluster, ServerKind, ServerProcess } from "../servers/index";
import { startRedisReplicas, withoutStalls } from "./redis-replicas";

const ATTEMPTS = 5;
/** On two cores, three nodes need this long to compile their hot code. */
const WARM_UP_SECONDS = 6;

export function warmUpSecondsOf(runSeconds: number): number {
  return Math.min(3 * runSeconds, WARM_UP_SECONDS);
}

export type System = "one node" | "leader" | "follower" | "etcd" | "Redis";

export interface ClusterSample extends Sample {
  readonly cost: number;
  /** The part of the cost on the server that the clients used. */
  readonly ownCost: number;
}

export class Systems {
  /** The first member of Redis is its primary. */
  private readonly members = new Map<System, readonly ServerProcess[]>();
  private etcd: RunningCluster | undefined;

  private constructor(
    private readonly rig: Rig,
    readonly cluster: RunningCluster,
  ) {
    this.members.set("leader", cluster.members).set("follower", cluster.members);
  }

  /** Starts three nodes of this Basalt, with these further ports. Their leader stays where it is. */
  static async clusterOnly(rig: Rig, basalt: ServerKind, ports: readonly string[] = []): Promise<Systems> {
    const cluster = await rig.cluster({ ports }, basalt);
    await cluster.setBalancer(false).catch((error: unknown) => {
      // The first release has no balancer.
      if (!(error instanceof BasaltError) || error.code !== "UNIMPLEMENTED") throw error;
    });
    return new Systems(rig, cluster);
  }

  /** Starts the Basalt cluster with these further ports, and the wanted systems that are installed. */
  static async start(
    rig: Rig,
    report: Report,
    wanted: readonly System[],
    ports: readonly string[] = [],
  ): Promise<Systems> {
    const systems = await Systems.clusterOnly(rig, rig.basalt, ports);
    if (wanted.includes("one node")) systems.members.set("one node", [await rig.server()]);
    const [etcd, redis] = [etcdVersion(), rig.kinds.redis.version() ?? ""];
    if (wanted.includes("etcd") && etcd !== undefined) {
      systems.etcd = await rig.etcd();
      systems.members.set("etcd", systems.etcd.members);
      report.add(`etcd ${etcd} had three members.`);
    }
    if (wanted.includes("Redis") && Number.parseFloat(redis) >= 7.2) {
      systems.members.set("Redis", await startRedisReplicas(rig));
      report.add(
        `Redis ${redis} had a primary and two replicas with \`appendfsync always\`. Its clients sent \`WAITAOF 1 1 0\` with each write or pipeline.`,
      );
    }
    for (const system of new Set(wanted.filter((each) => !systems.has(each))))
      report.add(
        `> ${system === "etcd" ? "etcd" : "Redis 7.2 or later"} is not installed, so its rows are left out.`,
      );
    return systems;
  }

  has(system: System): boolean {
    return this.members.has(system);
  }

  /** The server that the clients use. */
  async serverOf(system: System): Promise<ServerProcess> {
    if (system === "leader" || system === "follower") return this.cluster[system]();
    return system === "etcd" ? this.etcd!.leader() : this.members.get(system)![0]!;
  }

  async run(
    system: System,
    loadOn: (server: ServerProcess) => Load,
    seconds: number,
  ): Promise<ClusterSample> {
    const pids = this.members.get(system)!.map(({ pid }) => pid);
    for (let attempt = 1; ; attempt++) {
      const server = await this.serverOf(system);
      try {
        const generator = await this.rig.connected(loadOn(server));
        const load = () => generator.closedLoop(seconds);
        const beforeUs = cpuUs([server.pid]);
        const sample = await timed(
          pids,
          system === "Redis" ? () => withoutStalls(server.port, load) : load,
          SETTLED,
        );
        const ownCost = (cpuUs([server.pid]) - beforeUs) / sample.operations;
        if ((await this.serverOf(system)) === server) return { ...sample, ownCost };
        throw new BasaltError("NO_LEADER", "The leader changed.");
      } catch (error) {
        if (attempt === ATTEMPTS || this.rig.isStopped) throw error;
        say(`A run is repeated: ${errorText(error)}`);
        await this.rig.endConnected();
      }
    }
  }

  /** Ends everything but the Basalt cluster. */
  async endOthers(): Promise<void> {
    await this.rig.endConnected();
    const others = [...this.members.values()].filter((each) => each !== this.cluster.members).flat();
    await Promise.all(others.map((server) => this.rig.ended(server)));
  }
}
