// Shows 100 nodes and 3,000 shards in the console, with a mock in place of the manager's API.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import pino from "pino";
import type { Browser } from "playwright-core";
import { consoleFiles } from "../../../src/protocols/http/manager/console-files";
import type { Job } from "../../../src/client/index";
import { Tab, launchBrowser } from "./browser";
import { largeCluster } from "./large-cluster";

/** A page that drew every shard would have ten times as many. */
const MOST_ELEMENTS = 2000;

const replies = largeCluster();
const changes: string[] = [];
const files = consoleFiles(pino(), {});
let failure: "silent" | "no leader" | undefined;
const server = createServer((request, response) => {
  if (files(request, response) || failure === "silent") return;
  const path = request.url!.replace(/^\/api\/v1|\?.*/g, "");
  if (request.method !== "GET") changes.push(`${request.method} ${path}`);
  const error = { code: "UNAVAILABLE", message: "Shard 1 has no leader." };
  if (failure === "no leader" && path === "/reshard/jobs")
    response.writeHead(503).end(JSON.stringify({ error }));
  else response.end(JSON.stringify(replies[path] ?? {}));
});
let browser: Browser;
let tab: Tab;

beforeAll(async () => {
  await once(server.listen(0, "127.0.0.1"), "listening");
  browser = await launchBrowser();
  tab = await Tab.open(browser, (server.address() as AddressInfo).port);
});

afterAll(async () => {
  await browser.close();
  server.close().closeAllConnections();
});

test.each([
  ["Overview", "Each column stands for 50 shards"],
  ["Jobs", "A silent node may return"],
  ["Shards", "1–10 of 3,000"],
])("the page %s stays small", async (page, text) => {
  await tab.follow(page);
  await tab.sees(text);
  await tab.inspect(`large-${page.toLowerCase()}`);
  expect(await tab.page.locator("*").count()).toBeLessThan(MOST_ELEMENTS);
});

test("trouble comes first, and any shard or node can be found", async () => {
  const firstRow = (card: string) => tab.card(card).locator("tbody tr").first();
  await tab.sees("Degraded", firstRow("Shards"));
  await tab.sees("Node 77", firstRow("Nodes"));
  await tab.card("Shards").getByRole("button", { name: "Rows/s" }).click();
  await tab.sees("Shard 2345", firstRow("Shards"));
  await tab.page.getByLabel("Filter shards").fill("2999");
  await tab.sees("Shard 2999", firstRow("Shards"));
  await tab.page.getByLabel("Filter nodes").fill("100");
  await tab.sees("Node 100", firstRow("Nodes"));
  await firstRow("Nodes").getByRole("button", { name: "leads" }).click();
  await tab.sees("1–10 of 90", tab.card("Shards"));
});

test("a shard is made read-only, a node undrained and the balancer turned off, each by one request", async () => {
  await tab.page.getByLabel("Filter nodes").fill("draining");
  await tab.change("Undrain node 5");
  await tab.sees("Node 5 takes copies again.");
  await tab.page.getByLabel("Filter shards").fill("7");
  await tab.page.getByRole("link", { name: "Shard 7" }).click();
  await tab.change("Make read-only");
  await tab.sees("Shard 7 is read-only.");
  await tab.button("Close").click();
  await tab.follow("Jobs");
  await tab.change("Turn off");
  await tab.sees("The balancer is off.");
  expect(changes).toEqual(["POST /nodes/5/undrain", "PUT /shards/7/status", "POST /balancer/disable"]);
});

test("a job is not shown as rolled back, or at 100%, before its end", async () => {
  const [open, ...others] = replies["/reshard/jobs"] as Job[];
  const undone = others.find(({ status }) => status === "completed")!;
  const before = replies["/reshard/jobs"];
  replies["/reshard/jobs"] = [{ ...open, progress: 1, status: "cutover", rolls_back: undone.id }, undone];
  await tab.follow("Jobs");
  await tab.sees("Rolling back…", tab.card("Earlier jobs"));
  await tab.sees("Finishing");
  expect(await tab.page.getByText(/100%|Rolled back|Cutover/).count()).toBe(0);
  await tab.inspect("finishing-job");
  replies["/reshard/jobs"] = before;
});

test("the other theme can be chosen, and survives a reload", async () => {
  await tab.button("Switch between light and dark").click();
  await tab.page.reload();
  await tab.sees("Earlier jobs");
  expect(await tab.page.evaluate("getComputedStyle(document.documentElement).colorScheme")).toBe("dark");
});

test("a call that fails is explained, and the page keeps what it had", async () => {
  await tab.follow("Jobs");
  failure = "no leader";
  await tab.sees("Shard 1 has no leader.");
  await tab.sees("About 3 min");
});

test("a node that hangs is reported until it answers again", async () => {
  failure = "silent";
  await tab.sees("Node 1 has stopped answering.");
  failure = undefined;
  server.closeAllConnections();
  await tab.page.getByRole("alert").first().waitFor({ state: "detached" });
  expect(tab.faults).toEqual([]);
});
