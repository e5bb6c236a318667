// The servers that can be measured: how each is started for a benchmark, and how its version is found. redis-server
// runs without snapshots and without AOF rewrites. Its durable form syncs before every reply, as Basalt does. So does Kvrocks
// with `rocksdb.write_options.sync`, which is off by default. Its other settings are the defaults.
//
// The order of SERVER_NAMES matters: reports compare the first measured server with each of the others.
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { BasaltError } from "../../src/base/index";

export const SERVER_NAMES = [
  "basalt",
  "basalt-epoll",
  "basalt-net",
  "redis",
  "redis-memory",
  "kvrocks",
  "kvrocks-no-sync",
] as const;
export type ServerName = (typeof SERVER_NAMES)[number];

/** How to start a server. */
export interface ServerProgram {
  /** Part of the name of its directory. */
  readonly name: string;
  readonly title: string;
  readonly program: string;
  /** Arguments that make it serve `port` on 127.0.0.1 with its data in `dataDir`. */
  readonly args: (port: number, dataDir: string) => string[];
  /** Whether it can take a load. Default: it answers PING. */
  readonly isReady?: (port: number) => Promise<boolean>;
}

export interface ServerKind extends ServerProgram {
  readonly name: ServerName;
  /** Arguments that limit all its caches together to some bytes. Absent if the server keeps all data in memory. */
  readonly cacheArgs?: (bytes: number) => string[];
  /** The installed version, or undefined if the server is not installed. */
  readonly version: () => string | undefined;
  /** What to do if it is not installed. */
  readonly remedy: string;
}

const REDIS_REMEDY = "install redis-server";
const redisShared = ["--bind", "127.0.0.1", "--save", "", "--loglevel", "warning", "--daemonize", "no"];

/** All servers, as built or installed on this machine. `root` is the project's directory. */
export function serverKinds(root: string): Record<ServerName, ServerKind> {
  const basaltEntry = join(root, "build/src/cli/main.js");
  const ownNode = join(root, "scripts/node");
  const basalt: ServerKind = {
    name: "basalt",
    title: "Basalt",
    // Commits before 2026-11-30 have no scripts/node.
    program: existsSync(ownNode) ? ownNode : process.execPath,
    args: (port, dataDir) => [basaltEntry, "serve", ...basaltArgs(port, dataDir)],
    cacheArgs: basaltCacheArgs,
    version: () => (existsSync(basaltEntry) ? packageVersion(root) : undefined),
    remedy: "run scripts/setup first",
  };
  return {
    basalt,
    "basalt-epoll": {
      ...basalt,
      name: "basalt-epoll",
      title: "Basalt, one system call per socket",
      args: (port, dataDir) => [...basalt.args(port, dataDir), "--socket-layer", "epoll"],
    },
    "basalt-net": {
      ...basalt,
      name: "basalt-net",
      title: "Basalt over Node's net",
      args: (port, dataDir) => [...basalt.args(port, dataDir), "--socket-layer", "net"],
    },
    redis: {
      name: "redis",
      title: "redis-server, appendfsync always",
      program: "redis-server",
      args: (port, dataDir) => [
        ...["--port", String(port), "--dir", dataDir, ...redisShared],
        ...["--appendonly", "yes", "--appendfsync", "always", "--auto-aof-rewrite-percentage", "0"],
      ],
      version: redisVersion,
      remedy: REDIS_REMEDY,
    },
    "redis-memory": {
      name: "redis-memory",
      title: "redis-server in memory",
      program: "redis-server",
      args: (port, dataDir) => [
        "--port",
        String(port),
        "--dir",
        dataDir,
        ...redisShared,
        "--appendonly",
        "no",
      ],
      version: redisVersion,
      remedy: REDIS_REMEDY,
    },
    kvrocks: kvrocks("kvrocks", "Kvrocks, with syncs", "yes"),
    "kvrocks-no-sync": kvrocks("kvrocks-no-sync", "Kvrocks, without syncs", "no"),
  };
}

function kvrocks(name: ServerName, title: string, sync: "yes" | "no"): ServerKind {
  return {
    ...{ name, title, program: "kvrocks" },
    args: (port, dataDir) => [
      ...["--bind", "127.0.0.1", "--port", String(port), "--dir", dataDir],
      ...["--rocksdb.write_options.sync", sync],
    ],
    version: () => versionOf("kvrocks", /version (\S+)/),
    remedy: "install kvrocks from conda-forge, and put it on the PATH",
  };
}

function basaltArgs(port: number, dataDir: string): string[] {
  const closed = ["grpc", "router", "manager", "router-metrics", "manager-metrics", "dynamodb"];
  return [
    ...["--data-dir", resolve(dataDir), "--redis-port", String(port)],
    ...closed.flatMap((name) => [`--${name}-port`, "off"]),
  ];
}

/**
 * Divides the bytes between block cache and hot rows in the default proportion. The write buffer is small, so that
 * recently written data does not serve as a cache.
 */
function basaltCacheArgs(bytes: number): string[] {
  const rows = Math.floor(bytes / 3);
  const writeBuffer = Math.max(2 ** 20, Math.floor(bytes / 6));
  return [
    ...["--cache-bytes", String(bytes - rows), "--hot-rows-bytes", String(rows)],
    ...["--write-buffer-bytes", String(writeBuffer)],
  ];
}

/** The same server with small caches, or undefined if its caches cannot be limited. */
export function withSmallCaches(kind: ServerKind, bytes: number): ServerKind | undefined {
  const { args, cacheArgs } = kind;
  if (cacheArgs === undefined) return undefined;
  return { ...kind, args: (port, dataDir) => [...args(port, dataDir), ...cacheArgs(bytes)] };
}

/** The same node of Basalt with its metrics on a port. */
export function withMetrics(node: ServerProgram, metricsPort: number): ServerProgram {
  const args = (port: number, dataDir: string): string[] => {
    const words = node.args(port, dataDir);
    words[words.indexOf("--router-metrics-port") + 1] = String(metricsPort);
    return words;
  };
  return { ...node, args };
}

/** In a long run, Redis has to rewrite its log, as the others have to compact. This is its default. */
export function withLogRewrites(kind: ServerKind): ServerKind {
  if (kind.name !== "redis") return kind;
  return {
    ...kind,
    args: (port, dataDir) => [...kind.args(port, dataDir), "--auto-aof-rewrite-percentage", "100"],
  };
}

function packageVersion(root: string): string {
  const description: unknown = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  if (typeof description === "object" && description !== null && "version" in description) {
    return String(description.version);
  }
  throw new BasaltError("BAD_PACKAGE", "package.json has no version.");
}

function redisVersion(): string | undefined {
  return versionOf("redis-server", /v=(\S+)/);
}

function versionOf(program: string, pattern: RegExp): string | undefined {
  const answer = spawnSync(program, ["--version"], { encoding: "utf8" });
  if (answer.status !== 0) return undefined;
  return pattern.exec(answer.stdout)?.[1] ?? "unknown";
}
