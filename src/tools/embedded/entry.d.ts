// The types of the package. docs/embedding.md is their manual.
/// <reference lib="esnext.disposable" />
import type { ServeOptions } from "./serve-options";

export type { ServeOptions };

/**
 * The options of `basalt serve`, with other defaults: the data are temporary, `memory` is 256MiB, and Redis has a free
 * port. If no option names a port, DynamoDB has a free one, too. All other ports are closed.
 */
export interface StartOptions extends ServeOptions {
  /** Receives each line of the log, as JSON. Without it, `logLevel` writes them to standard error. */
  readonly log?: ((line: string) => void) | undefined;
}

/** Each node gets a folder in `dataDir`. A given port is that of node 1, and each further node has a port 10 higher. */
export interface ClusterOptions extends Omit<StartOptions, "nodeId" | "cluster" | "join" | "unixSocket"> {
  /** From 1 to 9. Default: 3. */
  readonly nodes?: number | undefined;
}

export interface BasaltFailure extends Error {
  /** Such as `BAD_OPTION`, `DIR_IN_USE`, `CRASHED` or `STOPPED`. */
  readonly code: string;
}

/** The addresses of a server. Reading that of a closed port throws an error, and a copy lacks it. */
export interface Addresses {
  /** Such as `redis://127.0.0.1:40123`, with the password if there is one. */
  readonly url: string;
  /** The same, as options for ioredis and BullMQ. */
  readonly connection: { host: string; port: number; password?: string; tls?: object };
  /** The `endpoint` for AWS's SDK. */
  readonly dynamoDbEndpoint: string;
  /** The open ports by name, such as `redis` or `manager`. */
  readonly ports: Readonly<Record<string, number>>;
  readonly dataDir: string;
  readonly pid: number;
}

export interface Controls extends AsyncDisposable {
  /** Resolves only if a server crashes. It never rejects. */
  readonly crashed: Promise<BasaltFailure>;
  /** Deletes all keys, search indexes, functions and tables. Connections, users and settings stay. */
  readonly reset: () => Promise<void>;
  /** Also deletes temporary data. After that, the first call rejects if a server has crashed. */
  readonly stop: () => Promise<void>;
}

export interface Basalt extends Addresses, Controls {}

/** A node keeps its addresses when it restarts. */
export interface ClusterNode extends Addresses {
  readonly id: number;
  readonly state: "running" | "paused" | "down";
}

/** `url`, `dynamoDbEndpoint`, `ports` and `pid` are those of the first node that is running. `dataDir` holds the folders of all nodes. */
export interface Cluster extends Omit<Addresses, "connection">, Controls {
  readonly nodes: readonly ClusterNode[];
  /** Options for ioredis and BullMQ that name the nodes as Sentinels, so the client follows a failover. */
  readonly connection: {
    sentinels: { host: string; port: number }[];
    name: string;
    sentinelCommandTimeout: number;
    password?: string;
    sentinelPassword?: string;
  };
  /** The leader of shard 1, or of the key's shard. It waits for an election. */
  readonly leader: (key?: string) => Promise<ClusterNode>;
  /** Ends the node's process with SIGKILL. Here and below, a number is the id of a node. */
  readonly kill: (node: ClusterNode | number) => Promise<void>;
  /** Starts the node again with its data. If it is not down, it stops cleanly first. */
  readonly restart: (node: ClusterNode | number) => Promise<void>;
  /** Freezes the node. Its connections stay open, and get no answers. */
  readonly pause: (node: ClusterNode | number) => Promise<void>;
  readonly resume: (node: ClusterNode | number) => Promise<void>;
}

/** Starts a server in a process of its own, which ends with this program. Rejects with a `BasaltFailure`. */
export function start(options?: StartOptions): Promise<Basalt>;

/** The same for a cluster. Resolves when all nodes serve clients. */
export function startCluster(options?: ClusterOptions): Promise<Cluster>;
