// Measures how long GETs take while another client gets long replies. The GETs come from a thread of their own
// (`get-thread.ts`). This thread only looks for the end of each long reply.
import { once } from "node:events";
import { connect } from "node:net";
import type { Socket } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { encodeCommand } from "../../../src/formats/resp/index";

const LEAST_MS = 5000;
const LEAST_TIMES = 3;
const END = "the-end-of-a-reply";

export class GetLoad {
  private constructor(
    private readonly worker: Worker,
    private readonly socket: Socket,
  ) {}

  static async start(port: number): Promise<GetLoad> {
    const worker = new Worker(join(__dirname, "get-thread.js"), { workerData: port });
    const socket = connect({ port, host: "127.0.0.1", noDelay: true });
    await Promise.all([once(worker, "message"), once(socket, "connect")]);
    return new GetLoad(worker, socket);
  }

  /** Runs a command again and again for some seconds. Returns the latencies of the GETs meanwhile, in rising order. */
  async beside(words: readonly string[] | undefined): Promise<{ times: number; latencies: Float64Array }> {
    await this.takeLatencies();
    const beganMs = performance.now();
    let times = 0;
    while (performance.now() - beganMs < LEAST_MS || (words !== undefined && times < LEAST_TIMES)) {
      if (words === undefined) {
        await sleep(100);
      } else {
        await this.run(words);
        times++;
      }
    }
    return { times, latencies: (await this.takeLatencies()).sort() };
  }

  private async takeLatencies(): Promise<Float64Array> {
    this.worker.postMessage("take");
    const [latencies] = (await once(this.worker, "message")) as [Float64Array];
    return latencies;
  }

  private run(words: readonly string[]): Promise<void> {
    const { socket } = this;
    return new Promise((resolve, reject) => {
      let tail = "";
      const look = (part: Buffer): void => {
        tail = (tail + part.toString("latin1", Math.max(0, part.length - 2 * END.length))).slice(
          -2 * END.length,
        );
        if (!tail.includes(END)) return;
        socket.off("data", look).off("error", reject);
        resolve();
      };
      socket.on("data", look).once("error", reject);
      socket.write(Buffer.concat([words, ["ECHO", END]].map(encodeCommand)));
    });
  }

  async stop(): Promise<void> {
    this.socket.destroy();
    await this.worker.terminate();
  }
}
