// Digests of all data, to compare before and after a restart. One digest covers everything. The digests of single
// keys show where a difference lies.
import type { Reply } from "../../src/formats/resp/index";
import type { RedisClient } from "../support/processes/redis-client";

export interface DataPicture {
  readonly digest: string;
  /** By database and key. */
  readonly keys: ReadonlyMap<string, string>;
}

/** Takes the time to live from every key and field, so that none expires between two pictures. */
export async function stopExpiry(client: RedisClient, databases: number): Promise<void> {
  await forEachKey(client, databases, async (key) => {
    await client.send("PERSIST", key);
    const fields = await client.send("HKEYS", key);
    if (Array.isArray(fields) && fields.length > 0)
      await client.send("HPERSIST", key, "FIELDS", fields.length, ...fields.map(String));
  });
}

/** Clients must not write while the picture is taken. */
export async function takePicture(client: RedisClient, databases: number): Promise<DataPicture> {
  const keys = new Map<string, string>();
  await forEachKey(client, databases, async (key, database) => {
    keys.set(`${database}/${key}`, await digestOf(client, "DIGEST-VALUE", key));
  });
  for (let database = 0; database < databases; database++) {
    await client.send("SELECT", database);
    const count = await client.send("DBSIZE");
    const { length } = [...keys.keys()].filter((name) => name.startsWith(`${database}/`));
    if (count !== length)
      throw new Error(`database ${database} has ${length} keys, but DBSIZE is ${String(count)}`);
  }
  return { digest: await digestOf(client, "DIGEST"), keys };
}

/** A node of a cluster answers DEBUG from its own copy, which may be old. But a transaction always runs on the leader. */
export function askLeader(...words: readonly string[]): string[][] {
  return [["MULTI"], [...words], ["EXEC"]];
}

export async function digestOf(client: RedisClient, ...words: readonly string[]): Promise<string> {
  const replies = await Promise.all(askLeader("DEBUG", ...words).map((command) => client.send(...command)));
  const [, , answer] = replies;
  if (!Array.isArray(answer)) throw new Error(`DEBUG ${words.join(" ")} is answered with ${String(answer)}`);
  return String(answer[0]);
}

/** One sentence for each difference; none when the pictures are equal. */
export function differences(before: DataPicture, after: DataPicture): string[] {
  const names = new Set([...before.keys.keys(), ...after.keys.keys()]);
  const found = [...names]
    .filter((name) => before.keys.get(name) !== after.keys.get(name))
    .map(
      (name) =>
        `${name}: ${before.keys.get(name) ?? "missing"} before, ${after.keys.get(name) ?? "missing"} after`,
    );
  if (before.digest !== after.digest) found.push(`all data: ${before.digest} before, ${after.digest} after`);
  return found;
}

export async function forEachKey(
  client: RedisClient,
  databases: number,
  visit: (key: string, database: number) => Promise<unknown>,
): Promise<void> {
  for (let database = 0; database < databases; database++) {
    await client.send("SELECT", database);
    let cursor = "0";
    do {
      const [next, keys] = (await client.send("SCAN", cursor, "COUNT", 1000)) as [string, Reply[]];
      for (const key of keys) await visit(String(key), database);
      cursor = next;
    } while (cursor !== "0");
  }
}
