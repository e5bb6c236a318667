// A connection to a Redis server or to Basalt. Requests are pipelined, and replies come in the order of the requests.
import { connect as connectTcp } from "node:net";
import type { Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { BasaltError, RingQueue, errorText } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import { PushReply, ReplyError, ReplyParser, encodeCommand } from "../../formats/resp/index";
import type { Reply } from "../../formats/resp/index";
import { redirected, shownAddress } from "./redis-address";
import type { RedisAddress } from "./redis-address";

export type Words = readonly (ByteString | Buffer | number)[];

const CONNECT_TIMEOUT_MS = 10_000;
/** A dead peer that sends nothing is noticed after this time. */
const KEEP_ALIVE_MS = 15_000;
const WATCH_MS = 5000;

/** With these errors, a server says that it cannot serve yet: no node leads, or the leader has changed. */
export const NOT_READY = new Set(["TRYAGAIN", "CLUSTERDOWN", "LOADING", "MASTERDOWN", "UNKNOWN"]);

/** The name of these connections in CLIENT LIST. */
export const CLIENT_NAME = "basalt-transfer";

export interface ConnectionOptions {
  /** Texts in replies come as Buffers. */
  readonly buffers?: boolean;
  /** The connection ends if a reply is due and nothing arrives for this long. */
  readonly timeoutMs?: number;
}

interface Request {
  readonly done: (reply: Reply) => void;
  /** Called instead if the connection ends first. */
  readonly failed: ((error: Error) => void) | undefined;
}

export class RedisConnection {
  private readonly parser: ReplyParser;
  private readonly requests = new RingQueue<Request>();
  private receiveBytes: ((bytes: Buffer) => void) | undefined;
  /** For each database that was tried: undefined, or why the server does not have it. */
  private readonly databases = new Map<number, string | undefined>([[0, undefined]]);
  private isCorked = false;
  private watch: NodeJS.Timeout | undefined;
  isLost = false;
  /** Called once when the connection has ended, unless `close` was called. */
  onLost: (reason: string) => void = () => undefined;

  private constructor(
    private readonly socket: Socket,
    readonly address: RedisAddress,
    { buffers = false, timeoutMs = 0 }: ConnectionOptions,
  ) {
    this.parser = new ReplyParser({ buffers });
    socket.setTimeout(timeoutMs).on("timeout", () => {
      if (this.requests.length > 0) this.lost("it does not answer");
    });
    socket.setNoDelay(true).setKeepAlive(true, KEEP_ALIVE_MS);
    socket.on("data", (bytes: Buffer) => this.received(bytes));
    socket.on("error", (error) => this.lost(error.message));
    socket.on("close", () => this.lost("it was closed"));
  }

  /** Connects and authenticates. Throws BasaltError with one of the codes UNREACHABLE and REFUSED. */
  static async open(address: RedisAddress, options: ConnectionOptions = {}): Promise<RedisConnection> {
    const connection = new RedisConnection(await openSocket(address), address, options);
    const { user, password } = address;
    try {
      const words = [user, password].filter((word) => word !== "").map((word) => Buffer.from(word));
      if (password !== "") await connection.demand("AUTH", ...words);
      await connection.demand("PING");
      if (address.seesAllShards === true) await connection.demand("REPLCONF", "all-shards", 1);
    } catch (error) {
      connection.close();
      throw error;
    }
    // A user may lack the right to do this. The name only helps people who look at the server.
    await connection.call("CLIENT", "SETNAME", CLIENT_NAME);
    return connection;
  }

  /** Runs `use`, and closes the connection afterwards. */
  async use<T>(use: (connection: RedisConnection) => Promise<T>): Promise<T> {
    try {
      return await use(this);
    } finally {
      this.close();
    }
  }

  request(words: Words, done: (reply: Reply) => void, failed?: (error: Error) => void): void {
    this.requests.push({ done, failed });
    this.write(encodeCommand(words));
  }

  call(...words: Words): Promise<Reply> {
    return new Promise((resolve, reject) => {
      if (this.isLost) reject(this.lossOf("it was closed"));
      else this.request(words, resolve, reject);
    });
  }

  /** Sends any number of commands at once, and returns their replies. */
  pipeline(commands: readonly Words[]): Promise<Reply[]> {
    return new Promise((resolve, reject) => {
      if (this.isLost) return reject(this.lossOf("it was closed"));
      const replies: Reply[] = [];
      const done = (reply: Reply): void => {
        if (replies.push(reply) === commands.length) resolve(replies);
      };
      for (const words of commands) this.request(words, done, reject);
    });
  }

  /** The error with which the server refuses a database; undefined if it has it. Database 0 must be selected, and stays so. */
  async whyNoDatabase(database: number): Promise<string | undefined> {
    if (this.databases.has(database)) return this.databases.get(database);
    const reply = await this.call("SELECT", database);
    // These errors say nothing about the database.
    if (reply instanceof ReplyError && (NOT_READY.has(reply.code) || reply.code === "BUSY"))
      throw this.refusalOf(["SELECT"], reply);
    const error = reply instanceof ReplyError ? reply.message : undefined;
    if (error === undefined) await this.demand("SELECT", 0);
    this.databases.set(database, error);
    return error;
  }

  /** Like `call`, but an error reply is thrown. */
  async demand(...words: Words): Promise<Reply> {
    const reply = await this.call(...words);
    if (reply instanceof ReplyError) throw this.refusalOf(words, reply);
    return reply;
  }

  /** The error to throw for an error reply. */
  refusalOf(words: Words, reply: ReplyError): BasaltError {
    const place = shownAddress(this.address);
    const hint =
      reply.code === "NOAUTH"
        ? " Give the address as redis://default:PASSWORD@HOST:PORT. For Basalt, --password-file works, too."
        : "";
    return new BasaltError(
      "REFUSED",
      `${place} refuses ${String(words[0])}: ${reply.message.replace(/\.$/, "")}.${hint}`,
      { retryable: NOT_READY.has(reply.code) },
    );
  }

  /** Like `demand`, for a reply that is a text. */
  async demandText(...words: Words): Promise<string> {
    const reply = await this.demand(...words);
    return typeof reply === "string" ? reply : "";
  }

  /** Sends bytes without waiting for a reply. All bytes of a turn leave together. */
  write(bytes: Buffer): void {
    if (!this.isCorked) {
      this.isCorked = true;
      this.socket.cork();
      process.nextTick(() => {
        this.isCorked = false;
        this.socket.uncork();
      });
    }
    this.socket.write(bytes);
  }

  /**
   * Pings the server until the connection ends, and then calls `lost`. With `timeoutMs`, this notices a server that hangs. Other
   * connections to it, whose replies may take any time, can rely on that.
   */
  keepWatch(lost: (error: BasaltError) => void): void {
    this.watch = setInterval(
      () => this.requests.length === 0 && this.request(["PING"], () => undefined),
      WATCH_MS,
    );
    this.onLost = (reason) => lost(this.lossOf(reason));
  }

  /** From now on, everything that arrives goes to `receive` and is not parsed. */
  receiveRaw(receive: (bytes: Buffer) => void): void {
    this.receiveBytes = receive;
  }

  pause(): void {
    this.socket.pause();
  }

  resume(): void {
    this.socket.resume();
  }

  close(): void {
    this.end("it was closed");
  }

  private received(bytes: Buffer): void {
    if (this.receiveBytes !== undefined) return this.receiveBytes(bytes);
    this.parser.push(bytes);
    for (let reply = this.nextReply(); reply !== undefined; reply = this.nextReply()) {
      if (reply instanceof PushReply) continue;
      this.requests.shift()?.done(reply);
    }
  }

  private nextReply(): ReturnType<ReplyParser["next"]> {
    try {
      return this.parser.next();
    } catch (error) {
      if (!(error instanceof BasaltError)) throw error;
      this.lost("it does not speak Redis's protocol");
      return undefined;
    }
  }

  private lost(reason: string): void {
    if (this.isLost) return;
    this.end(reason);
    this.onLost(reason);
  }

  private end(reason: string): void {
    this.isLost = true;
    clearInterval(this.watch);
    this.socket.destroy();
    const error = this.lossOf(reason);
    for (let request = this.requests.shift(); request !== undefined; request = this.requests.shift()) {
      request.failed?.(error);
    }
  }

  /** The error for the end of this connection. */
  lossOf(reason: string): BasaltError {
    const sentence = `The connection to ${shownAddress(this.address)} ended: ${oneLine(reason)}.`;
    return new BasaltError("UNREACHABLE", sentence, { retryable: true });
  }
}

/** Connects to the node of Basalt that runs `probe`. That is another one if the given node redirects its clients. */
export async function connectToLeader(address: RedisAddress, probe: Words): Promise<RedisConnection> {
  const connection = await RedisConnection.open(address);
  const reply = await connection.call(...probe);
  if (!(reply instanceof ReplyError)) return connection;
  connection.close();
  if (reply.code === "MOVED") return RedisConnection.open(redirected(address, reply.message));
  throw new BasaltError("REFUSED", `${shownAddress(address)}: ${reply.message}`, {
    retryable: NOT_READY.has(reply.code),
  });
}

/** Whether a later attempt may succeed. */
export function isPassing(error: unknown): error is BasaltError {
  return error instanceof BasaltError && error.retryable;
}

/** The server's clock, in milliseconds since the epoch. Undefined if it does not tell. */
export async function timeOf(connection: RedisConnection): Promise<number | undefined> {
  const time = await connection.call("TIME");
  return Array.isArray(time) ? Number(time[0]) * 1000 + Math.floor(Number(time[1]) / 1000) : undefined;
}

/** The value of a field in the reply to INFO. */
export function infoField(info: string, name: string): string | undefined {
  return new RegExp(`^${name}:(.*)$`, "m").exec(info)?.[1];
}

/** The value of a field in a reply of the form name, value, name, value … */
export function fieldOf(reply: Reply, name: string): Reply | undefined {
  const words = Array.isArray(reply) ? reply : [];
  const at = words.findIndex((word, place) => place % 2 === 0 && word === name);
  return at < 0 ? undefined : words[at + 1];
}

/** Errors of TLS contain line breaks. */
function oneLine(text: string): string {
  return text.replace(/\s+/g, " ").trim();
}

function openSocket(address: RedisAddress): Promise<Socket> {
  const { host, port, isEncrypted, certificates } = address;
  return new Promise((resolve, reject) => {
    const fail = (reason: string): void => {
      socket.destroy();
      const sentence = `${shownAddress(address)} cannot be reached: ${reason}.`;
      reject(new BasaltError("UNREACHABLE", sentence, { retryable: true }));
    };
    const opened = (): void => {
      clearTimeout(timer);
      socket.removeAllListeners("error");
      resolve(socket);
    };
    const socket = isEncrypted
      ? connectTls({ host, port, servername: /^[0-9.:]+$/.test(host) ? "" : host, ...certificates }, opened)
      : connectTcp({ host, port }, opened);
    const timer = setTimeout(() => fail("it does not answer"), CONNECT_TIMEOUT_MS);
    socket.once("error", (error) => {
      clearTimeout(timer);
      fail(errorText(error));
    });
  });
}
