// Tables on three real nodes: a shard that is added, and the death of a node under load.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import type { CreateTableInput, DynamoDB } from "@aws-sdk/client-dynamodb";
import { eventually } from "../../../support/cluster/deadlines";
import { tableRequest } from "../../../unit/protocols/dynamodb/table-cluster";
import { BasaltProcess, ENTRY, temporaryDirectory } from "../../../support/processes/basalt-process";
import { dynamoDbAt } from "../../../support/processes/dynamodb-client";
import { freePorts } from "../../../support/processes/free-ports";

const TableName = "things";
const directory = temporaryDirectory("dynamodb-cluster");
let nodes: BasaltProcess[] = [];
let clients: DynamoDB[] = [];
let addresses: string[];

async function basalt(...words: string[]): Promise<string> {
  return (await promisify(execFile)(process.execPath, [ENTRY, ...words, "--address", addresses[0]!])).stdout;
}

beforeAll(async () => {
  addresses = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const members = addresses.map((address, at) => `${at + 1}=${address}`).join(",");
  const flags = ["--cluster", members, "--shards", "2", "--dynamodb-port", "0"];
  nodes = await Promise.all(
    ["1", "2", "3"].map((id) =>
      BasaltProcess.start({ directory: join(directory.path, id), flags: ["--node-id", id, ...flags] }),
    ),
  );
  // Without repetitions, so that the tests see every error.
  clients = nodes.map(({ ports }) => dynamoDbAt(ports["dynamodb"]!, { maxAttempts: 1 }));
  await eventually(20_000, "the cluster does not serve", () =>
    clients[0]!.listTables({}).catch(() => undefined),
  );
  await clients[0]!.createTable(tableRequest(TableName, "pk:S", { global: ["g:S"] }) as CreateTableInput);
});

afterAll(async () => {
  for (const client of clients) client.destroy();
  await Promise.all(nodes.map((node) => node.kill()));
  directory.remove();
});

test("only headers make a slot used: a new shard gets the tables, and takes no slot that has items", async () => {
  let items = 0;
  const putBatch = async (): Promise<void> => {
    const puts = Array.from({ length: 25 }, () => ({
      PutRequest: { Item: { pk: { S: `item${items++}` }, g: { S: "g" } } },
    }));
    const { UnprocessedItems } = await clients[items % 3]!.batchWriteItem({
      RequestItems: { [TableName]: puts },
    });
    expect(UnprocessedItems).toEqual({});
  };
  for (let batch = 0; batch < 8; batch++) await putBatch();
  let isAdded = false;
  const adding = basalt("shards", "add").finally(() => {
    isAdded = true;
  });
  while (!isAdded && items < 3000) await Promise.all([putBatch(), sleep(20)]);
  await adding;
  for (let batch = 0; batch < 8; batch++) await putBatch();
  for (const [at, IndexName] of [undefined, "global"].entries())
    expect((await clients[at + 1]!.scan({ TableName, IndexName, Select: "COUNT" })).Count).toBe(items);
  const Keys = Array.from({ length: 100 }, (_, at) => ({ pk: { S: `item${at}` } }));
  const { Responses } = await clients[2]!.batchGetItem({ RequestItems: { [TableName]: { Keys } } });
  expect(Responses![TableName]).toHaveLength(100);
  await expect(basalt("shards", "remove", "3")).rejects.toThrow(/slots/);
});

test("while a node dies, the clients of the others see no error, and every ADD counts once", async () => {
  const counters = Array.from({ length: 12 }, (_, at) => ({
    Key: { pk: { S: `counter${at}` } },
    expected: 0,
  }));
  const adding = (at: number) => ({
    TableName,
    Key: counters[at % 12]!.Key,
    UpdateExpression: "ADD n :one",
    ExpressionAttributeValues: { ":one": { N: "1" } },
  });
  let roundsLeft = Infinity;
  const work = async (worker: number): Promise<void> => {
    for (let at = worker; roundsLeft-- > 0; at++) {
      const client = clients[1 + (worker % 2)]!;
      const touched = worker < 4 ? [at] : [at, at + 5];
      if (worker < 4) await client.updateItem(adding(at));
      else
        await client.transactWriteItems({ TransactItems: touched.map((each) => ({ Update: adding(each) })) });
      for (const each of touched) counters[each % 12]!.expected++;
    }
  };
  const workers = Promise.all([0, 1, 2, 3, 4, 5].map(work));
  await sleep(300);
  await nodes[0]!.kill();
  roundsLeft = 100;
  await workers;
  const { Responses = [] } = await clients[1]!.transactGetItems({
    TransactItems: counters.map(({ Key }) => ({ Get: { TableName, Key } })),
  });
  expect(Responses.map(({ Item }) => Number(Item!["n"]!.N))).toEqual(
    counters.map(({ expected }) => expected),
  );
});
