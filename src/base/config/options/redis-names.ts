// The settings of redis-server and valkey-server: which option of Basalt does the same, or why there is none.

export const OPTIONS_BY_REDIS_NAME: ReadonlyMap<string, string> = new Map([
  ["port", "redis-port"],
  ["bind", "host"],
  ["unixsocket", "unix-socket"],
  ["unixsocketperm", "unix-socket-mode"],
  ["dir", "data-dir"],
  ["appendfsync", "fsync"],
  ["loglevel", "log-level"],
  ["maxclients", "max-clients"],
  ["maxmemory", "memory"],
  ["maxmemory-policy", "maxmemory-policy"],
  ["requirepass", "requirepass"],
  ["aclfile", "aclfile"],
  ["protected-mode", "protected-mode"],
  ["cluster-enabled", "cluster-mode"],
  ["cluster-announce-ip", "advertise-host"],
  ["cluster-announce-hostname", "advertise-host"],
  ["replica-announce-ip", "advertise-host"],
  ["tls-port", "redis-tls-port"],
  ["tls-cert-file", "redis-tls-cert"],
  ["tls-key-file", "redis-tls-key"],
  ["tls-ca-cert-file", "redis-tls-ca"],
  ["tls-auth-clients", "redis-tls-clients"],
  ["tls-auth-clients-user", "redis-tls-clients-user"],
]);

/** The first match counts. */
const REASONS: readonly (readonly [RegExp, string])[] = [
  [
    /^(append|aof-|auto-aof-|no-appendfsync)/,
    "Basalt logs and syncs every write before it replies, and keeps its log short by itself.",
  ],
  [
    /^(save$|dbfilename|rdb|stop-writes|sanitize-dump|shutdown-)/,
    "Writes are durable without dump files. `basalt backup` and `basalt export` make copies.",
  ],
  [
    /^(replicaof|slaveof)$/,
    "Raft replicates the data. Add a node with --join, or copy a Redis with `basalt import --follow`.",
  ],
  [
    /^(master|primary|repl-|replica-|slave-|min-(replicas|slaves)|dual-channel|propagation-)/,
    "Raft replicates the data, and a write needs a majority of the copies.",
  ],
  [
    /^(cluster-|availability-zone)/,
    "A cluster is formed with --cluster or --join, and finds its leaders by itself. --zone spreads its copies.",
  ],
  [/^sentinel$/, "Every node answers Sentinel's commands. There is no Sentinel process."],
  [/^maxmemory/, "Only --max-data and --maxmemory-policy control eviction."],
  [
    /^(active-?defrag|jemalloc|lazyfree|activerehashing|disable-thp|active-expire|hz$|dynamic-hz)/,
    "Basalt manages its memory and its background work by itself.",
  ],
  [
    /^(daemonize|supervised|pidfile|set-proc-title|proc-title|oom-score|always-show-logo)|cpu-?list$/,
    "Basalt runs in the foreground. Leave the process to systemd or to a container.",
  ],
  [/^(logfile|syslog-|crash-|log-format|log-timestamp|hide-user-data)/, "The log goes to standard output."],
  [
    /^unixsocketgroup$/,
    "The Unix socket gets the group of the process, or that of a folder with the setgid bit.",
  ],
  [
    /^io-threads/,
    "Basalt chooses its I/O threads by the number of cores. Its own option io-threads does not count the main thread.",
  ],
  [/^(loadmodule|enable-module-command)$/, "Basalt cannot load modules."],
  [
    /^rename-command$/,
    "Commands keep their names, so this one stays available. Forbid it by a user's rule, such as -flushall.",
  ],
  [/^databases$/, "Basalt has 16 databases."],
  [/^tls-ca-cert-dir$/, "Clients' certificates are checked only with redis-tls-ca, which names one file."],
  [/^tls-(replication|cluster|client-)/, "Nodes use TLS among themselves with tls-cert, tls-key and tls-ca."],
  [/^tls-key-file-pass$/, "Basalt reads only keys without a passphrase."],
  [/^tls-/, "Basalt uses the protocols and ciphers of Node.js."],
  [/^(tcp-|socket-mark|bind-source)/, "Basalt chooses the options of its sockets by itself."],
  [/^locale-collate$/, "Basalt sorts by bytes."],
];

/** A sentence about a setting that no option and no parameter stands for. undefined if the name is not known. */
export function whyNoCounterpart(name: string): string | undefined {
  return REASONS.find(([names]) => names.test(name))?.[1];
}
