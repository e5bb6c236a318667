// The cluster on which events happen, and the steady load of its clients.
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError, SLOT_COUNT, slotOfString } from "../../src/base/primitives/index";
import { AdminClient } from "../../src/tools/admin-client/index";
import type { JobMessage } from "../../src/cluster/control/index";
import { quiet } from "../harness/index";
import type { Rig } from "../harness/index";
import { STEADY_LOAD, STEADY_RATE } from "../load/index";
import type { LatencyTrace } from "../load/index";
import { asking, grpcAddressOf, portOf } from "../servers/index";
import type { RunningCluster, ServerProcess } from "../servers/index";
import { scrape, sumOf } from "../shards/work-counts";

export const CALL_MS = 10_000;
export const SHARDS = [1, 2, 3];
const POLL_MS = 250;
/** An event that has not ended by then fails the benchmark. */
const LIMIT_SECONDS = 300;
const PIPELINE = 2000;

type Slots = JobMessage["remaining"][number]["keys"]["slots"];

export class Stage {
  readonly admin = new AdminClient({ secret: "", tls: undefined });
  /** The load pauses between them. */
  readonly traces: LatencyTrace[] = [];
  /** The node that the clients use. */
  entrance: ServerProcess;
  private load: Promise<void> | undefined;
  private endLoad = (): void => undefined;
  private failure: Error | undefined;

  private constructor(
    readonly rig: Rig,
    readonly cluster: RunningCluster,
    private readonly keys: number,
  ) {
    this.entrance = cluster.members[1]!;
  }

  /** Three nodes with three shards, and the keys of the load. */
  static async start(rig: Rig, keys: number): Promise<Stage> {
    const cluster = await rig.cluster({ flags: ["--shards", SHARDS.length], ports: ["router-metrics"] });
    const stage = new Stage(rig, cluster, keys);
    await (await rig.connected({ ...STEADY_LOAD, port: stage.entrance.port, keys })).preload(keys);
    return stage;
  }

  /** That of the node of the clients. It leads when an event begins. */
  get address(): string {
    return grpcAddressOf(this.entrance);
  }

  /** Does nothing if the load is running. */
  async startLoad(): Promise<void> {
    if (this.load !== undefined) return;
    const { entrance, keys, traces } = this;
    const generator = await this.rig.connected({
      ...STEADY_LOAD,
      port: entrance.port,
      keys,
      seed: traces.length,
    });
    this.endLoad = () => generator.endLoad();
    this.load = generator.tracedLoop(4 * LIMIT_SECONDS, STEADY_RATE).then(
      ({ trace }) => void traces.push(trace),
      (error: Error) => {
        this.failure ??= error;
      },
    );
  }

  /** Throws if a request has failed. */
  async stopLoad(): Promise<void> {
    this.endLoad();
    await this.load;
    this.load = undefined;
    if (this.failure !== undefined) throw this.failure;
  }

  /** As a load balancer would do it. */
  async moveClients(to: ServerProcess): Promise<void> {
    await this.stopLoad();
    this.entrance = to;
    await this.startLoad();
  }

  /** Writes data for an event. The load pauses until the nodes have digested them. */
  async fill(count: number, commandOf: (at: number) => readonly string[]): Promise<void> {
    await this.stopLoad();
    await asking(this.entrance.port, async (node) => {
      for (let first = 0; first < count; first += PIPELINE) {
        const length = Math.min(PIPELINE, count - first);
        await node.askAll(Array.from({ length }, (_, at) => commandOf(first + at)));
      }
    });
    await quiet(this.cluster.pids, { windowMs: 300, limitMs: 10_000 });
  }

  async askAllNodes(...words: readonly string[]): Promise<void> {
    await Promise.all(this.cluster.ports.map((port) => asking(port, (node) => node.ask(...words))));
  }

  async until(what: string, isReached: () => boolean | Promise<boolean>, everyMs = POLL_MS): Promise<void> {
    const deadline = performance.now() + 1000 * LIMIT_SECONDS;
    while (!(await isReached())) {
      if (this.failure !== undefined) throw this.failure;
      if (performance.now() > deadline)
        throw new BasaltError("TIMEOUT", `The benchmark has waited for ${LIMIT_SECONDS} s until ${what}.`);
      await sleep(everyMs);
    }
  }

  /** Waits until one node leads all shards. */
  untilGathered(node = this.entrance): Promise<void> {
    const id = this.cluster.members.indexOf(node) + 1;
    return this.until(`node ${id} leads all shards`, async () => {
      const { shards } = await this.admin.call(this.address, "getHealth", {}, CALL_MS);
      return shards.every(({ leader }) => leader === id);
    });
  }

  /** The slots of shard 1 or 3. CLUSTER SLOTS cannot tell the shards of one leader apart. */
  async slotsOf(shard: number): Promise<Slots> {
    const keys = { slots: [{ first: 0, last: SLOT_COUNT - 1 }], ordered: [] };
    const { remaining } = await this.cluster.withAdmin((admin, leader) =>
      admin.call(leader, "submitJob", { kind: "move", keys, shard: 2, dryRun: true }, CALL_MS),
    );
    return remaining.filter(({ source }) => source === shard).flatMap((leg) => leg.keys.slots);
  }

  /** A hash tag, with its braces, for keys of shard 1. */
  async tagOfFirstShard(): Promise<string> {
    const slots = await this.slotsOf(1);
    for (let number = 0; ; number++) {
      const slot = slotOfString(String(number));
      if (slots.some(({ first, last }) => first <= slot && slot <= last)) return `{${number}}`;
    }
  }

  /** The sum of a metric over these nodes. Reading it takes them milliseconds, so do not poll it. */
  async metric(name: string, nodes = this.cluster.members): Promise<number> {
    const lines = await scrape(nodes.map((node) => portOf(node, "router-metrics")));
    return sumOf(new RegExp(`^${name}[ {]`), lines);
  }
}
