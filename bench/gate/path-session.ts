// Measures the latencies of paths for one look, on new servers. A round runs each probe once, so a path and its base form a pair in each
// round. There are few clients, so that a latency is the time of the path and not that of a queue.
import { Agent } from "node:http";
import { BasaltError } from "../../src/base/primitives/index";
import { ask, createTable } from "../dynamodb/calls";
import { requestOf } from "../dynamodb/loads";
import type { Rig } from "../harness/index";
import { LatencyRecord } from "../load/index";
import type { GeneratorProcess, LatencySummary } from "../load/index";
import { PROTOCOL_PORTS, portsOf, post, withFlags, withFreePorts } from "../servers/index";
import type { RunningCluster, ServerProcess } from "../servers/index";
import type { PathBudgets } from "./budgets";
import { paths } from "./paths";
import type { PathName, Probe } from "./paths";
import type { Pair, Sample, Sides } from "./session";

const CLIENTS = 4;
const KEYS = 100;
const VALUE_BYTES = 64;
const VALUE = "v".repeat(VALUE_BYTES);

export class PathSession {
  private readonly servers = new Map<Probe["system"], ServerProcess>();
  private readonly agent = new Agent({ keepAlive: true });
  private cluster: RunningCluster | undefined;

  constructor(
    private readonly budgets: PathBudgets,
    private readonly sides: Sides,
    private readonly rig: Rig,
    private readonly progress: (text: string) => void,
  ) {}

  /** Call it once. */
  async pairs(names: readonly PathName[], count: number): Promise<Pair[]> {
    const { seconds, warmUpSeconds } = this.budgets;
    const used = names.flatMap((name) => [paths[name].subject, paths[name].base]);
    const probes = [...new Map(used.map((probe) => [titleOf(probe), probe])).values()];
    for (const probe of probes) {
      await this.prepare(probe);
      await this.run(probe, warmUpSeconds);
    }
    const pairs: Pair[] = [];
    for (let round = 1; round <= count; round++) {
      const samples = new Map<string, Sample>();
      for (const probe of round % 2 === 0 ? probes.toReversed() : probes)
        samples.set(titleOf(probe), sampleOf(await this.run(probe, seconds)));
      for (const load of names) {
        const { subject, base } = paths[load];
        pairs.push({ load, subject: samples.get(titleOf(subject))!, reference: samples.get(titleOf(base)) });
      }
      this.progress(`  latencies, round ${round} of ${count}`);
    }
    this.agent.destroy();
    await this.rig.endConnected();
    const running = [...this.servers.values(), this.cluster?.members ?? []].flat();
    await Promise.all(running.map((child) => this.rig.ended(child)));
    return pairs;
  }

  /** Starts the servers of a probe if they do not run yet, and writes its keys. */
  private async prepare(probe: Probe): Promise<void> {
    const { sides, servers, rig } = this;
    const { system, protocol } = probe;
    if (system === "leader" || system === "follower") {
      this.cluster ??= await rig.cluster({}, sides.subject);
      await this.cluster.setBalancer(false);
    } else if (system !== "unsynced node") {
      const kind = system === "redis-server" ? sides.reference : sides.subject;
      if (!servers.has(system)) servers.set(system, await rig.server(kind));
    } else if (!servers.has(system)) {
      const unsynced = withFlags(sides.subject, "--fsync", "never");
      const node = await rig.server(await withFreePorts(unsynced, PROTOCOL_PORTS));
      servers.set(system, node);
      await createTable(portsOf(node).dynamodb, "small");
    }
    if (probe.access === "write") return;
    const writing = { ...probe, access: "write" } as const;
    if (protocol === "redis" || protocol === "grpc") await (await this.connected(writing)).preload(KEYS);
    else for (let key = 0; key < KEYS; key++) await this.request(writing, await this.portOf(probe), key);
  }

  private async run(probe: Probe, seconds: number): Promise<LatencySummary> {
    if (probe.protocol === "redis" || probe.protocol === "grpc")
      return (await (await this.connected(probe)).closedLoop(seconds)).latency;
    const port = await this.portOf(probe);
    const latencies = new LatencyRecord();
    const endMs = performance.now() + seconds * 1000;
    let requests = 0;
    const client = async (): Promise<void> => {
      for (let sentMs = performance.now(); sentMs < endMs; sentMs = performance.now()) {
        await this.request(probe, port, requests++ % KEYS);
        latencies.record((performance.now() - sentMs) * 1000);
      }
    };
    await Promise.all(Array.from({ length: CLIENTS }, client));
    return latencies.summary();
  }

  /** Sends one request of a protocol over HTTP, which the generator does not speak. */
  private async request({ protocol, access }: Probe, port: number, key: number): Promise<void> {
    const { agent } = this;
    const isRead = access === "read";
    const query = isRead ? { query: "GET", params: [key] } : { query: "SET", params: [key, VALUE] };
    const reply = await (protocol === "dynamodb"
      ? ask(port, ...requestOf({ table: "small", call: isRead ? "get" : "put" }, key, 0), agent)
      : post({ port, path: "/v1/execute", agent }, query));
    if (isRead && !reply.includes(protocol === "dynamodb" ? '"Item"' : VALUE))
      throw new BasaltError("WRONG_REPLY", `A read has not found its key: ${reply}`);
  }

  private async connected(probe: Probe): Promise<GeneratorProcess> {
    const isRead = probe.access === "read";
    return this.rig.connected({
      port: await this.portOf(probe),
      workload: isRead ? "get" : "set",
      clients: CLIENTS,
      keys: KEYS,
      valueBytes: VALUE_BYTES,
      ...(probe.protocol === "grpc" && { grpc: { call: isRead ? "rawGet" : "rawPut", connections: 1 } }),
    });
  }

  private async portOf({ system, protocol }: Probe): Promise<number> {
    if (system === "leader" || system === "follower") return (await this.cluster![system]()).port;
    const server = this.servers.get(system)!;
    return protocol === "redis" ? server.port : portsOf(server)[protocol];
  }
}

function titleOf({ system, protocol, access }: Probe): string {
  return `${system} ${protocol} ${access}`;
}

function sampleOf({ percentilesUs }: LatencySummary): Sample {
  return { p50Ms: percentilesUs[50]! / 1000, p99Ms: percentilesUs[99]! / 1000 };
}
