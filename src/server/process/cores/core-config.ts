// Derives the configuration of each core from that of the server.
import { existsSync, readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { ioThreadsOf } from "../../../base/config/index";
import { MAX_CORES, nodeOfCore } from "../../../base/primitives/index";
import { addressOf } from "../../../cluster/control/index";
import type { ServerConfig } from "../../../base/config/index";
import { defaultMemory } from "../memory/memory-budget";
import type { StartedCore } from "./calls";

export const LOOPBACK = "127.0.0.1";
const CPU_QUOTA = "/sys/fs/cgroup/cpu.max";
/** For other nodes, Redis, and Redis with TLS. */
export const PORTS_PER_CORE = 3;

/** `auto` keeps the cores that the directory has, also on a smaller machine. */
export function coreCountOf({ cores, dataDir }: ServerConfig): number {
  if (cores !== "auto") return cores;
  const [quota, period] = existsSync(CPU_QUOTA) ? readFileSync(CPU_QUOTA, "utf8").split(" ") : [];
  const allowed = Math.ceil(Number(quota) / Number(period)) || Infinity;
  let count = Math.min(availableParallelism(), allowed, MAX_CORES);
  while (existsSync(directoryOf(dataDir, count + 1))) count++;
  return count;
}

export function directoryOf(dataDir: string, core: number): string {
  return core === 1 ? dataDir : join(dataDir, "cores", String(core));
}

/** `first` is undefined until core 1 has started once. */
export function configOfCore(
  server: ServerConfig & { readonly cores: number },
  core: number,
  secret: string,
  first: StartedCore | undefined,
  restarts: number,
): ServerConfig {
  const { cores, corePorts, host } = server;
  const part = (bytes: number | undefined): number | undefined => bytes && Math.ceil(bytes / cores);
  const ownPort = (at: number): number => corePorts && corePorts + PORTS_PER_CORE * (core - 1) + at;
  const peerPort = (core === 1 ? first?.ports["grpc"] : undefined) ?? ownPort(0);
  const config: ServerConfig = {
    ...server,
    core: { secret, restarts, peerPort, redisPort: ownPort(1), redisTlsPort: ownPort(2), server },
    memory: part(server.memory ?? defaultMemory()),
    cacheBytes: part(server.cacheBytes),
    hotRowsBytes: part(server.hotRowsBytes),
    ioThreads: ioThreadsOf(server, availableParallelism() / cores),
    scrubRate: part(server.scrubRate)!,
  };
  if (first === undefined) return config;
  // After a crash, core 1 must get the ports again that the system has chosen for it.
  const portOf = (name: string): number | "off" => (core === 1 ? first.ports[name] : undefined) ?? "off";
  const withPorts: ServerConfig = {
    ...(first.isPrivate ? withPrivatePeers(config) : config),
    grpcPort: peerPort,
    adminPort: portOf("admin"),
    managerPort: portOf("manager"),
    managerMetricsPort: portOf("managerMetrics"),
    routerMetricsPort: portOf("routerMetrics"),
  };
  if (core === 1) return withPorts;
  return {
    ...withPorts,
    nodeId: nodeOfCore(server.nodeId, core),
    dataDir: directoryOf(server.dataDir, core),
    join: addressOf(first.isPrivate || /^[0.:]+$/.test(host) ? LOOPBACK : host, first.ports["grpc"]!),
    cluster: undefined,
    shards: undefined,
    replicas: undefined,
    catalogMirror: "",
  };
}

/** For a server without a gRPC port. Its cores still need one another, but nobody else may get in. */
export function withPrivatePeers(config: ServerConfig): ServerConfig {
  const { peerPort, secret } = config.core!;
  return {
    ...config,
    peerHost: LOOPBACK,
    grpcPort: peerPort,
    clusterSecret: secret,
    previousClusterSecret: undefined,
  };
}
