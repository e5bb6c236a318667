// The servers that can be measured: how each is started for a benchmark, and how its version is found. redis-server
// runs without snapshots and without AOF rewrites. Its durable form syncs before every reply, as Basalt does. So does Kvrocks
// with `rocksdb.write_options.sync`, which is off by default. Its other settings are the defaults.
//
// The order of SERVER_NAMES matters: reports compare the first measured server with each of the others.
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { BasaltError } from "../../src/base/primitives/index";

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
    redis: redis(
      "redis",
      "redis-server, appendfsync always",
      "--appendonly yes --appendfsync always --auto-aof-rewrite-percentage 0",
    ),
    "redis-memory": redis("redis-memory", "redis-server in memory", "--appendonly no"),
    kvrocks: kvrocks("kvrocks", "Kvrocks, with syncs", "yes"),
    "kvrocks-no-sync": kvrocks("kvrocks-no-sync", "Kvrocks, without syncs", "no"),
  };
}

function redis(name: ServerName, title: string, settings: string): ServerKind {
  const flags = `--bind 127.0.0.1 --loglevel warning --daemonize no ${settings}`.split(" ");
  return {
    name,
    title,
    program: "redis-server",
    args: (port, dataDir) => ["--port", String(port), "--dir", dataDir, "--save", "", ...flags],
    version: () => versionOf("redis-server", /v=(\S+)/),
    remedy: "install redis-server",
  };
}

function kvrocks(name: ServerName, title: string, sync: "yes" | "no"): ServerKind {
  const flags = ["--bind", "127.0.0.1", "--rocksdb.write_options.sync", sync];
  return {
    name,
    title,
    program: "kvrocks",
    args: (port, dataDir) => ["--port", String(port), "--dir", dataDir, ...flags],
    version: () => versionOf("kvrocks", /version (\S+)/),
    remedy: "install kvrocks from conda-forge, and put it on the PATH",
  };
}

function basaltArgs(port: number, dataDir: string): string[] {
  const closed = ["grpc", "router", "manager", "router-metrics", "manager-metrics", "dynamodb"];
  return [
    "--data-dir",
    resolve(dataDir),
    "--redis-port",
    String(port),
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
  return `--cache-bytes ${bytes - rows} --hot-rows-bytes ${rows} --write-buffer-bytes ${writeBuffer}`.split(
    " ",
  );
}

/** The same server with small caches, or undefined if its caches cannot be limited. */
export function withSmallCaches(kind: ServerKind, bytes: number): ServerKind | undefined {
  const { args, cacheArgs } = kind;
  if (cacheArgs === undefined) return undefined;
  return { ...kind, args: (port, dataDir) => [...args(port, dataDir), ...cacheArgs(bytes)] };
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

export function versionOf(program: string, pattern: RegExp): string | undefined {
  const answer = spawnSync(program, ["--version"], { encoding: "utf8" });
  if (answer.status !== 0) return undefined;
  return pattern.exec(answer.stdout)?.[1] ?? "unknown";
}
