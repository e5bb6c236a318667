// A client that writes all the time and measures how long it had to wait. It pauses a little after each write, so that it
// shows the gaps without being a load itself. When its node ends the connection, it goes on at the next node.
import { connect } from "node:net";
import type { Socket } from "node:net";
import { ReplyError, ReplyParser, encodeCommand } from "../../src/formats/resp/index";

const PAUSE_MS = 2;

export class GapWriter {
  private socket: Socket | undefined;
  private parser = new ReplyParser();
  private isStopped = false;
  private writes = 0;
  private sentMs = 0;
  private lastSuccessMs = 0;
  private longestGapMs = 0;
  private watched: ((sentMs: number, answeredMs: number) => void) | undefined;

  /** `ports` are the nodes, and `at` is the index of the first one to use. */
  constructor(
    private readonly ports: readonly number[],
    private at: number,
  ) {
    this.connect();
  }

  /** Resolves at the first successful write that begins after `fromMs`, with the time of its reply. */
  nextSuccess(fromMs: number): Promise<number> {
    return new Promise((resolve) => {
      this.watched = (sentMs, answeredMs) => {
        if (sentMs >= fromMs) resolve(answeredMs);
      };
    });
  }

  /** Returns the longest time between two successful writes since the last call. */
  takeLongestGap(): number {
    const gap = this.longestGapMs;
    this.longestGapMs = 0;
    return gap;
  }

  stop(): void {
    this.isStopped = true;
    this.socket?.destroy();
  }

  private connect(): void {
    const socket = connect({ host: "127.0.0.1", port: this.ports[this.at]!, noDelay: true });
    this.socket = socket;
    this.parser = new ReplyParser();
    socket.on("connect", () => this.write());
    socket.on("data", (bytes: Buffer) => this.received(bytes));
    // `close` follows this event.
    socket.on("error", () => socket.destroy());
    socket.on("close", () => {
      if (this.isStopped) return;
      this.at = (this.at + 1) % this.ports.length;
      setTimeout(() => this.connect(), PAUSE_MS);
    });
  }

  private write(): void {
    if (this.isStopped) return;
    this.sentMs = performance.now();
    this.socket?.write(encodeCommand(["SET", `gap:${this.writes % 100}`, String(this.writes++)]));
  }

  private received(bytes: Buffer): void {
    this.parser.push(bytes);
    const reply = this.parser.next();
    if (reply === undefined) return;
    setTimeout(() => this.write(), PAUSE_MS);
    if (reply instanceof ReplyError) return;
    const now = performance.now();
    if (this.lastSuccessMs > 0) this.longestGapMs = Math.max(this.longestGapMs, now - this.lastSuccessMs);
    this.lastSuccessMs = now;
    this.watched?.(this.sentMs, now);
  }
}
