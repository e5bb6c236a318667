// One connection of the native socket layer. It has no buffer of its own: NativeSockets collects its output until the
// end of the turn, and the addon keeps the bytes that the kernel does not take.
import { withoutIpv4Mapping } from "../../../base/primitives/index";
import type { Scheduler } from "../../../base/primitives/index";
import type { OutputBlock, OutputBlockPool } from "../../../formats/resp/index";
import type { NativeSocketSet } from "../../../storage/addon/index";
import type { ClientSocket, SocketHandler } from "./socket-layer";

/** The sockets of one port, as each of them sees the others. */
export interface SocketGroup {
  readonly native: NativeSocketSet;
  readonly pool: OutputBlockPool;
  readonly scheduler: Scheduler;
  /** Copies the bytes of a block. They are sent at the end of the turn. */
  collect(socket: NativeSocket, block: OutputBlock): void;
  /** Sends all collected bytes. */
  flush(): void;
  /** Takes the result of a send. */
  sent(socket: NativeSocket, result: number): void;
  /** Closes a socket. */
  lose(socket: NativeSocket): void;
}

const enum Phase {
  open,
  /** `end` was called: nothing more is written, and input is dropped. */
  ending,
  closed,
}

/** How long the peer may take to close the connection after we have ended our side. */
const LINGER_MS = 10_000;

const NO_HANDLER: SocketHandler = {
  chunk: () => undefined,
  drained: () => undefined,
  closed: () => undefined,
};

export class NativeSocket implements ClientSocket {
  readonly remoteAddress: string;
  readonly localAddress: string;
  /** This field and the next are for NativeSockets only. */
  handler: SocketHandler = NO_HANDLER;
  /** Bytes written in this turn and not sent yet. */
  pendingBytes = 0;
  /** The addon holds bytes that the kernel has not taken yet. */
  private isBacked = false;
  private phase: Phase = Phase.open;
  private cancelLinger: (() => void) | undefined;

  constructor(
    private readonly layer: SocketGroup,
    readonly id: number,
    private readonly descriptor: number,
  ) {
    const [remote, local] = layer.native.addresses(id);
    this.remoteAddress = withoutIpv4Mapping(remote);
    this.localAddress = withoutIpv4Mapping(local);
  }

  get fileDescriptor(): number {
    return this.phase === Phase.closed ? -1 : this.descriptor;
  }

  get bufferedBytes(): number {
    return this.pendingBytes + (this.isBacked ? this.layer.native.queuedBytes(this.id) : 0);
  }

  get buffersInAddon(): boolean {
    return true;
  }

  get isOpen(): boolean {
    return this.phase === Phase.open;
  }

  write(block: OutputBlock): void {
    if (this.phase === Phase.open) this.layer.collect(this, block);
    this.layer.pool.release(block);
  }

  writeBorrowed(parts: readonly Buffer[]): void {
    this.sendPending();
    if (this.phase === Phase.open) this.layer.sent(this, this.layer.native.sendParts(this.id, ...parts));
  }

  expect(bytes: number): void {
    if (this.phase === Phase.open) this.layer.native.expect(this.id, bytes);
  }

  pause(): void {
    if (this.phase === Phase.open) this.layer.native.pause(this.id);
  }

  resume(): void {
    if (this.phase === Phase.open) this.layer.native.resume(this.id);
  }

  end(): void {
    if (this.phase !== Phase.open) return;
    this.sendPending();
    // The attempt to send may have shown that the connection is gone.
    if (this.phase !== Phase.open) return;
    this.phase = Phase.ending;
    this.layer.native.end(this.id);
    if (!this.isBacked) this.linger();
  }

  destroy(): void {
    if (this.phase === Phase.closed) return;
    this.sendPending();
    this.layer.lose(this);
  }

  /** The kernel has refused bytes, and the addon holds them. */
  backedUp(): void {
    this.isBacked = true;
    // An I/O thread may report this after `end`. A slow reader still gets all of its output.
    this.cancelLinger?.();
  }

  /** The kernel has taken all bytes that the addon held. */
  drained(): void {
    this.isBacked = false;
    if (this.phase === Phase.open) this.handler.drained();
    else this.linger();
  }

  peerEnded(): void {
    if (this.handler.peerEnded === undefined) this.end();
    else this.handler.peerEnded();
  }

  /** Marks the socket as closed. Returns false if it was closed already. */
  becomeClosed(): boolean {
    if (this.phase === Phase.closed) return false;
    this.phase = Phase.closed;
    this.isBacked = false;
    this.cancelLinger?.();
    this.cancelLinger = undefined;
    return true;
  }

  /** The list of writers may keep this socket for long. It must not keep the connection. */
  tellClosed(): void {
    this.handler.closed();
    this.handler = NO_HANDLER;
  }

  private sendPending(): void {
    if (this.pendingBytes > 0) this.layer.flush();
  }

  private linger(): void {
    this.cancelLinger?.();
    this.cancelLinger = this.layer.scheduler.after(LINGER_MS, () => this.destroy());
  }
}
