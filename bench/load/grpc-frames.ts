// HTTP/2 frames for gRPC calls (RFC 9113). A frame is
//
//   length u24 ‖ type u8 ‖ flags u8 ‖ stream u32 ‖ payload
//
// Requests have the same length and differ only in the stream, the key's digits and the value. So one request serves as
// the template of all others.
import { putVarint, varintLength } from "../../src/base/primitives/index";
import type { GrpcCall } from "./grpc-calls";
import type { KeySource } from "./workloads/key-source";
import type { ValuePool } from "./workloads/request-batch";
import { patchDigits } from "./workloads/request-batch";
import { KEY_DIGITS } from "./workloads/request-template";

export const HEAD_BYTES = 9;

const PREFIX_BYTES = 5;

export const FrameType = {
  data: 0,
  headers: 1,
  resetStream: 3,
  settings: 4,
  ping: 6,
  goAway: 7,
  windowUpdate: 8,
} as const;

export const Flag = { ack: 1, endStream: 1, endHeaders: 4 } as const;

/** How many bytes the server may send on a connection: practically no limit. */
const RECEIVE_WINDOW_BYTES = 0x7f000000;

export function frame(type: number, flags: number, stream: number, payload: Buffer): Buffer {
  const head = Buffer.alloc(HEAD_BYTES);
  head.writeUIntBE(payload.length, 0, 3);
  head[3] = type;
  head[4] = flags;
  head.writeUInt32BE(stream, 5);
  return Buffer.concat([head, payload]);
}

/** The first bytes of a connection. */
export function preface(): Buffer {
  const window = Buffer.alloc(4);
  window.writeUInt32BE(RECEIVE_WINDOW_BYTES);
  return Buffer.concat([
    Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "latin1"),
    frame(FrameType.settings, 0, 0, Buffer.alloc(0)),
    frame(FrameType.windowUpdate, 0, 0, window),
  ]);
}

/**
 * Headers in HPACK (RFC 7541). `:method POST` and `:scheme http` are in its fixed table. The other four are written out
 * once, which adds them to the table of the connection. Afterwards, one byte names each.
 */
const firstHeaders = (path: string): Buffer =>
  Buffer.concat([
    Buffer.from([0x83, 0x86]),
    literal(0x44, path),
    literal(0x41, "127.0.0.1"),
    literal(0x5f, "application/grpc"),
    Buffer.from([0x40]),
    text("te"),
    text("trailers"),
  ]);
const LATER_HEADERS = Buffer.from([0x83, 0x86, 0xc1, 0xc0, 0xbf, 0xbe]);

function literal(name: number, value: string): Buffer {
  return Buffer.concat([Buffer.from([name]), text(value)]);
}

function text(value: string): Buffer {
  return Buffer.concat([Buffer.from([value.length]), Buffer.from(value, "latin1")]);
}

export class CallFrames {
  /** Of a request, and of the part that counts for the connection's window. */
  readonly length: number;
  readonly dataBytes: number;
  readonly minAnswerBytes: number;
  private readonly template: Buffer;
  private readonly data: Buffer;
  private readonly digitsAt: number;
  private readonly valueAt: number;

  constructor(
    private readonly call: GrpcCall,
    public keys: KeySource,
    private readonly firstKey: number,
    private readonly values: ValuePool,
    valueBytes: number,
  ) {
    this.minAnswerBytes = PREFIX_BYTES + call.answerValues * valueBytes;
    const key = Buffer.from(`key:${"0".repeat(KEY_DIGITS)}`, "latin1");
    const keyField = Buffer.concat([Buffer.from([0x0a, key.length]), key]);
    const afterKey = call.hasValue
      ? Buffer.concat([Buffer.from([0x12]), varint(valueBytes), Buffer.alloc(valueBytes)])
      : Buffer.from(call.rest);
    // gRPC: not compressed, then the length.
    const prefix = Buffer.alloc(PREFIX_BYTES);
    prefix.writeUInt32BE(keyField.length + afterKey.length, 1);
    const message = Buffer.concat([prefix, keyField, afterKey]);
    this.dataBytes = message.length;
    this.data = frame(FrameType.data, Flag.endStream, 0, message);
    this.template = Buffer.concat([frame(FrameType.headers, Flag.endHeaders, 0, LATER_HEADERS), this.data]);
    this.length = this.template.length;
    this.valueAt = this.length - valueBytes;
    this.digitsAt = this.length - afterKey.length - KEY_DIGITS;
  }

  /** The first request of a connection. It uses the first key. */
  first(stream: number): Buffer {
    const data = Buffer.from(this.data);
    data.writeUInt32BE(stream, 5);
    patchDigits(data, this.digitsAt - (this.length - data.length), this.firstKey, KEY_DIGITS);
    return Buffer.concat([
      frame(FrameType.headers, Flag.endHeaders, stream, firstHeaders(this.call.path)),
      data,
    ]);
  }

  /** Writes a request with the next key and value to `into`. */
  write(into: Buffer, at: number, stream: number): void {
    into.set(this.template, at);
    into.writeUInt32BE(stream, at + 5);
    into.writeUInt32BE(stream, at + this.length - this.data.length + 5);
    patchDigits(into, at + this.digitsAt, this.firstKey + this.keys.next(), KEY_DIGITS);
    if (this.call.hasValue) into.set(this.values.next(), at + this.valueAt);
  }
}

function varint(value: number): Buffer {
  const bytes = Buffer.alloc(varintLength(value));
  putVarint(bytes, 0, value);
  return bytes;
}
