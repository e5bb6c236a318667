// A feed on all keys during a round. Afterwards, replaying it must give the keys, with their types and the values of short strings.
import type { Reply } from "../../src/formats/resp/index";
import type { RedisClient } from "../support/processes/redis-client";
import { entriesOf } from "../sim/feeds/feed-replay";
import type { Entry } from "../sim/feeds/feed-replay";
import { forEachKey, stopExpiry } from "./data-picture";

const FEED = "hammer";
const STREAMS = "basalt:feed:";
const WAIT_MS = 60_000;

/** The server must have no keys. */
export const CREATE_FEED = [
  "FEED",
  "CREATE",
  FEED,
  "MATCH",
  "*",
  "VALUES",
  "200",
  "MAXSIZE",
  String(2 ** 32),
];

/** Also those that clients have created. `ask` sends a command. */
export async function deleteFeeds(ask: (...words: string[]) => Promise<Reply>): Promise<void> {
  for (const [, name] of (await ask("FEED", "LIST")) as string[][]) await ask("FEED", "DELETE", name!);
}

class Replay {
  readonly databases: Map<string, Entry>[];
  entries = 0;
  private lastId = "0";

  constructor(
    private readonly client: RedisClient,
    databases: number,
  ) {
    this.databases = Array.from({ length: databases }, () => new Map<string, Entry>());
  }

  async catchUp(mark: string): Promise<void> {
    await this.client.send("SELECT", 0);
    await this.client.send("FEED", "MARK", FEED, mark);
    for (let isCurrent = false; !isCurrent;) {
      const reply = await this.client.send(
        "XREAD",
        "COUNT",
        2000,
        "BLOCK",
        WAIT_MS,
        "STREAMS",
        STREAMS + FEED,
        this.lastId,
      );
      if (!Array.isArray(reply)) throw new Error(`The feed is answered with ${String(reply)}`);
      for (const entry of entriesOf((reply[0] as Reply[])[1])) {
        this.apply(entry);
        isCurrent ||= entry.text === mark;
      }
    }
  }

  private apply(entry: Entry): void {
    const { databases } = this;
    const { id, event, key, type } = entry;
    const [db, other] = [Number(entry.db), Number(entry.other)];
    if (event === "gap" || Number(id.split("-")[1]) !== ++this.entries)
      throw new Error(`The feed misses changes before ${JSON.stringify(entry)}`);
    this.lastId = id;
    if (event === "flushall") for (const keys of databases) keys.clear();
    else if (event === "flushdb") databases[db]!.clear();
    else if (event === "swapdb") [databases[db], databases[other]] = [databases[other]!, databases[db]!];
    else if (type === "none") databases[db]!.delete(key!);
    else if (key !== undefined) databases[db]!.set(key, entry);
  }
}

/** Clients must not write any more. Resolves with a sentence for each difference. */
export async function checkFeed(
  client: RedisClient,
  databases: number,
): Promise<{ entries: number; found: string[] }> {
  await stopExpiry(client, databases);
  const replay = new Replay(client, databases);
  await replay.catchUp("first");
  // Reading deletes the keys that have expired.
  for (const [database, keys] of replay.databases.entries()) {
    await client.send("SELECT", database);
    for (const key of keys.keys()) await client.send("TYPE", key);
  }
  await replay.catchUp("second");
  const found: string[] = [];
  await forEachKey(client, databases, async (key, database) => {
    if (key.startsWith(STREAMS)) return;
    const entry = replay.databases[database]!.get(key);
    replay.databases[database]!.delete(key);
    const type = await client.send("TYPE", key);
    const hasValue = type === "string" && entry?.value !== undefined;
    if (type !== entry?.type || (hasValue && (await client.send("GET", key)) !== entry.value))
      found.push(`${database}/${key} is a ${String(type)}, and its last entry ${JSON.stringify(entry)}`);
  });
  for (const keys of replay.databases)
    for (const entry of keys.values()) found.push(`No key follows from ${JSON.stringify(entry)}`);
  return { entries: replay.entries, found };
}
