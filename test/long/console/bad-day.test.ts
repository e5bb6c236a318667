// The console in Chromium on a bad day: an operator finds the client and the key that cause trouble, mends data, and loses the majority.
import { CreateTableCommand } from "@aws-sdk/client-dynamodb";
import type { Browser } from "playwright-core";
import { Client } from "../../../src/client/index";
import { pause } from "../../support/cluster/deadlines";
import { ProcessCluster } from "../../support/cluster/process-cluster";
import { dynamoDbAt } from "../../support/processes/dynamodb-client";
import { Tab, launchBrowser } from "./browser";

const LONG_KEY = "session:eu-west:tenant-4711:0f8fad5b-d9cb-469f-a165-70867728950e/cart";
const CHANGED = "Somebody has changed this meanwhile";
let cluster: ProcessCluster;
let client: Client;
let browser: Browser;
let tab: Tab;
let isLoaded = true;
let load: Promise<void>;

const portOf = (node: number, name: string): number => cluster.processOf(node).ports[name]!;
const rowsOf = async (query: string): Promise<readonly unknown[]> => (await client.query(query)).rows;

async function visit(): Promise<void> {
  const redis = await cluster.connect(1);
  for (; isLoaded; await pause(20)) await redis.send("INCR", "visits");
  await redis.close();
}

async function open(key: string): Promise<void> {
  await tab.page.evaluate(`location.hash = "#/data/redis/0/${encodeURIComponent(key)}"`);
  await tab.sees("Expires", tab.card(key));
}

/** Like `tab.change`, and waits until the dialog has closed. */
async function save(button: string, fields?: Readonly<Record<string, string>>): Promise<void> {
  await tab.change(button, fields);
  await tab.page.getByRole("dialog").waitFor({ state: "detached" });
}

/** Another client writes while the dialog is open. */
async function loseRace(
  button: string,
  label: string,
  text: string,
  write: () => Promise<unknown>,
): Promise<void> {
  await tab.button(button).click();
  await write();
  await tab.page.getByRole("dialog").getByLabel(label, { exact: true }).fill(text);
  await tab.button("Save").click();
  await tab.sees(CHANGED);
  await tab.button("Go back").click();
}

beforeAll(async () => {
  const flags = ["manager", "dynamodb"].flatMap((name) => [`--${name}-port`, "0"]);
  cluster = await ProcessCluster.found({
    shards: 3,
    flags,
    flagsOf: (node) => ["--zone", `europe-west4-netherlands-rack${node}`],
  });
  await cluster.balanced();
  const address = `127.0.0.1:${portOf(1, "manager")}`;
  client = new Client({ routers: address, managers: address });
  await client.query("SET", [LONG_KEY, "x".repeat(200_000)]);
  load = visit();
  browser = await launchBrowser();
  tab = await Tab.open(browser, portOf(1, "manager"));
});

afterAll(async () => {
  isLoaded = false;
  await Promise.allSettled([load, browser.close()]);
  await cluster.close();
});

test("the slow command, the hot key and the largest key are found, and the key opens", async () => {
  await client.query("EVAL", ["for i = 1, 3e7 do end", 0]);
  await tab.follow("Activity");
  await tab.sees("EVAL for i = 1", tab.card("Slow commands"));
  await tab.inspect("slow-commands");
  await tab.follow("Hot keys");
  await tab.sees("visits", tab.card("Hot keys"));
  await tab.inspect("hot-keys");
  await tab.follow("Largest keys");
  await tab.sees("The search has seen");
  await tab.inspect("largest-keys");
  await tab.page.getByRole("link", { name: LONG_KEY }).click();
  await tab.sees("Only 64 KiB", tab.card(LONG_KEY));
  // Saving its beginning would lose the rest.
  expect(await tab.button("Edit the value").count()).toBe(0);
  await tab.inspect("large-key");
  await save("Delete the key");
  await tab.sees("This key is gone");
});

test("a node's page has its clients, of which one is disconnected", async () => {
  const redis = await cluster.connect(2);
  await redis.send("CLIENT", "SETNAME", "checkout-worker-7f9c6d5b8-x2x4q.production.svc.cluster.local");
  const waiting = redis.send("BLPOP", "queue", "0").catch(() => "closed");
  await tab.follow("Activity", "Clients");
  await tab.sees("Blocked", tab.card("Clients"));
  await tab.inspect("clients");
  await tab.follow("Shards");
  await tab.card("Nodes").getByRole("link", { name: "Node 2" }).click();
  await tab.sees("checkout-worker", tab.card("Clients"));
  await tab.sees(/MiB/, tab.page.getByRole("figure", { name: "Memory" }));
  await tab.inspect("node");
  await save(`Disconnect ${(await client.manager.listClients({ node: "2" })).clients[0]!.address}`);
  expect(await waiting).toBe("closed");
});

test("a string is edited with its expiry, and never over another client's write", async () => {
  await client.query("SET", ["motd", "hello", "EX", 5000]);
  await open("motd");
  await save("Edit the value", { Value: "twö\nlines" });
  expect([await rowsOf("GET motd"), await rowsOf("TTL motd")]).toEqual([
    ["twö\nlines"],
    [expect.closeTo(5000, -3)],
  ]);
  await tab.sees("lines", tab.card("motd"));
  await loseRace("Edit the value", "Value", "mine", () => client.query("SET motd theirs KEEPTTL"));
  await save("Set expiry", { "Seconds from now": "" });
  expect([await rowsOf("GET motd"), await rowsOf("TTL motd")]).toEqual([["theirs"], [-1]]);
});

test("the elements of each kind of collection are edited and removed", async () => {
  const commands = [
    "HSET h a 1 b 2",
    "HEXPIRE h 5000 FIELDS 1 a",
    "RPUSH l a b a c",
    "SADD s a b",
    "ZADD z 1.5 a 2 b",
    "XADD x 1-1 a b",
  ];
  for (const command of commands) await client.query(command);
  await open("h");
  await tab.inspect("hash");
  await save("Edit a", { Value: "3" });
  await loseRace("Edit b", "Value", "mine", () => client.query("HSET h b theirs"));
  await save("Remove b");
  expect([await rowsOf("HGETALL h"), await rowsOf("HTTL h FIELDS 1 a")]).toEqual([
    ["a", "3"],
    [expect.closeTo(5000, -3)],
  ]);
  await open("l");
  await save("Edit c", { Element: "d" });
  await tab.button("Remove a").last().click();
  await tab.button("Remove").click();
  await tab.sees("It is removed.");
  expect(await rowsOf("LRANGE l 0 -1")).toEqual(["a", "b", "d"]);
  await open("s");
  await save("Remove a");
  await open("z");
  await save("Edit a", { Score: "7" });
  await open("x");
  await save("Remove 1-1");
  expect([await rowsOf("SMEMBERS s"), await rowsOf("ZRANGE z 0 -1"), await rowsOf("XLEN x")]).toEqual([
    ["b"],
    ["b", "a"],
    [0],
  ]);
});

test("a JSON document is edited, and filters and sketches are shown", async () => {
  await client.query("JSON.SET", ["doc", "$", '{"name":"Zoë","big":1234567890123456789,"tags":[1.0]}']);
  await open("doc");
  await tab.sees('"big": 1234567890123456789', tab.card("doc"));
  await tab.inspect("json");
  await tab.change("Edit the value", { Value: "{" });
  await tab.page.getByRole("dialog").getByRole("alert").waitFor();
  await tab.button("Go back").click();
  await save("Edit the value", { Value: '{\n  "name": "Zoë"\n}' });
  expect(await rowsOf("JSON.GET doc")).toEqual(['{"name":"Zoë"}']);
  await tab.page.getByText("1234567890123456789").waitFor({ state: "detached" });
  await loseRace("Edit the value", "Value", "1", () => client.query("JSON.SET doc .name 2"));
  expect(await rowsOf("JSON.GET doc")).toEqual(['{"name":2}']);

  await client.query("TOPK.RESERVE top 3");
  const sketches = {
    "BF.ADD bloom a": "Number of items inserted",
    "CF.ADD cuckoo a": "Number of buckets",
    "CMS.INITBYDIM counts 100 4": "width",
    "TOPK.ADD top apple": "apple",
    "TDIGEST.CREATE digest": "Compression",
  };
  for (const [command, text] of Object.entries(sketches)) {
    const key = command.split(" ")[1]!;
    await client.query(command);
    await open(key);
    await tab.sees(text, tab.card(key));
  }
  await tab.inspect("sketch");
});

test("an item and an ordered key are edited and deleted", async () => {
  const dynamodb = dynamoDbAt(portOf(1, "dynamodb"));
  await dynamodb.send(
    new CreateTableCommand({
      TableName: "orders",
      KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
      AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
      BillingMode: "PAY_PER_REQUEST",
    }),
  );
  dynamodb.destroy();
  await client.query("INSERT INTO orders VALUE {'id': 'a', 'cents': 1, 'tags': <<'x', 'y'>>}");
  await tab.follow("DynamoDB tables");
  const item = (cents: number): string =>
    JSON.stringify({ id: { S: "a" }, cents: { N: String(cents) }, paid: { BOOL: true } });
  await save("Edit a", { Item: item(2) });
  expect(await rowsOf("SELECT * FROM orders")).toEqual([{ id: "a", cents: 2, paid: true }]);
  await tab.sees("paid", tab.card("orders"));
  await loseRace("Edit a", "Item", item(3), () => client.query("UPDATE orders SET cents = 9 WHERE id = 'a'"));
  await save("Delete a");
  await tab.sees("This table has no items");

  await client.writeOrderedKey("größe", "1");
  await tab.follow("Ordered keys");
  await save("Edit größe", { Value: "twenty" });
  await tab.sees("twenty");
  await loseRace("Edit größe", "Value", "mine", () => client.writeOrderedKey("größe", "theirs"));
  await save("Delete größe");
  await tab.sees("No ordered keys yet");
});

test("a user changes only what its rules allow", async () => {
  const rules = ["+@all", "%R~*"];
  await client.manager.createUser({ username: "rita", password: "read", roles: [], rules });
  const { token } = await client.manager.login("rita", "read");
  await tab.page.evaluate(`sessionStorage.setItem("basalt-token", "${token}")`);
  await tab.page.reload();
  await open("motd");
  expect(await tab.page.getByRole("button", { name: /Edit|Delete|expiry/ }).count()).toBe(0);
  await client.manager.updateUser("rita", { rules: [...rules, "~own:*"] });
  await tab.change("Delete the key");
  await tab.sees("Your user's rules for data do not allow this.");
  expect(await rowsOf("EXISTS motd")).toEqual([1]);
  await tab.page.evaluate("sessionStorage.clear()");
  await tab.page.reload();
});

test("the charts of the last hours survive a reload", async () => {
  await tab.follow("Overview");
  await tab.button("3 hours").click();
  await tab.page.reload();
  await tab.page.getByRole("button", { name: "3 hours", pressed: true }).waitFor();
  // The first sample comes at the next full minute.
  await tab.page.getByRole("figure", { name: "Disk" }).getByText(/free/).waitFor({ timeout: 90_000 });
  await tab.inspect("hours");
  await tab.button("10 min").click();
});

test("without a majority, every page says what is wrong, and the latency shows the wait", async () => {
  await tab.follow("Overview");
  await Promise.all([cluster.kill(2), cluster.kill(3)]);
  const latency = tab.page.getByRole("figure", { name: "Latency" });
  await tab.sees("still waiting", latency);
  await tab.sees("no request has ended", latency);
  expect(await latency.innerText()).not.toMatch(/\b0 ms/);
  await tab.inspect("outage-overview");
  const pages = {
    shards: "Not answering",
    "node/2": "Silent for",
    "activity/slow": "The list lacks nodes 2 and 3",
    "activity/hot": "The list lacks nodes 2 and 3",
    "activity/largest": "The list lacks nodes 2 and 3",
    "activity/clients": "The list lacks nodes 2 and 3",
    jobs: "A shard has no leader at the moment",
    backup: "--at latest",
    "data/redis": "A shard has no leader at the moment",
    "access/users": "rita",
    "access/audit": "A shard has no leader at the moment",
  };
  for (const [page, text] of Object.entries(pages)) {
    await tab.page.evaluate(`location.hash = "#/${page}"`);
    await tab.sees("3 shards are unavailable");
    await tab.sees(text);
    await tab.inspect(`outage-${page.replace("/", "-")}`);
  }
});
