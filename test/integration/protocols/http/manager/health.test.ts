// Health of a real node that is alone: red whenever a client can be refused, and with a next step that works.
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { DynamoDBStreams } from "@aws-sdk/client-dynamodb-streams";
import type { ClusterHealth } from "../../../../../src/client/index";
import { eventually } from "../../../../support/cluster/deadlines";
import { BasaltProcess, ENTRY, temporaryDirectory } from "../../../../support/processes/basalt-process";
import { dynamoDbAt } from "../../../../support/processes/dynamodb-client";
import { freePorts } from "../../../../support/processes/free-ports";
import { KvClient } from "../../../../support/processes/kv-client";
import { RedisClient } from "../../../../support/processes/redis-client";
import { ManagerClient } from "./manager-client";

const YEAR_MS = 365 * 86_400_000;
const PORTS = ["manager", "kv", "dynamodb"].flatMap((name) => [`--${name}-port`, "0"]);
let directory: ReturnType<typeof temporaryDirectory>;
let server: BasaltProcess;

beforeEach(() => {
  directory = temporaryDirectory("health");
});
afterEach(async () => {
  await server.kill();
  directory.remove();
});

async function start(clockErrorMs = 0, data = "data", flags = PORTS): Promise<ManagerClient> {
  const clock = join(directory.path, "clock.cjs");
  writeFileSync(clock, `const now = Date.now; Date.now = () => now() + ${clockErrorMs};`);
  const environment = { NODE_OPTIONS: `${process.env["NODE_OPTIONS"] ?? ""} --require ${clock}` };
  server = await BasaltProcess.start({ directory: join(directory.path, data), flags, environment });
  return new ManagerClient(server.ports["manager"]!);
}

async function basalt(...words: string[]): Promise<string> {
  return (await promisify(execFile)(process.execPath, [ENTRY, ...words])).stdout;
}

function healthWith(manager: ManagerClient, summary: RegExp): Promise<ClusterHealth> {
  return eventually(20_000, `health never says ${summary}`, async () => {
    const health = await manager.ok<ClusterHealth>("GET", "/health");
    return summary.test(health.summary) ? health : undefined;
  });
}

test("a crash loop and a read-only shard are red", async () => {
  for (let crash = 0; crash < 2; crash++) await start().then(() => server.kill());
  expect(await healthWith(await start(), /^Node 1 crashes again and again.$/)).toMatchObject({
    status: "unhealthy",
  });
  await server.stop();
  const manager = await start();
  await healthWith(manager, /^All is well/);
  await manager.ok("PUT", "/shards/1/status", { status: "readonly" });
  expect(await manager.ok("GET", "/health")).toMatchObject({
    status: "unhealthy",
    problems: [
      { status: "unhealthy", text: "Shard 1 is read-only.", next_step: expect.stringContaining('"active"') },
    ],
    shards: [{ status: "unhealthy", reason: "it is read-only" }],
  });
});

test("a lone node heals a time that was ahead; timestamps rise, and streams and the audit log keep their records", async () => {
  const putItem = (id: string) =>
    dynamoDbAt(server.ports["dynamodb"]!).putItem({ TableName: "orders", Item: { id: { S: id } } });
  await start();
  const { TableDescription } = await dynamoDbAt(server.ports["dynamodb"]!).createTable({
    TableName: "orders",
    BillingMode: "PAY_PER_REQUEST",
    KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
    AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
    StreamSpecification: { StreamEnabled: true, StreamViewType: "KEYS_ONLY" },
  });
  await server.stop();
  await start(YEAR_MS);
  await (await RedisClient.connect(server.redisPort)).send("SET", "tick", 1);
  await putItem("before");
  await new ManagerClient(server.ports["manager"]!).ok("POST", "/balancer/disable");
  const wrongKv = new KvClient(server.ports["kv"]!);
  const before = await wrongKv.timestamp();
  wrongKv.close();
  await server.stop();

  const manager = await start();
  const redis = await RedisClient.connect(server.redisPort);
  const kv = new KvClient(server.ports["kv"]!);
  const outlives = async (key: string) => {
    await redis.send("SET", key, 1, "PX", 100);
    await sleep(200);
    return redis.send("EXISTS", key);
  };
  expect(await outlives("after")).toBe(0);
  await healthWith(manager, /^All is well/);
  expect(server.output).toContain("was set back to that clock");
  expect(await basalt("time", "reset", "--endpoint", `http://127.0.0.1:${manager.port}`)).toContain(
    "Nothing has changed",
  );
  expect(await redis.send("SET", "dated", 1, "PXAT", Date.now() + 60_000)).toBe("OK");
  expect(await redis.send("TTL", "dated")).toBeGreaterThan(30);
  expect(await kv.timestamp()).toBeGreaterThan(before);
  expect((await manager.audit()).map(({ action }) => action)).toEqual(
    expect.arrayContaining(["balancer.disable"]),
  );

  await putItem("after");
  const { endpoint, region, credentials } = dynamoDbAt(server.ports["dynamodb"]!).config;
  const streams = new DynamoDBStreams({ endpoint: endpoint!, region, credentials });
  const StreamArn = TableDescription!.LatestStreamArn!;
  const secondsAgo: Record<string, number> = {};
  for (const { ShardId } of (await streams.describeStream({ StreamArn })).StreamDescription!.Shards!) {
    const { ShardIterator } = await streams.getShardIterator({
      StreamArn,
      ShardId,
      ShardIteratorType: "TRIM_HORIZON",
    });
    for (const { dynamodb } of (await streams.getRecords({ ShardIterator })).Records!)
      secondsAgo[dynamodb!.Keys!["id"]!.S!] =
        (Date.now() - dynamodb!.ApproximateCreationDateTime!.getTime()) / 1000;
  }
  expect(secondsAgo["before"]).toBeLessThan(-86_400);
  expect(Math.abs(secondsAgo["after"]!)).toBeLessThan(120);
  kv.close();
  await redis.close();
});

test("a backup whose time is far ahead does not stop expiry where it is restored", async () => {
  const [port] = await freePorts(1);
  const flags = [...PORTS, "--grpc-port", String(port)];
  const words = [join(directory.path, "backup"), "--address", `127.0.0.1:${port}`];
  await start(YEAR_MS, "old", flags);
  await (await RedisClient.connect(server.redisPort)).send("HSET", "kept", "field", "value");
  await basalt("backup", ...words);
  await server.stop();
  const manager = await start(0, "new", flags);
  await basalt("restore", ...words);
  const redis = await RedisClient.connect(server.redisPort);
  await redis.send("SET", "short", 1, "PX", 100);
  await sleep(200);
  expect([await redis.send("EXISTS", "short"), await redis.send("HLEN", "kept")]).toEqual([0, 1]);
  await healthWith(manager, /^All is well/);
  await redis.close();
});
