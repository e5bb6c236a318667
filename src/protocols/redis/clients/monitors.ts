// MONITOR: shows every executed command to the clients that asked for it.
//
// A line is sent only after the batch that the command's own reply waits for, so it never shows a write that was lost.
// Administrative commands are not shown, and passwords are replaced.
//
// In a cluster, a command may run on any node. So a node that has such clients asks the others once a second for their lines. They
// send them as long as these requests come.
import type { Clock } from "../../../base/primitives/index";
import type { Broadcasts } from "../../../database/facade/index";
import type { AwaitedBatch } from "../../../database/kv/index";
import type { Arguments } from "../../../formats/resp/index";
import type { Command } from "../table/command";
import { isUnixAddress } from "../sockets/socket-layer";

/** A client that sent MONITOR. */
export interface Monitor {
  push(bytes: Buffer, awaited: AwaitedBatch | undefined): void;
}

/** The client that ran a command. */
export interface MonitoredClient {
  readonly database: number;
  readonly peer: { readonly remoteAddress: string };
}

const REDACTED = '"(redacted)"';
const ESCAPES: Readonly<Record<number, string>> = {
  0x07: "\\a",
  0x08: "\\b",
  0x09: "\\t",
  0x0a: "\\n",
  0x0d: "\\r",
  0x22: '\\"',
  0x5c: "\\\\",
};
/** How each byte is shown. */
const SHOWN = Array.from({ length: 256 }, (_, byte) => {
  const isPrintable = byte >= 0x20 && byte < 0x7f;
  const hex = `\\x${byte.toString(16).padStart(2, "0")}`;
  return ESCAPES[byte] ?? (isPrintable ? String.fromCharCode(byte) : hex);
});
const LONGEST_ESCAPE = 4;
const PLAIN = /^[ !#-[\]-~]*$/;
/** Longer arguments are cut to this length. */
const SHOWN_BYTES = 1024 * 1024;

const ASK_EVERY_MS = 1000;
const REQUEST_HOLDS_MS = 3000;

export class Monitors {
  private readonly monitors = new Set<Monitor>();
  private askedMs = Number.NEGATIVE_INFINITY;
  /** Other nodes want this node's lines until then. */
  private wantedUntilMs = Number.NEGATIVE_INFINITY;
  /** The last look at the clock found that no other node wants lines. */
  private isWanted = false;

  constructor(
    private readonly clock: Clock,
    private readonly broadcasts: Broadcasts,
  ) {}

  /** Nobody wants to see commands. */
  get isEmpty(): boolean {
    return this.monitors.size === 0 && !this.isWanted;
  }

  add(monitor: Monitor): void {
    this.monitors.add(monitor);
    this.ask();
  }

  /** Call this several times a second. */
  refresh(): void {
    const nowMs = this.clock.monotonicMs();
    this.isWanted = nowMs < this.wantedUntilMs;
    if (this.monitors.size > 0 && nowMs - this.askedMs >= ASK_EVERY_MS) this.ask();
  }

  private ask(): void {
    this.askedMs = this.clock.monotonicMs();
    this.broadcasts.send({ kind: "monitor" });
  }

  /** Another node wants the lines of this one. */
  requested(): void {
    this.wantedUntilMs = this.clock.monotonicMs() + REQUEST_HOLDS_MS;
    this.isWanted = true;
  }

  remove(monitor: Monitor): void {
    this.monitors.delete(monitor);
  }

  /** The line for a command that has just run, or undefined if the command is not shown. */
  lineOf(client: MonitoredClient, command: Command, args: Arguments, database: number): Buffer | undefined {
    if (command.isHiddenFromMonitors) return undefined;
    return this.line(client, database, shownWords(command, args));
  }

  /** The line for EVAL or FCALL. They are hidden from `lineOf`, because they are shown before they run. */
  lineOfScript(client: MonitoredClient, args: Arguments): Buffer {
    return this.line(client, client.database, quotedWords(args).join(" "));
  }

  private line(client: MonitoredClient, database: number, words: string): Buffer {
    const microseconds = Math.floor(this.clock.wallMs() * 1000);
    const time = `${Math.floor(microseconds / 1e6)}.${String(microseconds % 1e6).padStart(6, "0")}`;
    const { remoteAddress } = client.peer;
    const origin = isUnixAddress(remoteAddress) ? `unix:${remoteAddress.replace(/:0$/, "")}` : remoteAddress;
    return Buffer.from(`+${time} [${database} ${origin}] ${words}\r\n`, "latin1");
  }

  /** Shows the line of a command that has run on this node. */
  tell(line: Buffer, awaited: AwaitedBatch | undefined): void {
    this.show(line, awaited);
    if (this.isWanted) this.broadcasts.send({ kind: "monitored", line }, awaited);
  }

  /** Shows a line to the clients of this node. */
  show(line: Buffer, awaited?: AwaitedBatch): void {
    for (const monitor of this.monitors) monitor.push(line, awaited);
  }
}

function quotedWords(args: Arguments): string[] {
  return Array.from({ length: args.count }, (_, i) => quoted(args, i));
}

function shownWords(command: Command, args: Arguments): string {
  const words = quotedWords(args);
  if (command.spec.name === "auth") words.fill(REDACTED, 1);
  if (command.spec.name === "hello") {
    for (let i = 2; i + 2 < args.count; i++) {
      if (args.isWord(i, "AUTH")) words.fill(REDACTED, i + 1, i + 3);
    }
  }
  return words.join(" ");
}

/** An argument in quotes, with unprintable bytes escaped as in Redis. */
function quoted(args: Arguments, index: number): string {
  const start = args.start(index);
  const end = Math.min(args.end(index), start + SHOWN_BYTES);
  const text = args.buffer.toString("latin1", start, end);
  if (PLAIN.test(text)) return `"${text}"`;
  // Appending to a string would take half a second for each megabyte.
  const shown = Buffer.allocUnsafe(LONGEST_ESCAPE * text.length);
  let length = 0;
  for (let i = 0; i < text.length; i++) {
    const escape = SHOWN[text.charCodeAt(i)]!;
    for (let at = 0; at < escape.length; at++) shown[length++] = escape.charCodeAt(at);
  }
  return `"${shown.toString("latin1", 0, length)}"`;
}
