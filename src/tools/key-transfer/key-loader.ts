// Stores keys in Basalt or Redis, over several connections. Every key is one RESTORE … REPLACE, which may be sent again. So in
// Basalt, a lost connection or a change of leaders only delays the work.
import { BasaltError } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import { RdbType, hasProducerIds, isCompactHash, kindOf, moduleNameAt } from "../../formats/rdb/index";
import type { KeyRecord } from "../../formats/rdb/index";
import { ReplyError } from "../../formats/resp/index";
import type { Reply } from "../../formats/resp/index";
import { shownName } from "../terminal/index";
import { isReadableModule } from "./module-types";
import { noDatabase } from "./database-map";
import type { DatabaseMap } from "./database-map";
import { storeByPages } from "./large-value";
import { NOT_READY, RedisConnection, isPassing } from "./redis-connection";
import type { Words } from "./redis-connection";
import { redirected } from "./redis-address";
import type { RedisAddress } from "./redis-address";
import { SERIES_TYPE } from "./series/series-type";
import { masterOfKey } from "./servers/cluster-nodes";
import type { Master } from "./servers/cluster-nodes";

/** Requests that wait for a reply, for each connection. */
const WINDOW_REQUESTS = 1000;
const WINDOW_BYTES = 8 * 1024 * 1024;
const RETRY_MS = 250;
/** How long Basalt may be away, or finish none of the tasks of a connection. */
const RETRY_TIMEOUT_MS = 60_000;
/** Basalt accepts no longer argument, and neither does Redis by default. */
export const MAX_PAYLOAD_BYTES = 512 * 1024 * 1024;
/** These concern all keys: the server is full or cannot write, or the user may not write. */
const FINAL = /^(OOM|NOAUTH|NOPERM|READONLY|MISCONF|NOREPLICAS|ERR Protocol error)\b/;

export interface Refusal {
  readonly database: number;
  readonly name: ByteString;
  readonly error: string;
}

interface Task {
  readonly isKey: boolean;
  /** Of the recipient. */
  readonly database: number;
  readonly name: ByteString;
  readonly words: Words;
  readonly bytes: number;
}

export interface TargetOptions {
  readonly address: RedisAddress;
  readonly connections: number;
  readonly databases: DatabaseMap;
  /** In cluster mode: the nodes that lead shards. Each gets its own keys. */
  readonly leaders?: readonly Master[];
  /** Larger values are stored page by page. Default: the longest argument. */
  readonly maxPayloadBytes?: number;
}

/** The server that gets the keys. */
export interface Recipient {
  /** Begins a sentence. */
  readonly name: string;
  /** An acknowledged write survives a restart. Otherwise a lost connection is a failure, because earlier keys may be gone. */
  readonly isDurable: boolean;
  /** The longest argument of a command. */
  readonly maxArgumentBytes: number;
  /** Returns the key in a form that the server reads, or the reason why there is none. */
  adapt(key: KeyRecord): KeyRecord | string;
}

const BASALT: Recipient = {
  name: "Basalt",
  isDurable: true,
  maxArgumentBytes: MAX_PAYLOAD_BYTES,
  adapt: (key) => whyNoType(key) ?? key,
};

interface LoaderOptions extends TargetOptions {
  /** Default: Basalt. */
  readonly recipient?: Recipient;
  /** A key was not stored. */
  readonly refused: (refusal: Refusal) => void;
  /** A key is stored without a part that no comparison would miss. */
  readonly warn: (sentence: string) => void;
}

export class KeyLoader {
  private readonly lanes: readonly Lane[];
  /** The same, for each of `leaders`. */
  private readonly lanesByNode: readonly (readonly Lane[])[];
  private readonly waiting: (() => void)[] = [];
  /** For each database: undefined, or why the recipient does not have it. */
  private readonly databases = new Map<number, string | undefined>([[0, undefined]]);
  private failure: Error | undefined;
  private hasWarned = false;
  readonly recipient: Recipient;
  /** The keys that the recipient has stored. */
  stored = 0;

  constructor(private readonly options: LoaderOptions) {
    this.recipient = options.recipient ?? BASALT;
    const { connections, leaders = [] } = options;
    const nodes = leaders.length === 0 ? [options] : leaders;
    const length = Math.ceil(connections / nodes.length);
    this.lanesByNode = nodes.map(({ address }) =>
      Array.from({ length }, () => new Lane(this, options, address)),
    );
    this.lanes = this.lanesByNode.flat();
  }

  /** Throws if the recipient cannot be reached. */
  connect(): Promise<unknown> {
    return Promise.all(this.lanes.map((lane) => lane.start()));
  }

  /** Resolves when there is room for another key. */
  async load(given: KeyRecord): Promise<void> {
    const { name, expiryMs } = given;
    const database = this.options.databases.targetOf(given.database);
    const missing = await this.missingDatabase(database);
    const key = missing === undefined ? this.recipient.adapt(given) : noDatabase(missing);
    if (typeof key === "string") return this.options.refused({ database: given.database, name, error: key });
    const { payload } = key;
    const { maxPayloadBytes = this.recipient.maxArgumentBytes } = this.options;
    const isLarge = payload.length > maxPayloadBytes;
    if (isLarge || key.type !== given.type) this.warnOfProducers(given, isLarge);
    if (isLarge) return this.loadLarge({ ...key, database });
    const words = ["RESTORE", name, expiryMs, payload, "REPLACE", ...(expiryMs === 0 ? [] : ["ABSTTL"])];
    await this.add({ isKey: true, database, name, words, bytes: payload.length + name.length });
  }

  /** Only RESTORE of Redis 8.8's form carries the ids of producers. */
  private warnOfProducers(key: KeyRecord, isLarge: boolean): void {
    if (this.hasWarned || !hasProducerIds(key)) return;
    this.hasWarned = true;
    const reason = isLarge ? "it is too large for RESTORE" : "the target is older than Redis 8.8";
    this.options.warn(
      `the stream ${shownName(key.name)} in database ${key.database} loses the ids of its producers, because ${reason}. So XADD with IDMP may add an entry again. Further such streams are not named.`,
    );
  }

  /** Deletes a key. `source` is the number of its database in the source. */
  async remove(source: number, name: ByteString): Promise<void> {
    const database = this.options.databases.targetOf(source);
    if ((await this.missingDatabase(database)) !== undefined) return;
    await this.add({ isKey: false, database, name, words: ["UNLINK", name], bytes: name.length });
  }

  private async loadLarge(key: KeyRecord): Promise<void> {
    const { isDurable, maxArgumentBytes } = this.recipient;
    // An earlier write of this key must not arrive between the pages.
    await this.settle();
    const error = await storeByPages(key, { address: this.options.address, maxArgumentBytes, isDurable });
    this.answered({ ...key, isKey: true }, error);
  }

  async loadFunctions(code: ByteString): Promise<void> {
    const words = ["FUNCTION", "LOAD", "REPLACE", code];
    const bytes = code.length;
    await this.add({ isKey: false, database: 0, name: libraryName(code), words, bytes });
  }

  /** Resolves when the recipient has answered everything. */
  async settle(): Promise<void> {
    while (this.failure === undefined && this.lanes.some((lane) => lane.requests > 0)) await this.change();
    if (this.failure !== undefined) throw this.failure;
  }

  close(): void {
    for (const lane of this.lanes) lane.close();
  }

  /** Called by a lane. */
  answered({ isKey, database, name }: Omit<Task, "words" | "bytes">, error: string | undefined): void {
    if (error !== undefined)
      this.options.refused({ database: this.options.databases.sourceOf(database) ?? database, name, error });
    else if (isKey) this.stored++;
    this.changed();
  }

  fail(error: Error): void {
    this.failure ??= error;
    this.changed();
  }

  failWith({ message }: ReplyError, { retryable = false } = {}): void {
    const sentence = `${this.recipient.name} refuses the data: ${message.replace(/\.$/, "")}.`;
    this.fail(new BasaltError("REFUSED", sentence, { retryable }));
  }

  /** A key must never get into the wrong database, so SELECT is tried before it is used in a pipeline. */
  private async missingDatabase(database: number): Promise<string | undefined> {
    if (this.databases.has(database)) return this.databases.get(database);
    const connection = await RedisConnection.open(this.options.address);
    const error = await connection.use(() => connection.whyNoDatabase(database));
    this.databases.set(database, error);
    return error;
  }

  private async add(task: Task): Promise<void> {
    const { leaders } = this.options;
    const lanes = this.lanesByNode[leaders === undefined ? 0 : Math.max(0, masterOfKey(leaders, task.name))]!;
    for (;;) {
      if (this.failure !== undefined) throw this.failure;
      const lane = lanes.reduce((best, each) => (each.bytes < best.bytes ? each : best));
      if (lane.hasRoom) return lane.add(task);
      await this.change();
    }
  }

  private change(): Promise<void> {
    return new Promise((resolve) => void this.waiting.push(resolve));
  }

  private changed(): void {
    for (const resolve of this.waiting.splice(0)) resolve();
  }
}

/** One connection and the tasks that it has not finished. */
class Lane {
  private connection: RedisConnection | undefined;
  private readonly tasks = new Set<Task>();
  private database = 0;
  private isClosed = false;
  /** The time of the first retry since a task was last finished. */
  private stalledSinceMs: number | undefined;
  bytes = 0;

  constructor(
    private readonly loader: KeyLoader,
    private readonly options: LoaderOptions,
    private address: RedisAddress,
  ) {}

  get requests(): number {
    return this.tasks.size;
  }

  get hasRoom(): boolean {
    return this.tasks.size < WINDOW_REQUESTS && (this.bytes < WINDOW_BYTES || this.tasks.size === 0);
  }

  /** A leader's own address may be out of this machine's reach. */
  async start(): Promise<void> {
    try {
      await this.connect();
    } catch (error) {
      if (!isPassing(error) || this.address === this.options.address) throw error;
      this.address = this.options.address;
      await this.connect();
    }
  }

  private async connect(): Promise<void> {
    const connection = await RedisConnection.open(this.address);
    if (this.isClosed) return connection.close();
    this.connection = connection;
    this.database = 0;
    connection.onLost = (reason) => {
      if (this.loader.recipient.isDurable && this.mayRetry()) void this.reconnect();
      else this.loader.fail(connection.lossOf(reason));
    };
    for (const task of this.tasks) this.send(connection, task);
  }

  add(task: Task): void {
    this.tasks.add(task);
    this.bytes += task.bytes;
    if (this.connection !== undefined) this.send(this.connection, task);
  }

  close(): void {
    this.isClosed = true;
    this.connection?.close();
  }

  private async reconnect(): Promise<void> {
    this.connection = undefined;
    const endMs = Date.now() + RETRY_TIMEOUT_MS;
    while (!this.isClosed) {
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
      try {
        return await this.connect();
      } catch (error) {
        if (!(error instanceof BasaltError)) throw error;
        if (!error.retryable || Date.now() > endMs) return this.loader.fail(error);
        this.address = this.options.address;
      }
    }
  }

  private send(connection: RedisConnection, task: Task): void {
    const { database } = task;
    if (database !== this.database) {
      this.database = database;
      connection.request(["SELECT", database], (reply) => {
        if (reply instanceof ReplyError) this.loader.failWith(reply);
      });
    }
    connection.request(task.words, (reply) => this.received(connection, task, reply));
  }

  private received(connection: RedisConnection, task: Task, reply: Reply): void {
    if (!this.tasks.has(task)) return;
    const error = reply instanceof ReplyError ? reply : undefined;
    if (error !== undefined && (error.code === "MOVED" || NOT_READY.has(error.code))) {
      if (!this.mayRetry()) return this.loader.failWith(error, { retryable: true });
      if (error.code === "MOVED") return this.follow(connection, error.message);
      setTimeout(() => {
        if (connection === this.connection) this.send(connection, task);
      }, RETRY_MS);
      return;
    }
    if (error !== undefined && FINAL.test(error.message)) return this.loader.failWith(error);
    this.stalledSinceMs = undefined;
    this.tasks.delete(task);
    this.bytes -= task.bytes;
    this.loader.answered(task, error?.message);
  }

  private mayRetry(): boolean {
    if (this.tasks.size === 0) return true;
    this.stalledSinceMs ??= Date.now();
    return Date.now() - this.stalledSinceMs <= RETRY_TIMEOUT_MS;
  }

  /** Another node leads. It gets all unfinished tasks. */
  private follow(connection: RedisConnection, redirection: string): void {
    if (connection !== this.connection) return;
    this.address = redirected(this.address, redirection);
    connection.close();
    void this.reconnect();
  }
}

/** For messages. */
export function libraryName(code: ByteString): string {
  return `the library of functions ${/name=(\S+)/.exec(code)?.[1] ?? ""}`;
}

function whyNoType({ type, payload }: KeyRecord): string | undefined {
  if (kindOf(type) !== undefined) return undefined;
  if (type === RdbType.array) return "it is an array, which Basalt does not have";
  if (isCompactHash(type))
    return `it is a compact hash of Redis 8.10 (type ${type}), which Basalt cannot read`;
  if (type !== RdbType.module) return "its type is unknown";
  const name = moduleNameAt(payload);
  if (name === SERIES_TYPE)
    return "it is a time series of Redis, which only an import from a running server can copy";
  return isReadableModule(name) ? undefined : `it belongs to a module whose type ${name} Basalt cannot read`;
}
