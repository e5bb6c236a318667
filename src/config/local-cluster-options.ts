// The options of `basalt cluster`. Node 1 gets the ports that are given here, and each further node ports 10 higher.
import { bytesKind, integerKind, portKind, textKind, wordKind } from "./option-kinds";
import type { PortSetting } from "./option-kinds";
import { option } from "./option-table";
import type { Option } from "./option-table";
import {
  DEFAULT_DYNAMODB_PORT,
  DEFAULT_KV_PORT,
  DEFAULT_MANAGER_METRICS_PORT,
  DEFAULT_MANAGER_PORT,
  DEFAULT_ROUTER_PORT,
  serverOptions,
} from "./server-options";

/** The ports of the last node must exist, too. */
const HIGHEST_FIRST_PORT = 65_400;
const firstPortKind = integerKind(1, HIGHEST_FIRST_PORT, "PORT");

function firstPort(port: number, meaning: string): Option<number> {
  return option<number>({
    kind: firstPortKind,
    default: { value: port },
    meaning,
    owner: "server",
  });
}

function firstApiPort(defaultPort: number, meaning: string) {
  return option<PortSetting | undefined>({
    kind: { ...portKind, parse: (text) => (text === "off" ? { value: text } : firstPortKind.parse(text)) },
    default: { value: undefined },
    shownDefault: `${defaultPort}, if it is free`,
    meaning,
    owner: "server",
  });
}

export const localClusterOptions = {
  nodes: option<number>({
    kind: integerKind(1, 9),
    default: { value: 3 },
    meaning: "number of nodes",
    owner: "server",
  }),
  shards: option<number | undefined>({
    kind: integerKind(1, 1024),
    default: { value: undefined },
    shownDefault: "one for each node",
    meaning: "shards over which a new cluster spreads its keys",
    owner: "raft",
  }),
  replicas: serverOptions.replicas,
  clusterMode: option<"yes" | "no">({
    kind: wordKind("yes", "no"),
    default: { value: "no" },
    meaning:
      "yes: nodes send clients to the leader of a key, as Redis Cluster does; no: they forward commands",
    owner: "redis",
  }),
  dataDir: option<string>({
    kind: textKind("DIR"),
    default: { value: "./data" },
    meaning: "directory for the data and the logs of all nodes",
    owner: "storage",
  }),
  memory: option<number | undefined>({
    kind: bytesKind(64 * 2 ** 20, 2 ** 44),
    default: { value: undefined },
    shownDefault: "half of the machine's, divided by the number of nodes",
    meaning: "memory for the caches and write buffers of each node",
    owner: "server",
  }),
  redisPort: firstPort(6379, "Redis port of node 1; each further node has a port 10 higher"),
  grpcPort: firstPort(7379, "gRPC port of node 1"),
  kvPort: firstApiPort(DEFAULT_KV_PORT, "port of node 1 for gRPC clients of ordered keys, or off"),
  dynamodbPort: firstApiPort(DEFAULT_DYNAMODB_PORT, "port of node 1 for DynamoDB clients, or off"),
  routerPort: firstApiPort(DEFAULT_ROUTER_PORT, "port of node 1 for the router's HTTP API, or off"),
  managerPort: firstApiPort(DEFAULT_MANAGER_PORT, "port of node 1 for the manager and the console, or off"),
  routerMetricsPort: firstPort(9090, "metrics port of node 1"),
  managerMetricsPort: firstApiPort(
    DEFAULT_MANAGER_METRICS_PORT,
    "port of node 1 for the manager's metrics, or off",
  ),
};
