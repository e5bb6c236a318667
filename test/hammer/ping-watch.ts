// Checks that the server answers a PING quickly while other clients hammer it. The PINGs come from a separate thread,
// because the main thread is busy and its delays must not count as the server's.
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import type { Alarm } from "./alarm";
import type { ServerUnderTest, ServingNode } from "./server/server-under-test";

/** The thread's message about a PING, which may not be answered yet. */
export interface PingReport {
  readonly elapsedMs: number;
  /** The work of the server's main thread meanwhile. */
  readonly seen: string;
}

export class PingWatch {
  slowestMs = 0;
  /** A thread for each process. */
  private readonly workers = new Map<number, Worker>();

  constructor(
    private readonly server: Pick<ServerUnderTest, "nodes">,
    private readonly alarm: Alarm,
    private readonly limitMs: number,
  ) {
    this.follow();
  }

  /** Watches processes that have started since the last call, too. */
  follow(): void {
    for (const node of this.server.nodes) {
      if (!this.workers.has(node.processId)) this.workers.set(node.processId, this.watch(node));
    }
  }

  private watch(node: ServingNode): Worker {
    const worker = new Worker(join(__dirname, "ping-thread.js"), { workerData: node });
    worker.on("message", ({ elapsedMs, seen }: PingReport) => {
      this.slowestMs = Math.max(this.slowestMs, elapsedMs);
      if (elapsedMs > this.limitMs) {
        this.alarm.raise(
          `A PING on port ${node.port} took more than ${this.limitMs} ms: ${Math.round(elapsedMs)} ms. ` +
            `The server's main thread was seen: ${seen || "never"}.`,
        );
      }
    });
    worker.on("error", (error: Error) =>
      this.alarm.raise(`The thread that sends PING failed: ${error.message}`),
    );
    return worker;
  }

  async stop(): Promise<void> {
    await Promise.all([...this.workers.values()].map((worker) => worker.terminate()));
  }
}
