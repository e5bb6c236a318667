// Continuous backup of a node with three shards, to a folder, through the command line.
import { existsSync, mkdirSync, readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually, pause } from "../../../../support/cluster/deadlines";
import { textOf, vectorsFolder } from "../../../../unit/vectors";
import { archiveStatus, basalt, windowReaches } from "../../../../support/processes/archive-commands";
import { BasaltProcess, temporaryDirectory } from "../../../../support/processes/basalt-process";
import { dynamoDbAt } from "../../../../support/processes/dynamodb-client";
import { freePorts } from "../../../../support/processes/free-ports";
import { RedisClient } from "../../../../support/processes/redis-client";

const directory = temporaryDirectory("archive");
const pathOf = (name: string) => join(directory.path, name);
const [ARCHIVE, KEY] = [pathOf("archive"), ["--key-file", pathOf("key")]];
const servers: BasaltProcess[] = [];
let live: BasaltProcess;
let redis: RedisClient;
let address: string;

async function serve(name: string, ...flags: string[]) {
  const server = await BasaltProcess.start({
    directory: pathOf(name),
    flags: ["--dynamodb-port", "0", ...flags],
  });
  servers.push(server);
  return server;
}

const inCluster = (...words: string[]) => basalt("archive", ...words, "--address", address);
const restore = (...words: string[]) => basalt("restore", ARCHIVE, ...KEY, ...words);

beforeAll(async () => {
  const [port] = await freePorts(1);
  address = `127.0.0.1:${port}`;
  writeFileSync(pathOf("key"), `${"k".repeat(32)}\r\n`);
  live = await serve("live", "--grpc-port", String(port), "--shards", "3");
  redis = await RedisClient.connect(live.redisPort);
});

afterAll(async () => {
  await redis.close();
  await Promise.all(servers.map((server) => server.kill()));
  directory.remove();
});

test("a place that cannot work is refused, and the archive stays off", async () => {
  writeFileSync(pathOf("short"), "secret");
  expect(await inCluster("start", join(pathOf("short"), "below"))).toMatch(
    /^1 .*cannot be read: ENOTDIR.*Nothing was changed/,
  );
  for (const target of ["gs://bucket", "s3:/bucket"])
    expect(await inCluster("start", target)).toMatch(/^1 .*neither s3:/);
  expect(await inCluster("start", join(pathOf("live"), "archive"))).toMatch(
    /^1 .*lies in the data directory/,
  );
  expect(await inCluster("start", ARCHIVE, "--key-file", pathOf("short"))).toMatch(
    /^1 .*fewer than 32 bytes/,
  );
  expect(await inCluster("status", "--keep", "1d")).toMatch(/^1 .*does not take --keep/);
  expect(await inCluster("status")).toMatch(/^0 Continuous backup is off/);
});

test("after a FLUSHALL and a deleted table, everything comes back: into the live node, and as a new one", async () => {
  expect(await inCluster("start", ARCHIVE, ...KEY, "--keep", "1h")).toMatch(/^0 .*encrypted, and keeps 1h/);
  expect(await inCluster("start", pathOf("other"))).toMatch(/^1 The cluster already archives/);
  const dynamoDb = dynamoDbAt(live.ports["dynamodb"]!);
  const id = { AttributeName: "id", AttributeType: "S" } as const;
  await dynamoDb.createTable({
    TableName: "orders",
    BillingMode: "PAY_PER_REQUEST",
    AttributeDefinitions: [id, { ...id, AttributeName: "city" }],
    KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
    GlobalSecondaryIndexes: [
      {
        IndexName: "cities",
        KeySchema: [{ AttributeName: "city", KeyType: "HASH" }],
        Projection: { ProjectionType: "ALL" },
      },
    ],
  });
  await dynamoDb.putItem({ TableName: "orders", Item: { id: { S: "1" }, city: { S: "Oslo" } } });
  await redis.send("ACL", "SETUSER", "ada", "on", ">lovelace", "+@all", "~*");
  await redis.send(
    "FUNCTION",
    "LOAD",
    "#!lua name=lib\nredis.register_function('one', function() return 1 end)",
  );
  await redis.send("MSET", "user:1", "a", "user:2", "b", "user:3", "c", "other", "x".repeat(100_000));
  await redis.send("HSET", "user:4", "f", "v");
  await redis.send("SET", "user:brief", "1", "PX", "3000");
  await redis.send("ACL", "DELUSER", "nobody");
  await redis.send("FLUSHALL");
  await dynamoDb.deleteTable({ TableName: "orders" });
  await redis.send("SET", "user:1", "later");
  await windowReaches(address, Date.now() + 3000);

  const into = ["--before", "FLUSHALL", "--into", `127.0.0.1:${live.redisPort}`];
  expect(await restore(...into, "--keys", "user:*")).toMatch(
    /just before database.flush_all by default[^]*1 of the keys have expired[^]*4 keys are stored/,
  );
  expect(await redis.send("MGET", "user:1", "user:3", "other", "user:brief")).toEqual(["a", "c", null, null]);
  expect(await restore(...into, "--keys", "user:b*", "--keep-expired")).toMatch(/^0 [^]*1 key is stored/);
  expect(await redis.send("TTL", "user:brief")).toBe(-1);

  // That entry has changed nothing. It must not be taken for the change of a user before it.
  expect(await restore("--before", "user.delete", ...into.slice(2), "--keys", "user:4")).toMatch(
    /^0 Left out: users and settings[^]*1 key is stored/,
  );
  expect(
    await restore("--at", "latest", "--keys", "*", "--into", `127.0.0.1:${live.ports["dynamodb"]}`),
  ).toMatch(/^1 .*does not speak Redis's protocol\.\n$/);

  const table = ["--table", "orders", "--into", `http://127.0.0.1:${live.ports["dynamodb"]}`];
  expect(await restore("--at", "latest", ...table)).toMatch(/^1 [^]*did not exist at that moment/);
  expect(await restore("--before", "table.delete", ...table)).toMatch(/^0 [^]*1 items are back in orders/);
  const query = {
    TableName: "orders",
    IndexName: "cities",
    KeyConditionExpression: "city = :c",
    ExpressionAttributeValues: { ":c": { S: "Oslo" } },
  };
  expect((await dynamoDb.query(query)).Items).toEqual([{ id: { S: "1" }, city: { S: "Oslo" } }]);

  expect(await restore("--before", "flushall", "--dir", pathOf("new"))).toMatch(/^0 [^]*Restored 3 shards/);
  const [port] = await freePorts(1);
  const restored = await serve("new", "--grpc-port", String(port));
  const client = await RedisClient.connect(restored.redisPort);
  expect(await client.send("AUTH", "ada", "lovelace")).toBe("OK");
  expect(await client.send("MGET", "user:1", "user:2", "user:3")).toEqual(["a", "b", "c"]);
  expect(await client.send("STRLEN", "other")).toBe(100_000);
  expect(await client.send("FCALL", "one", "0")).toBe(1);
  expect((await dynamoDbAt(restored.ports["dynamodb"]!).query(query)).Count).toBe(1);
  await client.close();
  // It is another cluster.
  const own = ["--address", `127.0.0.1:${port}`];
  expect(await basalt("archive", "status", ...own)).toMatch(/^0 Continuous backup is off/);
  expect(await basalt("archive", "start", ARCHIVE, ...KEY, ...own)).toMatch(
    /^1 .*archive of another cluster/,
  );
});

test("DynamoDB's point-in-time recovery fills a new table", async () => {
  const dynamoDb = dynamoDbAt(live.ports["dynamodb"]!);
  const [TableName, nameOf] = ["orders", (error: Error) => error.name];
  const put = (id: string) => dynamoDb.putItem({ TableName, Item: { id: { S: id }, city: { S: "Bergen" } } });
  const restoreAs = (TargetTableName: string, RestoreDateTime?: Date, more = {}) =>
    dynamoDb.restoreTableToPointInTime({
      SourceTableName: TableName,
      TargetTableName,
      ...(RestoreDateTime ? { RestoreDateTime } : { UseLatestRestorableTime: true }),
      ...more,
    });
  expect(await restoreAs("copy").catch(nameOf)).toBe("PointInTimeRecoveryUnavailableException");
  const PointInTimeRecoverySpecification = { PointInTimeRecoveryEnabled: true, RecoveryPeriodInDays: 3 };
  await dynamoDb.updateContinuousBackups({ TableName, PointInTimeRecoverySpecification });
  await Promise.all(Array.from({ length: 40 }, (_, at) => put(`early ${at} ${"é".repeat(900)}`)));
  await pause(100);
  const between = new Date();
  await pause(100);
  await put("late");

  const latest = await restoreAs("latest", undefined, { GlobalSecondaryIndexOverride: [] });
  expect(latest.TableDescription).toMatchObject({
    TableStatus: "CREATING",
    RestoreSummary: { RestoreInProgress: true },
  });
  expect(await dynamoDb.scan({ TableName: "latest" }).catch(nameOf)).toBe("ResourceNotFoundException");
  expect(await restoreAs("latest", between).catch(nameOf)).toBe("TableAlreadyExistsException");
  expect(await restoreAs("old", new Date(Date.now() - 3_600_000)).catch(nameOf)).toBe(
    "InvalidRestoreTimeException",
  );
  await restoreAs("between", between);
  const { ContinuousBackupsDescription } = await dynamoDb.describeContinuousBackups({ TableName });
  const recovery = ContinuousBackupsDescription!.PointInTimeRecoveryDescription!;
  expect(recovery).toMatchObject({ PointInTimeRecoveryStatus: "ENABLED", RecoveryPeriodInDays: 3 });
  expect(recovery.EarliestRestorableDateTime! < between && between < recovery.LatestRestorableDateTime!).toBe(
    true,
  );

  const active = (name: string) =>
    eventually(90_000, `${name} is not restored`, async () => {
      const { Table } = await dynamoDb.describeTable({ TableName: name });
      return Table!.TableStatus === "ACTIVE" ? Table : undefined;
    });
  expect((await active("latest")).GlobalSecondaryIndexes).toBeUndefined();
  expect((await active("between")).RestoreSummary).toMatchObject({
    RestoreDateTime: between,
    RestoreInProgress: false,
  });
  expect((await dynamoDb.scan({ TableName: "latest" })).Count).toBe(42);
  expect((await dynamoDb.scan({ TableName: "between", IndexName: "cities" })).Count).toBe(41);
});

test("a store that is away stops no client, and the window catches up", async () => {
  renameSync(ARCHIVE, pathOf("away"));
  await eventually(30_000, "the status names no problem", async () =>
    (await archiveStatus(address)).problems.find((text) => text.includes("has no archive")),
  );
  expect(await redis.send("SET", "meanwhile", "1")).toBe("OK");
  const writtenMs = Date.now();
  renameSync(pathOf("away"), ARCHIVE);
  expect((await windowReaches(address, writtenMs)).windows).toHaveLength(1);
});

test("a damaged or missing file is named, and no directory is left", async () => {
  expect(await inCluster("stop")).toMatch(/^0 Continuous backup is off. The files stay/);
  const verify = () => basalt("archive", "verify", ARCHIVE, ...KEY);
  expect(await verify()).toMatch(/^0 The archive is complete and intact/);
  const folder = join(ARCHIVE, "shard-2", "segments");
  const first = join(
    folder,
    readdirSync(folder)
      .filter((name) => !name.endsWith(".partial"))
      .sort()[0]!,
  );
  const bytes = readFileSync(first);
  bytes[bytes.length >> 1]! ^= 1;
  writeFileSync(first, bytes);
  expect(await verify()).toContain(`1 ${first} is damaged`);
  expect(await restore("--at", "latest", "--dir", pathOf("never"))).toMatch(/^1 [^]*is damaged: /);
  rmSync(first);
  expect(await restore("--at", "latest", "--dir", pathOf("never"))).toMatch(
    /^1 [^]*shard-2\/segments lacks the file with the entries 1 to/,
  );
  expect(existsSync(pathOf("never"))).toBe(false);
});

test("the archive of the test vectors is restored", async () => {
  const { plain } = JSON.parse(readFileSync(join(vectorsFolder(), "archive.json"), "utf8")) as {
    plain: Record<string, string>;
  };
  mkdirSync(pathOf("vector/shard-1/segments"), { recursive: true });
  for (const [name, hex] of Object.entries(plain))
    writeFileSync(pathOf(`vector/${name}`), textOf(hex), "latin1");
  expect(await basalt("restore", pathOf("vector"))).toMatch(/^1 .*Give --at or --before/);
  expect(await basalt("restore", pathOf("vector"), "--at", "latest", "--dir", pathOf("live"))).toMatch(
    /^1 .*is not empty/,
  );
  expect(
    await basalt("restore", pathOf("vector"), "--at", "2026-12-28 14:03:07Z", "--dir", pathOf("old")),
  ).toMatch(/^0 /);
  const client = await RedisClient.connect((await serve("old")).redisPort);
  expect(await client.send("GET", "foo")).toBe("bar");
  await client.close();
});
