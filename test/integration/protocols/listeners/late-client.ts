// A gRPC client that reads no answer or PING in time, and so resets calls that the server has answered already.
//
// It writes its frames itself. From nghttp2 1.67 on, Node's own client ends the connection after a thousand frames for calls that it has reset.
import { connect } from "node:net";
import type { Socket } from "node:net";

const Type = { data: 0, headers: 1, reset: 3, settings: 4, ping: 6, goAway: 7, windowUpdate: 8 } as const;
const Flag = { endStream: 1, acknowledged: 1, endHeaders: 4 } as const;
const HEAD_BYTES = 9;
const CANCEL = 8;
/** Uncompressed, three bytes, and the key "k". */
const REQUEST = Buffer.from("00000000030a016b", "hex");

export class LateClient {
  /** The calls that have got a message. */
  readonly answered = new Set<number>();
  hasPong = false;
  /** The error code of each GOAWAY. */
  readonly goAways: number[] = [];
  isClosed = false;
  private readonly socket: Socket;
  private unread = Buffer.alloc(0);
  private lastStream = -1;

  constructor(port: number) {
    this.socket = connect(port, "127.0.0.1").on("data", (bytes: Buffer) => this.read(bytes));
    // `isClosed` shows a connection that has failed.
    this.socket
      .on("error", () => undefined)
      .on("close", () => {
        this.isClosed = true;
      });
    this.socket.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    this.send(Type.settings, 0, 0, Buffer.alloc(0));
    this.send(Type.windowUpdate, 0, 0, uint32(1 << 24));
  }

  /** Opens a call of RawGet, and returns its stream. */
  begin(timeoutMs: number, more: Readonly<Record<string, string>> = {}): number {
    const headers = {
      ":method": "POST",
      ":scheme": "http",
      ":authority": "localhost",
      ":path": "/RawKV/RawGet",
      "content-type": "application/grpc",
      "grpc-timeout": `${timeoutMs}m`,
      te: "trailers",
      ...more,
    };
    const literal = (text: string): string => String.fromCharCode(text.length) + text;
    const fields = Object.entries(headers).map(([name, value]) => `\0${literal(name)}${literal(value)}`);
    this.lastStream += 2;
    this.send(Type.headers, Flag.endHeaders, this.lastStream, Buffer.from(fields.join("")));
    return this.lastStream;
  }

  sendRequest(stream: number): void {
    this.send(Type.data, Flag.endStream, stream, REQUEST);
  }

  reset(stream: number): void {
    this.send(Type.reset, 0, stream, uint32(CANCEL));
  }

  /** The server answers when it has read all earlier frames. */
  ping(): void {
    this.hasPong = false;
    this.send(Type.ping, 0, 0, Buffer.alloc(8));
  }

  close(): void {
    this.socket.destroy();
  }

  private send(type: number, flags: number, stream: number, payload: Buffer): void {
    const head = [uint32(payload.length).subarray(1), Buffer.of(type, flags), uint32(stream)];
    this.socket.write(Buffer.concat([...head, payload]));
  }

  private read(bytes: Buffer): void {
    let rest = Buffer.concat([this.unread, bytes]);
    while (rest.length >= HEAD_BYTES && rest.length >= HEAD_BYTES + rest.readUIntBE(0, 3)) {
      const [type, flags] = rest.subarray(3);
      if (type === Type.data) this.answered.add(rest.readUInt32BE(5));
      if (type === Type.ping && flags === Flag.acknowledged) this.hasPong = true;
      if (type === Type.goAway) this.goAways.push(rest.readUInt32BE(HEAD_BYTES + 4));
      if (type === Type.settings && flags === 0) this.send(type, Flag.acknowledged, 0, Buffer.alloc(0));
      rest = rest.subarray(HEAD_BYTES + rest.readUIntBE(0, 3));
    }
    this.unread = rest;
  }
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}
