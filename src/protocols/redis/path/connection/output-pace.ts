// Watches how fast a client takes its output. A long read waits for a slow client. Messages from other clients cannot wait, so
// a client that does not read them is disconnected.
//
// Many slow clients must not each hold `--output-limit-bytes`. While all sockets together hold twice that much, or a quarter of the
// memory for clients, the node is *crowded*, and a client's commands already wait at 64 KiB.
//
// Some clients send a whole pipeline before they read. So the node goes on reading a slow client's commands, while it has memory for them.
// Then both sides may wait for each other: the client is *jammed*. After three seconds of that, the rest of its pipeline is refused.
import type { ClientMemory } from "../../clients/client-memory";
import { OutputGuard } from "../../clients/output-guard";
import type { ClientSocket } from "../../sockets/socket-layer";
import type { Client } from "../client";

/**
 * A client must catch up with the reply of a long read within this time. Otherwise it is disconnected, because the read
 * holds a snapshot of the data.
 */
const STALLED_CLIENT_MS = 60_000;
const CROWDED_LIMITS = 2;
const CROWDED_OUTPUT_BYTES = 64 * 1024;
const CROWDED_MEMORY_SHARE = 1 / 4;
/** This much input is always read. */
const SMALL_INPUT_BYTES = 64 * 1024;
/** redis-py gives up after five seconds, and then sends its whole pipeline again. */
const JAMMED_MS = 2500;
/** A long read keeps the rows of its last two parts. */
const KEPT_PARTS = 2;

export class OutputPace {
  private readonly guard = new OutputGuard();
  /** This client's part of `unreadOutputBytes`. */
  private countedBytes = 0;
  /** Since when the client has been jammed, and the output in its socket at that time. */
  private jam: { readonly sinceMs: number; readonly bufferedBytes: number } | undefined;
  /** Continues a long read when the client has caught up. */
  private caughtUp: (() => void) | undefined;

  constructor(
    private readonly client: Client,
    private readonly socket: ClientSocket,
    private readonly memory: ClientMemory,
  ) {}

  get isOverLimit(): boolean {
    const { replies, server } = this.client;
    return replies.isOver(server.settings.outputLimitBytes);
  }

  get limitBytes(): number {
    const { outputLimitBytes } = this.client.server.settings;
    const { unreadOutputBytes, limitBytes } = this.memory;
    const crowdedBytes = Math.min(CROWDED_LIMITS * outputLimitBytes, CROWDED_MEMORY_SHARE * limitBytes);
    const isCrowded = unreadOutputBytes >= crowdedBytes;
    return Math.min(
      outputLimitBytes,
      isCrowded ? CROWDED_OUTPUT_BYTES : Math.max(CROWDED_OUTPUT_BYTES, crowdedBytes),
    );
  }

  /** The client's commands wait until it reads. */
  get isBehind(): boolean {
    const { socket } = this;
    return socket.pause !== undefined && socket.bufferedBytes >= this.limitBytes;
  }

  /** No more input may wait for a client that is behind. */
  get isFull(): boolean {
    const { parser, server } = this.client;
    const { pendingBytes } = parser;
    if (pendingBytes < SMALL_INPUT_BYTES) return false;
    return !this.memory.hasRoom || pendingBytes >= server.settings.maxQueryBytes;
  }

  /** Ask this every second. */
  isJammedForGood(): boolean {
    const { bufferedBytes } = this.socket;
    const nowMs = this.client.server.clock.monotonicMs();
    if (!this.isBehind || !this.isFull) this.jam = undefined;
    else if (this.jam?.bufferedBytes !== bufferedBytes) this.jam = { sinceMs: nowMs, bufferedBytes };
    return this.jam !== undefined && nowMs - this.jam.sinceMs >= JAMMED_MS;
  }

  /** Call it when the output may have changed. It may evict any client. */
  count(): void {
    const { client, memory } = this;
    const heldBytes = client.isClosed ? 0 : this.socket.bufferedBytes;
    // Less output may leave without a call of `drained`.
    const bytes = heldBytes < CROWDED_OUTPUT_BYTES ? 0 : heldBytes;
    memory.unreadOutputBytes += bytes - this.countedBytes;
    this.countedBytes = bytes;
    memory.count(client);
  }

  /** Disconnects the client if it reads its output too slowly. */
  check(): void {
    const { client } = this;
    const { settings, clock } = client.server;
    const { normal } = settings.outputBufferLimits;
    const isNormal = !client.isMonitor && !client.isSubscribed;
    if (isNormal && normal.hardBytes === 0 && normal.softBytes === 0) return;
    const outputClass = client.isMonitor ? "monitor" : client.isSubscribed ? "pubsub" : "normal";
    const { pendingBytes } = client.replies;
    if (this.guard.mustCutOff(pendingBytes, outputClass, settings, clock.monotonicMs())) client.cutOff();
  }

  awaitReader(partBytes: number, next: () => void): void {
    const { client } = this;
    const mustWait = this.isOverLimit || this.isBehind;
    if (mustWait) client.pausedReadBytes = KEPT_PARTS * partBytes;
    this.count();
    if (!mustWait || client.isClosed) return next();
    const cancel = client.server.scheduler.after(STALLED_CLIENT_MS, () => this.socket.destroy());
    this.caughtUp = () => {
      cancel();
      next();
    };
  }

  /** The client has caught up or has left. */
  resume(): void {
    const next = this.caughtUp;
    this.jam = undefined;
    this.caughtUp = undefined;
    this.client.pausedReadBytes = 0;
    next?.();
  }
}
