// The socket layer over the addon (native/src/sockets). One call brings the input of all connections that are ready.
// One call at the end of the turn sends the replies to all of them:
//
//   during the turn   write(A, "+OK\r\n")   write(B, ":7\r\n")   write(C, "+OK\r\n")
//                        ↓   copied at once, so that blocks return to their pool early
//   shared buffer     +OK\r\n:7\r\n+OK\r\n
//   list of writes    A: 5 bytes at 0,  B: 4 bytes at 5,  C: 5 bytes at 9
//                        ↓
//   end of the turn   native.flush(3) sends all three
//
// Output leaves after the turn's batch was handed to the log thread, so the disk is busy meanwhile. If this thread is
// about to sync the log itself, it sends the output first (`Listener.flush`).
//
// A write that would make more than `DIRECT_BYTES` of a connection wait is sent immediately. So if a socket reports
// more buffered bytes than that, the kernel has refused them. With I/O threads, a socket learns that up to 4 MiB later.
//
// perf-reports/sockets.md has the gain over Node's `net`, and that of making many system calls at once.
import { isIP } from "node:net";
import { lookup } from "node:dns/promises";
import { getSystemErrorMap } from "node:util";
import { assert, copyWords, errorText, listenFailure } from "../../../base/primitives/index";
import type { Scheduler, ViewedBytes } from "../../../base/primitives/index";
import type { OutputBlock, OutputBlockPool } from "../../../formats/resp/index";
import { SocketEventKind, SocketSetLimit, loadAddon } from "../../../storage/addon/index";
import type { NativeSocketSet } from "../../../storage/addon/index";
import type { AcceptSocket, Listener } from "./socket-layer";
import { NativeSocket } from "./native-socket";
import type { SocketGroup } from "./native-socket";

export interface NativeSocketOptions {
  readonly pool: OutputBlockPool;
  readonly scheduler: Scheduler;
  readonly accept: AcceptSocket;
  /** Serve many sockets with one system call, if the system supports it. Default true. */
  readonly batches?: boolean;
  /** The number of I/O threads. Default 0. */
  readonly threads?: number;
}

const EVENT_WORDS = 4;
const WRITE_WORDS = 3;
const RESULT_WORDS = 2;
const RESULT_GONE = -1;
const PLACE_MASK = 2 ** SocketSetLimit.placeBits - 1;

const OUTPUT_BYTES = 256 * 1024;
const MAX_WRITES = 4096;
/** If more than this would wait for one connection, it is sent without waiting for the end of the turn. */
const DIRECT_BYTES = 16 * 1024;
const BACKLOG = 511;
/** How long new connections wait in the backlog when the process has no file descriptor left. */
const ACCEPT_AGAIN_MS = 100;

export class NativeSockets implements SocketGroup {
  readonly native: NativeSocketSet;
  readonly pool: OutputBlockPool;
  readonly scheduler: Scheduler;
  private readonly accept: AcceptSocket;
  private readonly events = new Int32Array(SocketSetLimit.events * EVENT_WORDS);
  private readonly writes = new Int32Array(MAX_WRITES * WRITE_WORDS);
  private readonly output = viewed(Buffer.allocUnsafeSlow(OUTPUT_BYTES));
  /** Indexed by place, the lower bits of a socket's id. The upper bits tell successive sockets of a place apart. */
  private readonly sockets: (NativeSocket | undefined)[] = [];
  private connections = 0;
  /** The socket of each collected write, followed by the number of writes and of their bytes. */
  private readonly writers: NativeSocket[] = [];
  private writeCount = 0;
  private outputBytes = 0;
  private flushScheduled = false;
  /** Sockets that this side closed and whose handlers do not know yet. */
  private lost: NativeSocket[] = [];
  private cancelAcceptAgain: (() => void) | undefined;
  private onEmpty: (() => void) | undefined;

  constructor(options: NativeSocketOptions) {
    this.pool = options.pool;
    this.scheduler = options.scheduler;
    this.accept = options.accept;
    const { Sockets } = loadAddon();
    this.native = new Sockets(this.events, this.writes, this.output.bytes, this.deliver, {
      batches: options.batches ?? true,
      readsLarge: false,
      threads: options.threads ?? 0,
    });
  }

  /** Stops accepting. Resolves when the last connection has ended; this object cannot be used afterwards. */
  close(): Promise<void> {
    this.cancelAcceptAgain?.();
    this.native.stopListening();
    return new Promise((resolve) => {
      this.onEmpty = () => {
        this.onEmpty = undefined;
        this.native.close();
        resolve();
      };
      if (this.connections === 0) this.onEmpty();
    });
  }

  // ── Input ──────────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Called by the addon. */
  private readonly deliver = (count: number, ...slabs: Buffer[]): void => {
    if (this.scheduler.handleInput === undefined) this.handle(count, slabs);
    else this.scheduler.handleInput(() => this.handle(count, slabs));
    this.scheduler.polls?.stir();
  };

  /** An event has four words: the socket, the kind of event or a chunk's slab, start, end. */
  private handle(count: number, slabs: readonly Buffer[]): void {
    const { events } = this;
    for (let at = 0, end = count * EVENT_WORDS; at < end; at += EVENT_WORDS) {
      const id = events[at]!;
      const what = events[at + 1]!;
      // A handler may have closed the socket after this event was recorded.
      const socket = this.socketOf(id);
      if (what >= 0) {
        if (socket?.isOpen) socket.handler.chunk(slabs[what]!, events[at + 2], events[at + 3]);
      } else if (what === SocketEventKind.accepted) {
        this.add(id, events[at + 2]!);
      } else if (what === SocketEventKind.acceptingPaused) {
        this.cancelAcceptAgain = this.scheduler.after(ACCEPT_AGAIN_MS, () => this.native.resumeAccepting());
      } else if (socket !== undefined) {
        this.tell(socket, what);
      }
    }
  }

  private tell(socket: NativeSocket, what: number): void {
    switch (what) {
      case SocketEventKind.backedUp:
        socket.backedUp();
        break;
      case SocketEventKind.drained:
        socket.drained();
        break;
      case SocketEventKind.peerEnded:
        socket.peerEnded();
        break;
      case SocketEventKind.gone:
        if (this.forget(socket)) this.closed(socket);
        break;
      default:
        assert(false, "the addon's socket events are known");
    }
  }

  private add(id: number, descriptor: number): void {
    const socket = new NativeSocket(this, id, descriptor);
    this.native.handOver(id);
    this.sockets[id & PLACE_MASK] = socket;
    this.connections++;
    socket.handler = this.accept(socket);
  }

  private socketOf(id: number): NativeSocket | undefined {
    const socket = this.sockets[id & PLACE_MASK];
    return socket?.id === id ? socket : undefined;
  }

  // ── Output ─────────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Copies the bytes of the block. The caller keeps the block. */
  collect(socket: NativeSocket, block: OutputBlock): void {
    const { length } = block;
    if (socket.pendingBytes + length > DIRECT_BYTES) {
      if (socket.pendingBytes > 0) this.flush();
      if (socket.isOpen) this.sent(socket, this.native.send(socket.id, block.bytes, length));
      return;
    }
    if (this.outputBytes + length > OUTPUT_BYTES || this.writeCount === MAX_WRITES) this.flush();
    if (!socket.isOpen) return;
    copyWords(block, 0, length, this.output, this.outputBytes);
    const last = this.writeCount - 1;
    if (last >= 0 && this.writers[last] === socket) {
      this.writes[last * WRITE_WORDS + 2]! += length;
    } else {
      const at = this.writeCount * WRITE_WORDS;
      this.writes[at] = socket.id;
      this.writes[at + 1] = this.outputBytes;
      this.writes[at + 2] = length;
      this.writers[this.writeCount++] = socket;
    }
    this.outputBytes += length;
    socket.pendingBytes += length;
    if (this.flushScheduled) return;
    this.flushScheduled = true;
    this.scheduler.atTurnEnd("send", this.sendCollected);
  }

  private readonly sendCollected = (): void => {
    this.flushScheduled = false;
    this.flush();
  };

  /** Sends all collected output. */
  flush(): void {
    const count = this.writeCount;
    if (count === 0) return;
    for (let i = 0; i < count; i++) this.writers[i]!.pendingBytes = 0;
    this.writeCount = 0;
    this.outputBytes = 0;
    const results = this.native.flush(count);
    for (let at = 0; at < results * RESULT_WORDS; at += RESULT_WORDS) {
      const socket = this.socketOf(this.writes[at]!);
      if (socket !== undefined) this.sent(socket, this.writes[at + 1]!);
    }
  }

  sent(socket: NativeSocket, result: number): void {
    if (result === RESULT_GONE) this.lose(socket);
    else if (result !== 0) socket.backedUp();
  }

  // ── Closing ────────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Closes a socket. Its own handler may be the caller, so the handler is told only at the end of the turn. */
  lose(socket: NativeSocket): void {
    if (!this.forget(socket)) return;
    this.lost.push(socket);
    if (this.lost.length > 1) return;
    this.scheduler.atTurnEnd("evaluate", () => {
      for (const each of this.lost.splice(0)) this.closed(each);
    });
  }

  private forget(socket: NativeSocket): boolean {
    if (!socket.becomeClosed()) return false;
    this.sockets[socket.id & PLACE_MASK] = undefined;
    this.native.release(socket.id);
    return true;
  }

  private closed(socket: NativeSocket): void {
    socket.tellClosed();
    if (--this.connections === 0) this.onEmpty?.();
  }
}

function viewed(bytes: Buffer): ViewedBytes {
  return { bytes, view: new DataView(bytes.buffer) };
}

/** Listens on host and port; port 0 takes any free one. Throws a BasaltError LISTEN_FAILED that says what to do. */
export async function listenNative(
  host: string,
  port: number,
  options: NativeSocketOptions,
): Promise<Listener> {
  const address = await addressOf(host, port);
  const sockets = new NativeSockets(options);
  const bound = sockets.native.listen(address, port, BACKLOG);
  if (bound < 0) {
    const [code, words] = getSystemErrorMap().get(bound) ?? ["UNKNOWN", `error ${-bound}`];
    const place = port === 0 ? address : `${address}:${port}`;
    throw listenFailure(host, port, code, `listen ${code}: ${words} ${place}`);
  }
  const api = sockets.native.batches() ? "io_uring" : "epoll";
  return { api, host, port: bound, flush: () => sockets.flush(), close: () => sockets.close() };
}

async function addressOf(host: string, port: number): Promise<string> {
  if (isIP(host) !== 0) return host;
  try {
    return (await lookup(host)).address;
  } catch (error) {
    throw listenFailure(host, port, undefined, errorText(error), error);
  }
}
