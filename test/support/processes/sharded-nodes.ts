// Three nodes that spread their keys over three Raft groups, as real processes.
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ReplyError } from "../../../src/formats/resp/index";
import { eventually } from "../cluster/deadlines";
import { BasaltProcess, temporaryDirectory } from "./basalt-process";
import { freePorts } from "./free-ports";
import { RedisClient } from "./redis-client";

export const IDS = [1, 2, 3] as const;
const SPREAD_MS = 60_000;

export class ShardedNodes {
  private readonly nodes = new Map<number, BasaltProcess>();

  private constructor(
    private readonly directory: ReturnType<typeof temporaryDirectory>,
    private readonly members: string,
  ) {}

  /** Waits until the leaders are spread, because their moves would abort watched transactions. */
  static async start(name: string): Promise<ShardedNodes> {
    const ports = await freePorts(IDS.length);
    const members = IDS.map((id, at) => `${id}=127.0.0.1:${ports[at]}`).join(",");
    const started = new ShardedNodes(temporaryDirectory(name), members);
    await Promise.all(IDS.map((id) => started.start(id)));
    const client = await started.clientOf(1);
    await eventually(SPREAD_MS, "the leaders are not spread", async () => {
      const withSlots = String(await client.send("CLUSTER", "NODES")).match(/connected \d/g);
      return withSlots?.length === IDS.length ? true : undefined;
    });
    await client.close();
    return started;
  }

  async start(id: number, ...more: string[]): Promise<void> {
    const flags = ["--node-id", String(id), "--cluster", this.members, "--shards", "3", ...more];
    const directory = join(this.directory.path, String(id));
    this.nodes.set(id, await BasaltProcess.start({ directory, flags }));
  }

  /** Starts another node, which has one group and belongs to no cluster. */
  async startAlone(): Promise<BasaltProcess> {
    const alone = await BasaltProcess.start({ directory: join(this.directory.path, "alone") });
    this.nodes.set(0, alone);
    return alone;
  }

  portOf(id: number): number {
    return this.nodes.get(id)!.redisPort;
  }

  clientOf(id: number): Promise<RedisClient> {
    return RedisClient.connect(this.portOf(id));
  }

  async kill(id: number): Promise<void> {
    await this.nodes.get(id)!.kill();
  }

  async stop(): Promise<void> {
    await Promise.all([...this.nodes.values()].map((node) => node.kill()));
    this.directory.remove();
  }
}

/** Sends a command until it is no longer refused because of an election. */
export async function persistently(client: RedisClient, ...words: string[]): Promise<unknown> {
  for (let tries = 0; ; tries++) {
    const reply = await client.send(...words);
    if (!(reply instanceof ReplyError) || !reply.message.startsWith("TRYAGAIN") || tries === 50) return reply;
    await sleep(100);
  }
}
