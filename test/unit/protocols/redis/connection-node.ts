// Redis connections with sockets that a test controls, on a node whose commits and applies the test decides. This file
// is shared by the tests of connections and holds no test.
import type { RedisServer } from "../../../../src/protocols/redis/redis-server";
import { SeededRandom } from "../../../../src/base/primitives/index";
import { settingsWith } from "../../../../src/database/facade/settings/live-settings";
import type { LiveSettings } from "../../../../src/database/facade/settings/live-settings";
import { KvNode } from "../../database/kv/kv-node";
import type { KvNodeOptions } from "../../database/kv/kv-node";
import { CommandTable } from "../../../../src/protocols/redis/index";
import type { ClientLoop } from "../../../../src/protocols/redis/path/client-loop";
import type { CommandSpec } from "../../../../src/protocols/redis/index";
import type { ClientSocket, SocketHandler } from "../../../../src/protocols/redis/sockets/socket-layer";
import { ALL_COMMANDS } from "../../../../src/protocols/redis/commands/index";
import { OutputBlockPool, ReplyParser, encodeCommand } from "../../../../src/formats/resp/index";
import type { OutputBlock, Reply } from "../../../../src/formats/resp/index";
import { reusedTable } from "./reused-tables";
import { serverOnDatabase } from "./server-on-database";

export class TestSocket implements ClientSocket {
  readonly remoteAddress = "127.0.0.1:40000";
  readonly localAddress = "127.0.0.1:6379";
  readonly fileDescriptor = 9;
  /** If set, the kernel takes all output immediately. Otherwise it takes it only when `take` is called. */
  takesAll = true;
  paused = false;
  /** The bytes that were announced as the rest of a large value. */
  readonly expected: number[] = [];
  ended = false;
  destroyed = false;
  /** The bytes that the client has received, block by block. */
  readonly received: Buffer[] = [];
  private readonly waiting: OutputBlock[] = [];
  private readonly pool: OutputBlockPool;

  constructor(pool: OutputBlockPool) {
    this.pool = pool;
  }

  get bufferedBytes(): number {
    return this.waiting.reduce((sum, block) => sum + block.length, 0);
  }

  write(block: OutputBlock): void {
    if (this.ended) throw new Error("nothing is written behind the end");
    this.waiting.push(block);
    if (this.takesAll) this.take();
  }

  /** Lets the kernel take all waiting output. */
  take(): void {
    for (const block of this.waiting.splice(0)) {
      this.received.push(Buffer.from(block.filled()));
      this.pool.release(block);
    }
  }

  expect(bytes: number): void {
    this.expected.push(bytes);
  }

  pause(): void {
    this.paused = true;
  }

  resume(): void {
    this.paused = false;
  }

  end(): void {
    this.ended = true;
  }

  destroy(): void {
    this.destroyed = true;
  }
}

export class TestClient {
  readonly socket: TestSocket;
  private readonly handler: SocketHandler;
  private read = 0;

  constructor(server: RedisServer, pool: OutputBlockPool) {
    this.socket = new TestSocket(pool);
    this.handler = server.accept(this.socket);
  }

  /** Sends all commands in one chunk. The words of a command are separated by spaces. */
  send(...commands: string[]): void {
    this.sendBytes(Buffer.concat(commands.map((command) => encodeCommand(command.split(" ")))));
  }

  sendBytes(bytes: Buffer): void {
    this.handler.chunk(Buffer.from(bytes));
  }

  /** The bytes that arrived since the last call, as text. */
  text(): string {
    const blocks = this.socket.received.slice(this.read);
    this.read = this.socket.received.length;
    return Buffer.concat(blocks).toString("latin1");
  }

  /** The replies that arrived since the last call. An error becomes its text after a hyphen. */
  replies(): unknown[] {
    const parser = new ReplyParser();
    parser.push(Buffer.from(this.text(), "latin1"));
    const replies: unknown[] = [];
    for (let reply = parser.next(); reply !== undefined; reply = parser.next()) replies.push(plain(reply));
    return replies;
  }

  /** Number of blocks that have arrived since the start of the test. */
  get writes(): number {
    return this.socket.received.length;
  }

  /** Lets the kernel take all waiting output and reports it to the server. */
  drain(): void {
    this.socket.take();
    this.handler.drained();
  }

  /** Ends the client's input. It can still read. */
  endInput(): void {
    this.handler.peerEnded?.();
  }

  close(): void {
    this.handler.closed();
  }
}

function plain(reply: Reply): unknown {
  if (reply !== null && typeof reply === "object" && "message" in reply) return `-${reply.message}`;
  return Array.isArray(reply) ? reply.map(plain) : reply;
}

export interface ConnectionNodeOptions extends KvNodeOptions {
  readonly outputLimitBytes?: number;
  readonly maxClients?: number;
  readonly memoryBytes?: number;
  readonly limits?: Partial<LiveSettings>;
  readonly commands?: readonly CommandSpec[];
}

export class ConnectionNode extends KvNode {
  readonly pool = new OutputBlockPool();
  readonly limits: LiveSettings;
  readonly server: RedisServer;

  constructor(options: ConnectionNodeOptions = {}) {
    super(options);
    this.limits = settingsWith({
      maxClients: options.maxClients ?? 100,
      outputLimitBytes: options.outputLimitBytes ?? 1 << 20,
      ...options.limits,
    });
    this.server = serverOnDatabase({
      evaluator: this.evaluator,
      storage: this.storage,
      clock: this.clock,
      scheduler: this.scheduler,
      random: new SeededRandom(options.seed ?? 1),
      pool: this.pool,
      table: options.commands ? new CommandTable([...ALL_COMMANDS, ...options.commands]) : reusedTable(),
      settings: this.limits,
      memoryBytes: options.memoryBytes ?? Infinity,
      version: "0.0.0",
      nodeId: 1,
      dataDirectory: "/data",
      shutdown: () => undefined,
    });
  }

  client(): TestClient {
    return new TestClient(this.server, this.pool);
  }

  /** Ends the turn, so that its effects are proposed. Returns the index of their entry. */
  propose(): number {
    this.endTurn();
    return this.group.lastIndex;
  }

  /** Runs the commands on a new connection until all have answered. */
  ask(...commands: string[]): unknown[] {
    const client = this.client();
    client.send(...commands);
    for (let round = 0; round < 3; round++) {
      this.settle();
      this.loadAll();
    }
    const replies = client.replies();
    client.close();
    return replies;
  }
}

/** A command that stays unfinished until the test ends it. */
export interface HeldCommand {
  readonly spec: CommandSpec;
  /** Functions that end the waiting runs, oldest first. */
  readonly ends: ((text: string, sequence?: number) => void)[];
  /** Functions that write a part of a run's reply. */
  readonly write: ((part: string) => void)[];
  /** Functions that write a part and send it. `next` is called when the client has kept up. */
  readonly send: ((part: string, next: () => void) => void)[];
}

export function heldCommand(name: string): HeldCommand {
  const held: HeldCommand = {
    ends: [],
    write: [],
    send: [],
    spec: {
      name,
      arity: -1,
      flags: ["readonly"],
      keys: [0, 0, 0],
      categories: ["slow"],
      group: "generic",
      function: {
        kind: "local",
        *run({ reply, connection }) {
          held.write.push((part) => reply.raw(part));
          held.send.push((part, next) => {
            reply.raw(part);
            connection.sendPart(next);
          });
          yield (resume) =>
            held.ends.push((part, sequence = 0) => {
              reply.raw(part);
              if (sequence !== 0) endWith((connection as ClientLoop).router.execution, sequence);
              resume();
            });
        },
      },
    },
  };
  return held;
}

/** The command that runs ends with a sequence for its reply to wait for, as a long write does. */
function endWith(execution: ClientLoop["router"]["execution"], sequence: number): void {
  const finished = execution["finished"].bind(execution);
  execution["finished"] = (command) => {
    execution["finished"] = finished;
    finished(command, sequence);
  };
}
