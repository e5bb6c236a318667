// Nodes with a probe each, and the work that they do for a request.
import { join } from "node:path";
import type { Rig } from "../../harness/index";
import {
  Questions,
  grpcAddressOf,
  portOf,
  withFlags,
  withFreePorts,
  withNodeFlags,
} from "../../servers/index";
import type { ServerKind, ServerProcess } from "../../servers/index";
import { countWork } from "../../shards/work-counts";
import type { Counts } from "./limits";
import { ONE_NODE_FLAGS } from "./loads";
import type { CountedLoad } from "./loads";
import { takeCounts } from "./thread-counts";

/** Of all clients together. */
const PIPELINES_IN_SLICE = 64;
const DATA_PIPELINE = 500;
const METRICS = "router-metrics";

export interface Setting {
  readonly rig: Rig;
  /** Files that each node loads first. */
  readonly required: readonly string[];
}

function withProbe({ rig, required }: Setting): ServerKind {
  const flags = [join(__dirname, "probe.js"), ...required].flatMap((file) => ["--require", file]);
  return withNodeFlags(rig.basalt, ...flags);
}

export class CountedNodes {
  /** How many each load has sent. */
  private readonly requests = new Map<CountedLoad, number>();
  private leaders: "together" | "apart" | undefined;

  private constructor(
    private readonly rig: Rig,
    private readonly nodes: readonly ServerProcess[],
  ) {}

  static async one(setting: Setting): Promise<CountedNodes> {
    const kind = await withFreePorts(withFlags(withProbe(setting), ...ONE_NODE_FLAGS), [METRICS]);
    return new CountedNodes(setting.rig, [await setting.rig.server(kind)]);
  }

  static async three(setting: Setting): Promise<CountedNodes> {
    const cluster = await setting.rig.cluster(
      { flags: ["--shards", "3"], ports: [METRICS] },
      withProbe(setting),
    );
    await cluster.setBalancer(false);
    return new CountedNodes(setting.rig, cluster.members);
  }

  /** Returns the counts of each slice. */
  async count(load: CountedLoad, slices: number): Promise<Counts[]> {
    if (load.on !== "one node") await this.placeLeaders(load.on === "leaders apart" ? "apart" : "together");
    const { port } = this.nodes[load.on === "leader" ? 1 : 0]!;
    const clients = await Promise.all(
      Array.from({ length: load.clients ?? 1 }, () => Questions.connect(port)),
    );
    try {
      const data = this.requests.has(load) ? [] : (load.data ?? []);
      for (let at = 0; at < data.length; at += DATA_PIPELINE)
        await clients[0]!.askAll(data.slice(at, at + DATA_PIPELINE));
      await this.send(clients, load);
      const all: Counts[] = [];
      while (all.length < slices) all.push(await this.slice(clients, load));
      return all;
    } finally {
      for (const client of clients) client.close();
    }
  }

  private async placeLeaders(leaders: "together" | "apart"): Promise<void> {
    if (leaders === this.leaders) return;
    this.leaders = leaders;
    const transfers = leaders === "together" ? [["2"]] : ["1", "2", "3"].map((id) => [id, "--shard", id]);
    for (const words of transfers)
      await this.rig.command("raft", "transfer", ...words, "--address", grpcAddressOf(this.nodes[1]!));
  }

  private async send(clients: readonly Questions[], load: CountedLoad): Promise<void> {
    let number = this.requests.get(load) ?? 0;
    const pipeline = () => Array.from({ length: load.pipeline }, () => load.request(number++));
    for (let sent = 0; sent < PIPELINES_IN_SLICE; sent += clients.length) {
      // They are made first, so that they leave together.
      const pipelines = clients.map(pipeline);
      await Promise.all(clients.map((client, at) => client.askAll(pipelines[at]!)));
    }
    this.requests.set(load, number);
  }

  private async slice(clients: readonly Questions[], load: CountedLoad): Promise<Counts> {
    // Two passes: metrics make the threads work, and heartbeats go on while the probes answer.
    const workSince = await countWork(this.nodes.map((node) => portOf(node, METRICS)));
    await this.send(clients, load);
    const { syncs, raftMessages, forwardingMessages, loggedBytes } = await workSince();
    await Promise.all(this.nodes.map(({ pid }) => takeCounts(pid)));
    await this.send(clients, load);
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
