// One open stream, after both sides have said hello. It takes frames from its lane only as fast as the network accepts
// them. So everything else still waits in the lane, which knows that those frames have certainly not left.
import { SeededRandom, errorText } from "../../../base/primitives/index";
import { decodeFrame, encodePadding, encodePart } from "../../messages/index";
import type { Frame } from "../../messages/index";
import { MAX_MESSAGE_BYTES } from "../transport/peer-service";
import type { LaneCall } from "../transport/wires";

/** At most this much, plus one frame, waits inside the call. */
const WINDOW_BYTES = 1024 * 1024;
/** Long frames are cut into parts of this length. */
const PART_BYTES = 4 * 1024 * 1024;
/** Longest received frame. A reply may have 128 MiB, and a few short events share its frame. */
const MAX_FRAME_BYTES = 160 * 1024 * 1024;
const MAX_REUSED_BYTES = 512 * 1024;

/** A sign of life follows this many whole intervals between checks without a frame. */
const SIGN_CHECKS = 2;
const SIGN_OF_LIFE = Buffer.alloc(0);
const NOISE = new SeededRandom(1);
/** A frame that is longer than a jumbo packet, also if a tunnel compresses it. */
export const PADDING = encodePadding(Buffer.from(Array.from({ length: 10_000 }, () => NOISE.below(256))));

/** The lane, as its stream sees it. */
export interface StreamUser {
  /** The next frame to send, or undefined if there is none. */
  next(): Buffer | undefined;
  received(frame: Frame, stream: LaneStream): void;
  /** The stream has ended, from either side. Called once. */
  ended(stream: LaneStream): void;
}

export class LaneStream {
  private unwrittenBytes = 0;
  private reused = Buffer.alloc(0);
  /** The rest of a long frame that is being sent in parts. */
  private rest: Buffer | undefined;
  private received: Buffer[] = [];
  private receivedBytes = 0;
  private hasEnded = false;
  private checksToSign = 1;
  private checkedChunks = 0;

  constructor(
    private readonly call: LaneCall,
    private readonly user: StreamUser,
  ) {
    call.listener = { received: (bytes) => this.take(bytes), ended: () => this.ended() };
  }

  /**
   * Memory for the frame that `pump` takes next. If all earlier frames have left, it is the same as before: V8 collects its whole
   * heap after every 64 MiB of new buffers.
   */
  readonly allocateNext = (bytes: number): Buffer => {
    if (this.unwrittenBytes > 0 || bytes > MAX_REUSED_BYTES) return Buffer.allocUnsafe(bytes);
    if (bytes > this.reused.length)
      this.reused = Buffer.allocUnsafeSlow(Math.min(2 * bytes, MAX_REUSED_BYTES));
    return this.reused;
  };

  /** Sends frames until the lane has none or the network is busy. */
  pump(): void {
    while (!this.hasEnded && this.unwrittenBytes < WINDOW_BYTES) {
      const message = this.nextMessage();
      if (message === undefined) return;
      this.unwrittenBytes += message.length;
      this.checksToSign = SIGN_CHECKS + 1;
      this.call.write(message, () => {
        this.unwrittenBytes -= message.length;
        this.pump();
      });
    }
  }

  /** Sends an empty frame if no other has left lately. Returns whether anything has arrived since the last call. */
  check(): boolean {
    if (--this.checksToSign === 0) {
      this.checksToSign = SIGN_CHECKS;
      if (this.unwrittenBytes === 0) this.call.write(SIGN_OF_LIFE);
    }
    const before = this.checkedChunks;
    this.checkedChunks = this.call.chunksTotal();
    return this.checkedChunks !== before;
  }

  /** If large packets are lost, this stalls the stream, as a client's large value would. The other side then notices the silence. */
  sendPadding(): void {
    if (this.unwrittenBytes === 0) this.call.write(PADDING);
  }

  /** The frames that were sent do not wait for the end of the turn. */
  hurry(): void {
    this.call.hurry?.();
  }

  /** Ends the stream from this side. The lane hears `ended` during this call. */
  end(reason: string): void {
    this.call.end(reason);
  }

  private nextMessage(): Buffer | undefined {
    const frame = this.rest ?? this.user.next();
    if (frame === undefined) return undefined;
    if (this.rest === undefined && frame.length <= MAX_MESSAGE_BYTES) return frame;
    const isLast = frame.length <= PART_BYTES;
    this.rest = isLast ? undefined : frame.subarray(PART_BYTES);
    return encodePart(isLast ? frame : frame.subarray(0, PART_BYTES), isLast);
  }

  private take(bytes: Buffer): void {
    if (bytes.length === 0) return;
    let frame: Frame | undefined;
    try {
      frame = this.joined(decodeFrame(bytes));
    } catch (error) {
      this.end(`A frame could not be read: ${errorText(error)}.`);
      return;
    }
    if (frame !== undefined) this.user.received(frame, this);
  }

  /** Returns the frame itself, or the frame that its parts make up, or undefined if parts are missing. */
  private joined(frame: Frame): Frame | undefined {
    const part = frame.part ?? frame.lastPart;
    if (part === undefined) return frame;
    // Each part keeps its whole message in memory, so short ones could hold far more than their sum.
    if (frame.part !== undefined && part.length < PART_BYTES) throw new RangeError("a part is too short");
    this.received.push(part);
    this.receivedBytes += part.length;
    if (this.receivedBytes > MAX_FRAME_BYTES)
      throw new RangeError(`it is longer than ${MAX_FRAME_BYTES} bytes`);
    if (frame.lastPart === undefined) return undefined;
    const whole = Buffer.concat(this.received);
    this.received = [];
    this.receivedBytes = 0;
    return decodeFrame(whole);
  }

  private ended(): void {
    this.hasEnded = true;
    this.rest = undefined;
    this.received = [];
    this.user.ended(this);
  }
}
