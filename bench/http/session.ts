// The loads of the router's benchmark, and their servers: a bare one, a node with a password, and `basalt router` before that node.
import { randomBytes } from "node:crypto";
import { BasaltError } from "../../src/base/index";
import { CONNECTIONS, acceptsConnections, bareServer, runHttpLoad } from "../autocannon/index";
import type { LoadRun } from "../autocannon/index";
import type { Children } from "../children";
import type { Target } from "../report/index";
import { ServerProcess, freePort } from "../servers/index";
import type { ServerKind, ServerProgram } from "../servers/index";
import { WatchedNodes } from "./watched-nodes";

export const KEYS = 10_000;
export const VALUE_BYTES = 64;
const PASSWORD = "benchmark";

export const loads = {
  getBare: { title: "GET, bare server", system: "bare", command: "GET" },
  get: { title: "GET", system: "node", command: "GET" },
  getRouted: { title: "GET through `basalt router`", system: "router", command: "GET" },
  setBare: { title: "SET, bare server", system: "bare", command: "SET" },
  set: { title: "SET", system: "node", command: "SET" },
  setRouted: { title: "SET through `basalt router`", system: "router", command: "SET" },
  redis: { title: "Redis SET", watcher: "nobody" },
  redisTraced: { title: "Redis SET, one in a thousand traced", watcher: "traces" },
  redisConsole: { title: "Redis SET with the console open", watcher: "console" },
} as const;

export type LoadName = keyof typeof loads;
export const LOAD_NAMES = Object.keys(loads) as LoadName[];

export const targets: readonly Target<LoadName>[] = (
  [
    ["GET against the bare server", "get", "getBare", 0.5, 0.8],
    ["SET, synced, against the bare server", "set", "setBare", 0.35, 0.6],
    ["GET through `basalt router` against the node's own port", "getRouted", "get", 0.5, 0.7],
    ["SET through `basalt router` against the node's own port", "setRouted", "set", 0.5, 0.7],
    ["Redis SET with one trace in a thousand against none", "redisTraced", "redis", 0.95, 1],
    ["Redis SET with the console open against without", "redisConsole", "redis", 0.95, 1],
  ] as const
).map(([title, load, other, floor, aim]) => ({ title, compares: "speed", pair: [load, other], floor, aim }));

const newValue = (): string => randomBytes(VALUE_BYTES / 2).toString("hex");

async function post(url: string, body: object, authorization = ""): Promise<unknown> {
  const response = await fetch(url, {
    method: "POST",
    headers: { authorization },
    body: JSON.stringify(body),
  });
  if (!response.ok) throw new BasaltError("WRONG_REPLY", `${url} has failed: ${await response.text()}`);
  return response.json();
}

export class Session {
  private constructor(
    private readonly servers: Readonly<Record<"bare" | "node" | "router", ServerProcess<ServerProgram>>>,
    private readonly authorization: string,
    private readonly watched: WatchedNodes,
  ) {}

  static async start(children: Children, basalt: ServerKind, dataDir: string): Promise<Session> {
    const start = (program: ServerProgram) =>
      children.started(ServerProcess.start(program, dataDir, children.environment));
    const program = {
      name: "http",
      title: basalt.title,
      program: basalt.program,
      isReady: acceptsConnections,
    };
    const managerPort = await freePort();
    const node = await start({
      ...program,
      args(port, directory) {
        const words = basalt.args(0, directory);
        const ports = { "--router-port": port, "--manager-port": managerPort };
        for (const [flag, number] of Object.entries(ports)) words[words.indexOf(flag) + 1] = String(number);
        return [...words, "--requirepass", PASSWORD];
      },
    });
    const entry = basalt.args(0, dataDir);
    const router = await start({
      ...program,
      args: (port) => [
        ...entry.slice(0, entry.indexOf("serve")),
        ...["router", "--cluster", `127.0.0.1:${node.port}`, "--password", PASSWORD],
        ...["--router-port", String(port), "--router-metrics-port", "off"],
      ],
    });
    const bare = await start(
      bareServer({ shard_id: "1", rows: [newValue()], row_count: 1, latency_ms: 0.012 }),
    );
    const login = { username: "default", password: PASSWORD };
    const { token } = (await post(`http://127.0.0.1:${managerPort}/api/v1/auth/login`, login)) as {
      token: string;
    };
    const authorization = `Bearer ${token}`;
    const params = Array.from({ length: KEYS }, (_, at) => [`key:${at}`, newValue()]).flat();
    await post(`http://127.0.0.1:${node.port}/v1/execute`, { query: "MSET", params }, authorization);
    const watched = await WatchedNodes.start(children, basalt, dataDir, bare.port);
    return new Session({ bare, node, router }, authorization, watched);
  }

  run(name: LoadName, seconds: number): Promise<LoadRun> {
    const load = loads[name];
    if ("watcher" in load) return this.watched.run(load.watcher, seconds);
    const { system, command } = load;
    const headers = { "Content-Type": "application/json", Authorization: this.authorization };
    const requests = () =>
      Array.from({ length: KEYS / CONNECTIONS }, () => {
        const key = `key:${Math.floor(Math.random() * KEYS)}`;
        const body =
          command === "GET"
            ? { query: "GET $1", params: [key] }
            : { query: "SET $1 $2", params: [key, newValue()] };
        return { method: "POST", path: "/v1/execute", headers, body: JSON.stringify(body) } as const;
      });
    const minReplyBytes = command === "GET" ? HEAD_BYTES + VALUE_BYTES : 0;
    return runHttpLoad({ name, server: this.servers[system], seconds, requests, minReplyBytes });
  }
}

/** A reply without a row has a little more: its headers, and the other fields. */
const HEAD_BYTES = 200;
