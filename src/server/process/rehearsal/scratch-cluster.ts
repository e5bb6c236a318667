// Three nodes inside this process, with real storage and sockets. They share no data, counter or secret with the real node.
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:net";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { loadServerConfig } from "../../../base/config/index";
import type { ServerConfig } from "../../../base/config/index";
import { NodeLevel, clusterStart } from "../../../cluster/control/index";
import { NodeLinks, openGrpcPort } from "../../../cluster/peers/index";
import { openNativeStorage } from "../../../storage/engine/index";
import type { NodeNetwork } from "../../assembly/index";
import type { FullNode } from "../../protocol-wiring/index";
import { LOOPBACK } from "../cores/core-config";
import { EventLoopScheduler } from "../event-loop";
import { loadIntroduce } from "../grpc-network";
import { readDisk, realNode } from "../real-node";
import type { Surroundings } from "../real-node";
import { configuredUsers } from "../redis-users";

const NODES = [1, 2, 3];
const CACHE_BYTES = 2 ** 20;
const WRITE_BUFFER_BYTES = 4 * 2 ** 20;

export class ScratchCluster {
  /** For nodes and clients. Other users of this machine can reach the ports. */
  readonly secret = randomUUID();
  readonly nodes: FullNode[] = [];

  constructor(
    private readonly real: Surroundings,
    private readonly directory: string,
  ) {}

  get isReady(): boolean {
    return this.nodes.every((node) => node.whyNotReady() === undefined);
  }

  /** Call `stop` even if this rejects. */
  async start(): Promise<void> {
    const ports = await freePorts(NODES.length);
    const members = NODES.map((id, at) => `${id}=${LOOPBACK}:${ports[at]}`).join();
    for (const [at, id] of NODES.entries()) {
      const node = await this.open(this.configOf(id, members), ports[at]!);
      this.nodes.push(node);
      await node.start();
      const { port } = await node.redis.ports.listen(LOOPBACK, 0);
      await node.listen({ plain: port, tls: undefined });
    }
  }

  /** Begins the handovers. `leaders` has a node's id for each shard. */
  placeLeaders(leaders: readonly number[]): void {
    for (const { shards } of this.nodes)
      for (const { group, raft } of shards.groups.all)
        if (raft.status.leading && raft.leader !== leaders[group - 1])
          raft.transferLeadership(leaders[group - 1]!);
  }

  async stop(): Promise<void> {
    const stops = this.nodes.map((node) => node.stop({ handsOver: false }));
    await Promise.allSettled(stops);
    await Promise.all(stops);
  }

  private configOf(nodeId: number, cluster: string): ServerConfig {
    const options = {
      nodeId,
      cluster,
      shards: NODES.length,
      dataDir: join(this.directory, String(nodeId)),
      clusterSecret: this.secret,
      requirepass: this.secret,
      memory: "64MiB",
      hotRowsBytes: "2MiB",
      socketLayer: this.real.config.socketLayer,
      ioThreads: 0,
    };
    const flags = Object.entries(options).map(([key, value]) => ({ key, text: String(value), place: key }));
    return loadServerConfig({ flags, environment: {} });
  }

  private async open(config: ServerConfig, port: number): Promise<FullNode> {
    const { nodeId, dataDir: directory } = config;
    const logger = this.real.logger.child({}, { level: "silent" });
    const surroundings = {
      ...this.real,
      config,
      logger,
      scheduler: new EventLoopScheduler(),
      tracer: undefined,
      askCores: undefined,
    };
    const storage = openNativeStorage({
      directory,
      nodeId,
      fsync: "never",
      cacheBytes: CACHE_BYTES,
      writeBufferBytes: WRITE_BUFFER_BYTES,
    });
    try {
      const level = new NodeLevel(storage, logger);
      const start = await clusterStart(config, {
        ...surroundings,
        storage,
        level,
        loadIntroduce: () => loadIntroduce(config, surroundings.clock),
      });
      const nothing = (): undefined => undefined;
      const disk = {
        storage,
        level,
        start,
        readSpace: () => readDisk(directory),
        keepReserve: nothing,
        damage: nothing,
      };
      const users = configuredUsers(config, logger);
      return realNode(
        surroundings,
        { config, disk, network: this.networkOn(port), standby: undefined, users },
        nothing,
      );
    } catch (error) {
      await storage.close();
      throw error;
    }
  }

  /** The nodes are busy at the same moments, so they need no watchdog. */
  private networkOn(port: number): NodeNetwork {
    return {
      port,
      createLinks: (options) =>
        new NodeLinks(
          { ...options, secret: this.secret, previousSecret: undefined, tls: undefined, services: [] },
          undefined,
          (given, user) => openGrpcPort(given, { ...user, signTargets: () => [] }),
        ),
    };
  }
}

/** The first members of a cluster must know one another's ports before they open them. */
async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () =>
    createServer((socket) => socket.destroy()).listen(0, LOOPBACK),
  );
  try {
    await Promise.all(servers.map((server) => once(server, "listening")));
    return servers.map((server) => (server.address() as AddressInfo).port);
  } finally {
    for (const server of servers) server.close();
  }
}
