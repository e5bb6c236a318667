// Serves the sockets of trunks through the addon, which costs less than Node's streams and can use an I/O thread.
// Node opens each connection and carries its hellos. Then the addon takes the socket over.
import { EventEmitter } from "node:events";
import { Socket } from "node:net";
import type { Scheduler } from "../../../base/primitives/index";
import { isIdle } from "../../../base/primitives/index";
import { SocketEventKind, SocketSetLimit, loadAddon } from "../../../storage/addon/index";
import type { NativeSocketSet } from "../../../storage/addon/index";
import type { TrunkWire } from "./wires";

const EVENT_WORDS = 4;

export class AddonWires {
  private readonly events = new Int32Array(SocketSetLimit.events * EVENT_WORDS);
  private readonly wires = new Map<number, AddonWire>();
  /** Exists only while there are wires, because it keeps the process alive. */
  private native: NativeSocketSet | undefined;

  constructor(
    private readonly threads: number,
    private readonly scheduler?: Scheduler,
  ) {}

  /** Returns undefined while Node holds bytes of the connection, or if the process has no file descriptor left. */
  takeOver(socket: TrunkWire): TrunkWire | undefined {
    const descriptor = socket instanceof Socket ? idleDescriptorOf(socket) : undefined;
    if (descriptor === undefined) return undefined;
    this.native ??= this.open();
    const native = this.native;
    const id = native.adopt(descriptor);
    if (id < 0) return void this.forget(id);
    socket.destroy();
    native.handOver(id);
    const wire = new AddonWire(native, id, () => this.forget(id));
    this.wires.set(id, wire);
    return wire;
  }

  private open(): NativeSocketSet {
    const { Sockets } = loadAddon();
    const options = { batches: false, readsLarge: true, threads: this.threads };
    const native: NativeSocketSet = new Sockets(
      this.events,
      new Int32Array(0),
      new Uint8Array(0),
      (count, ...slabs) => {
        const { scheduler } = this;
        const deliver = (): void => this.deliver(native, count, slabs);
        // On an idle node, no other input would share the turn.
        if (scheduler?.handleInput !== undefined && isIdle(scheduler)) scheduler.handleInput(deliver);
        else deliver();
      },
      options,
    );
    return native;
  }

  private deliver(native: NativeSocketSet, count: number, slabs: readonly Buffer[]): void {
    const { events } = this;
    // A later set uses the same ids.
    for (let at = 0; at < count * EVENT_WORDS && native === this.native; at += EVENT_WORDS) {
      const wire = this.wires.get(events[at]!);
      const what = events[at + 1]!;
      if (what >= 0) wire?.emit("data", slabs[what]!.subarray(events[at + 2], events[at + 3]));
      else wire?.tell(what);
    }
  }

  private forget(id: number): void {
    this.wires.delete(id);
    if (this.wires.size > 0) return;
    this.native?.close();
    this.native = undefined;
  }
}

/** Node has no public way to a socket's file descriptor. If its field ever changes, the trunks stay with Node, and private-fields.test.ts fails. */
function idleDescriptorOf(socket: Socket): number | undefined {
  if (socket.readyState !== "open" || socket.readableLength > 0 || socket.writableLength > 0)
    return undefined;
  const handle: unknown = Reflect.get(socket, "_handle");
  const descriptor = typeof handle === "object" && handle !== null && "fd" in handle ? handle.fd : undefined;
  return typeof descriptor === "number" && descriptor >= 0 ? descriptor : undefined;
}

class AddonWire extends EventEmitter implements TrunkWire {
  readonly connecting = false;
  readonly copiesAtOnce = true;
  writable = true;
  private isDestroyed = false;
  /** The callbacks of writes that the kernel has not taken yet. */
  private readonly waiting: (() => void)[] = [];

  constructor(
    private readonly native: NativeSocketSet,
    private readonly id: number,
    private readonly destroyed: () => void,
  ) {
    super();
  }

  write(bytes: Buffer, written?: () => void): void {
    if (!this.writable) return;
    const result = this.native.send(this.id, bytes, bytes.length);
    if (result < 0) return this.destroy();
    if (written === undefined) return;
    if (result === 0) written();
    else this.waiting.push(written);
  }

  end(bytes: Buffer): void {
    this.write(bytes);
    if (this.writable) this.native.end(this.id);
    this.writable = false;
  }

  destroy(): void {
    if (this.isDestroyed) return;
    this.isDestroyed = true;
    this.writable = false;
    this.native.release(this.id);
    this.destroyed();
    process.nextTick(() => this.emit("close"));
  }

  /** `backedUp` needs no action: the result of the next write says the same. */
  tell(what: number): void {
    if (what === SocketEventKind.drained) for (const written of this.waiting.splice(0)) written();
    else if (what === SocketEventKind.peerEnded) this.emit("end");
    else if (what === SocketEventKind.gone) this.destroy();
  }
}
