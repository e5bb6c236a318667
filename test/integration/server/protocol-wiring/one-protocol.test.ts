// No protocol stands on another: a node serves each of them without loading the others.
import { fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { temporaryDirectory } from "../../../support/processes/basalt-process";
import { KvClient } from "../../../support/processes/kv-client";
import { RedisClient } from "../../../support/processes/redis-client";

async function adaptersLoadedBy(name: string, use: (port: number) => Promise<void>): Promise<unknown> {
  const directory = temporaryDirectory("one-protocol");
  const child = fork(join(__dirname, "../../../support/processes/one-protocol-node.js"), [
    name,
    join(directory.path, "data"),
  ]);
  const exited = once(child, "exit");
  const next = () =>
    new Promise((resolve, reject) =>
      child.once("message", resolve).once("exit", () => reject(new Error("the node has ended"))),
    );
  try {
    await use((await next()) as number);
    child.send("stop");
    return await next();
  } finally {
    child.kill("SIGKILL");
    await exited;
    directory.remove();
  }
}

test("Redis", async () => {
  const loaded = await adaptersLoadedBy("redis", async (port) => {
    const client = await RedisClient.connect(port);
    await client.send("SET", "k", "v");
    expect(await client.send("GET", "k")).toBe("v");
    await client.close();
  });
  expect(loaded).toEqual(["redis"]);
});

test("gRPC", async () => {
  const loaded = await adaptersLoadedBy("kv", async (port) => {
    const client = new KvClient(port);
    await client.call("RawKV/RawPut", { key: "k", value: "v" });
    expect(await client.call("RawKV/RawGet", { key: "k" })).toMatchObject({ value: "v" });
    client.close();
  });
  expect(loaded).toEqual(["grpc"]);
});

test("DynamoDB", async () => {
  const loaded = await adaptersLoadedBy("dynamodb", async (port) => {
    const call = async (action: string, input: object) => {
      const headers = {
        "x-amz-target": `DynamoDB_20120810.${action}`,
        "content-type": "application/x-amz-json-1.0",
      };
      const body = JSON.stringify({ TableName: "things", ...input });
      return (await fetch(`http://127.0.0.1:${port}/`, { method: "POST", headers, body })).json();
    };
    const Item = { id: { S: "k" } };
    await call("CreateTable", {
      KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
      AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
      BillingMode: "PAY_PER_REQUEST",
    });
    await call("PutItem", { Item });
    expect(await call("GetItem", { Key: Item })).toEqual({ Item });
  });
  expect(loaded).toEqual(["dynamodb"]);
});
