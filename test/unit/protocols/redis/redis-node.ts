// A Redis server over the in-memory storage, for tests of commands. A client sends words and gets replies. Turns,
// commits, loads and timers run until the replies are complete. The clocks stand still unless a test moves them. This
// file is shared by tests and holds no test.
import type { RedisServer } from "../../../../src/protocols/redis/redis-server";
import { SeededRandom } from "../../../../src/base/primitives/index";
import type { ByteString } from "../../../../src/base/primitives/index";
import type { SocketHandler } from "../../../../src/protocols/redis/sockets/socket-layer";
import type { ShutdownRequest } from "../../../../src/protocols/redis/program";
import type { UserFile } from "../../../../src/database/access/index";
import { settingsWith } from "../../../../src/database/facade/settings/live-settings";
import type { LiveSettings } from "../../../../src/database/facade/settings/live-settings";
import type { ConfigRewriter } from "../../../../src/database/facade/settings/parameter-registry";
import { OutputBlockPool, ReplyError, ReplyParser, encodeCommand } from "../../../../src/formats/resp/index";
import type { Reply } from "../../../../src/formats/resp/index";
import { KvNode } from "../../database/kv/kv-node";
import type { KvNodeOptions } from "../../database/kv/kv-node";
import { TestSocket } from "./connection-node";
import { reusedTable } from "./reused-tables";
import { serverOnDatabase } from "./server-on-database";
import { TestDisk } from "./test-disk";

/** Number of turns after which a missing reply counts as an error. */
const PATIENCE = 20_000;

type Words = readonly (ByteString | number)[];

export class CommandClient {
  readonly socket: TestSocket;
  private readonly node: RedisNode;
  private readonly handler: SocketHandler;
  private readonly parser = new ReplyParser();

  constructor(node: RedisNode) {
    this.node = node;
    this.socket = new TestSocket(node.pool);
    this.handler = node.server.accept(this.socket);
  }

  /** Sends commands in one chunk without waiting for replies. */
  send(...commands: readonly Words[]): void {
    this.handler.chunk(Buffer.concat(commands.map((words) => encodeCommand(words.map(String)))));
  }

  /** The replies that arrived since the last call. An error becomes its text. */
  taken(): Reply[] {
    for (const bytes of this.socket.received.splice(0)) this.parser.push(bytes);
    const replies: Reply[] = [];
    for (let reply = this.parser.next(); reply !== undefined; reply = this.parser.next()) {
      replies.push(reply instanceof ReplyError ? reply.message : reply);
    }
    return replies;
  }

  /** Sends commands in one chunk and returns their replies. */
  pipeline(...commands: readonly Words[]): Reply[] {
    this.send(...commands);
    const replies = this.taken();
    for (let turn = 0; replies.length < commands.length; turn++) {
      if (turn > PATIENCE) throw new Error(`no reply to ${JSON.stringify(commands).slice(0, 200)}`);
      this.node.turn();
      replies.push(...this.taken());
    }
    return replies;
  }

  call(...words: Words): Reply {
    return this.pipeline(words)[0] ?? null;
  }

  /** Lets the kernel take all waiting output and reports it to the server. Needed only if `takesAll` is off. */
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

export interface RedisNodeOptions extends KvNodeOptions {
  readonly outputLimitBytes?: number;
  readonly rewriteConfig?: ConfigRewriter;
  readonly limits?: Partial<LiveSettings>;
  readonly userFile?: UserFile;
}

export class RedisNode {
  readonly kv: KvNode;
  server: RedisServer;
  readonly limits: LiveSettings;
  readonly pool = new OutputBlockPool();
  readonly shutdowns: ShutdownRequest[] = [];
  /** The values that DEBUG SET-ACTIVE-EXPIRE has set. */
  readonly activeExpiry: boolean[] = [];
  readonly disk = new TestDisk();
  /** Whether a read finds its row in memory. Called for every read of storage. */
  isInMemory = (): boolean => true;

  constructor(private readonly options: RedisNodeOptions = {}) {
    this.kv = new KvNode({ maxInFlightBytes: 1 << 30, isInMemory: () => this.isInMemory(), ...options });
    this.limits = settingsWith({
      maxClients: 100,
      outputLimitBytes: options.outputLimitBytes ?? 1 << 30,
      ...options.limits,
    });
    this.server = this.newServer();
  }

  /** Replaces the server by a new one over the same data, as after a restart. */
  restarted(): this {
    this.server = this.newServer();
    return this;
  }

  private newServer(): RedisServer {
    const { options } = this;
    const { evaluator, storage, clock, scheduler } = this.kv;
    return serverOnDatabase({
      evaluator,
      storage,
      clock,
      scheduler,
      random: new SeededRandom(options.seed ?? 1),
      pool: this.pool,
      table: reusedTable(),
      settings: this.limits,
      diskSpace: this.disk,
      setActiveExpiry: (active) => void this.activeExpiry.push(active),
      rewriteConfig: options.rewriteConfig,
      userFile: options.userFile,
      version: "0.0.0",
      nodeId: 1,
      dataDirectory: "/data",
      shutdown: (request) => void this.shutdowns.push(request),
    });
  }

  connect(): CommandClient {
    return new CommandClient(this);
  }

  /** Commits and applies all proposals, completes the loads, and runs the timers that are due. */
  turn(): void {
    this.kv.settle();
    this.kv.loadAll();
    this.kv.scheduler.pass(1);
  }

  /** Moves the clocks without running timers. */
  advance(ms: number): void {
    this.kv.clock.wall += ms;
    this.kv.clock.monotonic += ms;
  }

  /** The keys of all rows that begin with `prefix`. */
  rows(prefix: ByteString): ByteString[] {
    return this.page(prefix).keys;
  }

  /** The applied rows with this prefix, and their values. */
  page(prefix: ByteString): { keys: ByteString[]; values: ByteString[] } {
    const page = this.kv.storage.scan(
      this.kv.group.id,
      { lower: prefix, upper: prefix + "\xff".repeat(40), maxRows: 1_000_000, maxBytes: 1 << 30 },
      "anywhere",
    );
    if (typeof page === "symbol") throw new Error("a read that may block is answered");
    return page;
  }
}
