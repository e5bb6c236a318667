// Starts three nodes of Basalt and three members of etcd, writes their keys, and runs the loads on them in turns.
import { BasaltError } from "../../src/base/index";
import type { Children } from "../children";
import { basaltCluster, etcdCluster } from "../cluster/members";
import { RunningCluster } from "../cluster/running-cluster";
import type { MeasuredServer } from "../cluster/running-cluster";
import { GeneratorProcess } from "../load/index";
import type { LoadResult, LoadSpec } from "../load/index";
import { processUsage, totalUs, untilQuiet } from "../measure/index";
import { freePort } from "../servers/index";
import type { ServerKind } from "../servers/index";
import { FURTHER_KEYS, KEY_WITH_VERSIONS, VERSIONS, loads, specOf } from "./loads";
import type { LoadName, OrderedLoad, System } from "./loads";

const QUIET_WINDOW_MS = 100;
const QUIET_LIMIT_MS = 500;
const VERSIONS_LIMIT_SECONDS = 60;

export interface LoadRun extends LoadResult {
  /** Of all three members. */
  readonly cpuUs: number;
}

export class Session {
  private generator: GeneratorProcess | undefined;

  private constructor(
    private readonly children: Children,
    private readonly keys: number,
    private readonly basalt: RunningCluster,
    /** In the order of the members. */
    private readonly kvPorts: readonly number[],
    private readonly etcd: RunningCluster | undefined,
  ) {}

  static async start(
    children: Children,
    kind: ServerKind,
    dataDir: string,
    { keys, hasEtcd }: { readonly keys: number; readonly hasEtcd: boolean },
  ): Promise<Session> {
    const cluster = await basaltCluster(kind);
    const kvPorts = await Promise.all(cluster.members.map(() => freePort()));
    const members = cluster.members.map((member, at) => ({
      ...member,
      args: (port: number, directory: string) => [
        ...member.args(port, directory),
        "--kv-port",
        String(kvPorts[at]),
      ],
    }));
    const basalt = await RunningCluster.start({ ...cluster, members }, dataDir, children);
    await basalt.setBalancer(false);
    const etcd = hasEtcd ? await RunningCluster.start(await etcdCluster(), dataDir, children) : undefined;
    const session = new Session(children, keys, basalt, kvPorts, etcd);
    await session.writeKeys();
    return session;
  }

  async run(name: LoadName, seconds: number): Promise<LoadRun> {
    const { system, call, onlyKey }: OrderedLoad = loads[name];
    const port = await this.portOf(system);
    const spec =
      onlyKey === undefined ? specOf(port, call, this.keys) : specOf(port, call, 1, this.keys + onlyKey);
    const generator = await this.connected(spec);
    const { members } = system === "etcd" ? this.etcd! : this.basalt;
    const before = cpuUs(members);
    const result = await generator.closedLoop(seconds);
    await Promise.all(members.map(({ pid }) => untilQuiet(pid, QUIET_WINDOW_MS, QUIET_LIMIT_MS)));
    const used = cpuUs(members) - before;
    if ((await this.portOf(system)) !== port) {
      throw new BasaltError(
        "NO_LEADER",
        `The leader has changed during the load ${name}. Run it on a quieter machine.`,
      );
    }
    return { ...result, cpuUs: used };
  }

  private async writeKeys(): Promise<void> {
    const { keys } = this;
    const port = await this.portOf("leader");
    await (await this.connected(specOf(port, "rawPut", keys + FURTHER_KEYS))).preload(keys + FURTHER_KEYS);
    const oneKey = await this.connected(specOf(port, "rawPut", 1, keys + KEY_WITH_VERSIONS));
    await oneKey.closedLoop(VERSIONS_LIMIT_SECONDS, VERSIONS);
    if (this.etcd === undefined) return;
    await (await this.connected(specOf(await this.portOf("etcd"), "etcdPut", keys))).preload(keys);
  }

  private async portOf(system: System): Promise<number> {
    if (system === "etcd") return (await this.etcd!.leader()).port;
    const { basalt } = this;
    const member = system === "leader" ? await basalt.leader() : await basalt.follower();
    return this.kvPorts[basalt.members.indexOf(member)]!;
  }

  private async connected(spec: LoadSpec): Promise<GeneratorProcess> {
    const { children } = this;
    if (this.generator === undefined) {
      this.generator = await children.started(GeneratorProcess.start(spec, children.environment));
    } else {
      await this.generator.connect(spec);
    }
    return this.generator;
  }
}

function cpuUs(members: readonly MeasuredServer[]): number {
  return members.reduce((sum, { pid }) => sum + totalUs(processUsage(pid)), 0);
}
