// Nodes with a probe each, and the work that they do for a request.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Children } from "../../children";
import { basaltCluster, grpcAddressOf } from "../../cluster/members";
import { RunningCluster } from "../../cluster/running-cluster";
import type { MeasuredServer } from "../../cluster/running-cluster";
import { Questions } from "../../questions";
import { ServerProcess, freePort, withMetrics } from "../../servers/index";
import type { ServerKind } from "../../servers/index";
import { countWork } from "../../shards/work-counts";
import type { Counts } from "./limits";
import { ONE_NODE_FLAGS } from "./loads";
import type { CountedLoad } from "./loads";
import { takeCounts } from "./thread-counts";

const PIPELINES_IN_SLICE = 64;
const DATA_PIPELINE = 500;

export interface Setting {
  readonly root: string;
  readonly basalt: ServerKind;
  /** Files that each node loads first. */
  readonly required: readonly string[];
  readonly dataDir: string;
  readonly children: Children;
}

function withProbe({ basalt, required }: Setting): ServerKind {
  const flags = [join(__dirname, "probe.js"), ...required].flatMap((file) => ["--require", file]);
  return { ...basalt, args: (port, dataDir) => [...flags, ...basalt.args(port, dataDir)] };
}

export class CountedNodes {
  /** How many each load has sent. */
  private readonly requests = new Map<CountedLoad, number>();

  private constructor(
    private readonly nodes: readonly MeasuredServer[],
    private readonly metricsPorts: readonly number[],
  ) {}

  static async one(setting: Setting): Promise<CountedNodes> {
    const { children, dataDir } = setting;
    const [basalt, metricsPort] = [withProbe(setting), await freePort()];
    const args = (port: number, path: string): string[] => [...basalt.args(port, path), ...ONE_NODE_FLAGS];
    const kind = withMetrics({ ...basalt, args }, metricsPort);
    const node = await children.started(ServerProcess.start(kind, dataDir, children.environment));
    return new CountedNodes([node], [metricsPort]);
  }

  static async three(setting: Setting): Promise<CountedNodes> {
    const kind = await basaltCluster(withProbe(setting), ["--shards", "3"]);
    const metricsPorts = await Promise.all(kind.members.map(() => freePort()));
    const members = kind.members.map((member, at) => withMetrics(member, metricsPorts[at]!));
    const cluster = await RunningCluster.start({ ...kind, members }, setting.dataDir, setting.children);
    await cluster.setBalancer(false);
    const command = [join(setting.root, "build/src/cli/main.js"), "raft", "transfer", "2"];
    await promisify(execFile)(process.execPath, [
      ...command,
      "--address",
      grpcAddressOf(cluster.members[1]!),
    ]);
    return new CountedNodes(cluster.members, metricsPorts);
  }

  /** Returns the counts of each slice. */
  async count(load: CountedLoad, slices: number): Promise<Counts[]> {
    const client = await Questions.connect(this.nodes[load.on === "leader" ? 1 : 0]!.port);
    try {
      const data = this.requests.has(load) ? [] : (load.data ?? []);
      for (let at = 0; at < data.length; at += DATA_PIPELINE)
        await client.askAll(data.slice(at, at + DATA_PIPELINE));
      await this.send(client, load);
      const all: Counts[] = [];
      while (all.length < slices) all.push(await this.slice(client, load));
      return all;
    } finally {
      client.close();
    }
  }

  private async send(client: Questions, load: CountedLoad): Promise<void> {
    let number = this.requests.get(load) ?? 0;
    for (let sent = 0; sent < PIPELINES_IN_SLICE; sent++)
      await client.askAll(Array.from({ length: load.pipeline }, () => load.request(number++)));
    this.requests.set(load, number);
  }

  private async slice(client: Questions, load: CountedLoad): Promise<Counts> {
    // Two passes: metrics make the threads work, and heartbeats go on while the probes answer.
    const workSince = await countWork(this.metricsPorts);
    await this.send(client, load);
    const { syncs, raftMessages, forwardingMessages, loggedBytes } = await workSince();
    await Promise.all(this.nodes.map(({ pid }) => takeCounts(pid)));
    await this.send(client, load);
    const threads = await Promise.all(this.nodes.map(({ pid }) => takeCounts(pid)));
    const each = (total: number): number => total / (PIPELINES_IN_SLICE * load.pipeline);
    const sum = (name: keyof (typeof threads)[0]): number =>
      threads.reduce((total, counts) => total + counts[name], 0);
    return {
      sourceCharacters: each(sum("sourceCharacters")),
      allocatedBytes: each(sum("allocatedBytes")),
      addonCalls: each(sum("addonCalls")),
      syncs: each(syncs),
      messages: each(raftMessages + forwardingMessages),
      loggedBytes: each(loggedBytes),
    };
  }
}
