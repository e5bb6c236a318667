// A connection for any command, whether it has no reply (CLIENT REPLY OFF), one or many (SUBSCRIBE, MONITOR). A PING
// with a unique text follows each request. All replies that arrive before the answer to that PING belong to the
// request:
//
//   sent      SUBSCRIBE a b   PING hammer-7
//   received  [subscribe a 1] [subscribe b 2] [pong hammer-7]
//             `------- the answer -----------'
import { connect } from "node:net";
import type { Socket } from "node:net";
import { PushReply, ReplyError, ReplyParser, encodeCommand } from "../../src/formats/resp/index";
import type { Reply } from "../../src/formats/resp/index";
import { outcomeOf } from "./journal";
import type { Journal, JournalEntry } from "./journal";
import type { Word } from "./commands/payloads";

export interface Answer {
  readonly replies: readonly Reply[];
  /** Whether the connection ended before the answer was complete. */
  readonly isCutShort: boolean;
}

interface Request {
  readonly marker: string;
  readonly entry: JournalEntry;
  readonly replies: Reply[];
  readonly resolve: (answer: Answer) => void;
}

/** Errors of a cluster that has lost its leader. */
const NO_LEADER: ReadonlySet<string> = new Set(["TRYAGAIN", "UNKNOWN"]);

let markers = 0;

export class WireConnection {
  private readonly parser = new ReplyParser({ buffers: true });
  private readonly requests: Request[] = [];
  /** The server's number of this connection; known after `open`. */
  id = "";
  readonly address: string;
  isClosed = false;
  /** A QUIT was sent, or the cluster has lost its leader. The connection ends for this reason. */
  isLeaving = false;
  /** When the last answered request was sent. The connection certainly existed then. */
  provenMs = performance.now();

  private constructor(
    private readonly socket: Socket,
    readonly port: number,
    private name: string,
    private readonly journal: Journal,
  ) {
    this.address = `127.0.0.1:${socket.localPort}`;
    socket.on("data", (bytes: Buffer) => this.receive(bytes));
    socket.on("error", () => undefined);
    socket.on("close", () => this.end());
  }

  static async open(port: number, name: string, journal: Journal): Promise<WireConnection> {
    const socket = await new Promise<Socket>((resolve, reject) => {
      const opening = connect({ port, host: "127.0.0.1", noDelay: true });
      opening.once("error", reject);
      opening.once("connect", () => {
        opening.off("error", reject);
        resolve(opening);
      });
    });
    const connection = new WireConnection(socket, port, name, journal);
    const { replies } = await connection.ask([["CLIENT", "ID"]]);
    connection.id = String(replies[0]);
    // The report of a failure also shows CLIENT LIST, which names connections by this number.
    connection.name = `${name} id=${connection.id}`;
    return connection;
  }

  /** Sends commands together. Several requests may be under way; answers keep their order. */
  ask(commands: readonly (readonly Word[])[]): Promise<Answer> {
    const entry = this.journal.sent(this.name, commands);
    if (this.isClosed) {
      this.journal.ended(entry, "not sent: the connection had ended");
      return Promise.resolve({ replies: [], isCutShort: true });
    }
    if (commands.some(([name]) => name === "QUIT")) this.isLeaving = true;
    const marker = `hammer-${++markers}`;
    return new Promise((resolve) => {
      this.requests.push({ marker, entry, replies: [], resolve });
      if (this.requests.length === 1) this.journal.due(entry);
      for (const words of [...commands, ["PING", marker]]) this.socket.write(encodeCommand(words));
    });
  }

  /** Sends the beginning of a command and ends the connection. */
  async sendPart(words: readonly Word[], share: number): Promise<void> {
    const entry = this.journal.sent(this.name, [words]);
    this.journal.due(entry);
    const bytes = encodeCommand(words);
    const part = bytes.subarray(0, Math.ceil(bytes.length * share));
    await new Promise((resolve) => this.socket.write(part, resolve));
    this.journal.ended(entry, `cut off by the client after ${part.length} of ${bytes.length} bytes`);
    await this.close();
  }

  /** While it does not read, replies pile up in the kernel and in the server. */
  stopReading(): void {
    this.socket.pause();
  }

  resumeReading(): void {
    this.socket.resume();
  }

  async close(): Promise<void> {
    if (this.isClosed) return;
    const closed = new Promise((resolve) => this.socket.once("close", resolve));
    this.socket.destroy();
    await closed;
  }

  private receive(bytes: Buffer): void {
    this.parser.push(bytes);
    for (let reply = this.parser.next(); reply !== undefined; reply = this.parser.next()) {
      const [request] = this.requests;
      if (request === undefined) continue;
      if (isMarker(reply, request.marker)) this.settle(false);
      else request.replies.push(reply);
      // Such an error may have replaced the answers to all requests behind it, and to their PINGs.
      if (reply instanceof ReplyError && NO_LEADER.has(reply.code)) return this.leave();
    }
  }

  private leave(): void {
    this.isLeaving = true;
    this.socket.destroy();
    this.end();
  }

  private settle(isCutShort: boolean): void {
    const request = this.requests.shift();
    if (request === undefined) return;
    const { entry, replies, resolve } = request;
    if (!isCutShort) this.provenMs = entry.sentMs;
    this.journal.ended(
      entry,
      `${replies.map(outcomeOf).slice(0, 8).join(", ")}${isCutShort ? " (closed)" : ""}`,
    );
    const [next] = this.requests;
    if (next !== undefined) this.journal.due(next.entry);
    resolve({ replies, isCutShort });
  }

  private end(): void {
    this.isClosed = true;
    while (this.requests.length > 0) this.settle(true);
  }
}

/** The answer to a PING with text: the text, or a pair with it while the connection is subscribed. */
function isMarker(reply: Reply, marker: string): boolean {
  if (Buffer.isBuffer(reply)) return reply.length === marker.length && reply.toString("latin1") === marker;
  if (reply instanceof PushReply || !Array.isArray(reply) || reply.length !== 2) return false;
  return isMarker(reply[1]!, marker);
}
