// Bursts of large commands and replies at a node with little memory.
import { encodeCommand } from "../../../../src/formats/resp/index";
import { eventually } from "../../../support/cluster/deadlines";
import { memoryOf } from "../../../support/cluster/process-memory";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import { RawConnection } from "../../../support/processes/raw-connection";
import { RedisClient } from "../../../support/processes/redis-client";

const MIB = 1024 * 1024;
const VALUE = "v".repeat(4 * MIB);
let directory: ReturnType<typeof temporaryDirectory>;
let server: BasaltProcess;
let client: RedisClient;

beforeEach(async () => {
  directory = temporaryDirectory("memory-bursts");
  const flags = ["--memory", "256MiB", "--router-port", "0", "--dynamodb-port", "0"];
  server = await BasaltProcess.start({ directory: directory.path, flags });
  client = await RedisClient.connect(server.redisPort);
});

afterEach(async () => {
  await client.close();
  await server.kill();
  directory.remove();
});

function untilAtLeast(field: string, least: number) {
  return eventually(60_000, `${field} stays low`, async () => {
    const found = new RegExp(`${field}:(\\d+)`).exec(String(await client.send("INFO", "clients", "stats")));
    return Number(found![1]) >= least || undefined;
  });
}

/** A hundred clients send the command, and read nothing. */
async function expectWithinBudget(words: readonly string[], then?: () => Promise<unknown>) {
  const command = encodeCommand(words);
  const deaf = await Promise.all(Array.from({ length: 100 }, () => RawConnection.open(server.redisPort)));
  for (const connection of deaf) {
    connection.stopReading();
    connection.send(command);
  }
  await then?.();
  await untilAtLeast("evicted_clients", 60);
  expect(memoryOf(server.pid).peakBytes / MIB).toBeLessThan(256 + 150);
  for (const connection of deaf) connection.close();
}

test("one large entry for blocked readers stays within the budget", () =>
  expectWithinBudget(["XREAD", "BLOCK", "0", "STREAMS", "events", "$"], async () => {
    await untilAtLeast("blocked_clients", 100);
    await client.send("XADD", "events", "*", "field", VALUE + VALUE.slice(2 * MIB));
  }));

test("unread replies of many values stay within the budget", async () => {
  await client.send("SET", "page", VALUE.slice(0, MIB / 2));
  await expectWithinBudget(["MGET", ...Array<string>(40).fill("page")]);
});

test("long names stay within the budget", async () => {
  await client.send("CONFIG", "SET", "slowlog-log-slower-than", "0");
  await expectWithinBudget(["CLIENT", "SETNAME", VALUE]);
});

test("a single request or reply may exceed the share of its port", async () => {
  const list = `{"L":[${Array<string>(100_000).fill('{"NULL":true}').join()}]}`;
  const puts = Array.from(
    { length: 10 },
    (_, id) => `{"PutRequest":{"Item":{"id":{"N":"${id}"},"list":${list}}}}`,
  );
  const batch = await fetch(`http://127.0.0.1:${server.ports["dynamodb"]}/`, {
    method: "POST",
    headers: {
      "x-amz-target": "DynamoDB_20120810.BatchWriteItem",
      "content-type": "application/x-amz-json-1.0",
    },
    body: `{"RequestItems":{"absent":[${puts.join()}]}}`,
  });
  expect(await batch.text()).toContain("ResourceNotFoundException");

  // JSON needs six bytes for each of these.
  await client.send("SET", "page", "\u0001".repeat(12 * MIB));
  const pages = await fetch(`http://127.0.0.1:${server.ports["router"]}/v1/execute`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ query: "GET page" }),
  });
  const text = await pages.text();
  expect([pages.status, text.length > 64 * MIB || text]).toEqual([200, true]);
});
