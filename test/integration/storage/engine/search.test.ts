// Search on real processes, with threads and files.
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "../../../../src/base/primitives/index";
import { ReplyError } from "../../../../src/formats/resp/index";
import type { Reply } from "../../../../src/formats/resp/index";
import { blobOf } from "../../../unit/database/search/plain-model";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import { RedisClient } from "../../../support/processes/redis-client";
import { IDS, ShardedNodes, persistently } from "../../../support/processes/sharded-nodes";

const DOCUMENTS = 3000;
const CREATE = "FT.CREATE i SCHEMA n NUMERIC v VECTOR HNSW 6 TYPE FLOAT32 DIM 8 DISTANCE_METRIC L2".split(
  " ",
);
const PATIENT = ["TIMEOUT", "0"];

function vectorOf(seed: number): string {
  const random = new SeededRandom(seed);
  return blobOf(Array.from({ length: 8 }, () => random.fraction()));
}

function write(client: RedisClient, count: number, round = 0): Promise<Reply[]> {
  return Promise.all(
    Array.from({ length: count }, (_, n) =>
      client.send("HSET", `d:${n}`, "n", n, "v", vectorOf(n + round * DOCUMENTS)),
    ),
  );
}

describe("one node", () => {
  const directory = temporaryDirectory("search");
  const folder = join(directory.path, "search");
  let server: BasaltProcess;
  let client: RedisClient;

  async function start(...flags: readonly string[]): Promise<void> {
    server = await BasaltProcess.start({
      directory: directory.path,
      // Each shard would have a folder of its own.
      flags: ["--shards", "1", "--memory", "256MiB", ...flags],
    });
    client = await RedisClient.connect(server.redisPort);
  }

  async function figure(name: string): Promise<Reply> {
    await client.send("FT.SEARCH", "i", "*", ...PATIENT);
    const info = (await client.send("FT.INFO", "i")) as Reply[];
    return info[info.indexOf(name) + 1]!;
  }

  async function nearest(seed: number, policy: string): Promise<Reply[]> {
    const query = `*=>[KNN 10 @v $v HYBRID_POLICY ${policy}]`;
    return (
      (await client.send(
        "FT.SEARCH",
        "i",
        query,
        "NOCONTENT",
        "PARAMS",
        2,
        "v",
        vectorOf(seed),
        ...PATIENT,
      )) as Reply[]
    ).slice(1);
  }

  /** The share of the ten nearest vectors that the graph finds. */
  async function recall(): Promise<number> {
    let found = 0;
    for (let seed = 1e6; seed < 1e6 + 50; seed++) {
      const exact = await nearest(seed, "ADHOC_BF");
      found += (await nearest(seed, "BATCHES")).filter((key) => exact.includes(key)).length;
    }
    return found / 500;
  }

  beforeAll(async () => {
    await start();
    await write(client, DOCUMENTS);
    await client.send(...CREATE);
  });

  afterAll(async () => {
    await server.kill();
    directory.remove();
  });

  test("the graph stays good when all vectors are replaced", async () => {
    for (const round of [1, 2]) {
      expect(await recall()).toBeGreaterThan(0.95);
      await write(client, DOCUMENTS, round);
    }
    expect(await recall()).toBeGreaterThan(0.95);
  });

  test.each(["stop", "kill"] as const)("after a %s, the index takes only what it lacks", async (end) => {
    const [indexed, round] = [Number(await figure("docs_indexed_total")), end === "stop" ? 3 : 4];
    await write(client, 100, round);
    await server[end]();
    await start();
    expect(await figure("docs_indexed_total")).toBe(indexed + 100);
    expect((await nearest(99 + round * DOCUMENTS, "ADHOC_BF"))[0]).toBe("d:99");
    expect(await recall()).toBeGreaterThan(0.95);
  });

  test("a repeated query has the same reply on the node's thread, and sees each write", async () => {
    for (let n = 5000; n < 5020; n++) {
      await client.send("HSET", "d:1", "n", n);
      for (let run = 0; run < 10; run++)
        expect(
          await client.send(..."FT.SEARCH i @n>=2999 SORTBY n DESC RETURN 1 n DIALECT 2".split(" ")),
        ).toEqual([2, "d:1", ["n", String(n)], "d:2999", ["n", "2999"]]);
    }
    await client.send("HSET", "d:1", "n", 1);
  });

  test("a slow query ends with its timeout, and other clients write and search meanwhile", async () => {
    const other = await RedisClient.connect(server.redisPort);
    const query = Array<string>(50_000).fill("@n:[0 inf]").join("|");
    let isOver = false as boolean;
    const slow = client.send("FT.SEARCH", "i", query, "DIALECT", 2, "TIMEOUT", 3000).finally(() => {
      isOver = true;
    });
    const ends: number[] = [];
    for (let n = -1; !isOver; n--) {
      await other.send("HSET", "d:0", "n", n);
      expect(await other.send("FT.SEARCH", "i", `@n:[${n} ${n}]`, "NOCONTENT")).toEqual([1, "d:0"]);
      ends.push(performance.now());
    }
    expect(await slow).toEqual(new ReplyError("ERR Timeout limit was reached"));
    expect(ends.filter((ms) => ms > ends.at(-1)! - 1500).length).toBeGreaterThan(2);
    await other.close();
  });

  test("a slow query answers for the moment at which it began", async () => {
    const other = await RedisClient.connect(server.redisPort);
    const all = `(${Array<string>(500).fill("@n:[-inf inf]").join("|")})=>[KNN ${DOCUMENTS} @v $v AS d]`;
    const slow = (): Promise<Reply> =>
      client.send(
        "FT.AGGREGATE",
        "i",
        all,
        ..."GROUPBY 0 REDUCE COUNT 0 AS c REDUCE MAX 1 @d AS m DIALECT 2 PARAMS 2 v".split(" "),
        vectorOf(0),
        ...PATIENT,
      );
    const before = await slow();
    const during = slow();
    // The query may begin before or after this transaction, which replaces every vector.
    await sleep(100);
    await Promise.all([other.send("MULTI"), write(other, DOCUMENTS, 5), other.send("EXEC")]);
    await other.send("FT.SEARCH", "i", "*", ...PATIENT);
    expect([before, await slow()]).toContainEqual(await during);
    expect((before as Reply[][])[1]![1]).toBe(String(DOCUMENTS));
    await other.close();
  });

  test("a query that needs too much memory ends with an error, and the node goes on", async () => {
    const wide = `APPLY upper(format("%s${"x".repeat(60_000)}",@n)) AS wide GROUPBY 1 @wide LIMIT 0 1`.split(
      " ",
    );
    expect(await client.send("FT.AGGREGATE", "i", "*", ...wide, ...PATIENT)).toEqual(
      new ReplyError("ERR The query needs more memory than search has. Narrow it, or raise --memory"),
    );
    expect(await client.send("INFO", "memory")).toMatch(/used_memory_search:[1-9]/);
    expect(await figure("num_docs")).toBe(DOCUMENTS);
  });

  test("damaged files are built again", async () => {
    await server.stop();
    const [own] = readdirSync(folder);
    for (const name of readdirSync(join(folder, own!)))
      writeFileSync(join(folder, own!, name), "damaged".repeat(1000));
    await start();
    while ((await client.send("FT.SEARCH", "i", "*", ...PATIENT)) instanceof ReplyError) await sleep(100);
    expect(await figure("docs_indexed_total")).toBe(DOCUMENTS);
  });

  test("a flipped bit in a page is noticed by the query that reads it, which then gets the right answer", async () => {
    await server.stop();
    const path = join(folder, readdirSync(folder)[0]!, "index.sqlite");
    const bytes = readFileSync(path);
    for (let at = bytes.indexOf("d:1234"); at >= 0; at = bytes.indexOf("d:1234", at + 1)) bytes[at + 2]! ^= 4;
    writeFileSync(path, bytes);
    await start();
    expect(await client.send("FT.SEARCH", "i", "@n:[1234 1234]", "NOCONTENT", ...PATIENT)).toEqual([
      1,
      "d:1234",
    ]);
    expect(await client.send("INFO", "search")).toContain("search_total_rebuilds:1");
  });

  test("an altered index answers from its earlier files after a restart", async () => {
    expect(await client.send("FT.ALTER", "i", "SCHEMA", "ADD", "t", "TAG")).toBe("OK");
    await server.stop();
    // The new definition cannot be built.
    await start("--min-free-disk", "1000TiB");
    expect(await client.send("FT.SEARCH", "i", "@n:[7 7]", "NOCONTENT", ...PATIENT)).toEqual([1, "d:7"]);
    await client.send("CONFIG", "SET", "min-free-disk", "0");
    while ((await client.send("FT.SEARCH", "i", "@t:{x}", ...PATIENT)) instanceof ReplyError)
      await sleep(100);
    while (readdirSync(folder).length > 1) await sleep(20);
  });

  test("the files end with their index", async () => {
    expect(await client.send("FT.DROPINDEX", "i")).toBe("OK");
    while (readdirSync(folder).length > 0) await sleep(20);
    expect(await client.send("DBSIZE")).toBe(DOCUMENTS);
  });
});

test("each node of a cluster finds everything, also when another one is killed", async () => {
  const nodes = await ShardedNodes.start("search");
  try {
    const clients = await Promise.all(IDS.map((id) => nodes.clientOf(id)));
    expect(await persistently(clients[0]!, ...CREATE)).toBe("OK");
    await write(clients[1]!, 300);
    const [, cursor] = (await persistently(
      clients[0]!,
      ..."FT.AGGREGATE i * SORTBY 1 @n WITHCURSOR COUNT 299".split(" "),
    )) as Reply[];
    expect(await clients[2]!.send("FT.CURSOR", "READ", "i", Number(cursor))).toEqual([[1, ["n", "299"]], 0]);
    await nodes.kill(2);
    const keys = Array.from({ length: 300 }, (_, n) => `d:${n}`);
    for (const client of [clients[0]!, clients[2]!])
      expect(
        await persistently(client, ..."FT.SEARCH i * SORTBY n NOCONTENT LIMIT 0 999".split(" "), ...PATIENT),
      ).toEqual([300, ...keys]);
  } finally {
    await nodes.stop();
  }
});
