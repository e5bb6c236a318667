// Finds out whether a node can start, before it asks a cluster to add it. A node that failed later would stay behind as a member.
import { rm } from "node:fs/promises";
import { createServer } from "node:net";
import { join } from "node:path";
import { BasaltError, errorText } from "../base/index";
import { optionName } from "../config/index";
import type { ServerConfig } from "../config/index";
import { checkProtection } from "./grpc-network";
import { grpcPortOf } from "../cluster/index";

type StartAlone = (config: ServerConfig) => Promise<{ stop(): Promise<void> }>;

/** Rejects with the BasaltError that the start would end with. */
export async function checkBeforeJoining(config: ServerConfig, startAlone: StartAlone): Promise<void> {
  checkProtection(config);
  const { redisPort, redisTlsPort, routerMetricsPort, kvPort = "off", dynamodbPort = "off" } = config;
  const { routerPort = "off", managerPort = "off", managerMetricsPort = "off" } = config;
  const ports = {
    redisPort,
    redisTlsPort,
    routerMetricsPort,
    kvPort,
    dynamodbPort,
    routerPort,
    managerPort,
    managerMetricsPort,
    grpcPort: grpcPortOf(config, false),
  };
  // The supervisor of several cores has opened these already.
  const isShared = (key: string): boolean =>
    config.core !== undefined && /^(?:redis|kv|dynamodb|routerPort)/.test(key);
  for (const [key, port] of Object.entries(ports)) {
    if (port !== "off" && !isShared(key)) await checkPort(config.host, port, `--${optionName(key)}`);
  }
  const tables = (config.redisParameters?.size ?? 0) + (config.redisUsers?.size ?? 0);
  if (tables > 0 || config.aclfile !== undefined) await checkRedisSettings(config, startAlone);
}

function checkPort(host: string, port: number, flag: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.once("error", (error: NodeJS.ErrnoException) => {
      const why = error.code === "EADDRINUSE" ? "another process listens there" : errorText(error);
      const sentence = `Cannot listen on ${host}:${port} (${flag}): ${why}. This node has not joined the cluster.`;
      reject(new BasaltError("LISTEN_FAILED", sentence, { cause: error }));
    });
    server.listen(port, host, () => server.close(() => resolve()));
  });
}

/** Only a Redis server can judge users and parameters. So one starts for a moment, without ports and in a directory of its own. */
async function checkRedisSettings(config: ServerConfig, startAlone: StartAlone): Promise<void> {
  const dataDir = join(config.dataDir, "join-check");
  const closed = {
    redisPort: "off",
    redisTlsPort: "off",
    routerMetricsPort: "off",
    grpcPort: "off",
    catalogMirror: "",
    kvPort: "off",
    dynamodbPort: "off",
    routerPort: "off",
    managerPort: "off",
    managerMetricsPort: "off",
  } as const;
  await rm(dataDir, { recursive: true, force: true });
  try {
    const server = await startAlone({ ...config, ...closed, dataDir, join: undefined, core: undefined });
    await server.stop();
  } finally {
    await rm(dataDir, { recursive: true, force: true });
  }
}
