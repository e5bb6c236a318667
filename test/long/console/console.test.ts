// Drives the console in Chromium against three real nodes: logs in, splits a shard under load, kills a node, and sees both,
// also in the audit log and in the traces.
//
// The steps build on one another. The load comes from the client library, and must lose no acknowledged write.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text as bodyOf } from "node:stream/consumers";
import { CreateTableCommand, DynamoDBClient } from "@aws-sdk/client-dynamodb";
import type { Browser } from "playwright-core";
import { BasaltError, Client } from "../../../src/client/index";
import { eventually, pause } from "../../support/cluster/deadlines";
import { ProcessCluster } from "../../support/cluster/process-cluster";
import { ENTRY, REPOSITORY } from "../../support/processes/basalt-process";
import { KvClient } from "../../support/processes/kv-client";
import { ReceivedSpans } from "../../integration/server/process/traces/received-spans";
import { run } from "../installation/programs";
import { Tab, launchBrowser } from "./browser";

const PASSWORD = "sesame";
const MARKUP = "<img src=x onerror=alert(1)>";
const WAIT_MS = 30_000;

let cluster: ProcessCluster;
let client: Client;
let browser: Browser;
let tab: Tab;
let failedStep: string | undefined;
let load: Promise<void> | undefined;
const counts = { acknowledged: 0, unknown: 0, isStopped: false };
const spans = new ReceivedSpans();
const receiver = createServer((request, response) => {
  // A killed node leaves half a request.
  void bodyOf(request)
    .then(
      (json) => spans.add(json),
      () => undefined,
    )
    .then(() => response.end("{}"));
});

const portOf = (node: number, name: string): number => cluster.processOf(node).ports[name]!;

/** Node 3 comes first, so the client must fail over when it is killed. */
function connect(password?: string): Client {
  const addresses = (name: string): string[] => [3, 2, 1].map((node) => `127.0.0.1:${portOf(node, name)}`);
  return new Client({ routers: addresses("router"), managers: addresses("manager"), password });
}

async function count(): Promise<void> {
  while (!counts.isStopped) {
    try {
      await client.query("INCR", [`visits:${counts.acknowledged % 64}`]);
      counts.acknowledged++;
    } catch (error) {
      if (!(error instanceof BasaltError) || error.outcome !== "unknown") throw error;
      counts.unknown++;
    }
    await pause(10);
  }
}

async function fillEveryApi(): Promise<void> {
  const fill =
    "for i = 1, 2000 do redis.call('hset', 'user:' .. i, 'name', 'User ' .. i, 'plan', 'free') end";
  await client.query("EVAL", [fill, 0]);
  await client.transaction([
    { query: "SET", params: [MARKUP, `<script>alert(2)</script>`] },
    { query: "SET", params: ["bytes", Uint8Array.of(0, 255, 65)] },
    { query: "ZADD scores 7 ada" },
    { query: "XADD log 1-1 level info" },
  ]);
  const credentials = { accessKeyId: "local", secretAccessKey: "local" };
  const dynamodb = new DynamoDBClient({
    endpoint: `http://127.0.0.1:${portOf(1, "dynamodb")}`,
    region: "local",
    credentials,
  });
  await dynamodb.send(
    new CreateTableCommand({
      TableName: "orders",
      KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
      AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
      BillingMode: "PAY_PER_REQUEST",
    }),
  );
  dynamodb.destroy();
  const kv = new KvClient(portOf(1, "kv"));
  for (let at = 10; at < 35; at++) {
    await client.query(`INSERT INTO orders VALUE {'id': ?, 'cents': ?, 'note': ?}`, [
      `order-${at}`,
      at * 99,
      MARKUP,
    ]);
    await kv.put(`reading/${at}`, `${at} degrees`);
  }
  kv.close();
}

/** After a failure, each later step would only wait for its time limit. */
function step(name: string, act: () => Promise<void>): void {
  test(name, async () => {
    if (failedStep !== undefined) throw new Error(`It needs the step that has failed: ${failedStep}`);
    failedStep = name;
    await act();
    failedStep = undefined;
  });
}

beforeAll(async () => {
  const flags = ["router", "manager", "dynamodb", "kv"].flatMap((name) => [`--${name}-port`, "0"]);
  await once(receiver.listen(0, "127.0.0.1"), "listening");
  flags.push(
    "--otlp-endpoint",
    `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`,
    "--trace-one-in",
    "10",
  );
  cluster = await ProcessCluster.found({
    shards: 3,
    flags,
    flagsOf: (node) => ["--zone", `europe-west4-netherlands-rack${node}`],
  });
  await cluster.balanced();
  client = connect();
  browser = await launchBrowser();
  tab = await Tab.open(browser, portOf(1, "manager"));
});

afterAll(async () => {
  counts.isStopped = true;
  await Promise.allSettled([load, browser.close()]);
  await cluster.close();
  receiver.close();
});

step("without a password, the console opens at once and says what is empty", async () => {
  await tab.sees("All is well");
  await tab.inspect("empty-overview");
  await tab.follow("Jobs");
  await tab.sees("No keys are moving");
  await tab.inspect("empty-jobs");
  await tab.follow("Data");
  await tab.sees("No keys yet");
  await tab.inspect("empty-data");
  await fillEveryApi();
});

step("with a password, it asks for a login, which survives a reload", async () => {
  await client.manager.updateUser("default", { password: PASSWORD });
  client = connect(PASSWORD);
  load = count();
  await tab.button("Log in").waitFor();
  await tab.logIn("default", "wrong");
  await tab.sees("The user or the password is wrong");
  await tab.inspect("login");
  await tab.logIn("default", PASSWORD);
  await tab.follow("Overview");
  await tab.page.reload();
  await tab.sees("All is well");
});

step("a shard is split with the keyboard alone, and only after a confirmation", async () => {
  const { keyboard } = tab.page;
  const tabTo = async (label: string): Promise<void> => {
    const focused = "document.activeElement.ariaLabel ?? document.activeElement.textContent";
    for (let presses = 0; (await tab.page.evaluate(focused)) !== label; presses++) {
      expect(presses).toBeLessThan(40);
      await keyboard.press("Tab");
    }
  };
  await tabTo("Shards and nodes");
  await keyboard.press("Enter");
  await tab.button("Split shard 2").waitFor();
  await tabTo("Split shard 2");
  await keyboard.press("Enter");
  await tab.sees("Split shard 2?");
  await tab.inspect("split");
  await keyboard.press("Escape");
  await tab.page.getByRole("dialog").waitFor({ state: "detached" });
  expect(await client.manager.listJobs()).toEqual([]);

  // The focus is back on the button.
  await keyboard.press("Enter");
  await tab.sees("Split shard 2?");
  await keyboard.type("users");
  await keyboard.press("Enter");
  await tab.sees("Job 1 splits shard 2.");
  await tab.sees("users", tab.card("Shards"));
  await tab.follow("Jobs");
  await tab.sees("Completed", tab.card("Earlier jobs"));
  expect((await client.manager.getShard("4")).slot_count).toBeGreaterThan(2000);
});

step("a job is paused, resumed and cancelled, and another is merged and rolled back", async () => {
  const statusOf = async (id: string): Promise<string> => (await client.manager.waitForJob(id)).status;
  // Only the command line can make a job slow.
  const address = cluster.addressOf(Number((await client.manager.getShard("1")).leader));
  run(REPOSITORY, [
    "node",
    ENTRY,
    "reshard",
    "split",
    "3",
    "--detach",
    "--rate",
    "1KiB",
    "--address",
    address,
  ]);
  await tab.change("Pause job 2");
  await tab.sees("Paused", tab.card("Split shard 3"));
  await tab.change("Resume job 2");
  await tab.sees("Running", tab.card("Split shard 3"));
  await tab.inspect("jobs");
  await tab.change("Cancel job 2");
  expect(await statusOf("2")).toBe("cancelled");

  await tab.change("Roll back job 1");
  await tab.sees("Job 1 is being rolled back.");
  expect(await statusOf("3")).toBe("completed");
  await tab.sees("Rolled back", tab.card("Earlier jobs"));
  await tab.follow("Shards");
  await tab.change("Merge shard 2", { "Number of the other shard": "3" });
  await tab.sees("Job 4 merges shards 2 and 3.");
  expect(await statusOf("4")).toBe("completed");
});

step("a copy is promoted, and a refused drain says why", async () => {
  await tab.page.getByRole("link", { name: "Shard 1 " }).first().click();
  const promote = tab.page.getByRole("button", { name: "Promote node" }).first();
  const label = (await promote.getAttribute("aria-label"))!;
  await tab.inspect("shard");
  await tab.change(label);
  await tab.sees(`Node ${label.at(-1)} leads shard 1.`);
  await tab.button("Close").click();
  await tab.change("Drain node 3");
  await tab.sees(/too few|would remain|copies/, tab.page.getByRole("dialog").getByRole("alert"));
  await tab.button("Go back").click();
  await tab.inspect("shards");
});

step("all three kinds of data can be browsed, and markup stays text", async () => {
  await tab.follow("Data");
  const values = {
    [MARKUP]: "<script>alert(2)</script>",
    bytes: "\\x00\\xffA",
    scores: "ada",
    log: "level",
    "user:199": "User 199",
  };
  for (const [key, value] of Object.entries(values)) {
    await tab.page.getByLabel("Text or pattern of keys").fill(key);
    await tab.button("Find").click();
    await tab.button(key).click();
    await tab.sees(value, tab.card(key));
  }
  await tab.inspect("redis");
  await tab.follow("DynamoDB tables");
  await tab.sees(MARKUP, tab.card("orders"));
  await tab.inspect("tables");
  await tab.button("Next").click();
  await tab.sees("Page 2");
  expect(await tab.card("orders").locator("tbody tr").count()).toBe(5);
  await tab.follow("Ordered keys");
  await tab.button("Next").click();
  await tab.sees("34 degrees");
  await tab.inspect("ordered");
  expect(await tab.page.locator("main img, main script").count()).toBe(0);
});

step("commands run, and FLUSHALL asks first", async () => {
  await tab.follow("Command");
  const replies = {
    "HGETALL user:7": "User 7",
    "SELECT cents FROM orders WHERE id = 'order-10'": '{"cents":990}',
    "INCR user:7": "WRONGTYPE",
    flushall: "Run FLUSHALL?",
  };
  for (const [command, reply] of Object.entries(replies)) {
    await tab.page.getByRole("textbox", { name: "Command" }).fill(command);
    await tab.page.keyboard.press("Enter");
    await tab.sees(reply);
  }
  await tab.button("Go back").click();
  await tab.inspect("command");
  expect((await client.query("EXISTS user:7")).rows).toEqual([1]);
});

step("a new viewer is offered no change, and its login ends when it is deleted", async () => {
  await tab.follow("Access");
  await tab.change("Add a user", { Name: "<b>vera</b>", Password: "look" });
  await tab.sees("<b>vera</b>", tab.card("Users"));
  const viewer = await Tab.open(browser, portOf(2, "manager"));
  await viewer.logIn("<b>vera</b>", "look");
  const links = viewer.page.getByRole("navigation").getByRole("link");
  const changes = viewer.page.getByRole("button", { name: /Split|Merge|Drain|Roll back|Turn/ });
  for (const [page, text] of [
    ["Shards", "Node 3"],
    ["Jobs", "On, "],
  ] as const) {
    await viewer.follow(page);
    await viewer.sees(text);
    expect(await changes.count()).toBe(0);
  }
  expect(await links.allTextContents()).toEqual(["Overview", "Shards and nodes", "Jobs", "Backup"]);

  await tab.change("Edit <b>vera</b>", { "Rules for data": "~user:* +@read" });
  await viewer.follow("Data");
  await tab.inspect("users");
  await tab.change("Delete <b>vera</b>");
  await viewer.sees("Your login has ended.");
  expect(viewer.faults).toEqual([]);
  await viewer.page.close();
});

step("the page Search shows an index with its failure, and runs a query", async () => {
  await client.query("FT.CREATE people PREFIX 1 person: SCHEMA name TEXT age NUMERIC");
  await client.query("HSET person:1 name Ada age 36");
  await client.query("HSET person:2 name Bob age old");
  for (let at = 10; at < 30; at++) await client.query(`HSET person:${at} name Eve`);
  await tab.follow("Search");
  await tab.sees("The first 20 of 21 documents", tab.card("Query"));
  await tab.sees("person:2: field age: a value is no number", tab.card("Indexes"));
  await tab.page.getByLabel("Search for").fill("ada");
  await tab.button("Search").click();
  await tab.sees("person:1", tab.card("Query"));
  await tab.inspect("search");
  await tab.page.getByLabel("Search for").fill("(ada");
  await tab.button("Search").click();
  await tab.sees("Syntax error", tab.card("Query"));
  await client.query("FT.DROPINDEX people DD");
  await client.query("DEL person:2");
  await tab.follow("Access");
});

step("an access key is created and deleted, and the audit log has all of it", async () => {
  await tab.follow("Access keys");
  await tab.change("Create a key");
  const id = await tab.page.getByLabel("AWS_ACCESS_KEY_ID").inputValue();
  expect(await client.manager.listAccessKeys()).toMatchObject([{ id, username: "default" }]);
  await tab.inspect("secret");
  await tab.button("Done").click();
  await tab.change(`Delete ${id}`);
  await tab.sees("No access keys yet");
  await tab.follow("Audit log");
  for (const text of ["Split a shard, as job 1", "Delete access key", "Delete user <b>vera</b>", "Failed"])
    await tab.sees(text);
  await tab.inspect("audit");
  await tab.page.getByLabel("Subject").selectOption("Access keys");
  await tab.button("Filter").click();
  await eventually(
    WAIT_MS,
    "the log is not filtered",
    async () => (await tab.page.locator("tbody tr").count()) === 2 || undefined,
  );
});

step("a killed node shows on both pages, and the load has lost nothing", async () => {
  await tab.follow("Overview");
  await tab.sees("All is well");
  await tab.inspect("overview");
  await client.manager.promoteReplica("1", "3");
  await cluster.kill(3);
  await tab.sees("Node 3 does not answer", tab.card("Health"));
  await tab.sees(/node 3/i, tab.card("Recent events"));
  await tab.inspect("killed-overview");
  await tab.follow("Shards");
  await tab.sees("Not answering", tab.card("Nodes"));
  await tab.sees("Degraded", tab.card("Shards"));
  await tab.inspect("killed-shards");

  const before = counts.acknowledged;
  await eventually(WAIT_MS, "the load has not failed over", () => counts.acknowledged > before || undefined);
  counts.isStopped = true;
  await load;
  const { rows } = await client.query(
    "MGET",
    Array.from({ length: 64 }, (_, at) => `visits:${at}`),
  );
  const stored = rows.reduce((sum: number, row) => sum + Number(row), 0);
  expect(stored).toBeGreaterThanOrEqual(counts.acknowledged);
  expect(stored).toBeLessThanOrEqual(counts.acknowledged + counts.unknown);
});

step(
  "the split and the failover are in the audit log, and the load and the split in the traces",
  async () => {
    await tab.follow("Access", "Audit log");
    await tab.sees(/took over from node 3/);
    await spans.expect(["POST /v1/execute > .*commit", "job split > precopy"]);
  },
);

step("the console says so when its own node is killed", async () => {
  await cluster.kill(1);
  await tab.sees("Node 1 has stopped answering.");
  await tab.inspect("offline");
  expect(cluster.surprises).toEqual([]);
});
