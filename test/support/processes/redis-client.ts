// A small client for tests. It pipelines commands and keeps replies in order. When the connection ends, all commands
// without a reply are rejected.
import { connect } from "node:net";
import type { Socket } from "node:net";
import { ReplyParser, encodeCommand } from "../../../src/formats/resp/index";
import type { Reply } from "../../../src/formats/resp/index";

export class ConnectionLost extends Error {}

interface Waiting {
  readonly resolve: (reply: Reply) => void;
  readonly reject: (error: Error) => void;
  replies: number;
}

export class RedisClient {
  private readonly socket: Socket;
  private readonly parser = new ReplyParser();
  private readonly waiting: Waiting[] = [];
  readonly closed: Promise<void>;
  private isClosed = false;
  /** The server has ended the connection, so it would not answer another command. */
  hasEnded = false;

  private constructor(socket: Socket) {
    this.socket = socket;
    socket.on("data", (bytes: Buffer) => {
      this.parser.push(bytes);
      for (let reply = this.parser.next(); reply !== undefined; reply = this.parser.next()) {
        const first = this.waiting[0];
        if (first !== undefined && --first.replies === 0) this.waiting.shift()!.resolve(reply);
      }
    });
    socket.on("error", () => undefined);
    socket.on("end", () => {
      this.hasEnded = true;
    });
    this.closed = new Promise((resolve) => {
      socket.on("close", () => {
        this.isClosed = true;
        this.hasEnded = true;
        for (const { reject } of this.waiting.splice(0)) reject(new ConnectionLost("the connection ended"));
        resolve();
      });
    });
  }

  /** `port` may be the path of a Unix socket. */
  static connect(port: number | string, host = "127.0.0.1"): Promise<RedisClient> {
    return new Promise((resolve, reject) => {
      const socket = connect(typeof port === "string" ? { path: port } : { port, host, noDelay: true });
      socket.once("error", reject);
      socket.once("connect", () => {
        socket.off("error", reject);
        resolve(new RedisClient(socket));
      });
    });
  }

  /** Resolves with the reply, even if that is an error. Rejects with ConnectionLost if there was none. */
  send(...words: (string | number)[]): Promise<Reply> {
    return this.sendWords(words);
  }

  /** The same for more words than a call can have arguments. Of several replies, as SUBSCRIBE has, it returns the last. */
  sendWords(words: readonly (string | number)[], replies = 1): Promise<Reply> {
    if (this.isClosed) return Promise.reject(new ConnectionLost("the connection has ended"));
    return new Promise((resolve, reject) => {
      this.waiting.push({ resolve, reject, replies });
      this.socket.write(encodeCommand(words.map(String)));
    });
  }

  close(): Promise<void> {
    this.socket.destroy();
    return this.closed;
  }
}
