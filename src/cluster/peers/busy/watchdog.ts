// Runs a thread that tells the other nodes when this node's JavaScript thread is busy, so that they wait for it. README.md has the rules.
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { Worker } from "node:worker_threads";
import { errorText } from "../../../base/primitives/index";
import type { Logger } from "../../../base/observability/index";
import { BEAT_MS, nowMs } from "./watchdog-orders";
import type { SignRoutes } from "./watchdog-orders";

const ROUTES_EVERY_MS = 1000;

export interface WatchdogOptions {
  readonly routes: () => SignRoutes;
  readonly logger: Logger;
}

export class Watchdog {
  private readonly lastBeat = new BigInt64Array(new SharedArrayBuffer(BigInt64Array.BYTES_PER_ELEMENT));
  private readonly updates = setInterval(() => this.update(), ROUTES_EVERY_MS).unref();
  private beats: NodeJS.Timeout | undefined;
  /** It starts when there is another node. */
  private thread: Worker | undefined;
  private routes: SignRoutes | undefined;

  constructor(private readonly options: WatchdogOptions) {}

  async stop(): Promise<void> {
    clearInterval(this.updates);
    clearInterval(this.beats);
    await this.thread?.terminate();
  }

  private update(): void {
    const routes = this.options.routes();
    if (this.thread === undefined && routes.targets.length === 0) return;
    if (isDeepStrictEqual(routes, this.routes)) return;
    this.routes = routes;
    try {
      this.thread ??= this.start();
      this.thread.postMessage(routes);
    } catch (error) {
      this.failed(error);
    }
  }

  private start(): Worker {
    const { lastBeat } = this;
    const beat = (): void => void Atomics.store(lastBeat, 0, nowMs());
    beat();
    const thread = new Worker(join(__dirname, "watchdog-thread.js"), { workerData: lastBeat });
    thread.on("error", (error) => this.failed(error)).unref();
    this.beats = setInterval(beat, BEAT_MS).unref();
    return thread;
  }

  private failed(error: unknown): void {
    const problem = errorText(error);
    this.options.logger.warn({ problem }, "the watchdog has failed, so a long command may cause an election");
  }
}
