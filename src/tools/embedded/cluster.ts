// `startCluster`: several nodes for a program, and the faults that it can cause.
import { dirname } from "node:path";
import { checkDataFolder, folderOfNode } from "./data-folder";
import { addressOf } from "./embedded-node";
import type { EmbeddedNode } from "./embedded-node";
import type { Cluster, ClusterNode, ClusterOptions, Controls } from "./entry";
import { failure } from "./messages";
import { NodeSet } from "./node-set";
import { checkIsObject, settingsOf } from "./options";
import type { Settings } from "./options";
import { exposeGetters } from "./own-members";

const MAX_NODES = 9;
/** As in `basalt cluster`. */
const PORT_DISTANCE = 10;
const OPTIONS_OF_ONE_NODE = ["nodeId", "cluster", "join", "unixSocket"];
/** A round takes at least 50 ms, so these take half a minute. */
const LEADER_ROUNDS = 600;
/** How long ioredis waits for a paused node before it asks the next one. */
const SENTINEL_TIMEOUT_MS = 1000;

export async function startCluster(given: ClusterOptions = {}): Promise<Cluster> {
  checkIsObject(given);
  const { nodes: count = 3, ...rest } = given;
  if (!Number.isInteger(count) || count < 1 || count > MAX_NODES)
    throw failure("BAD_OPTION", `Invalid value for nodes: expected a whole number from 1 to ${MAX_NODES}.`);
  const settings = settingsOf(rest);
  const misplaced = OPTIONS_OF_ONE_NODE.find((key) => key in settings.options);
  if (misplaced !== undefined)
    throw failure("BAD_OPTION", `The nodes of a cluster cannot share the option ${misplaced}.`);
  checkDataFolder(settings.options["dataDir"], count);
  const set = await NodeSet.start(settings, (started, directory) =>
    found(started, count, directory, settings),
  );
  const cluster = new RunningCluster(set);
  return Object.assign(cluster, set.controls(cluster.reset));
}

async function found(set: NodeSet, count: number, directory: string, settings: Settings): Promise<void> {
  const { host = "127.0.0.1", advertiseHost = /^(0\.0\.0\.0|::)$/.test(host) ? "127.0.0.1" : host } =
    settings.options;
  const withOwnPorts = async (texts: Settings["options"], at: number): Promise<Record<string, string>> => {
    const own = { ...texts };
    for (const [key, text] of Object.entries(texts).filter(([name]) => /Ports?$/.test(name))) {
      if (text === "0" && key !== "corePorts") own[key] = String(await set.ports.take(host));
      else if (/^[1-9]\d*$/.test(text)) own[key] = String(Number(text) + at * PORT_DISTANCE);
    }
    return own;
  };
  const requests = [];
  for (let at = 0; at < count; at++) {
    const options = await withOwnPorts({ grpcPort: "0", ...settings.options, advertiseHost }, at);
    const defaults = await withOwnPorts(settings.defaults, at);
    // Only as a default can a directory in the configuration file be noticed: the second node then finds it in use.
    ("dataDir" in options ? options : defaults)["dataDir"] = directory && folderOfNode(directory, at + 1);
    requests.push({ options, defaults });
  }
  const cluster = requests
    .map(({ options }, at) => `${at + 1}=${addressOf(advertiseHost, options["grpcPort"]!)}`)
    .join();
  await Promise.all(
    requests.map(({ options, defaults }, at) =>
      set.add(`Node ${at + 1}`, { options: { ...options, cluster, nodeId: String(at + 1) }, defaults }),
    ),
  );
  await Promise.all(set.nodes.map(({ process }) => process.call("untilReady")));
}

class RunningCluster implements Omit<Cluster, keyof Controls> {
  readonly nodes: readonly EmbeddedNode[];
  readonly #set: NodeSet;
  /** The last fault of each node. The next one waits for it. */
  readonly #faults = new Map<EmbeddedNode, Promise<unknown>>();

  constructor(set: NodeSet) {
    this.nodes = set.nodes;
    this.#set = set;
    exposeGetters(this);
  }

  get connection(): Cluster["connection"] {
    const connections = this.nodes.map(({ connection }) => connection);
    const { password, tls } = connections[0]!;
    return {
      sentinels: connections.map(({ host, port }) => ({ host, port })),
      name: "mymaster",
      sentinelCommandTimeout: SENTINEL_TIMEOUT_MS,
      ...(password !== undefined && { password, sentinelPassword: password }),
      ...(tls !== undefined && { tls, sentinelTLS: tls, enableTLSForSentinelMode: true }),
    };
  }

  get url(): string {
    return this.first.url;
  }

  get dynamoDbEndpoint(): string {
    return this.first.dynamoDbEndpoint;
  }

  get ports(): Cluster["ports"] {
    return this.first.ports;
  }

  get pid(): number {
    return this.first.pid;
  }

  get dataDir(): string {
    return dirname(this.first.dataDir);
  }

  readonly leader = async (key?: string): Promise<ClusterNode> => {
    if (key !== undefined && typeof key !== "string") throw failure("BAD_OPTION", "A key must be a string.");
    for (let round = 0; round < LEADER_ROUNDS; round++) {
      const asked = this.majority().map(async (node) => {
        if (await node.process.call("leads", key)) return node;
        throw failure("NO_LEADER", "This node does not lead.");
      });
      // A node that ends or is paused meanwhile does not lead either.
      const leader = await Promise.any(asked).catch(() => undefined);
      if (leader?.state === "running") return leader;
    }
    throw failure("NO_LEADER", "The cluster has elected no leader within 30 seconds.");
  };

  readonly reset = async (): Promise<void> => {
    const leader = (await this.leader()) as EmbeddedNode;
    await leader.process.call("reset");
  };

  readonly kill = (node: ClusterNode | number): Promise<void> =>
    this.fault(node, ({ process }) => process.kill());

  readonly pause = (node: ClusterNode | number): Promise<void> =>
    this.fault(node, (own) => this.living(own).process.pause());

  readonly resume = (node: ClusterNode | number): Promise<void> =>
    this.fault(node, (own) => this.living(own).process.resume());

  readonly restart = (node: ClusterNode | number): Promise<void> =>
    this.fault(node, async (own) => {
      await own.process.stop();
      this.checkNotStopped();
      await own.launch();
      if (this.hasMajority) await own.process.call("untilReady");
    });

  private async fault(given: ClusterNode | number, cause: (node: EmbeddedNode) => unknown): Promise<void> {
    const node = this.nodes.find((each) => each === given || each.id === given);
    if (node === undefined)
      throw failure(
        "BAD_OPTION",
        `Expected a node of this cluster, or an id from 1 to ${this.nodes.length}.`,
      );
    const done = Promise.allSettled([this.#faults.get(node)]).then(() => {
      this.checkNotStopped();
      return cause(node);
    });
    this.#faults.set(node, done);
    await done;
  }

  private get running(): readonly EmbeddedNode[] {
    return this.nodes.filter(({ state }) => state === "running");
  }

  private get first(): EmbeddedNode {
    return this.running[0] ?? this.nodes[0]!;
  }

  private get hasMajority(): boolean {
    return 2 * this.running.length > this.nodes.length;
  }

  private majority(): readonly EmbeddedNode[] {
    this.checkNotStopped();
    if (this.hasMajority) return this.running;
    const counts = `${this.running.length} of ${this.nodes.length}`;
    throw failure("NO_MAJORITY", `The cluster has no leader, because only ${counts} nodes are running.`);
  }

  private living(node: EmbeddedNode): EmbeddedNode {
    if (node.state === "down") throw failure("STOPPED", `Node ${node.id} is down. Restart it first.`);
    return node;
  }

  private checkNotStopped(): void {
    if (this.#set.isStopped) throw failure("STOPPED", "The cluster has stopped.");
  }
}
