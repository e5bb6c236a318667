// The table of all options of `serve`. Flags, environment, file, help and the type ServerConfig are derived from it.
//
// To add an option, add an entry.
import { EVICTION_POLICIES, MAX_CORES } from "../base/index";
import type { EvictionPolicy } from "../base/index";
import {
  addressKind,
  bytesKind,
  hostKind,
  httpUrlKind,
  integerKind,
  membersKind,
  orAuto,
  originsKind,
  passwordKind,
  portKind,
  secondsKind,
  secretKind,
  textKind,
  wordKind,
  zoneKind,
} from "./option-kinds";
import { mirrorKind } from "./mirror-url";
import type { PortSetting } from "./option-kinds";
import { option, secretFileOption } from "./option-table";
import type { Option, OptionOwner, OptionTable } from "./option-table";
import { redisTlsOptions, tlsOptions } from "./tls-options";

const KiB = 2 ** 10;
const MiB = 2 ** 20;
const GiB = 2 ** 30;
const TiB = 2 ** 40;
const PART_OF_MEMORY = "a part of --memory";

export const DEFAULT_KV_PORT = 50051;
export const DEFAULT_DYNAMODB_PORT = 8000;
export const DEFAULT_ROUTER_PORT = 8080;
export const DEFAULT_MANAGER_PORT = 8081;
export const DEFAULT_MANAGER_METRICS_PORT = 9091;

function servedPort(owner: OptionOwner, defaultPort: number, meaning: string): Option<PortSetting> {
  return { kind: portKind, default: { value: defaultPort }, meaning, owner };
}

/** A port that stays closed if its default is taken. */
function optionalPort(
  owner: OptionOwner,
  defaultPort: number,
  meaning: string,
): Option<PortSetting | undefined> {
  const shownDefault = `${defaultPort}, if it is free`;
  return { kind: portKind, default: { value: undefined }, shownDefault, meaning, owner };
}

export const serverOptions = {
  dataDir: option<string>({
    kind: textKind("DIR"),
    default: { value: "./data" },
    meaning: "directory for all data; only one process can use it at a time",
    owner: "storage",
  }),
  nodeId: option<number>({
    kind: integerKind(1, Number.MAX_SAFE_INTEGER),
    default: { value: 1 },
    meaning: "number of this node; must match the data directory",
    owner: "server",
  }),
  cores: option<number | "auto">({
    kind: orAuto(integerKind(1, MAX_CORES)),
    default: { value: 1 },
    meaning: "processes that run commands, each with shards of its own",
    owner: "server",
  }),
  corePorts: option<number>({
    kind: integerKind(0, 65_535, "PORT"),
    default: { value: 0 },
    meaning: "first of three ports for each core; 0: any free ones",
    owner: "server",
  }),
  host: option<string>({
    kind: hostKind,
    default: { value: "127.0.0.1" },
    meaning: "address on which all ports listen",
    owner: "server",
  }),
  advertiseHost: option<string>({
    kind: hostKind,
    default: { sameAs: "host" },
    meaning: "address that clients and other nodes are given; for 0.0.0.0, one of this machine's",
    owner: "server",
  }),
  redisPort: servedPort("redis", 6379, "port for Redis clients (RESP2 and RESP3)"),
  ...redisTlsOptions,
  grpcPort: option<PortSetting | undefined>({
    kind: portKind,
    default: { value: undefined },
    shownDefault: "7379 in a cluster, else off",
    meaning: "port for other nodes and administration",
    owner: "grpc",
  }),
  kvPort: optionalPort("grpc", DEFAULT_KV_PORT, "port for gRPC clients of ordered keys"),
  dynamodbPort: optionalPort("dynamodb", DEFAULT_DYNAMODB_PORT, "port for DynamoDB clients"),
  dynamodbOrigins: option<readonly string[]>({
    kind: originsKind,
    default: { value: [] },
    shownDefault: "none",
    meaning: "web pages that may call the DynamoDB port (CORS)",
    owner: "dynamodb",
  }),
  apiTls: option<"yes" | "no" | undefined>({
    kind: wordKind("yes", "no"),
    default: { value: undefined },
    shownDefault: "yes if Redis has only its TLS port",
    meaning: "TLS on the ports of all APIs, with Redis's files",
    owner: "server",
  }),
  tokenLifetime: option<number>({
    kind: secondsKind(1, 30 * 86_400),
    default: { value: 3600 },
    meaning: "how long a token of the HTTP APIs is valid",
    owner: "http",
  }),
  auditRetention: option<number>({
    kind: secondsKind(1, 3650 * 86_400),
    default: { value: 90 * 86_400 },
    meaning: "how long the audit log keeps an entry",
    owner: "http",
  }),
  versionRetention: option<number>({
    kind: secondsKind(1, 365 * 86_400),
    default: { value: 30 * 60 },
    meaning: "how long the replaced values of ordered keys stay readable",
    owner: "grpc",
  }),
  cluster: option<ReadonlyMap<number, string> | undefined>({
    kind: membersKind,
    default: { value: undefined },
    meaning: "first members of a new cluster, this node included",
    owner: "raft",
  }),
  shards: option<number | undefined>({
    kind: integerKind(1, 1024),
    default: { value: undefined },
    shownDefault: "1",
    meaning: "shards over which a new cluster spreads its keys; all first members need the same number",
    owner: "raft",
  }),
  hashFunction: option<"murmur3" | "xxhash" | undefined>({
    kind: wordKind("murmur3", "xxhash"),
    default: { value: undefined },
    shownDefault: "murmur3",
    meaning: "hash of the ring that gives slots to the shards of a new cluster",
    owner: "raft",
  }),
  virtualNodes: option<number | undefined>({
    kind: integerKind(1, 4096),
    default: { value: undefined },
    shownDefault: "256",
    meaning: "points of each shard on that ring; more make the shares more even",
    owner: "raft",
  }),
  replicas: option<number | undefined>({
    kind: integerKind(1, 1000),
    default: { value: undefined },
    shownDefault: "first members, at least 3",
    meaning: "copies of each shard in a new cluster",
    owner: "raft",
  }),
  zone: option<string>({
    kind: zoneKind,
    default: { value: "" },
    meaning:
      "nodes that may fail together, such as a machine or a rack; copies of a shard go to different zones",
    owner: "raft",
  }),
  catalogMirror: option<string>({
    kind: mirrorKind,
    default: { value: "" },
    meaning: "publish the catalog to this etcd or PostgreSQL",
    owner: "server",
  }),
  catalogMirrorFile: secretFileOption("catalogMirror", "server"),
  maxReplicaLag: option<number>({
    kind: secondsKind(2, 86_400),
    default: { value: 5 },
    meaning: "a replica that lags this much answers no eventual reads of the router",
    owner: "http",
  }),
  replaceAfter: option<number>({
    kind: secondsKind(5, 365 * 86_400),
    default: { value: 5 * 60 },
    meaning: "rebuild the copies of a node elsewhere when it has been silent for this long",
    owner: "raft",
  }),
  splitSize: option<number>({
    kind: bytesKind(1 * MiB, 1024 * TiB),
    default: { value: 16 * GiB },
    meaning: "the balancer splits larger shards",
    owner: "raft",
  }),
  clusterSecret: option<string>({
    kind: secretKind,
    default: { value: "" },
    meaning: "secret that all members share; required if they listen beyond this machine",
    owner: "grpc",
  }),
  clusterSecretFile: secretFileOption("clusterSecret", "grpc"),
  ...tlsOptions,
  clusterMode: option<"yes" | "no">({
    kind: wordKind("yes", "no"),
    default: { value: "no" },
    meaning: "yes: send clients to the leader, as Redis Cluster does; no: forward their commands",
    owner: "redis",
  }),
  alwaysMaster: option<"yes" | "no">({
    kind: wordKind("yes", "no"),
    default: { value: "no" },
    meaning: "yes: call this node a master even if it does not lead, for clients that refuse replicas",
    owner: "redis",
  }),
  crossSlot: option<"yes" | "no">({
    kind: wordKind("yes", "no"),
    default: { value: "no" },
    meaning: "in cluster mode, allow commands and transactions whose keys have several slots",
    owner: "redis",
  }),
  join: option<string | undefined>({
    kind: addressKind,
    default: { value: undefined },
    meaning: "ask the cluster of this node to add the one that starts",
    owner: "raft",
  }),
  routerPort: optionalPort("http", DEFAULT_ROUTER_PORT, "port for the router's HTTP API"),
  managerPort: optionalPort("http", DEFAULT_MANAGER_PORT, "port for the manager's HTTP API and the console"),
  routerMetricsPort: servedPort("observability", 9090, "port for Prometheus metrics, /health and /ready"),
  metricsTls: option<"optional" | "required">({
    kind: wordKind("optional", "required"),
    default: { value: "optional" },
    meaning: "TLS on that port; if required, plain HTTP gets only /health and /ready",
    owner: "observability",
  }),
  managerMetricsPort: optionalPort(
    "http",
    DEFAULT_MANAGER_METRICS_PORT,
    "port for the manager's Prometheus metrics",
  ),
  fsync: option<"always" | "never">({
    kind: wordKind("always", "never"),
    default: { value: "always" },
    meaning: "sync each write to disk before its reply; never is for benchmarks only",
    owner: "storage",
    warning: {
      value: "never",
      sentence:
        "--fsync never is for benchmarks only: acknowledged writes can be lost if this machine crashes",
    },
  }),
  memory: option<number | undefined>({
    kind: bytesKind(64 * MiB, 16 * TiB),
    default: { value: undefined },
    shownDefault: "half of the machine's or container's",
    meaning: "memory for all caches and write buffers",
    owner: "server",
  }),
  cacheBytes: option<number | undefined>({
    kind: bytesKind(1 * MiB, 16 * TiB),
    default: { value: undefined },
    shownDefault: PART_OF_MEMORY,
    meaning: "memory for RocksDB's block cache",
    owner: "storage",
  }),
  writeBufferBytes: option<number | undefined>({
    kind: bytesKind(1 * MiB, 64 * GiB),
    default: { value: undefined },
    shownDefault: PART_OF_MEMORY,
    meaning: "memory per buffer for new data; up to three buffers exist at a time",
    owner: "storage",
  }),
  hotRowsBytes: option<number | undefined>({
    kind: bytesKind(0, 16 * GiB),
    default: { value: undefined },
    shownDefault: PART_OF_MEMORY,
    meaning: "memory for the cache of frequently used rows; 0 turns it off",
    owner: "kv",
  }),
  maxInFlightBytes: option<number>({
    kind: bytesKind(1 * MiB, 16 * GiB),
    default: { value: 32 * MiB },
    meaning: "limit for accepted writes that are not applied yet; at the limit, clients have to wait",
    owner: "kv",
  }),
  minFreeDisk: option<number | undefined>({
    kind: bytesKind(0, 1024 * TiB),
    default: { value: undefined },
    shownDefault: "1GiB, at most 10% of the disk",
    meaning: "refuse commands that add data while less disk space is free; 0: never",
    owner: "server",
  }),
  maxData: option<number>({
    kind: bytesKind(0, 1024 * TiB),
    default: { value: 0 },
    meaning: "limit for all Redis keys and values of the cluster, counted once; 0: none",
    owner: "redis",
  }),
  maxmemoryPolicy: option<EvictionPolicy>({
    kind: { ...wordKind(...EVICTION_POLICIES), placeholder: "POLICY" },
    default: { value: "noeviction" },
    meaning: "which keys to evict at --max-data, such as allkeys-lru or volatile-ttl",
    owner: "redis",
  }),
  scrubRate: option<number>({
    kind: bytesKind(0, TiB),
    default: { value: 4 * MiB },
    meaning: "bytes per second that the background check for damaged files reads; 0: no check",
    owner: "server",
  }),
  sweepRate: option<number>({
    kind: integerKind(1, 1e9, "ROWS"),
    default: { value: 20_000 },
    meaning: "rows per second that the sweeper may examine to reclaim space",
    owner: "kv",
  }),
  maxClients: option<number>({
    kind: integerKind(1, 1e6),
    default: { value: 10_000 },
    meaning: "limit for open Redis connections, and again for those of --kv-port",
    owner: "redis",
  }),
  outputLimitBytes: option<number>({
    kind: bytesKind(64 * KiB, 16 * GiB),
    default: { value: 16 * MiB },
    meaning: "limit for replies that a client has not read; at the limit, its commands wait",
    owner: "redis",
  }),
  checkpointsKept: option<number>({
    kind: integerKind(1, 1000),
    default: { value: 2 },
    meaning: "number of checkpoints (SAVE, BGSAVE) to keep in the data directory",
    owner: "storage",
  }),
  socketLayer: option<"native" | "epoll" | "net">({
    kind: wordKind("native", "epoll", "net"),
    default: { value: "native" },
    meaning: "native: io_uring if possible, else epoll; epoll: never io_uring; net: Node's own sockets",
    owner: "redis",
  }),
  ioThreads: option<number | undefined>({
    kind: integerKind(0, 16),
    default: { value: undefined },
    shownDefault: "1 from four cores, 3 from eight",
    meaning: "threads that receive and send for Redis clients",
    owner: "redis",
  }),
  requirepass: option<string>({
    kind: passwordKind,
    default: { value: "" },
    meaning: "password of Redis's default user",
    owner: "redis",
  }),
  requirepassFile: secretFileOption("requirepass", "redis"),
  aclfile: option<string | undefined>({
    kind: textKind("FILE"),
    default: { value: undefined },
    meaning: "users of Redis clients, in Redis's format; read at start until ACL SETUSER stores users",
    owner: "redis",
  }),
  protectedMode: option<"yes" | "no">({
    kind: wordKind("yes", "no"),
    default: { value: "yes" },
    meaning: "if no password is set, refuse Redis clients from other machines",
    owner: "redis",
  }),
  otlpEndpoint: option<string | undefined>({
    kind: httpUrlKind,
    default: { value: undefined },
    shownDefault: "no traces",
    meaning: "send traces to this receiver of OTLP over HTTP",
    owner: "observability",
  }),
  traceOneIn: option<number>({
    kind: integerKind(0, 1e9),
    default: { value: 1000 },
    meaning: "trace one request in this many; 0: only those with a traceparent",
    owner: "observability",
  }),
  logLevel: option<LogLevel>({
    kind: wordKind("trace", "debug", "info", "warn", "error", "fatal", "silent"),
    default: { value: "info" },
    meaning: "write log lines of this level and above",
    owner: "observability",
  }),
} satisfies OptionTable;

export type LogLevel = "trace" | "debug" | "info" | "warn" | "error" | "fatal" | "silent";
