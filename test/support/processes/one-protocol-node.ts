// A program: runs a node with one protocol, and tells its parent the port. When the parent answers, it stops and names the adapters that it has loaded.
import { once } from "node:events";
import { SeededRandom } from "../../../src/base/primitives/random";
import { NodeLevel } from "../../../src/cluster/control/level/node-level";
import { clusterStart } from "../../../src/cluster/control/start/cluster-start";
import type { ProtocolMaker } from "../../../src/server/assembly/assemble-node";
import { assembleNode } from "../../../src/server/assembly/assemble-node";
import { createLogger } from "../../../src/base/observability/logger";
import type { FullNode } from "../../../src/server/protocol-wiring/index";
import { OutputBlockPool } from "../../../src/formats/resp/output-blocks";
import { ApiPorts } from "../../../src/server/process/api-ports/api-ports";
import { EventLoopScheduler, SystemClock } from "../../../src/server/process/event-loop";
import { memoryShares } from "../../../src/server/process/memory/memory-budget";
import type { NodeRouter } from "../../../src/server/process/router/node-router";
import { openNativeStorage } from "../../../src/storage/engine/native/native-storage";
import { serverConfigWith } from "../../support/server-config";

const SILENT = createLogger("silent");

async function main(name: string, dataDir: string): Promise<void> {
  const config = serverConfigWith({
    dataDir,
    host: "127.0.0.1",
    kvPort: "off",
    dynamodbPort: "off",
    routerPort: "off",
    managerPort: "off",
    managerMetricsPort: "off",
    [`${name}Port`]: 0,
  });
  const surroundings = {
    config,
    logger: SILENT,
    clock: new SystemClock(),
    scheduler: new EventLoopScheduler(),
  };
  const storage = openNativeStorage({
    directory: dataDir,
    nodeId: 1,
    fsync: "always",
    ...memoryShares(config),
  });
  const level = new NodeLevel(storage, SILENT);
  const start = await clusterStart(config, {
    ...surroundings,
    storage,
    level,
    loadIntroduce: () => Promise.reject(new Error("alone")),
  });
  const machine = {
    ...surroundings,
    random: new SeededRandom(1),
    processNumber: 1,
    hotRowsBytes: 1 << 20,
    maxInFlightBytes: 32 << 20,
  };
  const node = assembleNode(
    { ...machine, disk: { storage, level, start }, network: undefined },
    await protocolOf(name),
  ) as unknown as FullNode;
  await node.start();
  await node.listen({ plain: undefined, tls: undefined });
  // The router's routes run commands of Redis and DynamoDB.
  const router = { routes: async () => [] } as unknown as NodeRouter;
  const apis = new ApiPorts(node, { ...surroundings, router, certificates: undefined, maxConnections: 10 });
  process.send!(
    name === "redis" ? (await node.redis.ports.listen(config.host, 0)).port : (await apis.listen())[name],
  );
  await once(process, "message");
  await apis.close();
  await node.stop();
  const adapters = Object.keys(require.cache).flatMap(
    (path) => /src\/protocols\/(?!listeners)(\w+)/.exec(path)?.[1] ?? [],
  );
  process.send!([...new Set(adapters)]);
}

async function protocolOf(name: string): Promise<Record<string, ProtocolMaker>> {
  if (name === "kv")
    return { ordered: (await import("../../../src/server/protocol-wiring/ordered.js")).orderedProtocol };
  if (name === "dynamodb")
    return { tables: (await import("../../../src/server/protocol-wiring/tables.js")).tablesProtocol() };
  if (name !== "redis") return {};
  const { redisProtocol } = await import("../../../src/server/protocol-wiring/redis.js");
  return {
    redis: redisProtocol({
      pool: new OutputBlockPool(),
      version: "0.0.0",
      dataDirectory: "/data",
      shutdown: () => undefined,
    }),
  };
}

void main(process.argv[2]!, process.argv[3]!);
