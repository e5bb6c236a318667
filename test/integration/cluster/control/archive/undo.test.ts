// `basalt restore --into` brings back what was asked for, destroys nothing else, and names the rest.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "../../../../support/cluster/deadlines";
import { basalt, windowReaches } from "../../../../support/processes/archive-commands";
import { BasaltProcess, ENTRY, temporaryDirectory } from "../../../../support/processes/basalt-process";
import { dynamoDbAt } from "../../../../support/processes/dynamodb-client";
import { freePorts } from "../../../../support/processes/free-ports";
import { send } from "../../../../support/processes/target-server";

const directory = temporaryDirectory("undo");
const ARCHIVE = join(directory.path, "archive");
const LIMIT_MS = 60_000;
let live: BasaltProcess;

const redis = (...commands: (string | string[])[]): Promise<string> => send(live.redisPort, ...commands);
const undo = (before: string, keys: string, ...words: string[]): Promise<string> =>
  basalt(
    "restore",
    ARCHIVE,
    "--before",
    before,
    "--keys",
    keys,
    "--into",
    `127.0.0.1:${live.redisPort}`,
    ...words,
  );
const until = (text: string, ...commands: string[]): Promise<unknown> =>
  eventually(
    LIMIT_MS,
    `${commands.join()} lacks ${text}`,
    async () => (await redis(...commands)).includes(text) || undefined,
  );

beforeAll(async () => {
  const [port] = await freePorts(1);
  const flags = ["--dynamodb-port", "0", "--grpc-port", String(port), "--shards", "2"];
  live = await BasaltProcess.start({ directory: join(directory.path, "live"), flags });
  expect(await basalt("archive", "start", ARCHIVE, "--address", `127.0.0.1:${port}`)).toMatch(/^0 /);
  await windowReaches(`127.0.0.1:${port}`, 1);
});

afterAll(async () => {
  await live.kill();
  directory.remove();
});

test("search comes back with its keys, a dry run changes nothing, and live definitions stay", async () => {
  await redis(
    "FT.CREATE books SKIPINITIALSCAN PREFIX 1 book: SCHEMA title TEXT",
    "FT.ALTER books SCHEMA ADD year NUMERIC",
    "FT.CREATE cars PREFIX 1 car: SCHEMA name TEXT",
    "FT.ALIASADD shelf books",
    "FT.ALIASADD current books",
    "FT.SYNUPDATE books rulers king monarch",
    "FT.DICTADD names ada",
    "HSET book:1 title king year 1",
    "HSET book:2 title queen",
    "FLUSHALL",
    "HSET book:2 title later",
    "FT.CREATE other PREFIX 1 other: SCHEMA name TEXT",
    "FT.ALIASADD current other",
  );
  const plan = await undo("FLUSHALL", "book:*", "--dry-run");
  expect(plan).toMatch(
    /^0 [^]*Would add the search index "books"[^]*replaced: 1\. .* added: 1\. Nothing was changed/,
  );
  expect(plan.match(/Would replace.*/g)).toEqual(['Would replace: "book:2" in database 0']);
  expect([await redis("DBSIZE"), await redis("HGET book:2 title")]).toEqual(["1", "later"]);
  expect(await redis("FT._LIST")).not.toContain("books");

  const some = await undo("FLUSHALL", "book:*");
  expect(some).toMatch(/^0 /);
  for (const part of ['the search index "cars"', 'the alias "current"', 'the dictionary "names"'])
    expect(some).toContain(`Left out: ${part}`);
  expect(await redis(["FT.SEARCH", "shelf", "monarch @year:[1 1]", "NOCONTENT"])).toContain("book:1");
  expect(await redis("FT.SEARCH current * NOCONTENT")).not.toContain("book");

  expect(await undo("FLUSHALL", "*")).toMatch(/^0 [^]*"books": the live index of that name stays/);
  expect(await redis("FT._LIST")).toContain("cars");
  expect(await redis("FT.DICTDUMP names")).toContain("ada");
});

test("expired keys and hashes, feeds and markers replace nothing, and all that is left out is named", async () => {
  const stream = "basalt:feed:kept";
  await redis(
    "FLUSHALL",
    "FEED CREATE kept MATCH order:*",
    "FEED CREATE gone MATCH order:*",
    ["FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('one', function() return 1 end)"],
    "SET basalt:import copying",
    "HSET all f old",
    "HSET some f old g old",
    "SET brief old",
    "MULTI",
    "HPEXPIRE all 5000 FIELDS 1 f",
    "HPEXPIRE some 5000 FIELDS 1 f",
    "PEXPIRE brief 5000",
    "EXEC",
    "FLUSHALL",
    "SET clock 1 PX 5000",
    "FEED DELETE gone",
    "FUNCTION DELETE lib",
    "HSET all g new",
    "SET brief new",
    "SET order:2 new",
  );
  await until("order:2", `XRANGE ${stream} - +`);
  await until("0", "EXISTS clock");
  const said = await undo("FLUSHALL", "*");
  expect(said).toMatch(/^0 [^]*2 of the keys have expired[^]*In 1 of the hashes[^]*1 key is stored/);
  for (const part of [
    '"all"',
    '"brief"',
    'fields of "some"',
    `"${stream}"`,
    '"basalt:import"',
    "the feed gone",
    'the library of functions "lib"',
  ])
    expect(said).toContain(`Left out: ${part}`);
  expect([await redis("HGET all g"), await redis("GET brief"), await redis("HLEN some")]).toEqual([
    "new",
    "new",
    "1",
  ]);
  expect(await redis(`XRANGE ${stream} - +`)).toContain("order:2");
  expect(await redis("EXISTS basalt:feed:gone basalt:import")).toBe("0");

  expect(await undo("FLUSHALL", "basalt:feed:*")).toMatch(/^0 [^]*1 key is stored/);
  expect(await redis("TYPE basalt:feed:gone")).toBe("stream");
  expect(await undo("FLUSHALL", "all", "--keep-expired")).toMatch(/^0 /);
  expect(await redis("HGET all f")).toBe("old");
});

test("the undo of a FLUSHDB keeps to its database, and --db finds the FLUSHDB of another one", async () => {
  const values = async (): Promise<string[]> =>
    Promise.all([0, 1, 2].map((db) => redis(`SELECT ${db}`, "GET k")));
  await redis("SET k zero", "SELECT 1", "SET k one", "SELECT 2", "SET k two");
  for (const db of [1, 2]) await redis(`SELECT ${db}`, "FLUSHDB");
  await redis("SET k later");
  expect(await undo("FLUSHDB", "*")).toMatch(/^0 [^]*--db 2/);
  expect(await values()).toEqual(["later", "null", "two"]);
  expect(await undo("FLUSHDB", "k", "--db", "1,2")).toMatch(/^0 [^]*not changed database 1[^]*--db 1/);
  expect(await undo("FLUSHDB", "k", "--db", "1")).toMatch(/^0 /);
  expect(await values()).toEqual(["later", "one", "two"]);
  expect(await undo("FLUSHDB", "k", "--db", "5")).toMatch(/^1 .*no database.flush of database 5/);
  expect(await undo("FLUSHDB", "k", "--db", "all")).toMatch(/^0 /);
  expect(await values()).toEqual(["zero", "one", "two"]);
});

test("an expired item replaces no live one, and the parts of a table that stay behind are named", async () => {
  const dynamoDb = dynamoDbAt(live.ports["dynamodb"]!);
  const TableName = "orders";
  const create = () =>
    dynamoDb.createTable({
      TableName,
      BillingMode: "PAY_PER_REQUEST",
      AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
      KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
      Tags: [{ Key: "team", Value: "shop" }],
    });
  const put = (id: string, more = {}) => dynamoDb.putItem({ TableName, Item: { id: { S: id }, ...more } });
  const items = async () =>
    (await dynamoDb.scan({ TableName, ConsistentRead: true }))
      .Items!.map((item) =>
        Object.values(item)
          .map(({ S }) => S)
          .sort()
          .join(),
      )
      .sort();
  await create();
  await Promise.all([
    put("a"),
    put("b"),
    put("c", { end: { N: String(Math.floor(Date.now() / 1000) - 60) } }),
  ]);
  await redis("SET k 1", "FLUSHALL");
  expect(await undo("FLUSHALL", "k")).toContain("Left out: the DynamoDB tables (orders)");
  await dynamoDb.deleteTable({ TableName });
  await create();
  await dynamoDb.updateTimeToLive({
    TableName,
    TimeToLiveSpecification: { AttributeName: "end", Enabled: true },
  });
  await Promise.all(["b", "c"].map((id) => put(id, { state: { S: "new" } })));
  const restore = (...words: string[]) =>
    basalt(
      "restore",
      ARCHIVE,
      "--before",
      "DeleteTable",
      "--table",
      TableName,
      "--into",
      `http://127.0.0.1:${live.ports["dynamodb"]}`,
      ...words,
    );
  expect(await restore("--dry-run")).toMatch(
    /^0 [^]*Would replace: {"id":{"S":"b"}}[^]*replaced: 1\. .* added: 1\./,
  );
  expect(await items()).toEqual(["b,new", "c,new"]);
  expect(await restore()).toMatch(/^0 [^]*Left out: the tags[^]*Left out: {"id":{"S":"c"}}: it has expired/);
  expect(await items()).toEqual(["a", "b", "c,new"]);
});

test("--before means the last command that concerns the table or the keys, and names it", async () => {
  const dynamoDb = dynamoDbAt(live.ports["dynamodb"]!);
  const create = (TableName: string) =>
    dynamoDb.createTable({
      TableName,
      BillingMode: "PAY_PER_REQUEST",
      AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
      KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
    });
  const restore = (before: string, table: string) =>
    basalt(
      "restore",
      ARCHIVE,
      "--before",
      before,
      "--table",
      table,
      "--into",
      `http://127.0.0.1:${live.ports["dynamodb"]}`,
    );
  await Promise.all(["carts", "report", "kept"].map(create));
  await dynamoDb.putItem({ TableName: "carts", Item: { id: { S: "first" } } });
  await redis("FLUSHALL", "SET k 1");
  // The application creates its table again as soon as it can.
  const created = (async () => {
    while (!(await create("carts").catch(() => false)));
  })();
  await dynamoDb.deleteTable({ TableName: "carts" });
  await created;
  await dynamoDb.deleteTable({ TableName: "report" });

  expect(await restore("DeleteTable", "carts")).toMatch(/^0 [^]*table.delete of carts[^]*1 items are back/);
  const refusal = await restore("DeleteTable", "kept");
  expect(refusal).toMatch(/^1 .*no table.delete of the table kept.*last table.delete of report/);
  expect(await restore(/--before (\w+)/.exec(refusal)![1]!, "kept")).toMatch(
    /^0 .*has not changed the table kept/,
  );
  expect(await restore("FLUSHALL", "carts")).toMatch(/^1 .*no database.flush_all of the table carts/);
  expect(await undo("DeleteTable", "k")).toMatch(/^1 .*no table.delete of Redis keys/);
});

test("the moment before a FLUSHDB is not that of another database's flush just after it", async () => {
  const databases = [3, 4, 5, 6];
  await redis(...databases.flatMap((db) => [`SELECT ${db}`, "SET k old"]));
  await Promise.all(databases.map((db) => redis(`SELECT ${db}`, "FLUSHDB")));
  for (const db of databases) {
    expect(await undo("FLUSHDB", "k", "--db", `${db}`)).toMatch(new RegExp(`^0 .*flush of database ${db} `));
    expect(await redis(`SELECT ${db}`, "GET k")).toBe("old");
  }
});

test("the rules of time series come back while a collector writes, and those that cannot are named", async () => {
  const meters = Array.from({ length: 300 }, (_, at) => `meter:${at}`);
  const rules = (): Promise<string> =>
    redis([
      "EVAL",
      "local n = 0 for _, key in ipairs(KEYS) do n = n + #redis.call('TS.INFO', key)[24] end return n",
      `${meters.length}`,
      ...meters,
    ]);
  await redis(
    ...meters.flatMap((key) => [
      `TS.ADD ${key} 1 1`,
      `TS.CREATE ${key}:sum`,
      `TS.CREATERULE ${key} ${key}:sum AGGREGATION sum 10`,
    ]),
    "FLUSHALL",
  );
  const rule =
    'the rule TS.CREATERULE "meter:7" "meter:7:sum" AGGREGATION SUM 10 0 in database 0: --keys does not match';
  for (const [keys, other, ...words] of [
    ["meter:7", "meter:7:sum", "--dry-run"],
    ["meter:7", "meter:7:sum"],
    ["meter:7:sum", "meter:7"],
  ] as const) {
    const said = await undo("FLUSHALL", keys, ...words);
    expect([said[0], said.includes(`${rule} "${other}"`)]).toEqual(["1", true]);
    // This ends the rule of the restored source.
    await redis("TS.MADD meter:7 100 1");
  }
  await redis("TS.CREATE later", "TS.CREATERULE meter:7 later AGGREGATION max 10");
  expect(await undo("FLUSHALL", "meter:7")).toMatch(/^0 [^]*ends the rule between "meter:7" and "later"/);

  await redis("DEL meter:7 meter:7:sum");
  let said: string | undefined;
  void undo("FLUSHALL", "meter:*").then((text) => {
    said = text;
  });
  for (let timeMs = 100; said === undefined; timeMs += 100)
    await redis(["TS.MADD", ...meters.flatMap((key) => [key, `${timeMs}`, "1"])]);
  expect([said[0], await rules()]).toEqual(["0", `${meters.length}`]);
});

test("a cache gets no keys for which it would evict others, unless it may", async () => {
  const fill = (prefix: string): Promise<string> =>
    redis(...Array.from({ length: 100 }, (_, at) => `SET ${prefix}:${at} ${"x".repeat(10_000)}`));
  await redis("FLUSHALL");
  await fill("old");
  await redis("FLUSHALL");
  await fill("new");
  await redis("CONFIG SET maxmemory 1500kb maxmemory-policy allkeys-lru");
  await eventually(LIMIT_MS, "the flushed keys still count", async () => {
    const used = Number(/used_data:(\d+)/.exec(await redis("INFO memory"))![1]);
    return (used > 1_000_000 && used < 1_100_000) || undefined;
  });
  for (const words of [[], ["--dry-run"]])
    expect(await undo("FLUSHALL", "old:*", ...words)).toMatch(
      /^1 [^]*need about 1\.1 MiB, but .* left .*Nothing was changed.*--evict/,
    );
  const count = (pattern: string) => redis(["EVAL", "return #redis.call('KEYS', ARGV[1])", "0", pattern]);
  expect([await count("new:*"), await count("old:*")]).toEqual(["100", "0"]);

  // The second run needs no room, because it replaces the keys of the first.
  for (let runs = 0; runs < 2; runs++) expect(await undo("FLUSHALL", "old:[1-3]?")).toMatch(/^0 /);
  expect([await count("new:*"), await count("old:*")]).toEqual(["100", "30"]);
  expect(await undo("FLUSHALL", "old:*", "--evict")).toMatch(/^0 [^]*100 keys are stored/);
  await redis("CONFIG SET maxmemory 0 maxmemory-policy noeviction");
});

test("a packed result needs the room of the rows that it will get", async () => {
  const members = Array.from({ length: 2000 }, (_, at) => `${at} m${at}`).join(" ");
  await redis("FLUSHALL", `ZADD {r}source ${members}`);
  await redis(...Array.from({ length: 10 }, (_, at) => `ZUNIONSTORE {r}result:${at} 1 {r}source`));
  await redis("FLUSHALL");
  await redis("CONFIG SET maxmemory 700kb maxmemory-policy allkeys-lru");
  expect(await undo("FLUSHALL", "{r}result:*")).toMatch(/^1 [^]*need about 1\.\d MiB/);
  await redis("CONFIG SET maxmemory 0 maxmemory-policy noeviction");
});

test.each([
  [["--evict"], "--evict needs --keys"],
  [["--keys", "*", "--into", "redis://127.0.0.1:6379/5"], "give --db 5"],
  [["--db", "1"], "--db needs --keys"],
  [["--dry-run"], "--dry-run needs --into"],
  [["--keys", "*", "--db", "16"], "numbers from 0 to 15"],
])("restore %j is refused", async (words, complaint) => {
  expect(await basalt("restore", ARCHIVE, "--at", "latest", ...words)).toContain(complaint);
});

test("Ctrl-C removes the temporary directory, which has all data unencrypted", async () => {
  const temporary = join(directory.path, "temporary");
  mkdirSync(temporary);
  // The pause keeps the restore from ending by itself.
  await redis("SET interrupted 1", "FLUSHALL", `CLIENT PAUSE ${LIMIT_MS} WRITE`);
  const words = ["restore", ARCHIVE, "--before", "FLUSHALL", "--keys", "interrupted"];
  const restore = spawn(process.execPath, [ENTRY, ...words, "--into", `127.0.0.1:${live.redisPort}`], {
    env: { ...process.env, TMPDIR: temporary },
    stdio: "ignore",
  });
  const exit = once(restore, "exit");
  const hasData = (): true | undefined => readdirSync(temporary, { recursive: true }).length > 1 || undefined;
  await eventually(LIMIT_MS, "the restore has no directory", hasData);
  restore.kill("SIGINT");
  expect([await exit, readdirSync(temporary)]).toEqual([[null, "SIGINT"], []]);
  await redis("CLIENT UNPAUSE");
});
