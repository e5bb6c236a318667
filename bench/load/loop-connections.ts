// Connections that send batches of requests and count the replies. A closed or an open loop decides when each batch is
// sent.
//
// All sockets read into one shared buffer. This works because replies are only counted, and counting ends before the
// next read. So a request costs no stream, no allocation, and one reading of the clock.
//
// Each connection has at most one batch in progress. An error reply, a surplus reply, a wrong total size of replies or
// a closed connection makes the load fail. One load runs at a time.
import { connect } from "node:net";
import type { Socket } from "node:net";
import { BasaltError, errorText } from "../../src/base/primitives/index";
import { ReplyCounter } from "../../src/formats/resp/index";
import type { LatencyRecord } from "./latency-record";
import type { LoadResult } from "./load-messages";
import type { RequestBatch } from "./workloads/request-batch";

const READ_BUFFER_BYTES = 64 * 1024;

export class LoopConnection {
  readonly counter = new ReplyCounter();
  /** Requests of the current batch that are not answered yet. */
  outstanding = 0;
  /** When the latency of the batch starts. Set by the loop. */
  startedUs = 0;

  constructor(
    readonly socket: Socket,
    readonly port: number,
    public batch: RequestBatch,
  ) {}
}

/** Events that a loop handles. */
export interface LoopEvents<Client = LoopConnection> {
  /** The last reply to the current batch has arrived. */
  answered(client: Client, nowUs: number): void;
  /** The load has failed. `throwFailure` throws the reason. */
  failed(): void;
}

export class LoopConnections {
  readonly all: LoopConnection[] = [];
  pipeline = 1;
  private sentBytes = 0;
  private receivedBytes = 0;
  private expectedBytes = 0;
  private readonly readBuffer = Buffer.allocUnsafeSlow(READ_BUFFER_BYTES);
  /** Views of the read buffer by length, so that a read allocates nothing. */
  private readonly views: (Buffer | undefined)[] = new Array<Buffer | undefined>(READ_BUFFER_BYTES + 1);
  private failure: Error | undefined;
  private events: LoopEvents | undefined;

  /** Opens `clients` connections to 127.0.0.1, sixteen at a time. The ports take turns. Each batch has `pipeline` requests. */
  async open(
    ports: readonly number[],
    clients: number,
    newBatch: (port: number) => RequestBatch,
    pipeline: number,
  ): Promise<void> {
    this.pipeline = pipeline;
    for (let opened = 0; opened < clients; opened += 16) {
      const opening: Promise<void>[] = [];
      for (let index = opened; index < Math.min(clients, opened + 16); index++) {
        const port = ports[index % ports.length]!;
        opening.push(this.openOne(port, newBatch(port)));
      }
      await Promise.all(opening);
    }
  }

  /** Gives every connection a new batch. Call it only between loads. */
  setBatches(newBatch: (port: number) => RequestBatch, pipeline: number): void {
    this.pipeline = pipeline;
    for (const connection of this.all) connection.batch = newBatch(connection.port);
  }

  /** Starts a load: sends its events to `events` and resets the byte counts. */
  begin(events: LoopEvents): void {
    this.throwFailure();
    this.events = events;
    this.sentBytes = 0;
    this.receivedBytes = 0;
    this.expectedBytes = 0;
  }

  /**
   * Ends a load after all its batches are answered, and returns its figures. Throws if the load failed or if the
   * replies had a wrong total size.
   */
  end(batches: number, startedUs: number, latencies: LatencyRecord): LoadResult {
    const elapsedUs = nowUs() - startedUs;
    this.events = undefined;
    this.throwFailure();
    const { sentBytes, receivedBytes, expectedBytes } = this;
    if (!Number.isNaN(expectedBytes) && expectedBytes !== receivedBytes) {
      throw new BasaltError(
        "WRONG_REPLIES",
        `The server's replies have ${receivedBytes} bytes, but correct ones have ${expectedBytes}: some are wrong.`,
      );
    }
    const operations = batches * this.pipeline;
    return { operations, elapsedUs, sentBytes, receivedBytes, latency: latencies.summary() };
  }

  /** Writes the connection's next batch. */
  send(connection: LoopConnection): void {
    const bytes = connection.batch.compose();
    connection.outstanding = this.pipeline + (connection.batch.extraReplies ?? 0);
    this.expectedBytes += connection.batch.replyBytes;
    this.sentBytes += bytes.length;
    connection.socket.write(bytes);
  }

  close(): void {
    for (const connection of this.all) connection.socket.destroy();
    this.all.length = 0;
  }

  private openOne(port: number, batch: RequestBatch): Promise<void> {
    return new Promise((resolve, reject) => {
      const socket = connect({
        host: "127.0.0.1",
        port,
        noDelay: true,
        onread: {
          buffer: this.readBuffer,
          callback: (bytes) => {
            this.received(connection, bytes);
            return true;
          },
        },
      });
      const connection = new LoopConnection(socket, port, batch);
      socket.once("connect", () => {
        this.all.push(connection);
        resolve();
      });
      socket.on("error", (error) => {
        reject(error);
        this.fail(
          new BasaltError("CONNECTION_FAILED", `A connection failed: ${error.message}`, { cause: error }),
        );
      });
      socket.on("close", () => {
        if (this.all.includes(connection)) {
          this.fail(new BasaltError("CONNECTION_CLOSED", "The server closed a connection under load."));
        }
      });
    });
  }

  private received(connection: LoopConnection, bytes: number): void {
    if (this.failure !== undefined) return;
    this.views[bytes] ??= this.readBuffer.subarray(0, bytes);
    const view = this.views[bytes];
    let replies: number;
    try {
      replies = connection.counter.push(view);
    } catch (error) {
      this.fail(new BasaltError("BAD_REPLY", errorText(error), { cause: error }));
      return;
    }
    this.receivedBytes += bytes;
    connection.outstanding -= replies;
    if (connection.counter.errors > 0) {
      this.fail(
        new BasaltError("ERROR_REPLY", `The server answered with an error: ${connection.counter.firstError}`),
      );
    } else if (connection.outstanding === 0 && replies > 0) {
      this.events?.answered(connection, nowUs());
    } else if (connection.outstanding < 0) {
      this.fail(new BasaltError("EXTRA_REPLY", "The server sent more replies than requested."));
    }
  }

  private throwFailure(): void {
    if (this.failure !== undefined) throw this.failure;
  }

  private fail(error: Error): void {
    this.failure ??= error;
    this.events?.failed();
  }
}

/** The monotonic clock in microseconds. */
export function nowUs(): number {
  return performance.now() * 1000;
}
