// Reads all keys and items through every node while shards move, in a cluster whose nodes lack some shards.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import type { DynamoDB } from "@aws-sdk/client-dynamodb";
import { eventually } from "../../support/cluster/deadlines";
import { BasaltProcess, REPOSITORY, temporaryDirectory } from "../../support/processes/basalt-process";
import { dynamoDbAt } from "../../support/processes/dynamodb-client";
import { freePorts } from "../../support/processes/free-ports";
import { RawConnection } from "../../support/processes/raw-connection";
import { RedisClient } from "../../support/processes/redis-client";

const IDS = [1, 2, 3, 4];
const KEYS = Array.from({ length: 3000 }, (_, at) => `key:${at}`).sort();
const ITEMS = 500;
const TableName = "things";

const directory = temporaryDirectory("absent-shards");
let nodes: BasaltProcess[] = [];
let clients: RedisClient[] = [];
let tables: DynamoDB[] = [];
let adminPort: number;

function basalt(...words: string[]): Promise<unknown> {
  const main = join(REPOSITORY, "build", "src", "cli", "main.js");
  return promisify(execFile)(process.execPath, [main, ...words, "--address", `127.0.0.1:${adminPort}`]);
}

async function scanned(client: RedisClient): Promise<string[]> {
  const found: string[] = [];
  let cursor = "0";
  do {
    const [next, keys] = (await client.send("SCAN", cursor, "COUNT", "200")) as [string, string[]];
    found.push(...keys);
    cursor = next;
  } while (cursor !== "0");
  return found.sort();
}

beforeAll(async () => {
  const ports = await freePorts(IDS.length);
  adminPort = ports[0]!;
  const members = IDS.map((id, at) => `${id}=127.0.0.1:${ports[at]}`).join(",");
  const flags = ["--cluster", members, "--shards", "4", "--replicas", "3", "--dynamodb-port", "0"];
  nodes = await Promise.all(
    IDS.map((id) =>
      BasaltProcess.start({
        directory: join(directory.path, String(id)),
        flags: ["--node-id", String(id), ...flags],
      }),
    ),
  );
  clients = await Promise.all(nodes.map(({ redisPort }) => RedisClient.connect(redisPort)));
  tables = nodes.map(({ ports }) => dynamoDbAt(ports["dynamodb"]!, { maxAttempts: 1 }));
  await eventually(30_000, "every node still has every shard", async () => {
    const ranges = (await clients[0]!.send("CLUSTER", "SLOTS")) as unknown[][];
    return ranges.some((range) => range.length === 2 + 3) || undefined;
  });
});

afterAll(async () => {
  for (const table of tables) table.destroy();
  await Promise.all(nodes.map((node) => node.kill()));
  directory.remove();
});

test("every node shows each key and item once, and outdates its clients' copies", async () => {
  const [first, table] = [clients[0]!, tables[0]!];
  await Promise.all(KEYS.map((key) => first.send("SET", key, "value")));
  await first.send("SET", KEYS[0]!, "x".repeat(20_000_000));
  await table.createTable({
    TableName,
    BillingMode: "PAY_PER_REQUEST",
    AttributeDefinitions: ["pk", "kind"].map((AttributeName) => ({ AttributeName, AttributeType: "S" })),
    KeySchema: [{ AttributeName: "pk", KeyType: "HASH" }],
    GlobalSecondaryIndexes: [
      {
        IndexName: "byKind",
        KeySchema: [{ AttributeName: "kind", KeyType: "HASH" }],
        Projection: { ProjectionType: "ALL" },
      },
    ],
  });
  for (let at = 0; at < ITEMS; at++)
    await table.putItem({ TableName, Item: { pk: { S: `item${at}` }, kind: { S: "same" } } });
  const digest = await first.send("DEBUG", "DIGEST");

  let isMoving = true;
  const moves = (async () => {
    await basalt("shards", "add", "--move");
    await basalt("reshard", "split", "2");
  })().finally(() => {
    isMoving = false;
  });
  const read = async (client: RedisClient, at: number): Promise<void> => {
    const query = {
      KeyConditionExpression: "kind = :kind",
      ExpressionAttributeValues: { ":kind": { S: "same" } },
    };
    do {
      expect(await client.send("DBSIZE")).toBe(KEYS.length);
      expect(await scanned(client)).toEqual(KEYS);
      expect((await tables[at]!.scan({ TableName })).Count).toBe(ITEMS);
      expect((await tables[at]!.query({ TableName, IndexName: "byKind", ...query })).Count).toBe(ITEMS);
    } while (isMoving);
    expect(await client.send("DEBUG", "DIGEST")).toBe(digest);
  };
  await Promise.all([moves, ...clients.map(read)]);

  for (const { redisPort } of nodes) {
    const file = await RawConnection.exchange(redisPort, "REPLCONF rdb-only 1\r\nSYNC\r\n");
    expect(file.slice(-40)).toBe(file.slice("+OK\r\n$EOF:".length).slice(0, 40));
    expect(file.match(/key:\d+/g)?.length).toBe(KEYS.length);
    const caching = await RawConnection.open(redisPort);
    caching.send("HELLO 3\r\nCLIENT TRACKING ON\r\n");
    await caching.until((received) => received.includes("+OK\r\n"));
    for (const key of KEYS.slice(1, 40)) {
      caching.received = "";
      caching.send(`STRLEN ${key}\r\n`);
      // A node that is slow to follow a shard outdates all copies, perhaps right behind the reply.
      await caching.until((received) => /^:\d+\r\n/m.test(received));
      await first.send("APPEND", key, "!");
      await caching.until((received) => /^:\d+\r\n[^]*invalidate/m.test(received));
    }
    caching.close();
  }
});
