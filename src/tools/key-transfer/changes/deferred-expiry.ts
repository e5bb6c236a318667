// While Basalt applies the changes of Redis, its keys must not expire by themselves. Example: a session would expire at 12:00:00.
// Redis extends its life at 11:59:59, but Basalt learns of this two seconds later. If the session were gone by then, its data
// would be lost. The same holds for the fields of hashes, and for the commands of an append-only file, which are all late.
//
// So all times are stored far in the future, and Redis says when a key has to go: it sends a DEL for each key that expires.
// When the copy ends, the keys get their real times.
//
//   12:00:00 today   1798113600000      deferred   1798113600000 + 2^52      of a field   1798113600000 + 2^45
import type { ByteString } from "../../../base/primitives/index";
import { hasFieldExpiries, withFieldExpiries } from "../../../formats/rdb/index";
import type { KeyRecord } from "../../../formats/rdb/index";
import { databasesOf, keyPages } from "../key-scan";
import type { RedisConnection } from "../redis-connection";

/** 140,000 years. The sum is still below 2^53, the latest time that Basalt stores. */
const DEFERRAL_MS = 2 ** 52;
/** 1,100 years. The times of fields have fewer bits. */
const FIELD_DEFERRAL_MS = 2 ** 45;
/** The year 2527. A later time of a field needs no deferral. */
const FAR_MS = 2 ** 44;
/** The year 4199. Valkey takes later times for a field, but the dumps of Redis and Basalt have none. */
const LATEST_FIELD_MS = 2 ** 46 - 1;
const FIELDS_A_PAGE = 500;
const HASHES_A_PAGE = 100;

export function deferred(expiryMs: number): number {
  return expiryMs === 0 ? 0 : Math.min(expiryMs, DEFERRAL_MS - 1) + DEFERRAL_MS;
}

export function deferredField(expiryMs: number): number {
  if (expiryMs < FAR_MS) return expiryMs === 0 ? 0 : expiryMs + FIELD_DEFERRAL_MS;
  // A real time must not look like a deferred one.
  return realField(expiryMs) === expiryMs ? Math.min(expiryMs, LATEST_FIELD_MS) : FIELD_DEFERRAL_MS - 1;
}

/** The real time of a key, whether it is deferred or not. */
export function real(storedMs: number): number {
  return storedMs >= DEFERRAL_MS ? storedMs - DEFERRAL_MS : storedMs;
}

export function realField(storedMs: number): number {
  const ms = storedMs - FIELD_DEFERRAL_MS;
  return ms > 0 && ms < FAR_MS ? ms : storedMs;
}

/** Defers the times of the keys in a dump, and notes whether fields were among them. */
export class KeyDeferral {
  defersFields = false;

  /** Throws a BasaltError if the fields of a hash cannot be read. */
  readonly defer = (key: KeyRecord): KeyRecord => {
    const expiryMs = deferred(key.expiryMs);
    if (!hasFieldExpiries(key.type)) return { ...key, expiryMs };
    this.defersFields = true;
    return { ...key, expiryMs, ...withFieldExpiries(key.payload, deferredField) };
  };
}

/**
 * Gives the keys their real times to live. It can be repeated: a real time is never mistaken for a deferred one. Calls `show`
 * with the number of keys that it has looked at.
 */
export async function endDeferral(
  connection: RedisConnection,
  defersFields: boolean,
  show: (keys: number) => void,
): Promise<void> {
  let keys = 0;
  for (const { database, hasExpiries } of await databasesOf(connection)) {
    await connection.demand("SELECT", database);
    for await (const names of hasExpiries ? keyPages(connection) : []) {
      await Promise.all(names.map((name) => endDeferralOfKey(connection, name)));
      keys += names.length;
      show(keys);
    }
    for await (const names of defersFields
      ? keyPages(connection, { type: "hash", count: HASHES_A_PAGE })
      : []) {
      await Promise.all(names.map((name) => endDeferralOfFields(connection, name)));
      keys += names.length;
      show(keys);
    }
  }
}

async function endDeferralOfKey(connection: RedisConnection, name: ByteString): Promise<void> {
  const time = Number(await connection.demand("PEXPIRETIME", name));
  if (real(time) !== time) await connection.demand("PEXPIREAT", name, real(time));
}

async function endDeferralOfFields(connection: RedisConnection, name: ByteString): Promise<void> {
  let cursor = "0";
  do {
    const page = await connection.demand("HSCAN", name, cursor, "COUNT", FIELDS_A_PAGE, "NOVALUES");
    const [next, fields] = page as [string, string[]];
    cursor = next;
    if (fields.length === 0) continue;
    const times = (await connection.demand(
      "HPEXPIRETIME",
      name,
      "FIELDS",
      fields.length,
      ...fields,
    )) as number[];
    await Promise.all(
      fields.map(async (field, at) => {
        const time = Number(times[at]);
        if (realField(time) !== time)
          await connection.demand("HPEXPIREAT", name, realField(time), "FIELDS", 1, field);
      }),
    );
  } while (cursor !== "0");
}
