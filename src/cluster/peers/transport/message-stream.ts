// The messages of one gRPC call, on a stream of Node's `http2`. Each message is a flag (0: not compressed), its length as u32, and its bytes.
//
// Only the lanes use this. All other calls go through @grpc/grpc-js, whose filters and promises cost too much for every Raft message
// (perf-reports/replication.md).
import type { Duplex } from "node:stream";
import { getU32, putU32 } from "../../../base/primitives/index";
import { MAX_MESSAGE_BYTES } from "./peer-service";
import type { LaneCall, MessageListener } from "./wires";

const PREFIX_BYTES = 5;
/** A short message is copied behind its prefix, which is cheaper than a second write. */
const COPIED_BYTES = 2048;

export class MessageStream implements LaneCall {
  /** Received bytes of an incomplete message. */
  private chunks: Buffer[] = [];
  private chunkBytes = 0;
  /** The chunks are examined again when they have this length. */
  private neededBytes = 0;
  private arrivals = 0;
  private hasEnded = false;

  constructor(
    private readonly stream: Duplex,
    public listener: MessageListener,
    /** Ends the call, which differs between its two sides. Called once. */
    private readonly endCall: (reason: string) => void,
  ) {
    stream.on("data", (chunk: Buffer) => this.take(chunk));
    stream.on("error", (error) => this.end(`The connection has failed: ${error.message}.`));
    for (const event of ["end", "close"]) stream.on(event, () => this.end("The connection has ended."));
  }

  write(message: Buffer, written?: () => void): void {
    if (this.hasEnded) return;
    const { stream } = this;
    const isCopied = message.length <= COPIED_BYTES;
    const first = Buffer.allocUnsafe(PREFIX_BYTES + (isCopied ? message.length : 0));
    first[0] = 0;
    putU32(first, 1, message.length);
    if (isCopied) {
      first.set(message, PREFIX_BYTES);
      stream.write(first, written);
    } else {
      stream.cork();
      stream.write(first);
      stream.write(message, written);
      stream.uncork();
    }
  }

  chunksTotal(): number {
    return this.arrivals;
  }

  end(reason: string): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    this.chunks = [];
    this.endCall(reason);
    this.listener.ended?.();
  }

  private take(chunk: Buffer): void {
    if (this.hasEnded) return;
    this.arrivals++;
    if (this.chunks.length === 0) return this.deliver(chunk);
    this.chunks.push(chunk);
    this.chunkBytes += chunk.length;
    if (this.chunkBytes >= this.neededBytes) this.deliver(Buffer.concat(this.chunks.splice(0)));
  }

  /** Delivers all complete messages, and keeps the rest. */
  private deliver(bytes: Buffer): void {
    for (let at = 0; at < bytes.length && !this.hasEnded;) {
      const left = bytes.length - at;
      const length = left < PREFIX_BYTES ? 0 : getU32(bytes, at + 1);
      if (bytes[at] !== 0) return this.end("Compressed messages are not supported.");
      if (length > MAX_MESSAGE_BYTES) return this.end(`A message is longer than ${MAX_MESSAGE_BYTES} bytes.`);
      if (left < PREFIX_BYTES + length) {
        this.chunks.push(bytes.subarray(at));
        this.chunkBytes = left;
        this.neededBytes = PREFIX_BYTES + length;
        return;
      }
      const start = at + PREFIX_BYTES;
      at = start + length;
      this.listener.received(bytes.subarray(start, at));
    }
  }
}
