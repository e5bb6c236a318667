// A trunk is one connection for the busy lanes of two nodes. All their messages of a turn leave in one write, without HTTP/2.
// README.md has the format, and perf-reports/replication.md the gain.
import { RingQueue, getU32, nextPoll, putU32 } from "../../../base/primitives/index";
import { MAX_MESSAGE_BYTES } from "./peer-service";
import type { LaneCall, MessageListener, TrunkWire, TrunkWires, Wire } from "./wires";

/** Both sides begin with it. The last byte is the format. HTTP/2 begins with another letter. */
export const TRUNK_PREFACE = Buffer.from("BASALT\0\x01", "latin1");
/** The lanes of a trunk, with the numbers of their channels. Heartbeats have a trunk of their own. */
export const CHANNELS = { bulk: 1, commands: 2, transactions: 3 } as const;

const LAST_CHANNEL = 3;
/** Its messages are the reason for the end, or empty signs of life. */
const CONTROL = 0;
const CONTINUES = 0x80;
const HEADER_BYTES = 5;
/** A write takes this much from each channel, so a long message delays the other lanes only by parts. */
const SHARE_BYTES = 1024 * 1024;
const SIGN_EVERY_MS = 2000;
const MAX_MISSED_SIGNS = 4;
/** For the reason to reach the other side. */
const LINGER_MS = 200;
const MAX_REASON_BYTES = 1000;
const NO_BYTES: Buffer = Buffer.alloc(0);
/** A new buffer for each write would cost page faults and garbage collections. */
const REUSED = Buffer.allocUnsafeSlow(SHARE_BYTES);

type Ended = (reason: string) => void;

class Channel {
  readonly unsent = new RingQueue<{ rest: Buffer; readonly written: (() => void) | undefined }>();
  /** Of the message that is arriving. */
  readonly parts: Buffer[] = [];
  partBytes = 0;
  user: { readonly call: LaneCall; readonly ended: Ended } | undefined;
}

export class Trunk {
  hasEnded = false;
  private wasConnected = false;
  /** The other side has sent its preface. */
  isUnderstood = false;
  private readonly channels = Array.from({ length: LAST_CHANNEL + 1 }, () => new Channel());
  private phase: "idle" | "planned" | "writing" = "idle";
  private afterWrite: (() => void)[] = [];
  /** The beginning of the preface or of a header, whose rest has not arrived. */
  private held = NO_BYTES;
  /** The first byte of the piece that is arriving, and how many of its bytes are missing. */
  private kind = 0;
  private missingBytes = 0;
  private missedSigns = 0;
  private chunksTotal = 0;
  private cancelSign: () => void;
  private socket: TrunkWire;
  /** The hellos have passed, so the limits for strangers no longer need Node's socket. */
  private mayChangeSocket = false;

  constructor(
    socket: Wire,
    private readonly wires: TrunkWires,
    /** The other side has begun to use a channel. This must `open` it. */
    private readonly called?: (channel: number) => void,
  ) {
    this.cancelSign = this.signLater();
    socket.setNoDelay(true);
    socket.on("connect", () => {
      this.wasConnected = true;
    });
    this.socket = this.listenTo(socket);
    socket.write(TRUNK_PREFACE);
  }

  private listenTo(socket: TrunkWire): TrunkWire {
    const end = (reason: string): void => (socket === this.socket ? this.end(reason) : undefined);
    socket.on("data", (chunk: Buffer) => this.take(chunk));
    socket.on("error", (error) => end(`The connection has failed: ${error.message}.`));
    for (const event of ["end", "close"] as const) socket.on(event, () => end("The connection has ended."));
    return socket;
  }

  /** Something has taken the connection, but it knows no trunks. */
  get isRefused(): boolean {
    return this.hasEnded && this.wasConnected && !this.isUnderstood;
  }

  /** Each channel is opened once. The end of one is the end of the trunk. */
  open(channel: number, listener: MessageListener, ended: Ended): LaneCall {
    const call: LaneCall = {
      listener,
      write: (message, written) => this.write(channel, message, written),
      greeted: () => {
        this.mayChangeSocket = true;
      },
      hurry: this.send,
      chunksTotal: () => this.chunksTotal,
      end: (reason) => this.end(reason),
    };
    this.channels[channel]!.user = { call, ended };
    return call;
  }

  end(reason: string): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    this.cancelSign();
    const { socket } = this;
    if (socket.connecting || !socket.writable) socket.destroy();
    else {
      socket.end(joined([CONTROL], [Buffer.from(reason)]));
      this.wires.after(LINGER_MS, () => socket.destroy());
    }
    for (const { user } of this.channels.splice(0)) {
      user?.ended(reason);
      user?.call.listener.ended?.();
    }
  }

  private signLater(): () => void {
    const sign = (): void => {
      if (this.missedSigns++ === MAX_MISSED_SIGNS) return this.end("It does not answer pings.");
      this.cancelSign = this.signLater();
      this.write(CONTROL, NO_BYTES, undefined);
    };
    return nextPoll(this.wires, sign, SIGN_EVERY_MS);
  }

  // ── Sending ───────────────────────────────────────────────────────────────────────────────────────────────────────

  private write(channel: number, message: Buffer, written: (() => void) | undefined): void {
    if (this.hasEnded) return;
    this.channels[channel]!.unsent.push({ rest: message, written });
    if (this.phase !== "idle") return;
    this.phase = "planned";
    this.wires.atTurnEnd("send", this.send);
  }

  private readonly send = (): void => {
    if (this.phase !== "planned" || this.hasEnded) return;
    this.phase = "writing";
    const kinds: number[] = [];
    const pieces: Buffer[] = [];
    this.channels.forEach(({ unsent }, channel) => {
      for (let room = SHARE_BYTES; room > 0 && unsent.length > 0;) {
        const first = unsent.peek()!;
        const { rest } = first;
        if (rest.length > room) {
          kinds.push(channel | CONTINUES);
          pieces.push(rest.subarray(0, room));
          first.rest = rest.subarray(room);
        } else {
          kinds.push(channel);
          pieces.push(rest);
          unsent.shift();
          if (first.written !== undefined) this.afterWrite.push(first.written);
        }
        room -= rest.length;
      }
    });
    if (this.mayChangeSocket) this.changeSocket();
    this.socket.write(joined(kinds, pieces, this.socket.copiesAtOnce), this.sent);
  };

  private changeSocket(): void {
    const cheaper = this.wires.takeOver?.(this.socket);
    if (cheaper === undefined) return;
    this.socket = this.listenTo(cheaper);
    this.mayChangeSocket = false;
  }

  private readonly sent = (error?: Error | null): void => {
    // The socket reports the error, too.
    if (error || this.hasEnded) return;
    const { afterWrite } = this;
    this.afterWrite = [];
    for (const written of afterWrite) written();
    this.phase = this.channels.some(({ unsent }) => unsent.length > 0) ? "planned" : "idle";
    if (this.phase === "planned") this.wires.afterTurn(this.send);
  };

  // ── Receiving ─────────────────────────────────────────────────────────────────────────────────────────────────────

  private take(chunk: Buffer): void {
    this.missedSigns = 0;
    this.chunksTotal++;
    const bytes = this.held.length === 0 ? chunk : Buffer.concat([this.held, chunk]);
    let at = 0;
    if (!this.isUnderstood) {
      if (bytes.length < TRUNK_PREFACE.length) {
        this.held = bytes;
        return;
      }
      at = TRUNK_PREFACE.length;
      if (!TRUNK_PREFACE.equals(bytes.subarray(0, at))) return this.end("The other side speaks only gRPC.");
      this.isUnderstood = true;
    }
    while (at < bytes.length && !this.hasEnded) {
      if (this.missingBytes === 0) {
        if (bytes.length - at < HEADER_BYTES) break;
        this.kind = bytes[at]!;
        this.missingBytes = getU32(bytes, at + 1);
        at += HEADER_BYTES;
      }
      const part = bytes.subarray(at, at + this.missingBytes);
      at += part.length;
      this.missingBytes -= part.length;
      this.takePart(part);
    }
    this.held = at === bytes.length || this.hasEnded ? NO_BYTES : bytes.subarray(at);
  }

  private takePart(part: Buffer): void {
    const number = this.kind & ~CONTINUES;
    const channel = this.channels[number];
    if (channel === undefined) return this.end(`Channel ${number} is unknown.`);
    channel.partBytes += part.length;
    if (channel.partBytes + this.missingBytes > MAX_MESSAGE_BYTES)
      return this.end(`A message is longer than ${MAX_MESSAGE_BYTES} bytes.`);
    if (this.missingBytes > 0 || this.kind !== number) {
      if (part.length > 0) channel.parts.push(part);
      return;
    }
    const message = channel.parts.length === 0 ? part : Buffer.concat([...channel.parts.splice(0), part]);
    channel.partBytes = 0;
    if (number === CONTROL)
      return message.length === 0 ? undefined : this.end(message.toString("utf8", 0, MAX_REASON_BYTES));
    if (channel.user === undefined) this.called?.(number);
    if (channel.user === undefined) this.end(`Channel ${number} is not open.`);
    else channel.user.call.listener.received(message);
  }
}

/** The pieces, each behind its header. */
function joined(kinds: readonly number[], pieces: readonly Buffer[], mayReuse = false): Buffer {
  let length = 0;
  for (const piece of pieces) length += HEADER_BYTES + piece.length;
  const bytes = mayReuse && length <= REUSED.length ? REUSED.subarray(0, length) : Buffer.allocUnsafe(length);
  let at = 0;
  pieces.forEach((piece, index) => {
    bytes[at] = kinds[index]!;
    putU32(bytes, at + 1, piece.length);
    bytes.set(piece, at + HEADER_BYTES);
    at += HEADER_BYTES + piece.length;
  });
  return bytes;
}
