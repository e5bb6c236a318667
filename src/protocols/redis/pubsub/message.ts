// One published message in its wire format. It is encoded once and shared by all receivers. RESP2 and RESP3 differ only
// in the first byte.
import type { ByteString } from "../../../base/primitives/index";

const ASTERISK = 0x2a;
const GREATER = 0x3e;
const LINE_END = Buffer.from("\r\n", "latin1");

/** A part of a command's buffer, or a text that the server made. */
export type Payload = Buffer | ByteString;

export class Message {
  private readonly head: ByteString;
  private readonly payload: Payload;
  private resp2: Buffer | undefined;
  private resp3: Buffer | undefined;

  private constructor(head: ByteString, payload: Payload) {
    this.head = head;
    this.payload = payload;
  }

  static toChannel(channel: ByteString, payload: Payload): Message {
    return new Message(`3\r\n${bulk("message")}${bulk(channel)}`, payload);
  }

  static toShard(channel: ByteString, payload: Payload): Message {
    return new Message(`3\r\n${bulk("smessage")}${bulk(channel)}`, payload);
  }

  static toPattern(pattern: ByteString, channel: ByteString, payload: Payload): Message {
    return new Message(`4\r\n${bulk("pmessage")}${bulk(pattern)}${bulk(channel)}`, payload);
  }

  /** All receivers share this buffer, so it must not be changed. */
  bytes(protocol: 2 | 3): Buffer {
    if (protocol === 2) {
      this.resp2 ??= this.encoded(ASTERISK);
      return this.resp2;
    }
    this.resp3 ??= this.encoded(GREATER);
    return this.resp3;
  }

  private encoded(type: number): Buffer {
    const payload = typeof this.payload === "string" ? Buffer.from(this.payload, "latin1") : this.payload;
    const head = Buffer.from(`${String.fromCharCode(type)}${this.head}$${payload.length}\r\n`, "latin1");
    return Buffer.concat([head, payload, LINE_END]);
  }
}

function bulk(text: ByteString): ByteString {
  return `$${text.length}\r\n${text}\r\n`;
}
