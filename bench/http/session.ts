// The loads of the router's benchmark, and their servers: a bare one, a node with a password, and `basalt router` before that node.
import { randomBytes } from "node:crypto";
import { CONNECTIONS, acceptsConnections, bareServer, runHttpLoad } from "../autocannon/index";
import { against } from "../harness/index";
import type { Comparison, Rig, Sample } from "../harness/index";
import { portOf, post, withFlags, withFreePorts, withPort } from "../servers/index";
import type { ServerProcess } from "../servers/index";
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

export const comparisons: readonly Comparison<LoadName>[] = [
  against("GET against the bare server", ["get", "getBare"], 0.5, 0.8),
  against("SET, synced, against the bare server", ["set", "setBare"], 0.35, 0.6),
  against("GET through `basalt router` against the node's own port", ["getRouted", "get"], 0.5, 0.7),
  against("SET through `basalt router` against the node's own port", ["setRouted", "set"], 0.5, 0.7),
  against("Redis SET with one trace in a thousand against none", ["redisTraced", "redis"], 0.95, 1),
  against("Redis SET with the console open against without", ["redisConsole", "redis"], 0.95, 1),
];

const newValue = (): string => randomBytes(VALUE_BYTES / 2).toString("hex");

export class Session {
  private constructor(
    private readonly servers: Readonly<Record<"bare" | "node" | "router", ServerProcess>>,
    private readonly authorization: string,
    private readonly watched: WatchedNodes,
  ) {}

  static async start(rig: Rig): Promise<Session> {
    const basalt = withFlags(await withFreePorts(rig.basalt, ["manager"]), "--requirepass", PASSWORD);
    const program = { ...basalt, isReady: acceptsConnections };
    const node = await rig.server({
      ...program,
      args: (port, directory) => withPort(basalt, "router", port).args(0, directory),
    });
    const entry = basalt.args(0, "");
    const router = await rig.server({
      ...program,
      args: (port) => [
        ...entry.slice(0, entry.indexOf("serve")),
        ...`router --cluster 127.0.0.1:${node.port} --password ${PASSWORD}`.split(" "),
        ...`--router-port ${port} --router-metrics-port off`.split(" "),
      ],
    });
    const bare = await rig.server(
      bareServer({ shard_id: "1", rows: [newValue()], row_count: 1, latency_ms: 0.012 }),
    );
    const login = { username: "default", password: PASSWORD };
    const granted = await post({ port: portOf(node, "manager"), path: "/api/v1/auth/login" }, login);
    const { token } = JSON.parse(granted) as { token: string };
    const authorization = `Bearer ${token}`;
    const params = Array.from({ length: KEYS }, (_, at) => [`key:${at}`, newValue()]).flat();
    await post(
      { port: node.port, path: "/v1/execute", headers: { authorization } },
      { query: "MSET", params },
    );
    const watched = await WatchedNodes.start(rig, bare.port);
    return new Session({ bare, node, router }, authorization, watched);
  }

  run(name: LoadName, seconds: number): Promise<Sample> {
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
