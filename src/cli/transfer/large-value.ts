// Stores a collection page by page, because a single command can have 512 MB. Clients can see the incomplete collection.
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError } from "../../base/index";
import type { ByteString } from "../../base/index";
import { RdbInput, elementPages, kindOf } from "../../rdb/index";
import type { ElementPage, KeyRecord, ValueKind } from "../../rdb/index";
import { ReplyError } from "../../resp/index";
import type { RedisAddress } from "./redis-address";
import { NOT_READY, RedisConnection } from "./redis-connection";
import type { Words } from "./redis-connection";

const ADDING: ReadonlyMap<ValueKind | undefined, string> = new Map<ValueKind | undefined, string>([
  ["list", "RPUSH"],
  ["set", "SADD"],
  ["hash", "HSET"],
  ["zset", "ZADD"],
]);
/** Commands that are under way together. */
const PIPELINE = 16;
const ATTEMPTS = 60;
const RETRY_MS = 1000;

export function canBeDivided({ type }: KeyRecord): boolean {
  return ADDING.has(kindOf(type));
}

/**
 * Returns the error if Basalt refuses the value. After a lost connection, everything begins again, because an element of a list
 * could be added twice.
 */
export async function storeByPages(key: KeyRecord, address: RedisAddress): Promise<string | undefined> {
  for (let attempt = 1; ; attempt++) {
    let connection: RedisConnection | undefined;
    try {
      connection = await RedisConnection.open(address);
      await connection.demand("SELECT", key.database);
      const error = await storeOnce(key, connection);
      if (error === undefined) return undefined;
      if (attempt === ATTEMPTS || !NOT_READY.has(error.code)) {
        await connection.call("DEL", key.name);
        return error.message;
      }
    } catch (error) {
      if (error instanceof BasaltError && error.code.startsWith("RDB_")) {
        await connection?.call("DEL", key.name);
        return error.message;
      }
      if (attempt === ATTEMPTS || !(error instanceof BasaltError) || !error.retryable) throw error;
    } finally {
      connection?.close();
    }
    await sleep(RETRY_MS);
  }
}

async function storeOnce(key: KeyRecord, connection: RedisConnection): Promise<ReplyError | undefined> {
  let replies = [];
  for (const words of commandsFor(key)) {
    replies.push(connection.call(...words));
    if (replies.length < PIPELINE) continue;
    const error = (await Promise.all(replies)).find((reply) => reply instanceof ReplyError);
    if (error !== undefined) return error;
    replies = [];
  }
  return (await Promise.all(replies)).find((reply) => reply instanceof ReplyError);
}

function* commandsFor({ name, expiryMs, type, payload }: KeyRecord): Generator<Words> {
  const command = ADDING.get(kindOf(type))!;
  yield ["DEL", name];
  for (const page of elementPages(new RdbInput(payload, 1), type)) {
    if (page.strings.length > 0) yield [command, name, ...argumentsOf(page)];
    for (const [at, fieldMs] of page.expiries.entries()) {
      if (fieldMs !== 0) yield ["HPEXPIREAT", name, fieldMs, "FIELDS", 1, page.strings[2 * at]!];
    }
  }
  if (expiryMs !== 0) yield ["PEXPIREAT", name, expiryMs];
}

function argumentsOf({ strings, scores }: ElementPage): readonly ByteString[] {
  if (scores.length === 0) return strings;
  return strings.flatMap((member, at) => [String(scores[at]).replace("Infinity", "inf"), member]);
}
