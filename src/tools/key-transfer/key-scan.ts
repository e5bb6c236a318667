// Reads the keys of a server with the commands that every client may use: SCAN, DUMP and PTTL. Redis's time series need their own commands.
import { BasaltError, RingQueue } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import {
  PAYLOAD_END_BYTES,
  RdbInput,
  hashOf,
  isCompactHash,
  payloadType,
  readLibraries,
} from "../../formats/rdb/index";
import type { KeyRecord } from "../../formats/rdb/index";
import { ReplyError } from "../../formats/resp/index";
import type { Reply } from "../../formats/resp/index";
import type { Refusal } from "./key-loader";
import { shownAddress } from "./redis-address";
import type { RedisAddress } from "./redis-address";
import { RedisConnection, isPassing } from "./redis-connection";
import { Unsupported, formOfSeries } from "./series/series-type";
import type { LostBucket } from "./series/series-type";
import { clusterView, masterOfKey } from "./servers/cluster-nodes";

const KEYS_A_PAGE = 1000;
/** About this many bytes of values are asked for at once, and no more wait here. */
const BATCH_BYTES = 8 * 1024 * 1024;
const MAX_BATCH_KEYS = 250;
/** Without INFO, SELECT finds the databases. Some proxies accept every number. */
const MAX_TRIED_DATABASES = 256;
/** A node of Basalt forwards no reply of more than 128 MiB. */
const TOO_LONG_TO_FORWARD = /the limit for forwarded commands/;

export interface UsedDatabase {
  readonly database: number;
  /** False if it is known that no key in it expires. */
  readonly hasExpiries: boolean;
}

/** The databases that may have keys. */
export async function databasesOf(connection: RedisConnection): Promise<UsedDatabase[]> {
  const info = await connection.call("INFO", "keyspace");
  const lines = typeof info === "string" ? [...info.matchAll(/^db(\d+):keys=\d+,expires=(\d+)/gm)] : [];
  // An empty list proves nothing: Basalt names no database while a shard has no leader.
  if (lines.length > 0) {
    return lines.map(([, database, expiring]) => ({
      database: Number(database),
      hasExpiries: expiring !== "0",
    }));
  }
  let count = 1;
  while (count < MAX_TRIED_DATABASES && (await connection.whyNoDatabase(count)) === undefined) count++;
  return Array.from({ length: count }, (_, database) => ({ database, hasExpiries: true }));
}

interface ScanOptions {
  readonly type?: string;
  readonly match?: ByteString | undefined;
  readonly count?: number;
}

/** A scan begins and ends with this cursor. */
export const FIRST_CURSOR = "0";

/** The names of the keys in the selected database. A name may come twice. */
export async function* keyPages(
  connection: RedisConnection,
  options: ScanOptions = {},
): AsyncGenerator<ByteString[], void, void> {
  let cursor = FIRST_CURSOR;
  do {
    const { next, names } = await keyPage(connection, cursor, options);
    cursor = next;
    if (names.length > 0) yield names;
  } while (cursor !== FIRST_CURSOR);
}

export async function keyPage(
  connection: RedisConnection,
  cursor: string,
  { type, match, count = KEYS_A_PAGE }: ScanOptions = {},
): Promise<{ readonly next: string; readonly names: ByteString[] }> {
  const page = await connection.demand(
    "SCAN",
    cursor,
    "COUNT",
    count,
    ...(type === undefined ? [] : ["TYPE", type]),
    ...(match === undefined ? [] : ["MATCH", match]),
  );
  if (!Array.isArray(page))
    throw new BasaltError("REFUSED", `${shownAddress(connection.address)} has no SCAN.`);
  const [next, names] = page as [string, string[]];
  return { next, names };
}

/** The number of keys in all databases. Basalt reports 0 while a shard has no leader. */
export async function keyCount(connection: RedisConnection): Promise<number> {
  const info = await connection.demandText("INFO", "keyspace");
  let keys = 0;
  for (const match of info.matchAll(/^db\d+:keys=(\d+)/gm)) keys += Number(match[1]);
  return keys;
}

/** All keys of all databases, or those that match in some databases. `load` hears of those that the server does not hand out. */
export async function* allKeys(
  address: RedisAddress,
  load: { refuse(refusal: Refusal): void },
  match?: ByteString,
  databases?: readonly number[],
): AsyncGenerator<KeyRecord, void, void> {
  const scanner = await RedisConnection.open(address);
  let fetcher: KeyFetcher | undefined;
  try {
    fetcher = await KeyFetcher.open(address);
    for (const { database } of await databasesOf(scanner)) {
      if (databases?.includes(database) === false) continue;
      if (database !== 0) await scanner.demand("SELECT", database);
      for await (const names of keyPages(scanner, { match })) {
        for await (const key of namedKeys(fetcher, database, names, load))
          if (typeof key !== "string") yield key;
      }
    }
  } finally {
    scanner.close();
    fetcher?.close();
  }
}

/** Yields one result for each name that `load` does not hear of: the key, or its name if it is missing. */
export async function* namedKeys(
  fetcher: KeyFetcher,
  database: number,
  names: readonly ByteString[],
  load: { refuse(refusal: Refusal): void },
): AsyncGenerator<KeyRecord | ByteString, void, void> {
  let at = 0;
  for await (const key of fetcher.fetch(database, names)) {
    const name = names[at++]!;
    if (key instanceof ReplyError) load.refuse({ database, name, error: whyNotFetched(key) });
    else {
      for (const { error } of key?.lostBuckets ?? []) load.refuse({ database, name, error });
      yield key ?? name;
    }
  }
}

export function whyNotFetched(error: ReplyError): string {
  return error instanceof Unsupported ? error.message : `Redis answers: ${error.message}`;
}

/** What a server says about a key: its value, that it has none, or an error. */
export type FetchedKey =
  | (KeyRecord & { readonly lostBuckets?: readonly LostBucket[] })
  | undefined
  | ReplyError;

/** The time series that are read with their public commands. Unlike DUMP, these show only the rules that count. */
export type SeriesForms = "redis" | "all";

/** Fetches keys over a connection of its own. */
export class KeyFetcher {
  private database = 0;
  private batchKeys = 1;
  private second: Promise<RedisConnection> | undefined;
  private secondDatabase = 0;

  private constructor(
    private readonly connection: RedisConnection,
    /** Before Redis 7, a server only tells how long a key has left. */
    readonly hasExactTimes: boolean,
  ) {}

  static async open(address: RedisAddress): Promise<KeyFetcher> {
    const connection = await RedisConnection.open(address, { buffers: true });
    const reply = await connection.call("PEXPIRETIME", "");
    return new KeyFetcher(connection, !(reply instanceof ReplyError) || reply.code === "MOVED");
  }

  /** Yields one result for each name, in their order. It must be read to its end, unless the fetcher is closed then. */
  async *fetch(
    database: number,
    names: readonly ByteString[],
    forms: SeriesForms = "redis",
  ): AsyncGenerator<FetchedKey, void, void> {
    if (database !== this.database) {
      this.database = database;
      await this.connection.demand("SELECT", this.database);
    }
    for (let at = 0; at < names.length;) {
      const batch = names.slice(at, at + this.batchKeys);
      at += batch.length;
      const bytes = yield* this.fetchBatch(batch, forms);
      const fitting = Math.floor((BATCH_BYTES * batch.length) / (bytes + 1));
      this.batchKeys = Math.max(1, Math.min(MAX_BATCH_KEYS, 4 * this.batchKeys, fitting));
    }
  }

  /** The code of the libraries of functions, or the error if the server keeps it to itself. */
  async libraries(): Promise<ByteString[] | ReplyError> {
    const reply = await this.connection.call("FUNCTION", "DUMP");
    if (Buffer.isBuffer(reply))
      return readLibraries(new RdbInput(reply, 0, reply.length - PAYLOAD_END_BYTES));
    return reply instanceof ReplyError && !/unknown command/i.test(reply.message) ? reply : [];
  }

  close(): void {
    this.connection.close();
    void this.second?.then(
      (second) => second.close(),
      () => undefined,
    );
  }

  /** Returns the size of the values. The sizes are not known in advance, so reading pauses if too much has arrived. */
  private async *fetchBatch(
    names: readonly ByteString[],
    forms: SeriesForms,
  ): AsyncGenerator<FetchedKey, number, void> {
    const { connection } = this;
    const answers = new RingQueue<Promise<{ value: Reply; time: Reply; key: FetchedKey }>>();
    let [receivedBytes, takenBytes] = [0, 0];
    for (const name of names) {
      // The value comes last, so a pause never holds up the rest of its answer.
      const time = this.expiryOf(name);
      const value = connection.call("DUMP", name).then((reply) => {
        receivedBytes += bytesIn(reply);
        if (receivedBytes - takenBytes > BATCH_BYTES) connection.pause();
        return reply;
      });
      // The series of a batch are read at the same time.
      const answer = Promise.all([value, time]).then(async (replies) => ({
        value: replies[0],
        time: replies[1],
        key: await this.withReadSeries(this.keyOf(name, ...replies), forms),
      }));
      // After a lost connection, only the first of these is awaited.
      answer.catch(() => undefined);
      answers.push(answer);
    }
    for (const name of names) {
      const { value, time, key: first } = await answers.shift()!;
      takenBytes += bytesIn(value);
      if (receivedBytes - takenBytes <= BATCH_BYTES) connection.resume();
      const isTooLong = value instanceof ReplyError && TOO_LONG_TO_FORWARD.test(value.message);
      const key = isTooLong ? this.keyOf(name, await this.dumpAtLeader(name, value), time) : first;
      yield key === undefined || key instanceof ReplyError || !isCompactHash(key.type)
        ? key
        : await this.byFields(key);
    }
    return receivedBytes;
  }

  private async withReadSeries(key: FetchedKey, forms: SeriesForms): Promise<FetchedKey> {
    if (key === undefined || key instanceof ReplyError) return key;
    const form = formOfSeries(key);
    if (form === undefined || (form === "basalt" && forms === "redis")) return key;
    // It needs the Redis adapter, which takes long to load.
    const { readSeries } = await import("./series/series-reader.js");
    const series = await readSeries(await this.secondConnection(), key.name);
    return series === undefined || series instanceof ReplyError ? series : { ...key, ...series };
  }

  /** The first connection may be paused, with further values waiting. */
  private async secondConnection(): Promise<RedisConnection> {
    this.second ??= RedisConnection.open(this.connection.address);
    const second = await this.second;
    if (this.connection.isLost) second.close();
    if (this.secondDatabase !== this.database) {
      this.secondDatabase = this.database;
      await second.demand("SELECT", this.database);
    }
    return second;
  }

  /** Reads a hash whose serialized form Basalt does not know. */
  private async byFields(key: KeyRecord): Promise<FetchedKey> {
    const second = await this.secondConnection();
    const fields = await second.call("HGETALL", key.name);
    if (fields instanceof ReplyError) return fields;
    const strings = fields as ByteString[];
    if (strings.length === 0) return undefined;
    const names = strings.filter((_, at) => at % 2 === 0);
    const times = await second.pipeline([["HPEXPIRETIME", key.name, "FIELDS", names.length, ...names]]);
    if (times[0] instanceof ReplyError) return times[0];
    return {
      ...key,
      ...hashOf(
        strings,
        (times[0] as number[]).map((ms) => Math.max(0, ms)),
      ),
    };
  }

  /** Returns `error` if the leader of the key cannot be asked. */
  private async dumpAtLeader(name: ByteString, error: ReplyError): Promise<Reply> {
    const { address } = this.connection;
    const nodes = await (await RedisConnection.open(address)).use((node) => node.call("CLUSTER", "NODES"));
    const owners = typeof nodes === "string" ? clusterView(nodes, address).owners : [];
    const leader = owners[masterOfKey(owners, name)];
    if (leader === undefined) return error;
    const connection = await RedisConnection.open(leader.address, { buffers: true }).catch(
      (failure: unknown) => {
        if (!isPassing(failure)) throw failure;
        return new ReplyError(`${error.message}. But ${failure.message}`);
      },
    );
    if (connection instanceof ReplyError) return connection;
    return connection.use(async () => {
      await connection.demand("SELECT", this.database);
      return connection.call("DUMP", name);
    });
  }

  /** As the reply to PEXPIRETIME. */
  private async expiryOf(name: ByteString): Promise<Reply> {
    if (this.hasExactTimes) return this.connection.call("PEXPIRETIME", name);
    const left = await this.connection.call("PTTL", name);
    return typeof left === "number" && left >= 0 ? left + Date.now() : left;
  }

  private keyOf(name: ByteString, payload: Reply, time: Reply): FetchedKey {
    if (payload instanceof ReplyError) return payload;
    if (time instanceof ReplyError) return time;
    if (!Buffer.isBuffer(payload) || time === -2) return undefined;
    if (payload.length <= PAYLOAD_END_BYTES)
      return new ReplyError("ERR The reply to DUMP is no serialized value");
    const ms = Math.min(Number(time), Number.MAX_SAFE_INTEGER);
    const type = payloadType(payload, 0, payload.length);
    return { database: this.database, name, expiryMs: time === -1 ? 0 : ms, type, payload };
  }
}

function bytesIn(reply: Reply): number {
  return Buffer.isBuffer(reply) ? reply.length : 0;
}
