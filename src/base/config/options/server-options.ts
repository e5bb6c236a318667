// The table of all options of `serve`. Flags, environment, file, help and the type ServerConfig are derived from it.
//
// To add an option, add an entry.
import { EVICTION_POLICIES, MAX_CORES } from "../../primitives/index";
import { mirrorKind } from "../parsing/mirror-url";
import {
  addressKind,
  bytesKind,
  fileKind,
  fileModeKind,
  hostKind,
  httpUrlKind,
  integerKind,
  membersKind,
  namesKind,
  orAuto,
  originsKind,
  passwordKind,
  portKind,
  secondsKind,
  secretKind,
  socketPathKind,
  textKind,
  wordKind,
  yesNoKind,
  zoneKind,
} from "../parsing/option-kinds";
import { option, optional, optionalPort, secretFileOption } from "../parsing/option-table";
import type { OptionTable } from "../parsing/option-table";
import { redisTlsOptions, tlsOptions } from "./tls-options";

const KiB = 2 ** 10;
const MiB = 2 ** 20;
const GiB = 2 ** 30;
const TiB = 2 ** 40;
const PART_OF_MEMORY = "a part of --memory";

/** The ports of the APIs other than Redis. Each stays closed if the user has not chosen it, and its default is taken. */
export const DEFAULT_API_PORTS = {
  kvPort: 50051,
  dynamodbPort: 8000,
  routerPort: 8080,
  managerPort: 8081,
  managerMetricsPort: 9091,
} as const;

export const DEFAULT_GRPC_PORT = 7379;
/** It differs from the gRPC port, so that a node alone never keeps the member of a cluster on its machine from starting. */
export const DEFAULT_ADMIN_PORT = 7378;

export const serverOptions = {
  dataDir: option(textKind("DIR"), "./data", "directory for all data; only one process can use it at a time"),
  nodeId: option(
    integerKind(1, Number.MAX_SAFE_INTEGER),
    1,
    "number of this node; must match the data directory",
  ),
  cores: option(
    orAuto(integerKind(1, MAX_CORES)),
    1,
    "processes that run commands, each with shards of its own",
  ),
  corePorts: option(
    integerKind(0, 65_535, "PORT"),
    0,
    "first of three ports for each core; 0: any free ones",
  ),
  host: option(hostKind, "127.0.0.1", "address on which all ports listen"),
  advertiseHost: {
    ...option(
      hostKind,
      "",
      "address that clients and other nodes are given; for 0.0.0.0, one of this machine's",
    ),
    default: { sameAs: "host" },
  },
  redisPort: option(portKind, 6379, "port for Redis clients (RESP2 and RESP3)"),
  ...redisTlsOptions,
  unixSocket: optional(socketPathKind, "Unix socket for Redis clients"),
  unixSocketMode: option(fileModeKind, "700", "who may connect to that socket; 770 lets its group in"),
  grpcPort: optional(portKind, "port for other nodes and administration", "7379 in a cluster, else off"),
  adminPort: optional(
    portKind,
    "port for administration by users with roles",
    `${DEFAULT_ADMIN_PORT} if it is free, on a node alone without --grpc-port`,
  ),
  kvPort: optionalPort(DEFAULT_API_PORTS.kvPort, "port for gRPC clients of ordered keys"),
  dynamodbPort: optionalPort(DEFAULT_API_PORTS.dynamodbPort, "port for DynamoDB clients"),
  dynamodbOrigins: option(originsKind, [], "web pages that may call the DynamoDB port (CORS)", "none"),
  apiTls: optional(
    yesNoKind,
    "TLS on the ports of all APIs, with Redis's files",
    "yes if Redis has only its TLS port",
  ),
  tokenLifetime: option(secondsKind(1, 30 * 86_400), 3600, "how long a token of the HTTP APIs is valid"),
  auditRetention: option(secondsKind(1, 3650 * 86_400), 90 * 86_400, "how long the audit log keeps an entry"),
  versionRetention: option(
    secondsKind(1, 365 * 86_400),
    30 * 60,
    "how long the replaced values of ordered keys stay readable",
  ),
  cluster: optional(membersKind, "first members of a new cluster, this node included"),
  shards: optional(
    integerKind(1, 1024),
    "shards over which a new cluster spreads its keys; all first members need the same number",
    "1",
  ),
  hashFunction: optional(
    wordKind("murmur3", "xxhash"),
    "hash of the ring that gives slots to the shards of a new cluster",
    "murmur3",
  ),
  virtualNodes: optional(
    integerKind(1, 4096),
    "points of each shard on that ring; more make the shares more even",
    "256",
  ),
  replicas: optional(
    integerKind(1, 1000),
    "copies of each shard in a new cluster",
    "first members, at least 3",
  ),
  zone: option(
    zoneKind,
    "",
    "nodes that may fail together, such as a machine or a rack; copies of a shard go to different zones",
  ),
  catalogMirror: option(mirrorKind, "", "publish the catalog to this etcd or PostgreSQL"),
  catalogMirrorFile: secretFileOption("catalogMirror"),
  maxReplicaLag: option(
    secondsKind(2, 86_400),
    5,
    "a replica that lags this much answers no eventual reads of the router",
  ),
  replaceAfter: option(
    secondsKind(5, 365 * 86_400),
    5 * 60,
    "rebuild the copies of a node elsewhere when it has been silent for this long",
  ),
  splitSize: option(bytesKind(1 * MiB, 1024 * TiB), 16 * GiB, "the balancer splits larger shards"),
  clusterSecret: option(
    secretKind,
    "",
    "secret that all members share; required if they listen beyond this machine",
  ),
  clusterSecretFile: secretFileOption("clusterSecret"),
  previousClusterSecret: optional(
    secretKind,
    "while the secret changes: the one that other nodes may still have",
  ),
  previousClusterSecretFile: {
    ...secretFileOption("previousClusterSecret"),
    meaning: "file that has the value of --previous-cluster-secret; it may be missing",
    mayBeMissing: true,
  },
  ...tlsOptions,
  certificateWarning: option(
    secondsKind(0, 365 * 86_400),
    14 * 86_400,
    "warn this long before a certificate expires",
  ),
  clusterMode: option(
    yesNoKind,
    "no",
    "yes: send clients to the leader, as Redis Cluster does; no: forward their commands",
  ),
  alwaysMaster: option(
    yesNoKind,
    "no",
    "yes: call this node a master even if it does not lead, for clients that refuse replicas",
  ),
  standaloneClients: optional(
    namesKind,
    "outside cluster mode, client libraries that are told that there is no cluster, or none",
    "rueidis,valkey,SE.Redis*,NRedisStack",
  ),
  crossSlot: option(
    yesNoKind,
    "no",
    "in cluster mode, allow commands and transactions whose keys have several slots",
  ),
  orderedPipelines: option(
    yesNoKind,
    "yes",
    "no: pipelined writes keep their order only within a shard, which can be faster",
  ),
  join: optional(addressKind, "ask the cluster of this node to add the one that starts"),
  rejoin: option(
    yesNoKind,
    "no",
    "yes: with an empty directory, join the cluster of --cluster or --join if it exists, and replace an earlier node with this id",
  ),
  routerPort: optionalPort(DEFAULT_API_PORTS.routerPort, "port for the router's HTTP API"),
  managerPort: optionalPort(DEFAULT_API_PORTS.managerPort, "port for the manager's HTTP API and the console"),
  routerMetricsPort: option(portKind, 9090, "port for Prometheus metrics, /health and /ready"),
  metricsTls: option(
    wordKind("optional", "required"),
    "optional",
    "TLS on that port; if required, plain HTTP gets only /health and /ready",
  ),
  managerMetricsPort: optionalPort(
    DEFAULT_API_PORTS.managerMetricsPort,
    "port for the manager's Prometheus metrics",
  ),
  fsync: {
    ...option(
      wordKind("always", "never"),
      "always",
      "sync each write to disk before its reply; never is for benchmarks only",
    ),
    warning: {
      value: "never" as const,
      sentence:
        "--fsync never is for benchmarks only: acknowledged writes can be lost if this machine crashes",
    },
  },
  memory: optional(
    bytesKind(64 * MiB, 16 * TiB),
    "memory for caches, buffers and heaps; Node.js needs about 150 MiB more",
    "half of the machine's or container's",
  ),
  cacheBytes: optional(bytesKind(1 * MiB, 16 * TiB), "memory for RocksDB's block cache", PART_OF_MEMORY),
  writeBufferBytes: optional(
    bytesKind(1 * MiB, 64 * GiB),
    "memory per buffer for new data; up to three buffers exist at a time",
    PART_OF_MEMORY,
  ),
  hotRowsBytes: optional(
    bytesKind(0, 16 * GiB),
    "memory for the cache of frequently used rows; 0 turns it off",
    PART_OF_MEMORY,
  ),
  maxInFlightBytes: optional(
    bytesKind(1 * MiB, 16 * GiB),
    "limit for accepted writes that are not applied yet; at the limit, clients have to wait",
    "32MiB, at most 1/16 of --memory",
  ),
  minFreeDisk: optional(
    bytesKind(0, 1024 * TiB),
    "refuse commands that add data while less disk space is free; 0: never",
    "1GiB, at most 10% of the disk",
  ),
  maxData: option(
    bytesKind(0, 1024 * TiB),
    0,
    "limit for all Redis keys and values of the cluster, counted once; 0: none",
  ),
  maxmemoryPolicy: option(
    { ...wordKind(...EVICTION_POLICIES), placeholder: "POLICY" },
    "noeviction",
    "which keys to evict at --max-data, such as allkeys-lru or volatile-ttl",
  ),
  scrubRate: option(
    bytesKind(0, TiB),
    4 * MiB,
    "bytes per second that the background check for damaged files reads; 0: no check",
  ),
  sweepRate: option(
    integerKind(1, 1e9, "ROWS"),
    20_000,
    "rows per second that the sweeper may examine to reclaim space; a hundredth while it finds nothing",
  ),
  maxClients: option(
    integerKind(1, 1e6),
    10_000,
    "limit for open Redis connections, and again for those of --kv-port",
  ),
  outputLimitBytes: option(
    bytesKind(64 * KiB, 16 * GiB),
    16 * MiB,
    "limit for replies that a client has not read; at the limit, its commands wait",
  ),
  checkpointsKept: option(
    integerKind(1, 1000),
    2,
    "number of checkpoints (SAVE, BGSAVE) to keep in the data directory",
  ),
  socketLayer: option(
    wordKind("native", "epoll", "net"),
    "native",
    "native: io_uring if possible, else epoll; epoll: never io_uring; net: Node's own sockets",
  ),
  ioThreads: optional(
    integerKind(0, 16),
    "threads that receive and send for Redis clients",
    "1 from four cores, 3 from eight",
  ),
  rehearse: option(
    yesNoKind,
    "yes",
    "in a cluster, use spare time after the start to compile the code of a leader",
  ),
  requirepass: option(passwordKind, "", "password of Redis's default user"),
  requirepassFile: secretFileOption("requirepass"),
  aclfile: optional(
    fileKind,
    "users of Redis clients, in Redis's format; read at start until ACL SETUSER stores users",
  ),
  protectedMode: option(yesNoKind, "yes", "if no password is set, refuse Redis clients from other machines"),
  otlpEndpoint: optional(httpUrlKind, "send traces to this receiver of OTLP over HTTP", "no traces"),
  traceOneIn: option(
    integerKind(0, 1e9),
    1000,
    "trace one request in this many; 0: only those with a traceparent",
  ),
  logLevel: option(
    wordKind("trace", "debug", "info", "warn", "error", "fatal", "silent"),
    "info",
    "write log lines of this level and above",
  ),
} satisfies OptionTable;
