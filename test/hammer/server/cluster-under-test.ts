// A cluster that is hammered. Its clients use all nodes. While they work, one node after another is killed and started again.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { ProcessCluster } from "../../support/cluster/process-cluster";
import { temporaryDirectory } from "../../support/processes/basalt-process";
import type { Alarm } from "../alarm";
import type { KeyMover } from "./key-mover";
import { cacheFlags } from "./server-under-test";
import type { ServerUnderTest, ServingNode } from "./server-under-test";

export class ClusterUnderTest implements ServerUnderTest {
  readonly isCluster = true;
  private cluster: ProcessCluster | undefined;
  private readonly ids: readonly number[];
  /** The nodes that are down, or are being ended or started. */
  private readonly away = new Set<number>();
  private losses = 0;

  /** For configuration files, because CONFIG REWRITE needs one. */
  private readonly directory = temporaryDirectory("hammer");

  constructor(
    size: number,
    private readonly shards: number,
    private readonly alarm: Alarm,
    private readonly mover?: KeyMover,
  ) {
    this.ids = Array.from({ length: size }, (_, at) => at + 1);
    for (const node of this.ids) writeFileSync(this.configFileOf(node), "");
  }

  async start(): Promise<void> {
    const { cluster, ids, shards, alarm } = this;
    if (cluster === undefined) {
      this.cluster = await ProcessCluster.found({
        size: ids.length,
        shards,
        flagsOf: (node) => ["--config", this.configFileOf(node), ...cacheFlags(node + 1)],
        surprised: (surprise) => alarm.raise(surprise),
      });
      return;
    }
    await Promise.all(ids.map((node) => cluster.start(node)));
    await cluster.serves();
    this.away.clear();
  }

  /** All copies of the data must be the same before they are stopped. */
  async stop(): Promise<void> {
    const { cluster } = this;
    if (cluster === undefined) return;
    await cluster.raft("check").catch((error: unknown) => this.alarm.raise(String(error)));
    await this.endAll((node) => cluster.stop(node));
  }

  async kill(): Promise<void> {
    const { cluster } = this;
    if (cluster !== undefined) await this.endAll((node) => cluster.kill(node));
  }

  async remove(): Promise<void> {
    this.mover?.close();
    await this.cluster?.close();
    this.directory.remove();
  }

  private async endAll(end: (node: number) => Promise<void>): Promise<void> {
    const running = this.cluster?.running ?? [];
    for (const node of this.ids) this.away.add(node);
    await Promise.all(running.map(end));
  }

  async loseNode(): Promise<void> {
    const node = this.ids[this.losses++ % this.ids.length]!;
    if (this.cluster !== undefined) await this.mover?.keepMoving(this.cluster);
    this.away.add(node);
    await this.cluster?.kill(node);
    await this.cluster?.start(node);
    this.away.delete(node);
  }

  get nodes(): readonly ServingNode[] {
    return this.ids.flatMap((node) => {
      const port = this.cluster?.endpoint(node)?.port;
      const processId = this.cluster?.processIdOf(node);
      return port === undefined || processId === undefined || this.away.has(node)
        ? []
        : [{ port, processId }];
    });
  }

  port(client: number): number {
    const { nodes } = this;
    return nodes[client % nodes.length]?.port ?? 0;
  }

  get log(): string {
    return this.cluster?.logs ?? "";
  }

  private configFileOf(node: number): string {
    return join(this.directory.path, `n${node}.toml`);
  }
}
