// A server or a cluster with the data of the cases so far, and the connections that send it their requests.
import { once } from "node:events";
import { connect } from "node:net";
import type { Socket } from "node:net";
import { BasaltError } from "../../src/base/primitives/index";
import { ReplyCounter, encodeCommand } from "../../src/formats/resp/index";
import { Questions } from "../servers/index";
import type { Words } from "./fixtures";
import { Requests, dataOf, databaseOf } from "./requests";
import type { Case } from "./requests";

export const CONNECTIONS = 16;
/** The requests that a connection sends at once. */
export const DEPTH = { usual: 4, serial: 16 } as const;
const LOADED_AT_ONCE = 2000;
const ANSWER_LIMIT_MS = 120_000;

interface Pipeline {
  readonly bytes: Buffer;
  readonly replies: number;
}

/** It counts replies, and does not decode them. */
class LoadConnection {
  replyBytes = 0;
  private readonly counter = new ReplyCounter();
  private awaited: { readonly replies: number; readonly end: (error?: Error) => void } | undefined;

  constructor(readonly socket: Socket) {
    socket.on("data", (chunk: Buffer) => {
      this.replyBytes += chunk.length;
      this.counter.push(chunk);
      const { errors, firstError, replies } = this.counter;
      if (errors > 0)
        this.awaited?.end(new BasaltError("ERROR_REPLY", `A reply is the error ${firstError}.`));
      else if (replies === this.awaited?.replies) this.awaited.end();
    });
    socket.on("error", (error) => this.awaited?.end(error));
    socket.on("close", () =>
      this.awaited?.end(new BasaltError("CONNECTION_LOST", "A connection has ended.")),
    );
  }

  send({ bytes, replies }: Pipeline): Promise<void> {
    return new Promise((resolve, reject) => {
      const end = (error?: Error): void => (error === undefined ? resolve() : reject(error));
      this.awaited = { replies: this.counter.replies + replies, end };
      this.socket.write(bytes);
    });
  }
}

function pipelineOf(commands: readonly Words[]): Pipeline {
  return { bytes: Buffer.concat(commands.map((words) => encodeCommand(words))), replies: commands.length };
}

export class LoadedServer {
  private readonly loadedKeys = new Set<string>();
  private database = 0;
  private requestCount = 0;
  private serialPipelines = 0;

  private constructor(
    readonly questions: Questions,
    private readonly connections: readonly LoadConnection[],
    private readonly nodes: number,
  ) {}

  /** The connections take turns in choosing a port. */
  static async connect(...ports: readonly number[]): Promise<LoadedServer> {
    const sockets = Array.from({ length: CONNECTIONS }, (_, at) =>
      connect({ host: "127.0.0.1", port: ports[at % ports.length]!, noDelay: true }),
    );
    await Promise.all(sockets.map((socket) => once(socket, "connect")));
    return new LoadedServer(
      await Questions.connect(ports[0]!),
      sockets.map((socket) => new LoadConnection(socket)),
      ports.length,
    );
  }

  get replyBytes(): number {
    return this.connections.reduce((sum, { replyBytes }) => sum + replyBytes, 0);
  }

  /** Whether the server knows all commands of a case and of its data. */
  async canRun(each: Case): Promise<boolean> {
    const [load] = dataOf({ ...each, size: 10 }).values();
    const commands = [...load!(), ...new Requests(each, () => 0).next()];
    const known = await this.questions.ask("COMMAND", "INFO", ...new Set(commands.map(([name]) => name!)));
    return Array.isArray(known) && !known.includes(null);
  }

  /** Writes the data that the case lacks. Call `end` after its requests. */
  async begin(each: Case): Promise<Requests> {
    await this.select(databaseOf(each));
    const missing = [...dataOf(each)].filter(([key]) => !this.loadedKeys.has(key));
    const commands = missing.flatMap(([, load]) => load());
    for (const [key] of missing) this.loadedKeys.add(key);
    for (let at = 0; at < commands.length; at += LOADED_AT_ONCE)
      await this.connections[0]!.send(pipelineOf(commands.slice(at, at + LOADED_AT_ONCE)));
    const requests = new Requests(each, () => this.requestCount++);
    if (each.before !== undefined)
      requests.answer = (await this.questions.askAll(requests.filled(each.before)))
        .slice(-1)
        .flat()
        .map(String);
    return requests;
  }

  async end(each: Case, requests: Requests): Promise<void> {
    if (each.after !== undefined) await this.questions.askAll(requests.filled(each.after));
  }

  /** Encodes requests beforehand, so that the generator keeps up with any server. The result sends them in a closed loop. */
  prepare({ isSerial }: Case, requests: Requests, count: number): () => Promise<void> {
    const depth = isSerial ? DEPTH.serial : DEPTH.usual;
    const pipelines: Pipeline[] = [];
    for (let left = count; left > 0; left -= depth)
      pipelines.push(pipelineOf(Array.from({ length: Math.min(depth, left) }, () => requests.next()).flat()));
    const waiting = pipelines.values();
    return async () => {
      const timer = setTimeout(() => this.close(), ANSWER_LIMIT_MS);
      const loops = this.connections.slice(0, isSerial ? 1 : CONNECTIONS).map(async (connection) => {
        for (const pipeline of waiting) await (isSerial ? this.toNextNode() : connection).send(pipeline);
      });
      await Promise.all(loops).finally(() => clearTimeout(timer));
    };
  }

  close(): void {
    this.questions.close();
    for (const { socket } of this.connections) socket.destroy();
  }

  private toNextNode(): LoadConnection {
    return this.connections[this.serialPipelines++ % this.nodes]!;
  }

  private async select(database: number): Promise<void> {
    if (database === this.database) return;
    this.database = database;
    const words = ["SELECT", String(database)];
    await Promise.all([
      this.questions.ask(...words),
      ...this.connections.map((each) => each.send(pipelineOf([words]))),
    ]);
  }
}
