// A TCP connection between two simulated processes. Bytes arrive in order, in chunks of any size. A cut in either direction holds them
// up without a word, because the acknowledgements cannot pass. They go on when the cut has healed.
// With a wrong MTU, a long write holds up itself and all that follows it.
import type { SeededRandom } from "../../../../src/base/primitives/index";
import type { Wire } from "../../../../src/cluster/peers/transport/wires";
import type { Agenda } from "../agenda";
import type { Network } from "../network";
import type { ProcessLife } from "./process-life";

const RESEND_MS = 200;
const FLAKY_RESETS = 0.005;
const PACKET_BYTES = 1400;

export interface WireEnd {
  readonly nodeId: number;
  readonly life: ProcessLife;
}

export interface WireSurroundings {
  readonly agenda: Agenda;
  readonly random: SeededRandom;
  readonly network: () => Network;
}

type Listener = (value: never) => void;
/** undefined is the end of the connection. */
type Segment = Buffer | undefined;

export class SimWire implements Wire {
  connecting = false;
  writable = true;
  private other: SimWire | undefined;
  private readonly listeners = new Map<string, Listener[]>();
  private readonly unsent: Segment[] = [];
  private readonly unread: Segment[] = [];
  private isMoving = false;
  private isPaused = false;
  private isClosed = false;
  private peeking: ((firstByte: number) => void) | undefined;

  constructor(
    readonly own: WireEnd,
    private readonly otherNode: number,
    private readonly surroundings: WireSurroundings,
  ) {
    surroundings.network().wires.add(this);
    // The kernel ends the connections of a dead process.
    own.life.whenDead(() => this.destroy());
  }

  /** As by a firewall. The bytes that are under way are lost. */
  reset(): void {
    this.own.life.post(0, () => {
      if (this.writable) this.unsent.length = 0;
      this.fail("connection reset");
    });
  }

  /** `accept` makes the other end, or returns undefined if nothing listens there. */
  dial(accept: () => SimWire | undefined): void {
    this.connecting = true;
    const arrive = (): void => {
      if (this.isClosed) return;
      if (this.isCut) return this.surroundings.agenda.after(RESEND_MS, arrive);
      const other = accept();
      this.other = other;
      if (other === undefined) return this.own.life.post(0, () => this.fail("connection refused"), "peers");
      other.other = this;
      this.connecting = false;
      this.own.life.post(0, () => this.emit("connect"), "peers");
      this.move();
    };
    this.surroundings.agenda.after(this.surroundings.network().streamDelayMs(), arrive);
  }

  /** Shows the first byte that arrives, before any listener gets it. */
  peek(see: (firstByte: number) => void): void {
    this.peeking = see;
  }

  setNoDelay(): void {
    // Nothing is delayed on purpose here.
  }

  on(event: string, listener: Listener): void {
    this.listeners.set(event, [...(this.listeners.get(event) ?? []), listener]);
  }

  readonly copiesAtOnce = true;

  write(bytes: Buffer, written?: () => void): void {
    if (!this.writable) return;
    this.send(Buffer.from(bytes));
    if (written !== undefined) this.own.life.post(0, written);
  }

  end(bytes: Buffer): void {
    this.write(bytes);
    this.endWriting();
  }

  destroy(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.surroundings.network().wires.delete(this);
    this.endWriting();
    this.own.life.post(0, () => this.emit("close"));
  }

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    this.isPaused = false;
    this.own.life.post(0, () => this.read(), "peers");
  }

  private get isCut(): boolean {
    const network = this.surroundings.network();
    return network.isCut(this.own.nodeId, this.otherNode) || network.isCut(this.otherNode, this.own.nodeId);
  }

  private endWriting(): void {
    if (this.writable) this.send(undefined);
    this.writable = false;
  }

  private send(segment: Segment): void {
    this.unsent.push(segment);
    this.move();
  }

  private move(delayMs?: number): void {
    const { other, surroundings } = this;
    if (this.isMoving || other === undefined) return;
    this.isMoving = true;
    const network = surroundings.network();
    const bytes = Math.min(PACKET_BYTES, this.unsent[0]?.length ?? 0);
    surroundings.agenda.after(
      delayMs ??
        network.streamDelayMs(this.own.nodeId, this.otherNode) + (network.msPerKilobyte * bytes) / 1000,
      () => {
        this.isMoving = false;
        if (other.isClosed) return;
        if (this.isCut) return this.move(RESEND_MS);
        const passing = this.takePassing();
        if (passing.length === 0 && this.unsent.length > 0) return this.move(RESEND_MS);
        other.unread.push(...passing);
        other.own.life.post(0, () => other.read(), "peers");
        if (this.unsent.length > 0) this.move();
      },
    );
  }

  /** A slow link carries one packet at a time. */
  private takePassing(): Segment[] {
    const { unsent, surroundings } = this;
    const network = surroundings.network();
    const maxBytes = network.maxPacketBytes(this.own.nodeId, this.otherNode);
    const lostAt = unsent.findIndex((segment) => segment !== undefined && segment.length > maxBytes);
    const count = lostAt < 0 ? unsent.length : lostAt;
    if (network.msPerKilobyte === 0) return unsent.splice(0, count);
    const passing: Segment[] = [];
    for (let room = PACKET_BYTES; room > 0 && passing.length < count;) {
      const segment = unsent.shift();
      if (segment !== undefined && segment.length > room) unsent.unshift(segment.subarray(room));
      passing.push(segment?.subarray(0, room));
      room -= segment?.length ?? 0;
    }
    return passing;
  }

  private read(): void {
    const { random, network } = this.surroundings;
    while (this.unread.length > 0 && !this.isPaused && !this.isClosed) {
      const segment = this.unread.shift();
      if (segment === undefined) {
        this.emit("end");
        return this.destroy();
      }
      this.peeking?.(segment[0]!);
      this.peeking = undefined;
      const length = random.chance(0.1) ? random.between(1, segment.length) : segment.length;
      if (length < segment.length) this.unread.unshift(segment.subarray(length));
      this.emit("data", segment.subarray(0, length));
      if (network().isFlaky && random.chance(FLAKY_RESETS)) this.reset();
    }
  }

  private fail(reason: string): void {
    if (this.isClosed) return;
    this.emit("error", new Error(reason));
    this.destroy();
  }

  private emit(event: string, value?: unknown): void {
    for (const listener of this.listeners.get(event) ?? []) listener(value as never);
  }
}
