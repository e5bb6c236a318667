// Runs a thread that tells the other nodes when this node's JavaScript thread is busy, so that they wait for it. README.md has the rules.
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { Worker } from "node:worker_threads";
import type { Scheduler } from "../../../base/primitives/index";
import {
  IDLE_POLL_MS,
  IDLE_PULSE_MS,
  Periodic,
  errorText,
  isIdle,
  nextPoll,
} from "../../../base/primitives/index";
import type { Logger } from "../../../base/observability/index";
import { nowMs } from "./watchdog-orders";
import type { SignRoutes } from "./watchdog-orders";

const BEAT_MS = 100;
const ROUTES_EVERY_MS = 1000;

export interface WatchdogOptions {
  readonly routes: () => SignRoutes;
  readonly logger: Logger;
  readonly scheduler: Scheduler;
}

export class Watchdog extends Periodic {
  private readonly nextBeat = new BigInt64Array(new SharedArrayBuffer(BigInt64Array.BYTES_PER_ELEMENT));
  private cancelBeat: (() => void) | undefined;
  /** It starts when there is another node. */
  private thread: Worker | undefined;
  private routes: SignRoutes | undefined;

  constructor(private readonly options: WatchdogOptions) {
    super(options.scheduler, ROUTES_EVERY_MS, IDLE_POLL_MS);
  }

  async close(): Promise<void> {
    this.stop();
    this.cancelBeat?.();
    await this.thread?.terminate();
  }

  protected poll(): void {
    const routes = this.options.routes();
    if (this.thread === undefined && routes.targets.length === 0) return;
    if (isDeepStrictEqual(routes, this.routes)) return;
    this.routes = routes;
    try {
      this.thread ??= this.startThread();
      this.thread.postMessage(routes);
    } catch (error) {
      this.failed(error);
    }
  }

  private startThread(): Worker {
    if (this.cancelBeat === undefined) this.beat();
    const thread = new Worker(join(__dirname, "watchdog-thread.js"), { workerData: this.nextBeat });
    thread.on("error", (error) => this.failed(error)).unref();
    return thread;
  }

  private readonly beat = (): void => {
    const { scheduler } = this.options;
    Atomics.store(this.nextBeat, 0, nowMs() + BigInt(isIdle(scheduler) ? IDLE_PULSE_MS : BEAT_MS));
    this.cancelBeat = nextPoll(scheduler, this.beat, BEAT_MS, IDLE_PULSE_MS);
  };

  private failed(error: unknown): void {
    const problem = errorText(error);
    this.options.logger.warn({ problem }, "the watchdog has failed, so a long command may cause an election");
  }
}
