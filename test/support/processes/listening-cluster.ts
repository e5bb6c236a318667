// Three nodes in this process that serve Redis clients at real ports. Their Raft groups, disks and network are those of the
// unit tests, and time passes for them as it does for the test.
import { RedisCluster } from "../../unit/protocols/redis/redis-cluster";
import type { RedisClusterOptions } from "../../unit/protocols/redis/redis-cluster";

const STEP_MS = 2;
const HOST = "127.0.0.1";

export class ListeningCluster {
  readonly cluster: RedisCluster;
  /** By node id. */
  readonly ports = new Map<number, number>();
  private timer: NodeJS.Timeout | undefined;
  private lastMs = performance.now();

  private constructor(options: RedisClusterOptions) {
    this.cluster = new RedisCluster(options);
  }

  /** Starts all nodes. Node 1 leads. */
  static async start(options: RedisClusterOptions = {}): Promise<ListeningCluster> {
    const started = new ListeningCluster({
      ...options,
      settings: { clusterMode: true, ...options.settings },
    });
    const { cluster, ports } = started;
    cluster.lead(1);
    for (const [id, { server, view }] of cluster.nodes) {
      server.database.start();
      ports.set(id, (await server.ports.listen(HOST, 0)).port);
      view.endpointOf = (other) => ({ host: HOST, redisPort: ports.get(other) ?? 0 });
    }
    started.lastMs = performance.now();
    started.timer = setInterval(() => started.step(), STEP_MS);
    return started;
  }

  get endpoints(): { host: string; port: number }[] {
    return [...this.ports.values()].map((port) => ({ host: HOST, port }));
  }

  /** Cuts a node off from the others and from its clients, as if its process had been killed. */
  async kill(id: number): Promise<void> {
    const { server } = this.cluster.node(id);
    this.cluster.hosts.isolate(id);
    for (const { view } of this.cluster.nodes.values()) view.unreachable.add(id);
    const closed = server.database.close();
    for (const client of [...server.clients.values()]) client.cutOff();
    await closed;
  }

  async stop(): Promise<void> {
    await Promise.all([...this.cluster.nodes.keys()].map((id) => this.kill(id)));
    clearInterval(this.timer);
  }

  private step(): void {
    const nowMs = performance.now();
    const passedMs = Math.min(50, nowMs - this.lastMs);
    this.lastMs = nowMs;
    for (const host of this.cluster.hosts.nodes.values()) host.pass(passedMs);
    this.cluster.settle();
  }
}
