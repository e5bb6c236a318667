// Watches how fast a client takes its output. A long read waits for a slow client. Messages from other clients cannot wait, so
// a client that does not read them is disconnected.
//
// Many slow clients must not each hold `--output-limit-bytes`. While all sockets together hold twice that much, or a quarter of the
// memory for clients, the node is *crowded*, and a client's commands already wait at 64 KiB.
//
// Some clients send a whole pipeline before they read. So the node goes on reading a slow client's commands, while it has memory for them.
// Then both sides may wait for each other: the client is *jammed*. After three seconds of that, the rest of its pipeline is refused.
import { assert } from "../../../../base/index";
import { OutputGuard } from "../../clients/output-guard";
import type { ClientSocket } from "../../sockets/socket-layer";
import type { CommandExecution } from "../command-execution";
import type { ExecutingClient } from "../executing-client";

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
/** A leader cannot see how fast a client of another node reads. So an answer ends at this size, and that node asks for the rest. */
export const ENOUGH_ANSWER_BYTES = 1024 * 1024;

export interface PacedClient extends ExecutingClient {
  readonly execution: CommandExecution;
  readonly socket: ClientSocket;
  refusePipeline(): void;
  flush(): void;
}

export class OutputPace {
  private readonly guard = new OutputGuard();
  /** This client's part of `unreadOutputBytes`. */
  private countedBytes = 0;
  /** Since when the client has been jammed, and the output in its socket at that time. */
  private jam: { readonly sinceMs: number; readonly bufferedBytes: number } | undefined;
  /** Continues a long read when the client has caught up. */
  private caughtUp: (() => void) | undefined;

  constructor(private readonly client: PacedClient) {}

  get isOverLimit(): boolean {
    const { replies, server } = this.client;
    return replies.isOver(server.settings.outputLimitBytes);
  }

  /** Replies of this size are sent before the next command runs. If the socket still holds this much, that command waits. */
  get limitBytes(): number {
    const { client } = this;
    const { outputLimitBytes } = client.server.settings;
    if (client.isStandIn) return Math.min(ENOUGH_ANSWER_BYTES, outputLimitBytes);
    const { unreadOutputBytes, limitBytes } = client.server.clientMemory;
    const crowdedBytes = Math.min(CROWDED_LIMITS * outputLimitBytes, CROWDED_MEMORY_SHARE * limitBytes);
    if (client.isRequest) return outputLimitBytes;
    const isCrowded = unreadOutputBytes >= crowdedBytes;
    return Math.min(
      outputLimitBytes,
      isCrowded ? CROWDED_OUTPUT_BYTES : Math.max(CROWDED_OUTPUT_BYTES, crowdedBytes),
    );
  }

  /** The client's commands wait until it reads. */
  get isBehind(): boolean {
    const { socket } = this.client;
    return socket.pause !== undefined && socket.bufferedBytes >= this.limitBytes;
  }

  /** No more input may wait for a client that is behind. */
  get isFull(): boolean {
    const { parser, server } = this.client;
    const { pendingBytes } = parser;
    if (pendingBytes < SMALL_INPUT_BYTES) return false;
    return !server.clientMemory.hasRoom || pendingBytes >= server.settings.maxQueryBytes;
  }

  /** False while the client has to catch up before its next command. */
  mayGoOn(): boolean {
    const { client, limitBytes } = this;
    const { reply } = client;
    // Sending makes room now. Later, room comes when a batch is committed or the kernel has taken bytes.
    if (reply.length >= limitBytes) {
      client.replies.send();
      // The socket of a stand-in may end the connection in this call.
      if (client.isClosing) return false;
    }
    return client.socket.bufferedBytes < limitBytes && reply.length < client.server.settings.outputLimitBytes;
  }

  /** Call this every second. */
  review(): void {
    const { client } = this;
    this.check();
    if (this.isJammedForGood(client.server.clock.monotonicMs())) {
      client.server.clientMemory.refusedPipeline();
      client.refusePipeline();
    } else if (!client.isReading) {
      // Other clients may have made room.
      client.flush();
    }
  }

  private isJammedForGood(nowMs: number): boolean {
    const { bufferedBytes } = this.client.socket;
    if (!this.isBehind || !this.isFull) this.jam = undefined;
    else if (this.jam?.bufferedBytes !== bufferedBytes) this.jam = { sinceMs: nowMs, bufferedBytes };
    return this.jam !== undefined && nowMs - this.jam.sinceMs >= JAMMED_MS;
  }

  /** Call it when the output may have changed. It may evict any client. */
  count(): void {
    const { isClosed, server, socket } = this.client;
    const heldBytes = isClosed ? 0 : socket.bufferedBytes;
    // Less output may leave without a call of `drained`.
    const bytes = heldBytes < CROWDED_OUTPUT_BYTES ? 0 : heldBytes;
    server.clientMemory.unreadOutputBytes += bytes - this.countedBytes;
    this.countedBytes = bytes;
    if (!this.client.isStandIn) server.clientMemory.count(this.client);
    // This node's own stand-ins run transactions. One that waited for the reply of another might hold the locks that it needs.
    else if (this.client.homeNode !== server.nodeId) server.replyBacklog.count(this.client);
  }

  /** Disconnects the client if it reads its output too slowly. */
  check(): void {
    const { client } = this;
    const { settings, clock } = client.server;
    const { normal } = settings.outputBufferLimits;
    const isNormal = !client.isMonitor && !client.isSubscribed;
    if (isNormal && normal.hardBytes === 0 && normal.softBytes === 0) return;
    // The limit holds where the client is connected.
    if (client.isStandIn) return;
    const outputClass = client.isMonitor ? "monitor" : client.isSubscribed ? "pubsub" : "normal";
    const { pendingBytes } = client.replies;
    if (this.guard.mustCutOff(pendingBytes, outputClass, settings, clock.monotonicMs())) client.cutOff();
  }

  /** `Connection.sendPart` explains this. */
  sendPart(next: () => void): void {
    const { client } = this;
    const { current, isSuspended } = client.execution;
    assert(isSuspended && current !== undefined, "parts are sent by a long read");
    // Earlier replies may still wait for a commit. And the reply to a command of a script is for the script, not for the client.
    const maySend = client.replies.isUngated && !client.isClosed && !client.transaction.isRunning;
    const partBytes = client.reply.length;
    if (maySend) client.replies.sendPart(current);
    const mustWait = maySend && (this.isOverLimit || this.isBehind);
    if (mustWait) client.pausedReadBytes = KEPT_PARTS * partBytes;
    this.count();
    if (!mustWait || client.isClosed) return next();
    const cancel = client.server.scheduler.after(STALLED_CLIENT_MS, () => client.socket.destroy());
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
