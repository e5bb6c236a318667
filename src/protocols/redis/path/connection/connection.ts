// The origin of a client that has a socket. input-pace.ts and output-pace.ts bound its memory: they say when the socket is not read, and when
// the client's commands wait.
import type { OutputBlock } from "../../../../formats/resp/index";
import type { ClientMemory } from "../../clients/client-memory";
import type { Strangers } from "../../clients/strangers";
import type { ClientSocket, SocketHandler } from "../../sockets/socket-layer";
import type { Origin } from "../client";
import { ClientLoop } from "../client-loop";
import type { ClientParts } from "../client-loop";
import { InputPace } from "./input-pace";
import { OutputPace } from "./output-pace";

/** If more of a value is expected, the socket is told its size, so that it can read the value in one piece. */
const LARGE_VALUE_BYTES = 64 * 1024;

export class Connection implements SocketHandler, Origin {
  readonly beginsTraces = true;
  readonly client: ClientLoop;
  private readonly output: OutputPace;
  private readonly input: InputPace;

  constructor(
    readonly peer: ClientSocket,
    parts: ClientParts,
    private readonly limits: { readonly clientMemory: ClientMemory; readonly strangers: Strangers },
  ) {
    this.client = new ClientLoop(this, parts);
    this.output = new OutputPace(this.client, peer, limits.clientMemory);
    this.input = new InputPace(this.client, peer, this.output);
  }

  // ── From the socket ───────────────────────────────────────────────────────────────────────────────────────────────

  chunk(bytes: Buffer, start = 0, end = bytes.length): void {
    const { client } = this;
    const { statistics } = client.server;
    statistics.readsTotal++;
    statistics.netInputBytesTotal += end - start;
    const { authenticated } = client;
    if (!authenticated) client.parser.setAuthenticated(!client.mustAuthenticate);
    if (this.input.isRefusing) this.input.drop(bytes, start, end);
    else client.feed(bytes, start, end);
    if (!authenticated) this.limits.strangers.heard(client);
  }

  /** Commands that have arrived are still answered, then the connection ends. */
  peerEnded(): void {
    const { client } = this;
    client.inputEnded = true;
    // As in Redis, a client that waits for data has left when it closes its side.
    if (client.router.waits.cancel()) client.closeAfterReply();
    client.recovery?.cancel();
    client.run();
  }

  drained(): void {
    const { client, output } = this;
    client.lastInteractionMs = client.server.clock.monotonicMs();
    if (!output.isOverLimit) output.resume();
    client.run();
  }

  closed(): void {
    this.client.closed();
    this.output.resume();
  }

  /** Disconnects the client if it takes too little of its output. Call this every second. */
  checkOutput(): void {
    const { client, input, output } = this;
    output.check();
    if (output.isJammedForGood()) {
      this.limits.clientMemory.refusedPipeline();
      input.refusePipeline();
    } else if (input.isPaused) {
      // Other clients may have made room.
      client.flush();
    }
  }

  // ── From the client ───────────────────────────────────────────────────────────────────────────────────────────────

  get limitBytes(): number {
    return this.output.limitBytes;
  }

  get isPaused(): boolean {
    return this.input.isPaused;
  }

  write(block: OutputBlock): void {
    const { statistics } = this.client.server;
    statistics.writesTotal++;
    statistics.netOutputBytesTotal += block.length;
    this.peer.write(block);
  }

  writeBorrowed(parts: readonly Buffer[]): boolean {
    if (this.peer.writeBorrowed === undefined) return false;
    const { statistics } = this.client.server;
    statistics.writesTotal++;
    for (const { length } of parts) statistics.netOutputBytesTotal += length;
    this.peer.writeBorrowed(parts);
    return true;
  }

  outputChanged(): void {
    if (this.client.replies.pendingBytes > 0) this.output.check();
    this.output.count();
  }

  flushed(): void {
    this.input.adjust();
  }

  awaitReader(partBytes: number, next: () => void): void {
    this.output.awaitReader(partBytes, next);
  }

  ranDry(): boolean {
    if (this.input.isRefusing) return this.input.answersRefused();
    const { expectedBytes } = this.client.parser;
    if (expectedBytes >= LARGE_VALUE_BYTES) this.peer.expect?.(expectedBytes);
    return false;
  }

  refuseInput(error: string): void {
    this.input.refuse(error);
  }

  end(): void {
    this.peer.end();
  }

  destroy(): void {
    this.peer.destroy();
  }
}
