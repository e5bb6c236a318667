// Stores a value page by page, because a single command can have 512 MB. Clients can see the incomplete value.
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import {
  LzfDecoder,
  RdbInput,
  StreamReader,
  elementPages,
  kindOf,
  partsOfStreamId,
  shownDeliveries,
} from "../../formats/rdb/index";
import type { ByteRange, ElementPage, KeyRecord, ValueKind } from "../../formats/rdb/index";
import { ReplyError } from "../../formats/resp/index";
import type { RedisAddress } from "./redis-address";
import { NOT_READY, RedisConnection } from "./redis-connection";
import type { Words } from "./redis-connection";

const ADDING = { list: "RPUSH", set: "SADD", hash: "HSET", zset: "ZADD" } as const;
const STRING_PAGE_BYTES = 256 * 1024;
/** Commands that are under way together. */
const PIPELINE = 16;
const ATTEMPTS = 60;
const RETRY_MS = 1000;

interface PagingOptions {
  readonly address: RedisAddress;
  /** A server closes the connection at a longer argument. */
  readonly maxArgumentBytes: number;
  /** See `Recipient`. */
  readonly isDurable: boolean;
}

/**
 * Returns the error if the server refuses the value. After a lost connection, everything begins again, because an element of a list
 * could be added twice.
 */
export async function storeByPages(key: KeyRecord, options: PagingOptions): Promise<string | undefined> {
  const { address, maxArgumentBytes, isDurable } = options;
  const kind = kindOf(key.type);
  if (kind === undefined) return tooLong("the value", key.payload.length, maxArgumentBytes);
  for (let attempt = 1; ; attempt++) {
    const isLast = !isDurable || attempt === ATTEMPTS;
    let connection: RedisConnection | undefined;
    try {
      connection = await RedisConnection.open(address);
      await connection.demand("SELECT", key.database);
      const error = await storeOnce(commandsFor(key, kind, maxArgumentBytes), connection, maxArgumentBytes);
      if (error === undefined) return undefined;
      if (isLast || !NOT_READY.has(error.code)) {
        await connection.call("DEL", key.name);
        return error.message;
      }
    } catch (error) {
      if (error instanceof BasaltError && error.code.startsWith("RDB_")) {
        await connection?.call("DEL", key.name);
        return error.message;
      }
      if (isLast || !(error instanceof BasaltError) || !error.retryable) throw error;
    } finally {
      connection?.close();
    }
    await sleep(RETRY_MS);
  }
}

function tooLong(subject: string, bytes: number, maxBytes: number): string {
  return `${subject} has ${bytes} bytes, and an argument of a command may have ${maxBytes}`;
}

async function storeOnce(
  commands: Iterable<Words>,
  connection: RedisConnection,
  maxArgumentBytes: number,
): Promise<ReplyError | undefined> {
  const waiting: Words[] = [];
  const send = async (): Promise<ReplyError | undefined> =>
    (await connection.pipeline(waiting.splice(0))).find((reply) => reply instanceof ReplyError);
  for (const words of commands) {
    const bytes = Math.max(...words.map((word) => (typeof word === "number" ? 0 : word.length)));
    if (bytes > maxArgumentBytes) return new ReplyError(tooLong("an element", bytes, maxArgumentBytes));
    const error = waiting.length === PIPELINE ? await send() : undefined;
    if (error !== undefined) return error;
    waiting.push(words);
  }
  return send();
}

function* commandsFor(key: KeyRecord, kind: ValueKind, maxArgumentBytes: number): Generator<Words> {
  const { name, expiryMs, type, payload } = key;
  const input = new RdbInput(payload, 1);
  yield ["DEL", name];
  if (kind === "string") yield* stringCommands(name, input, Math.min(maxArgumentBytes, STRING_PAGE_BYTES));
  else if (kind === "stream") yield* streamCommands(name, new StreamReader(input, type));
  else yield* collectionCommands(name, ADDING[kind], elementPages(input, type));
  if (expiryMs !== 0) yield ["PEXPIREAT", name, expiryMs];
}

export function bytesOfString(blob: ByteRange | LzfDecoder): Buffer {
  if (blob instanceof LzfDecoder) blob.decode(Infinity);
  return blob instanceof LzfDecoder ? blob.target : blob.bytes.subarray(blob.start, blob.end);
}

function* stringCommands(name: ByteString, input: RdbInput, pageBytes: number): Generator<Words> {
  const bytes = bytesOfString(input.blob());
  for (let at = 0; at < bytes.length; at += pageBytes)
    yield ["APPEND", name, bytes.subarray(at, at + pageBytes)];
}

function* collectionCommands(
  name: ByteString,
  command: string,
  pages: Iterable<ElementPage>,
): Generator<Words> {
  for (const page of pages) {
    if (page.strings.length > 0) yield [command, name, ...argumentsOf(page)];
    for (const [at, fieldMs] of page.expiries.entries()) {
      if (fieldMs !== 0) yield ["HPEXPIREAT", name, fieldMs, "FIELDS", 1, page.strings[2 * at]!];
    }
  }
}

function argumentsOf({ strings, scores }: ElementPage): readonly ByteString[] {
  if (scores.length === 0) return strings;
  return strings.flatMap((member, at) => [String(scores[at]).replace("Infinity", "inf"), member]);
}

/** No command can add a pending entry whose entry was deleted. Nobody could claim it either. */
function* streamCommands(name: ByteString, reader: StreamReader): Generator<Words> {
  const shown = (id: ByteString): string => partsOfStreamId(id).join("-");
  // This creates the stream, which may have no entries.
  yield ["XGROUP", "CREATE", name, "", 0, "MKSTREAM"];
  yield ["XGROUP", "DESTROY", name, ""];
  for (const entries of reader.entries()) {
    for (const { id, fields } of entries) yield ["XADD", name, shown(id), ...fields];
  }
  const { lastId, entriesAdded, highestDeletedId } = reader.state();
  const facts =
    highestDeletedId === undefined
      ? []
      : ["ENTRIESADDED", String(entriesAdded), "MAXDELETEDID", shown(highestDeletedId)];
  yield ["XSETID", name, shown(lastId), ...facts];
  for (const group of reader.groups(Infinity)) {
    if (group === undefined) continue;
    const read = group.entriesRead === undefined ? [] : ["ENTRIESREAD", String(group.entriesRead)];
    yield ["XGROUP", "CREATE", name, group.name, shown(group.lastId), ...read];
    for (const consumer of group.consumers)
      yield ["XGROUP", "CREATECONSUMER", name, group.name, consumer.name];
    for (const { id, consumer, atMs, count } of group.pending) {
      const delivery = ["TIME", atMs, "RETRYCOUNT", String(shownDeliveries(count)), "FORCE", "JUSTID"];
      yield ["XCLAIM", name, group.name, group.consumers[consumer]!.name, 0, shown(id), ...delivery];
    }
  }
}
