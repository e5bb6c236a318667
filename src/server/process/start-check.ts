// Finds out whether a node can start, before a step that cannot be taken back. A node that failed after its joining would stay behind as a member.
// One that failed after a migration could not return to its old release.
import { once } from "node:events";
import { rm } from "node:fs/promises";
import { createServer } from "node:net";
import { join } from "node:path";
import { BasaltError, errorText } from "../../base/primitives/index";
import { DEFAULT_API_PORTS, optionName } from "../../base/config/index";
import type { ServerConfig } from "../../base/config/index";
import { listenOnPath, whyTaken } from "../../protocols/listeners/index";
import { checkProtection } from "./grpc-network";
import { grpcPortOf } from "../../cluster/control/index";

type StartAlone = (config: ServerConfig) => Promise<{ stop(): Promise<void> }>;

const API_PORTS = Object.keys(DEFAULT_API_PORTS) as (keyof typeof DEFAULT_API_PORTS)[];
const PORTS = [
  "redisPort",
  "redisTlsPort",
  "routerMetricsPort",
  ...API_PORTS,
  "adminPort",
  "grpcPort",
] as const;

/** Rejects with the BasaltError that the start would end with. */
export async function checkStart(
  config: ServerConfig,
  isAlone: boolean,
  startAlone: StartAlone,
): Promise<void> {
  const ports = { ...config, grpcPort: grpcPortOf(config, isAlone) };
  if (ports.grpcPort !== "off") checkProtection(config);
  // The supervisor of several cores has opened these already.
  const isShared = (key: string): boolean =>
    config.core !== undefined && /^(?:redis|kv|dynamodb|routerPort)/.test(key);
  for (const key of PORTS) {
    const port = ports[key] ?? "off";
    if (port !== "off" && !isShared(key)) await checkPort(config.host, port, `--${optionName(key)}`);
  }
  if (config.unixSocket !== undefined && config.core === undefined) {
    const server = createServer((socket) => socket.destroy());
    await listenOnPath(server, config.unixSocket, config.unixSocketMode);
    await once(server.close(), "close");
  }
  const tables = (config.redisParameters?.size ?? 0) + (config.redisUsers?.size ?? 0);
  if (tables > 0 || config.aclfile !== undefined) await checkRedisSettings(config, startAlone);
}

async function checkPort(host: string, port: number, flag: string): Promise<void> {
  const error = await whyTaken(host, port);
  if (error === undefined) return;
  const why = error.code === "EADDRINUSE" ? "another process listens there" : errorText(error);
  const sentence = `Cannot listen on ${host}:${port} (${flag}): ${why}. Nothing was changed.`;
  throw new BasaltError("LISTEN_FAILED", sentence, { cause: error });
}

/** Only a Redis server can judge users and parameters. So one starts for a moment, without ports and in a directory of its own. */
async function checkRedisSettings(config: ServerConfig, startAlone: StartAlone): Promise<void> {
  const dataDir = join(config.dataDir, "join-check");
  const closed = { ...Object.fromEntries(PORTS.map((key) => [key, "off"])), catalogMirror: "" };
  await rm(dataDir, { recursive: true, force: true });
  try {
    const server = await startAlone({
      ...config,
      ...closed,
      dataDir,
      unixSocket: undefined,
      join: undefined,
      cluster: undefined,
      rejoin: "no",
      core: undefined,
    });
    await server.stop();
  } finally {
    await rm(dataDir, { recursive: true, force: true });
  }
}
