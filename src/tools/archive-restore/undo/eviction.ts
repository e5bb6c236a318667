// A cluster with an eviction policy makes room for restored keys by deleting live ones. So an undo first adds up the room that it needs.
import { BasaltError } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { ReplyError } from "../../../formats/resp/index";
import { fitsHeader, fitsResult } from "../../../storage/engine/index";
import { size } from "../../terminal/index";
import { RedisConnection, databasesOf, infoField, keyPages } from "../../key-transfer/index";
import type { RedisAddress } from "../../key-transfer/index";

interface Selection {
  readonly pattern: ByteString;
  /** Undefined for all. */
  readonly databases: readonly number[] | undefined;
}

/** A restored value may be stored in another form than it had. */
const MARGIN = 1.1;
/** The bytes of a row besides its key and its member, at most. */
const ROW_BYTES = 40;

/** Throws BasaltError REFUSED if the live cluster would evict keys. */
export async function checkRoom(
  selection: Selection,
  past: RedisAddress,
  live: RedisConnection,
): Promise<void> {
  const memory = await live.call("INFO", "memory");
  const field = (name: string): string | undefined =>
    typeof memory === "string" ? infoField(memory, name) : undefined;
  const [limit, policy] = [Number(field("maxmemory") ?? 0), field("maxmemory_policy")];
  if (limit === 0 || policy === "noeviction") return;
  const free = Math.max(0, limit - Number(field("used_data") ?? field("used_memory")));
  const growth = await (await RedisConnection.open(past)).use((source) => growthOf(selection, source, live));
  const needed = Math.ceil(MARGIN * growth);
  if (needed <= free) return;
  throw new BasaltError(
    "REFUSED",
    `These keys need about ${size(needed)}, but the live cluster has ${size(free)} left of its maxmemory, and would evict other keys (${policy}). ` +
      "Nothing was changed. Raise the limit with CONFIG SET maxmemory, choose fewer keys, or add --evict.",
  );
}

/** A key that shrinks frees nothing here, because it may arrive last. */
async function growthOf(
  { pattern, databases }: Selection,
  source: RedisConnection,
  live: RedisConnection,
): Promise<number> {
  let growth = 0;
  for (const { database } of await databasesOf(source)) {
    if (databases?.includes(database) === false) continue;
    await source.demand("SELECT", database);
    // The load names the keys of a database that the live cluster lacks.
    if ((await live.call("SELECT", database)) instanceof ReplyError) continue;
    for await (const names of keyPages(source, { match: pattern })) {
      const [then, now] = await Promise.all([restoredSizesOf(source, names), sizesOf(live, names)]);
      for (const [at, bytes] of then.entries()) growth += Math.max(0, bytes - now[at]!);
    }
  }
  return growth;
}

/** The result of a STORE command may be packed in the archive, while the live cluster gives each of its members a row. */
async function restoredSizesOf(source: RedisConnection, names: readonly ByteString[]): Promise<number[]> {
  const sizes = await sizesOf(source, names);
  const lengths = await source.pipeline(
    names.flatMap((name) => [
      ["SCARD", name],
      ["ZCARD", name],
    ]),
  );
  return sizes.map((bytes, at) => {
    const [members, scored] = [lengths[2 * at], lengths[2 * at + 1]];
    const length = typeof members === "number" ? members : typeof scored === "number" ? scored : 0;
    const { length: keyBytes } = names[at]!;
    if (length === 0 || fitsHeader(length, bytes) || !fitsResult(length, bytes - keyBytes - ROW_BYTES))
      return bytes;
    // A sorted set has each member twice.
    return (typeof scored === "number" ? 2 : 1) * bytes + length * (keyBytes + ROW_BYTES);
  });
}

/** 0 for a key that is missing, or whose size the server does not tell. */
async function sizesOf(server: RedisConnection, names: readonly ByteString[]): Promise<number[]> {
  const replies = await server.pipeline(names.map((name) => ["MEMORY", "USAGE", name, "SAMPLES", 0]));
  return replies.map((reply) => (typeof reply === "number" ? reply : 0));
}
