// `npm run docs` writes this file from the options of `serve`.

/** The flag `--data-dir` is `dataDir`. Sizes and times are numbers of bytes and seconds, or texts such as "64MiB" and "30m". */
export interface ServeOptions {
  /** configuration file in TOML */
  readonly config?: string | undefined;
  /** directory for all data; only one process can use it at a time */
  readonly dataDir?: string | undefined;
  /** number of this node; must match the data directory */
  readonly nodeId?: number | undefined;
  /** processes that run commands, each with shards of its own */
  readonly cores?: number | string | undefined;
  /** first of three ports for each core; 0: any free ones */
  readonly corePorts?: number | "off" | undefined;
  /** address on which all ports listen */
  readonly host?: string | undefined;
  /** address that clients and other nodes are given; for 0.0.0.0, one of this machine's */
  readonly advertiseHost?: string | undefined;
  /** port for Redis clients (RESP2 and RESP3) */
  readonly redisPort?: number | "off" | undefined;
  /** port for Redis clients that use TLS */
  readonly redisTlsPort?: number | "off" | undefined;
  /** certificate that this port shows to clients */
  readonly redisTlsCert?: string | undefined;
  /** private key of that certificate */
  readonly redisTlsKey?: string | undefined;
  /** certificate of the authority that issues certificates for clients */
  readonly redisTlsCa?: string | undefined;
  /** with --redis-tls-ca: whether clients need a certificate */
  readonly redisTlsClients?: "required" | "optional" | undefined;
  /** log a Redis client in as the user that this field of its certificate names */
  readonly redisTlsClientsUser?: "off" | "CN" | "URI" | undefined;
  /** Unix socket for Redis clients */
  readonly unixSocket?: string | undefined;
  /** who may connect to that socket; 770 lets its group in */
  readonly unixSocketMode?: number | string | undefined;
  /** port for other nodes and administration */
  readonly grpcPort?: number | "off" | undefined;
  /** port for administration by users with roles */
  readonly adminPort?: number | "off" | undefined;
  /** port for gRPC clients of ordered keys */
  readonly kvPort?: number | "off" | undefined;
  /** port for DynamoDB clients */
  readonly dynamodbPort?: number | "off" | undefined;
  /** web pages that may call the DynamoDB port (CORS) */
  readonly dynamodbOrigins?: string | undefined;
  /** TLS on the ports of all APIs, with Redis's files */
  readonly apiTls?: boolean | "yes" | "no" | undefined;
  /** how long a token of the HTTP APIs is valid */
  readonly tokenLifetime?: number | string | undefined;
  /** how long the audit log keeps an entry */
  readonly auditRetention?: number | string | undefined;
  /** how long the replaced values of ordered keys stay readable */
  readonly versionRetention?: number | string | undefined;
  /** first members of a new cluster, this node included */
  readonly cluster?: string | undefined;
  /** shards over which a new cluster spreads its keys; all first members need the same number */
  readonly shards?: number | undefined;
  /** hash of the ring that gives slots to the shards of a new cluster */
  readonly hashFunction?: "murmur3" | "xxhash" | undefined;
  /** points of each shard on that ring; more make the shares more even */
  readonly virtualNodes?: number | undefined;
  /** copies of each shard in a new cluster */
  readonly replicas?: number | undefined;
  /** nodes that may fail together, such as a machine or a rack; copies of a shard go to different zones */
  readonly zone?: string | undefined;
  /** publish the catalog to this etcd or PostgreSQL */
  readonly catalogMirror?: string | undefined;
  /** file that has the value of --catalog-mirror, so that no process list shows it */
  readonly catalogMirrorFile?: string | undefined;
  /** a replica that lags this much answers no eventual reads of the router */
  readonly maxReplicaLag?: number | string | undefined;
  /** rebuild the copies of a node elsewhere when it has been silent for this long */
  readonly replaceAfter?: number | string | undefined;
  /** the balancer splits larger shards */
  readonly splitSize?: number | string | undefined;
  /** secret that all members share; required if they listen beyond this machine */
  readonly clusterSecret?: string | undefined;
  /** file that has the value of --cluster-secret, so that no process list shows it */
  readonly clusterSecretFile?: string | undefined;
  /** while the secret changes: the one that other nodes may still have */
  readonly previousClusterSecret?: string | undefined;
  /** file that has the value of --previous-cluster-secret; it may be missing */
  readonly previousClusterSecretFile?: string | undefined;
  /** certificate for the gRPC port, issued by the cluster's authority */
  readonly tlsCert?: string | undefined;
  /** private key of that certificate */
  readonly tlsKey?: string | undefined;
  /** certificate of the cluster's authority; connections need one that it has issued */
  readonly tlsCa?: string | undefined;
  /** warn this long before a certificate expires */
  readonly certificateWarning?: number | string | undefined;
  /** yes: send clients to the leader, as Redis Cluster does; no: forward their commands */
  readonly clusterMode?: boolean | "yes" | "no" | undefined;
  /** yes: call this node a master even if it does not lead, for clients that refuse replicas */
  readonly alwaysMaster?: boolean | "yes" | "no" | undefined;
  /** outside cluster mode, client libraries that are told that there is no cluster, or none */
  readonly standaloneClients?: string | undefined;
  /** in cluster mode, allow commands and transactions whose keys have several slots */
  readonly crossSlot?: boolean | "yes" | "no" | undefined;
  /** no: pipelined writes keep their order only within a shard, which can be faster */
  readonly orderedPipelines?: boolean | "yes" | "no" | undefined;
  /** ask the cluster of this node to add the one that starts */
  readonly join?: string | undefined;
  /** yes: with an empty directory, join the cluster of --cluster or --join if it exists, and replace an earlier node with this id */
  readonly rejoin?: boolean | "yes" | "no" | undefined;
  /** port for the router's HTTP API */
  readonly routerPort?: number | "off" | undefined;
  /** port for the manager's HTTP API and the console */
  readonly managerPort?: number | "off" | undefined;
  /** port for Prometheus metrics, /health and /ready */
  readonly routerMetricsPort?: number | "off" | undefined;
  /** TLS on that port; if required, plain HTTP gets only /health and /ready */
  readonly metricsTls?: "optional" | "required" | undefined;
  /** port for the manager's Prometheus metrics */
  readonly managerMetricsPort?: number | "off" | undefined;
  /** sync each write to disk before its reply; never is for benchmarks only */
  readonly fsync?: "always" | "never" | undefined;
  /** memory for caches, buffers and heaps; Node.js needs about 150 MiB more */
  readonly memory?: number | string | undefined;
  /** memory for RocksDB's block cache */
  readonly cacheBytes?: number | string | undefined;
  /** memory per buffer for new data; up to three buffers exist at a time */
  readonly writeBufferBytes?: number | string | undefined;
  /** memory for the cache of frequently used rows; 0 turns it off */
  readonly hotRowsBytes?: number | string | undefined;
  /** limit for accepted writes that are not applied yet; at the limit, clients have to wait */
  readonly maxInFlightBytes?: number | string | undefined;
  /** refuse commands that add data while less disk space is free; 0: never */
  readonly minFreeDisk?: number | string | undefined;
  /** limit for all Redis keys and values of the cluster, counted once; 0: none */
  readonly maxData?: number | string | undefined;
  /** which keys to evict at --max-data, such as allkeys-lru or volatile-ttl */
  readonly maxmemoryPolicy?:
    | "noeviction"
    | "allkeys-lru"
    | "allkeys-random"
    | "volatile-lru"
    | "volatile-random"
    | "volatile-ttl"
    | "allkeys-lfu"
    | "volatile-lfu"
    | undefined;
  /** bytes per second that the background check for damaged files reads; 0: no check */
  readonly scrubRate?: number | string | undefined;
  /** rows per second that the sweeper may examine to reclaim space; a hundredth while it finds nothing */
  readonly sweepRate?: number | string | undefined;
  /** limit for open Redis connections, and again for those of --kv-port */
  readonly maxClients?: number | undefined;
  /** limit for replies that a client has not read; at the limit, its commands wait */
  readonly outputLimitBytes?: number | string | undefined;
  /** number of checkpoints (SAVE, BGSAVE) to keep in the data directory */
  readonly checkpointsKept?: number | undefined;
  /** native: io_uring if possible, else epoll; epoll: never io_uring; net: Node's own sockets */
  readonly socketLayer?: "native" | "epoll" | "net" | undefined;
  /** threads that receive and send for Redis clients */
  readonly ioThreads?: number | undefined;
  /** in a cluster, use spare time after the start to compile the code of a leader */
  readonly rehearse?: boolean | "yes" | "no" | undefined;
  /** password of Redis's default user */
  readonly requirepass?: string | undefined;
  /** file that has the value of --requirepass, so that no process list shows it */
  readonly requirepassFile?: string | undefined;
  /** users of Redis clients, in Redis's format; read at start until ACL SETUSER stores users */
  readonly aclfile?: string | undefined;
  /** if no password is set, refuse Redis clients from other machines */
  readonly protectedMode?: boolean | "yes" | "no" | undefined;
  /** send traces to this receiver of OTLP over HTTP */
  readonly otlpEndpoint?: string | undefined;
  /** trace one request in this many; 0: only those with a traceparent */
  readonly traceOneIn?: number | undefined;
  /** write log lines of this level and above */
  readonly logLevel?: "trace" | "debug" | "info" | "warn" | "error" | "fatal" | "silent" | undefined;
}
