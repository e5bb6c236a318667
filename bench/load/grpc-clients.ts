// Clients that call etcd or Basalt by gRPC, each with one call in progress. They take the place of `LoopConnections` in a closed loop.
//
// Clients share a few HTTP/2 connections, as the goroutines of a Go client do. Each request is a stream of its own. A
// client built on @grpc/grpc-js uses more CPU than etcd itself, and so reaches only half of etcd's speed. Therefore this
// code writes and reads the frames itself:
//
//   request   HEADERS (6 bytes, all in the compression table) ‖ DATA (prefix of gRPC ‖ request)
//   answer    HEADERS ‖ DATA (answer) ‖ HEADERS that end the stream
//
// An answer without DATA, or with too little, is an error. The contents of headers are never decoded.
import { connect } from "node:net";
import type { Socket } from "node:net";
import { BasaltError } from "../../src/base/primitives/index";
import type { CallFrames } from "./grpc-frames";
import { Flag, FrameType, HEAD_BYTES, frame, preface } from "./grpc-frames";
import type { LatencyRecord } from "./latency-record";
import type { LoadResult } from "./load-messages";
import { nowUs } from "./loop-connections";
import type { LoopEvents } from "./loop-connections";

const READ_BUFFER_BYTES = 64 * 1024;
/** The bytes that a new connection may send before the server allows more. */
const FIRST_WINDOW_BYTES = 65_535;
const NO_BYTES = Buffer.alloc(0);

class GrpcClient {
  startedUs = 0;
  answerBytes = 0;

  constructor(readonly connection: GrpcConnection) {}
}

export class GrpcClients {
  readonly all: GrpcClient[] = [];
  private readonly connections: GrpcConnection[] = [];
  sentBytes = 0;
  receivedBytes = 0;
  private events: LoopEvents<GrpcClient> | undefined;
  private failure: Error | undefined;

  private constructor(readonly frames: CallFrames) {}

  static async open(
    port: number,
    clients: number,
    connections: number,
    frames: CallFrames,
  ): Promise<GrpcClients> {
    const opened = new GrpcClients(frames);
    const shared = opened.connections;
    while (shared.length < connections) shared.push(await GrpcConnection.open(port, opened));
    for (let at = 0; at < clients; at++) opened.all.push(new GrpcClient(shared[at % connections]!));
    return opened;
  }

  begin(events: LoopEvents<GrpcClient>): void {
    this.throwFailure();
    this.events = events;
    this.sentBytes = 0;
    this.receivedBytes = 0;
  }

  send(client: GrpcClient): void {
    client.connection.call(client);
  }

  end(operations: number, startedUs: number, latencies: LatencyRecord): LoadResult {
    const elapsedUs = nowUs() - startedUs;
    this.events = undefined;
    this.throwFailure();
    const { sentBytes, receivedBytes } = this;
    return { operations, elapsedUs, sentBytes, receivedBytes, latency: latencies.summary() };
  }

  close(): void {
    for (const connection of this.connections) connection.close();
  }

  answered(client: GrpcClient, now: number): void {
    this.events?.answered(client, now);
  }

  fail(reason: string): void {
    this.failure ??= new BasaltError("GRPC_FAILED", `The gRPC server: ${reason}.`);
    this.events?.failed();
  }

  private throwFailure(): void {
    if (this.failure !== undefined) throw this.failure;
  }
}

class GrpcConnection {
  /** Clients whose requests are not written yet. */
  private waiting: GrpcClient[] = [];
  private isFlushing = false;
  /** Streams without an answer. */
  private readonly open = new Map<number, GrpcClient>();
  private nextStream = 1;
  private windowBytes = FIRST_WINDOW_BYTES;
  /** The beginning of a frame whose end has not arrived. */
  private rest: Buffer = NO_BYTES;
  private readonly readBuffer = Buffer.allocUnsafeSlow(READ_BUFFER_BYTES);
  private readonly socket: Socket;

  private constructor(
    port: number,
    private readonly clients: GrpcClients,
  ) {
    this.socket = connect({
      host: "127.0.0.1",
      port,
      noDelay: true,
      onread: {
        buffer: this.readBuffer,
        callback: (bytes) => {
          this.received(this.readBuffer.subarray(0, bytes));
          return true;
        },
      },
    });
    this.socket.on("error", (error) => clients.fail(`a connection failed: ${error.message}`));
    this.socket.on("close", () => clients.fail("a connection was closed"));
  }

  /** Resolves after the first call. It fills the compression table with the headers that all requests share. */
  static open(port: number, clients: GrpcClients): Promise<GrpcConnection> {
    return new Promise((resolve, reject) => {
      const connection = new GrpcConnection(port, clients);
      const first = new GrpcClient(connection);
      clients.begin({
        answered: () => resolve(connection),
        failed: () => reject(new BasaltError("GRPC_FAILED", "The server did not answer the first request.")),
      });
      connection.write(Buffer.concat([preface(), connection.clients.frames.first(connection.take(first))]));
    });
  }

  close(): void {
    this.socket.destroy();
  }

  call(client: GrpcClient): void {
    this.waiting.push(client);
    if (this.isFlushing) return;
    this.isFlushing = true;
    // All requests of a turn leave in one write.
    queueMicrotask(() => this.flush());
  }

  private flush(): void {
    this.isFlushing = false;
    const { frames } = this.clients;
    const count = Math.min(this.waiting.length, Math.floor(this.windowBytes / frames.dataBytes));
    if (count === 0) return;
    const bytes = Buffer.allocUnsafe(count * frames.length);
    for (let index = 0; index < count; index++) {
      frames.write(bytes, index * frames.length, this.take(this.waiting[index]!));
    }
    this.waiting = count === this.waiting.length ? [] : this.waiting.slice(count);
    this.write(bytes);
  }

  /** Opens a stream for the client's request. */
  private take(client: GrpcClient): number {
    const stream = this.nextStream;
    this.nextStream += 2;
    this.windowBytes -= this.clients.frames.dataBytes;
    client.answerBytes = 0;
    this.open.set(stream, client);
    return stream;
  }

  private write(bytes: Buffer): void {
    this.clients.sentBytes += bytes.length;
    this.socket.write(bytes);
  }

  private received(chunk: Buffer): void {
    this.clients.receivedBytes += chunk.length;
    const bytes = this.rest.length === 0 ? chunk : Buffer.concat([this.rest, chunk]);
    const now = nowUs();
    let at = 0;
    while (bytes.length - at >= HEAD_BYTES) {
      const end = at + HEAD_BYTES + bytes.readUIntBE(at, 3);
      if (end > bytes.length) break;
      const stream = bytes.readUInt32BE(at + 5) & 0x7fffffff;
      this.frame(bytes[at + 3]!, bytes[at + 4]!, stream, bytes, at + HEAD_BYTES, end, now);
      at = end;
    }
    // The chunk's memory is used again for the next one.
    this.rest = at === bytes.length ? NO_BYTES : Buffer.from(bytes.subarray(at));
  }

  private frame(
    type: number,
    flags: number,
    stream: number,
    bytes: Buffer,
    from: number,
    to: number,
    now: number,
  ): void {
    switch (type) {
      case FrameType.data:
        this.open.get(stream)!.answerBytes += to - from;
        break;
      case FrameType.headers:
        if ((flags & Flag.endStream) !== 0) this.answered(stream, now);
        break;
      case FrameType.settings:
        if ((flags & Flag.ack) === 0) this.write(frame(FrameType.settings, Flag.ack, 0, NO_BYTES));
        break;
      case FrameType.ping:
        if ((flags & Flag.ack) === 0) {
          this.write(frame(FrameType.ping, Flag.ack, 0, bytes.subarray(from, to)));
        }
        break;
      case FrameType.windowUpdate:
        if (stream !== 0) break;
        this.windowBytes += bytes.readUInt32BE(from) & 0x7fffffff;
        if (this.waiting.length > 0 && !this.isFlushing) this.flush();
        break;
      case FrameType.resetStream:
      case FrameType.goAway:
        this.clients.fail("it has ended a request or a connection");
        break;
    }
  }

  private answered(stream: number, now: number): void {
    const client = this.open.get(stream)!;
    this.open.delete(stream);
    if (client.answerBytes >= this.clients.frames.minAnswerBytes) this.clients.answered(client, now);
    else this.clients.fail("it has refused a call, or has not found its keys");
  }
}
