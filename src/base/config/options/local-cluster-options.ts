// The options of `basalt cluster`. Node 1 gets the ports that are given here, and each further node ports 10 higher.
import { bytesKind, integerKind, portKind, textKind, yesNoKind } from "../parsing/option-kinds";
import type { OptionKind, PortSetting } from "../parsing/option-kinds";
import { option, optional, optionalPort } from "../parsing/option-table";
import { DEFAULT_API_PORTS, serverOptions } from "./server-options";

/** The ports of the last node must exist, too. */
const HIGHEST_FIRST_PORT = 65_400;
const firstPortKind = integerKind(1, HIGHEST_FIRST_PORT, "PORT");

const firstApiPortKind: OptionKind<PortSetting> = {
  ...portKind,
  parse: (text) => (text === "off" ? { value: text } : firstPortKind.parse(text)),
};

export const localClusterOptions = {
  nodes: option(integerKind(1, 9), 3, "number of nodes"),
  shards: optional(
    integerKind(1, 1024),
    "shards over which a new cluster spreads its keys",
    "one for each node",
  ),
  replicas: serverOptions.replicas,
  clusterMode: option(
    yesNoKind,
    "no",
    "yes: nodes send clients to the leader of a key, as Redis Cluster does; no: they forward commands",
  ),
  dataDir: option(textKind("DIR"), "./data", "directory for the data and the logs of all nodes"),
  memory: optional(
    bytesKind(64 * 2 ** 20, 2 ** 44),
    "memory for the caches, buffers and heaps of each node",
    "half of the machine's, divided by the number of nodes",
  ),
  redisPort: option(firstPortKind, 6379, "Redis port of node 1; each further node has a port 10 higher"),
  grpcPort: option(firstPortKind, 7379, "gRPC port of node 1"),
  kvPort: optionalPort(
    DEFAULT_API_PORTS.kvPort,
    "port of node 1 for gRPC clients of ordered keys, or off",
    firstApiPortKind,
  ),
  dynamodbPort: optionalPort(
    DEFAULT_API_PORTS.dynamodbPort,
    "port of node 1 for DynamoDB clients, or off",
    firstApiPortKind,
  ),
  routerPort: optionalPort(
    DEFAULT_API_PORTS.routerPort,
    "port of node 1 for the router's HTTP API, or off",
    firstApiPortKind,
  ),
  managerPort: optionalPort(
    DEFAULT_API_PORTS.managerPort,
    "port of node 1 for the manager and the console, or off",
    firstApiPortKind,
  ),
  routerMetricsPort: option(firstPortKind, 9090, "metrics port of node 1"),
  managerMetricsPort: optionalPort(
    DEFAULT_API_PORTS.managerMetricsPort,
    "port of node 1 for the manager's metrics, or off",
    firstApiPortKind,
  ),
};
