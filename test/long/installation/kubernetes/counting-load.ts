// Clients that count up through each pod in turn, as behind a service. A pod that is being deleted gets no more commands.
import { Redis } from "ioredis";
import type { RedisOptions } from "ioredis";
import { pause } from "../../../support/cluster/deadlines";
import type { Kubelet } from "./kubelet";
import type { PodProcess } from "./pod-process";

/** Each transaction counts them all, on several shards. */
const KEYS = ["a", "b", "c", "d", "e", "f"];

export class CountingLoad {
  count = 0;
  longestMs = 0;
  readonly mistakes: string[] = [];
  /** Pods that are about to lose their process. */
  readonly avoided = new Set<PodProcess | undefined>();
  private readonly clients = new Map<PodProcess, Redis>();
  private isStopped = false;
  private readonly ended: Promise<void>;

  constructor(
    private readonly kubelet: Kubelet,
    private readonly login: Pick<RedisOptions, "password" | "tls">,
  ) {
    this.ended = this.run();
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await this.ended;
    for (const client of this.clients.values()) client.disconnect();
  }

  private async run(): Promise<void> {
    for (; !this.isStopped; await pause(20)) {
      for (const pod of this.kubelet.pods.values()) {
        const isNode = pod.pod.spec.restartPolicy === "Always";
        const isOpen = (): boolean => isNode && pod.phase === "running" && !this.avoided.has(pod);
        if (isOpen() && (this.clients.has(pod) || (await pod.isReady())) && isOpen())
          await this.countThrough(pod);
      }
    }
  }

  private async countThrough(pod: PodProcess): Promise<void> {
    const options = { ...this.login, host: pod.address, retryStrategy: () => null };
    const client = this.clients.get(pod) ?? new Redis(options).on("error", () => undefined);
    this.clients.set(pod, client);
    const beganMs = performance.now();
    const replies = await client
      .multi(KEYS.map((key) => ["incr", key]))
      .exec()
      .then(
        (results) => results!.map(([error, value]) => error?.message ?? value),
        (error: Error) => [error.message],
      );
    this.longestMs = Math.max(this.longestMs, performance.now() - beganMs);
    if (replies.every((reply) => reply === this.count + 1)) return void this.count++;
    this.mistakes.push(`${pod.pod.metadata.name} answered ${replies.join()} after ${this.count}`);
    await pause(500);
  }
}
