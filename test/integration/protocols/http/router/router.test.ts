// The router's API on one node with three shards: on its own port, and through `basalt router`.
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltProcess, temporaryDirectory } from "../../../../support/processes/basalt-process";
import { KvClient } from "../../../../support/processes/kv-client";
import { RouterClient, basic } from "./router-client";

describe.each(["a node", "basalt router"])("%s", (way) => {
  const directory = temporaryDirectory("router");
  let node: BasaltProcess;
  let router: BasaltProcess | undefined;
  let client: RouterClient;

  beforeAll(async () => {
    const flags = ["--shards", "3", "--router-port", "0", "--dynamodb-port", "0", "--kv-port", "0"];
    node = await BasaltProcess.start({ directory: directory.path, flags });
    if (way === "basalt router")
      router = await BasaltProcess.startRouter("--cluster", `127.0.0.1:${node.ports["router"]}`);
    client = new RouterClient((router ?? node).ports["router"]!);
    const table = {
      TableName: "things",
      KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
      AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
      BillingMode: "PAY_PER_REQUEST",
    };
    const dynamodb = new RouterClient(node.ports["dynamodb"]!, {
      "x-amz-target": "DynamoDB_20120810.CreateTable",
    });
    expect((await dynamodb.call("/", table)).status).toBe(200);
  });

  afterAll(async () => {
    await Promise.all([node.kill(), router?.kill()]);
    directory.remove();
  });

  describe("Redis commands", () => {
    test("params stand for $n or are appended, and are never parsed", async () => {
      expect(await client.rows("HSET $1 name $2", ["user:1", "Ada 'L' $1\r\n"])).toEqual([1]);
      expect(await client.rows("HSET", ["user:1", "year", 1815])).toEqual([1]);
      expect(await client.rows(`HSET $2 "é\\x21" '$1' $1`, ["last", "user:1", "ü"])).toEqual([2]);
      expect(await client.rows("HMGET user:1 name year é! last no")).toEqual([
        "Ada 'L' $1\r\n",
        "1815",
        "$1",
        "ü",
        null,
      ]);
    });

    test("the answer names the shard of the first key", async () => {
      const shards = new Set<unknown>();
      for (const key of ["a", "b", "c", "d", "e", "f", "g"]) {
        const place = await client.call(`/v1/shard-for-key?key=${key}`);
        expect(place).toMatchObject({
          slot: (await client.execute("CLUSTER KEYSLOT", [key])).rows![0],
          leader: "1",
          replicas: ["1"],
        });
        const answer = await client.execute("GET", [key], { consistency: "eventual" });
        expect(answer).toMatchObject({ shard_id: place.shard_id, rows: [], row_count: 0 });
        expect(typeof answer["latency_ms"]).toBe("number");
        expect(await client.execute("PING", [], { shard_key: key })).toMatchObject({
          shard_id: place.shard_id,
        });
        shards.add(place.shard_id);
      }
      expect(shards.size).toBe(3);
      expect(await client.execute("PING")).toMatchObject({ shard_id: "", rows: ["PONG"], row_count: 1 });
    });

    test("bytes and large integers arrive unchanged", async () => {
      expect(await client.rows("SET $1 $2", ["Ymlu", "/wA="], { encoding: "base64" })).toEqual(["OK"]);
      expect(await client.rows("GET bin")).toEqual([{ base64: "/wA=" }]);
      expect(await client.rows("APPEND bin", [{ base64: "/g==" }])).toEqual([3]);
      expect(await client.rows("GET bin", [], { encoding: "base64" })).toEqual(["/wD+"]);
      expect(await client.rows("INCRBY big 9007199254740993")).toEqual(["9007199254740993"]);
    });

    test.each([
      ["GET $2", ["k"], {}, "names $2, but there is no such param"],
      ["GET 'k", [], {}, "has unbalanced quotes"],
      ["  ", [], {}, "has no command"],
      ["GET", [null], {}, "`params.0` of a Redis command must be"],
      ["SET k", ["\ud800"], {}, "half of a surrogate pair"],
      ["SET k", [2 ** 60], {}, "Send it as a string"],
      ["GET", ["k"], { encoding: "base64" }, "`params.0` is not base64"],
      ["GET k", [], { limit: 1 }, "only for PartiQL"],
      ["GET k", [], { database: 16 }, "options.database"],
      ["SELECT 1", [], {}, "SELECT needs a connection"],
      ["SELECT", [1], {}, "Use options.database"],
      ["NOSUCH", [], {}, "ERR unknown command"],
      ["EVAL", ["return redis.error_reply('TRYAGAIN no')", 0], {}, "TRYAGAIN no"],
    ])("%s with %j and %j gets a 400", async (query, params, options, text) => {
      const answer = String(await client.rows(query, params, options));
      expect([answer.slice(0, 3), answer]).toEqual(["400", expect.stringContaining(text)]);
    });

    test("a transaction over shards runs completely or not at all", async () => {
      expect(await client.transact(["INCR", "a"], ["SET $1 text", "b"], ["MGET a b"])).toEqual([
        [1],
        ["OK"],
        ["1", "text"],
      ]);
      expect(await client.transact(["INCR a"], ["INCR c"], ["INCR b"])).toBe(
        "400 `queries.2` has failed, so nothing was changed: ERR value is not an integer or out of range",
      );
      expect(await client.transact(["INCR a"], ["SELECT * FROM things"])).toMatch(/^400 .* but not both/);
      expect(await client.transact(["INCR a"], ["CONFIG SET timeout 1"])).toMatch(/cannot be rolled back/);
      expect(await client.rows("MGET a c")).toEqual(["1", null]);
    });

    test("a blocking command ends with timeout_ms, or with its connection", async () => {
      expect(await client.rows("BLPOP queue 0", [], { timeout_ms: 20 })).toEqual([]);
      const blocked = async (count: number): Promise<void> => {
        while (!String(await client.rows("INFO clients")).includes(`blocked_clients:${count}`))
          await sleep(5);
      };
      const leaving = new AbortController();
      const left = client.call("/v1/execute", { query: "BLPOP queue 0" }, leaving.signal);
      await blocked(1);
      leaving.abort();
      await expect(left).rejects.toThrow();
      await blocked(0);
      await client.rows("RPUSH queue x");
      expect(await client.rows("BLPOP queue 0")).toEqual(["queue", "x"]);
    });
  });

  describe("PartiQL", () => {
    test("items are plain JSON, or typed on request", async () => {
      const rest = { n: 1.5, list: [true, null], bin: { base64: "/w==" } };
      const inserted = await client.execute(
        "INSERT INTO things VALUE {'id': ?, 'rest': ?, 'long': 0.12345678901234567890123}",
        ["one", rest],
      );
      expect(inserted.shard_id).toMatch(/^[123]$/);
      expect(await client.execute("SELECT * FROM things WHERE id = ?", ["one"])).toMatchObject({
        shard_id: inserted.shard_id,
        rows: [{ id: "one", rest, long: "0.12345678901234567890123" }],
      });
      expect(
        await client.rows("SELECT id FROM things WHERE id = ?", [{ S: "one" }], { typed: true }),
      ).toEqual([{ id: { S: "one" } }]);
      expect(await client.rows("INSERT INTO things VALUE {'id': 'one'}")).toMatch(/^409 DuplicateItem/);
      expect(await client.rows("SELECT * FROM absent")).toMatch(/^404 /);
      expect(await client.rows("SELECT * FROM")).toMatch(/^400 Validation/);
    });

    test("tables can be listed, changed together, and read page by page", async () => {
      const insert = (id: string) => ["INSERT INTO things VALUE {'id': ?}", id] as const;
      expect(await client.transact(insert("x"), insert("y"), insert("z"))).toEqual([[], [], []]);
      expect(await client.transact(insert("w"), insert("x"))).toMatch(/^409 TransactionCanceled/);
      const select = "SELECT * FROM things WHERE id = ?";
      expect(await client.transact([select, "w"], [select, "x"])).toEqual([[], [{ id: "x" }]]);
      expect(await client.call("/v1/tables")).toEqual({ status: 200, tables: ["things"], next: null });
      expect(await client.call("/v1/tables/things")).toMatchObject({ table: { TableName: "things" } });
      const ids: unknown[] = [];
      let token: unknown;
      do {
        const page = await client.execute("SELECT id FROM things", [], {
          options: { limit: 2, next_token: token },
        });
        expect(page.rows!.length).toBeLessThanOrEqual(2);
        ids.push(...page.rows!);
        token = page["next_token"];
      } while (token !== undefined);
      expect(ids).toEqual(expect.arrayContaining([{ id: "x" }, { id: "y" }, { id: "z" }]));
    });
  });

  test("ordered keys can be read page by page", async () => {
    const kv = new KvClient(node.ports["kv"]!);
    for (const key of ["k1", "k2", "k3"]) await kv.put(key, "v");
    kv.close();
    const first = await client.call("/v1/ordered-keys?start=k&limit=2");
    expect(first.rows).toEqual([
      { key: "k1", value: "v" },
      { key: "k2", value: "v" },
    ]);
    const token = encodeURIComponent(String(first["next_token"]));
    expect(await client.call(`/v1/ordered-keys?start=k&limit=2&keys_only=true&next_token=${token}`)).toEqual({
      status: 200,
      rows: [{ key: "k3" }],
      next_token: null,
    });
  });

  test("an ordered key can be set and deleted, within the user's ACL rules", async () => {
    await client.rows("ACL SETUSER writer on >secret +@all %R~* %W~w*");
    const writer = client.with(basic("writer", "secret"));
    const write = async (key: string, value: unknown): Promise<number> =>
      (await writer.call("/v1/ordered-keys", { key, value })).status;
    const read = async (): Promise<unknown> => (await writer.call("/v1/ordered-keys?start=w")).rows;
    expect([await write("w1", "v"), await write("w2", { base64: "/w==" })]).toEqual([200, 200]);
    expect([await write("x", "v"), await write("k1", null), await write("w3", 1)]).toEqual([403, 403, 400]);
    expect(await write("w1", null)).toBe(200);
    expect(await read()).toEqual([{ key: "w2", value: { base64: "/w==" } }]);
  });

  test("all data follows the user's ACL rules", async () => {
    await client.rows("ACL SETUSER app on >secret +@read ~app:*");
    const app = client.with(basic("app", "secret"));
    expect(await app.rows("GET app:1")).toEqual([]);
    expect(await app.rows("GET other")).toMatch(/^403 NOPERM/);
    expect(await app.rows("SELECT * FROM things")).toMatch(/^403 AccessDenied/);
    expect((await app.call("/v1/ordered-keys")).status).toBe(403);
    expect((await app.call("/v1/ordered-keys?start=app:&end=app;")).status).toBe(200);
    expect(await client.with(basic("app", "wrong")).rows("GET app:1")).toMatch(/^401 /);
  });

  test("a login gives a token, which ends with its user's password", async () => {
    await client.rows("ACL SETUSER service on >first +@all ~*");
    const logIn = (from: RouterClient, username: string, password: string) =>
      from.call("/v1/auth/login", { username, password });
    expect((await logIn(client, "service", "wrong")).status).toBe(401);
    expect((await logIn(client.with({ origin: "http://page.example" }), "default", "")).status).toBe(403);
    const { token } = await logIn(client, "service", "first");
    const service = client.with({ authorization: `Bearer ${String(token)}` });
    expect([await service.rows("ACL WHOAMI"), await client.rows("ACL WHOAMI")]).toEqual([
      ["service"],
      ["default"],
    ]);
    await client.rows("ACL SETUSER service resetpass >second");
    expect(await service.rows("ACL WHOAMI")).toMatch(/^401 /);
  });

  if (way === "basalt router")
    test("it has the description of a node", async () => {
      const direct = new RouterClient(node.ports["router"]!);
      expect(await client.call("/openapi.json")).toEqual(await direct.call("/openapi.json"));
    });

  test("without a password, no web page and no other machine is served", async () => {
    for (const headers of [
      { origin: "http://page.example" },
      { host: "page.example" },
      { "x-forwarded-for": "192.0.2.7" },
    ])
      expect(await client.with(headers).rows("SET intruder 1")).toMatch(/^403 Without a password/);
    expect(await client.rows("EXISTS intruder")).toEqual([0]);
    expect((await client.call("/v1/health")).status).toBe(200);
  });

  test("a blocking command gets a 503 when its node stops", async () => {
    const waiting = client.rows("BLPOP never 0");
    while (!String(await client.rows("INFO clients")).includes("blocked_clients:1")) await sleep(5);
    expect((await node.stop()).code).toBe(0);
    expect(await waiting).toMatch(/^503 /);
  });
});
