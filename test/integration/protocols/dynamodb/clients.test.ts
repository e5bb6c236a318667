// Applications' libraries against a real server with three shards: AWS's SDK, ElectroDB and Dynamoose.
import {
  ConditionalCheckFailedException,
  TransactionCanceledException,
  paginateListTables,
  waitUntilTableExists,
} from "@aws-sdk/client-dynamodb";
import type { DynamoDB } from "@aws-sdk/client-dynamodb";
import { DynamoDBDocument, NumberValue, paginateQuery, paginateScan } from "@aws-sdk/lib-dynamodb";
import * as dynamoose from "dynamoose";
import { Entity, Service } from "electrodb";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import { dynamoDbAt } from "../../../support/processes/dynamodb-client";

const directory = temporaryDirectory("dynamodb-clients");
const flags = ["--dynamodb-port", "0", "--shards", "3"];
let server: BasaltProcess;
let client: DynamoDB;
let documents: DynamoDBDocument;

async function start(): Promise<void> {
  server = await BasaltProcess.start({ directory: directory.path, flags });
  client = dynamoDbAt(server.ports["dynamodb"]!);
  documents = DynamoDBDocument.from(client);
}

async function createTable(TableName: string): Promise<void> {
  const key = (hash: string, range: string) => [
    { AttributeName: hash, KeyType: "HASH" as const },
    { AttributeName: range, KeyType: "RANGE" as const },
  ];
  await client.createTable({
    TableName,
    BillingMode: "PAY_PER_REQUEST",
    AttributeDefinitions: ["pk", "sk", "gpk", "gsk"].map((AttributeName) => ({
      AttributeName,
      AttributeType: "S",
    })),
    KeySchema: key("pk", "sk"),
    GlobalSecondaryIndexes: [
      { IndexName: "global", KeySchema: key("gpk", "gsk"), Projection: { ProjectionType: "ALL" } },
    ],
  });
  await waitUntilTableExists({ client, maxWaitTime: 30 }, { TableName });
}

beforeAll(async () => {
  await start();
  await createTable("things");
});

afterAll(async () => {
  client.destroy();
  await server.kill();
  directory.remove();
});

test("the document client gets back values of all types", async () => {
  const Key = { pk: "all", sk: "😀" };
  const Item = {
    ...Key,
    number: 10n ** 37n + 1n,
    binary: Uint8Array.of(0, 255),
    flag: false,
    nothing: null,
    strings: new Set(["a", ""]),
    numbers: new Set([1.5, -2]),
    binaries: new Set([Uint8Array.of(1)]),
    nested: { list: [1, "two", { three: [] }] },
  };
  await documents.put({ TableName: "things", Item });
  const changed = await documents.update({
    TableName: "things",
    Key,
    ReturnValues: "UPDATED_NEW",
    UpdateExpression: "ADD #n :one",
    ExpressionAttributeNames: { "#n": "number" },
    ExpressionAttributeValues: { ":one": NumberValue.from("1") },
  });
  expect(changed.Attributes).toEqual({ number: 10n ** 37n + 2n });
  const { Item: read } = await documents.get({ TableName: "things", Key });
  expect(read).toEqual({ ...Item, number: 10n ** 37n + 2n });
});

test("the SDK knows the errors by their classes, with their fields", async () => {
  const Item = { pk: { S: "taken" }, sk: { S: "1" } };
  const put = {
    TableName: "things",
    Item,
    ConditionExpression: "attribute_not_exists(pk)",
    ReturnValuesOnConditionCheckFailure: "ALL_OLD",
  } as const;
  await client.putItem(put);
  const failed = client.putItem(put);
  await expect(failed).rejects.toBeInstanceOf(ConditionalCheckFailedException);
  await expect(failed).rejects.toMatchObject({ Item, $metadata: { httpStatusCode: 400, attempts: 1 } });
  const cancelled = client.transactWriteItems({ TransactItems: [{ Put: put }] });
  await expect(cancelled).rejects.toBeInstanceOf(TransactionCanceledException);
  await expect(cancelled).rejects.toMatchObject({
    CancellationReasons: [{ Code: "ConditionalCheckFailed", Item }],
  });
  await expect(client.createBackup({ TableName: "things", BackupName: "backup" })).rejects.toThrow(
    /Basalt does not support CreateBackup/,
  );
});

test("paginators walk through tables, an index over all shards, and the list of tables", async () => {
  await createTable("pages");
  const ranks = Array.from({ length: 25 }, (_, at) => String(at).padStart(2, "0"));
  const puts = ranks.map((gsk) => ({ PutRequest: { Item: { pk: gsk, sk: "-", gpk: "all", gsk } } }));
  await documents.batchWrite({ RequestItems: { pages: puts } });
  const config = { client: documents, pageSize: 4 };
  const [queried, scanned, names]: unknown[][] = [[], [], []];
  const query = {
    TableName: "pages",
    IndexName: "global",
    ScanIndexForward: false,
    KeyConditionExpression: "gpk = :all",
    ExpressionAttributeValues: { ":all": "all" },
  };
  for await (const { Items = [] } of paginateQuery(config, query))
    queried!.push(...Items.map(({ gsk }) => gsk as string));
  for await (const { Items = [] } of paginateScan(config, { TableName: "pages" }))
    scanned!.push(...Items.map(({ gsk }) => gsk as string));
  for await (const { TableNames = [] } of paginateListTables({ client, pageSize: 1 }, {}))
    names!.push(...TableNames);
  expect(queried).toEqual(ranks.toReversed());
  expect(scanned!.sort()).toEqual(ranks);
  expect(names).toEqual(["pages", "things"]);
});

test("ElectroDB creates, patches, queries and runs transactions", async () => {
  const task = new Entity({
    model: { entity: "task", version: "1", service: "work" },
    attributes: {
      id: { type: "string", required: true },
      owner: { type: "string", required: true },
      points: { type: "number", required: true },
      labels: { type: "set", items: "string" },
    },
    indexes: {
      byId: { pk: { field: "pk", composite: ["id"] }, sk: { field: "sk", composite: [] } },
      byOwner: {
        index: "global",
        pk: { field: "gpk", composite: ["owner"] },
        sk: { field: "gsk", composite: ["id"] },
      },
    },
  });
  const service = new Service({ task }, { client: documents, table: "things" });
  for (const id of ["a", "b", "c"]) await task.create({ id, owner: "ada", points: 1 }).go();
  await expect(task.create({ id: "a", owner: "bob", points: 1 }).go()).rejects.toThrow(
    /conditional request failed/,
  );
  await task
    .patch({ id: "b" })
    .add({ points: 4, labels: ["urgent"] })
    .go();
  const { canceled } = await service.transaction
    .write(({ task }) => [
      task.delete({ id: "a" }).commit(),
      task.patch({ id: "c" }).set({ owner: "bob" }).commit(),
    ])
    .go();
  expect(canceled).toBe(false);
  const { data } = await task.query
    .byOwner({ owner: "ada" })
    .where(({ points }, { gt }) => gt(points, 0))
    .go({ pages: "all" });
  expect(data).toEqual([{ id: "b", owner: "ada", points: 5, labels: ["urgent"] }]);
});

test("Dynamoose creates its table, and saves, updates and queries its items", async () => {
  dynamoose.aws.ddb.set(client);
  const schema = new dynamoose.Schema({
    id: Number,
    breed: { type: String, index: { name: "byBreed" } },
    age: Number,
  });
  const Cat = dynamoose.model("Cat", schema);
  await new dynamoose.Table("cats", [Cat], { initialize: false }).initialize();
  await Cat.batchPut([1, 2, 3].map((id) => ({ id, breed: id === 3 ? "manx" : "tabby", age: id })));
  await Cat.update({ id: 1 }, { $ADD: { age: 10 } });
  await dynamoose.transaction([
    Cat.transaction.delete(2),
    Cat.transaction.create({ id: 4, breed: "tabby", age: 4 }),
  ]);
  const old = await Cat.query("breed").eq("tabby").where("age").gt(5).exec();
  expect(old.toJSON()).toEqual([{ id: 1, breed: "tabby", age: 11 }]);
  expect((await Cat.scan().count().exec()).count).toBe(3);
});

test("acknowledged items survive a kill", async () => {
  const Item = { pk: "kept", sk: "1", gpk: "kept", gsk: "1" };
  await documents.put({ TableName: "things", Item });
  client.destroy();
  await server.kill();
  await start();
  const { Items } = await documents.query({
    TableName: "things",
    IndexName: "global",
    KeyConditionExpression: "gpk = :key",
    ExpressionAttributeValues: { ":key": "kept" },
  });
  expect(Items).toEqual([Item]);
});
