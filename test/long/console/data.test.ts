// The page Data in Chromium, with 200,000 keys and large values.
import { gzipSync } from "node:zlib";
import type { Browser } from "playwright-core";
import { Client } from "../../../src/client/index";
import { ProcessCluster } from "../../support/cluster/process-cluster";
import { Tab, launchBrowser } from "./browser";

let cluster: ProcessCluster;
let client: Client;
let browser: Browser;
let tab: Tab;

const rowsOf = async (query: string): Promise<readonly unknown[]> => (await client.query(query)).rows;
const repeat = (from: number, to: number, words: string) =>
  client.query("EVAL", [`for i = ${from}, ${to} do redis.call(${words}) end`, 0]);

async function open(key: string): Promise<void> {
  await tab.page.evaluate(`location.hash = "#/data/redis/0/${key}"`);
  await tab.sees("Expires", tab.card(key));
}

async function submit(label: string, text: string): Promise<void> {
  await tab.page.getByLabel(label).fill(text);
  await tab.page.keyboard.press("Enter");
}

async function slowLogOf(node: number): Promise<unknown> {
  const redis = await cluster.connect(node);
  return redis.send("SLOWLOG", "GET", "128").finally(() => redis.close());
}

const closed = () => tab.page.getByRole("dialog").waitFor({ state: "detached" });
const cell = (name: string) => tab.page.getByRole("cell", { name, exact: true }).first().waitFor();
const next = (key: string) => tab.card(key).getByRole("button", { name: "Next" }).click();

beforeAll(async () => {
  cluster = await ProcessCluster.found({ shards: 3, flags: ["--manager-port", "0"] });
  const port = cluster.processOf(1).ports["manager"]!;
  client = new Client({ routers: `127.0.0.1:${port}`, managers: `127.0.0.1:${port}` });
  const redis = await cluster.connect(1);
  for (let first = 0; first < 200_000; first += 2000)
    await redis.send("MSET", ...Array.from({ length: 2000 }, (_, at) => [`user:${first + at}`, "x"]).flat());
  await redis.close();
  browser = await launchBrowser();
  tab = await Tab.open(browser, port);
  await tab.follow("Data");
});

afterAll(async () => {
  await browser.close();
  await cluster.close();
});

test("the exact name comes first, with its type, and a rare text fills its page", async () => {
  const keys = tab.card("Keys").locator(".choices button");
  await submit("Text or pattern of keys", "user:1999");
  // 110 other names contain it.
  await tab.button("user:1999").waitFor();
  await tab
    .card("Keys")
    .getByRole("button", { name: /^user:1999\d/ })
    .nth(49)
    .waitFor();
  await keys.last().getByText("String").waitFor();
  await keys.first().getByText("String").waitFor();
  expect(await keys.first().textContent()).toMatch(/^user:1999String\d+ B$/);
  await tab.inspect("found-keys");
  await submit("Text or pattern of keys", "r:199999");
  await tab.button("user:199999").waitFor();
  await submit("Text or pattern of keys", "nobody");
  await tab.sees("No key matches");
});

test("a binary name is found as it is shown, and an exact element comes first", async () => {
  await repeat(1, 9000, "'sadd', 'bin\\255\\0s', 'm' .. i");
  await repeat(1, 9000, "'hset', 'wide', 'f' .. i, 'v' .. i");
  await repeat(1, 9000, "'zadd', 'ranks', i, 'p' .. i");
  await submit("Text or pattern of keys", "n\\xff\\x00");
  await tab.button("bin\\xff\\x00s").click();
  for (const [key, name, shown] of [
    [undefined, "m7", "m7"],
    ["wide", "f7", "f7v7"],
    ["ranks", "p7", "p77"],
  ] as const) {
    if (key !== undefined) await open(key);
    await submit("Text of elements", name);
    await cell(name);
    const rows = tab.card(key ?? "bin\\xff\\x00s").locator("tbody tr");
    expect(await rows.first().textContent()).toMatch(new RegExp(`^${shown}(\\D|$)`));
    expect(await tab.page.getByRole("cell", { name, exact: true }).count()).toBe(1);
  }
});

test("a long search shows its progress, and can be stopped", async () => {
  await submit("Text or pattern of keys", "nothing at all");
  await tab.sees("Searched about");
  await tab.button("Stop").dispatchEvent("click");
  await tab.sees("there is more to search");
  await submit("Text or pattern of keys", "user:7");
});

test.each([
  ["String", { Value: "tea" }, "GET", ["tea"]],
  ["Hash", { Field: "f", Value: "v" }, "HGETALL", ["f", "v"]],
  ["List", { Element: "e" }, "LPOP", ["e"]],
  ["Set", { Member: "m" }, "SMEMBERS", ["m"]],
  ["Sorted set", { Member: "m", Score: "2" }, "ZPOPMIN", ["m", "2"]],
  ["Stream", { Field: "f", Value: "v" }, "XLEN", [1]],
  ["JSON", { Document: '{"a": 1}' }, "JSON.GET", ['{"a":1}']],
])("a key of the type %s is added, but replaces no other", async (type, fields, command, reply) => {
  const form = tab.page.locator("dialog form");
  await tab.button("Add a key").click();
  await form.getByLabel("Type").selectOption({ label: type });
  for (const [label, text] of Object.entries(fields))
    await form.getByLabel(label, { exact: true }).fill(text);
  await form.getByLabel("Name").fill("user:7");
  await tab.button("Add the key").click();
  await tab.sees("A key with this name exists already");
  if (type === "Hash") await tab.inspect("new-key");
  await form.getByLabel("Name").fill(`new ${type}`);
  await tab.button("Add the key").click();
  await tab.sees("Expires", tab.card(`new ${type}`));
  expect([await rowsOf(`${command} "new ${type}"`), await rowsOf("GET user:7")]).toEqual([reply, ["x"]]);
});

test("keys form a tree, which a type filters, and the scans stay out of the slow log", async () => {
  await rowsOf("CONFIG SET slowlog-log-slower-than 0");
  await repeat(1, 3, "'xadd', 'orders:eu:' .. i, '*', 'item', 'tea', 'count', i");
  await repeat(1, 1, "'xadd', 'orders:all', '*', 'item', 'tea'");
  await rowsOf("EXPIRE orders:all 7200");
  await submit("Text or pattern of keys", "");
  await tab
    .card("Keys")
    .getByRole("button", { name: /^user: at least [\d,]+ keys$/ })
    .click();
  await tab
    .card("Keys")
    .getByRole("button", { name: /^Show more of/ })
    .click();
  await tab.page.getByLabel("Kind of keys").selectOption({ label: "Stream" });
  await tab.card("Keys").getByRole("button", { name: "orders: 4 keys" }).click();
  await tab.card("Keys").getByRole("button", { name: "eu: 3 keys" }).click();
  await tab.sees("expires in", tab.card("Keys"));
  await tab.button("orders:eu:2").click();
  await tab.card("orders:eu:2").locator("dt", { hasText: "count" }).waitFor();
  await tab.inspect("key-tree");
  const leftOf = async (name: string): Promise<number> => (await tab.button(name).boundingBox())!.x;
  expect(await leftOf("orders:eu:2")).toBeGreaterThan(await leftOf("orders:all"));
  const logged = JSON.stringify(await Promise.all([1, 2, 3].map(slowLogOf)));
  expect([logged.includes("PTTL"), logged.includes("SCAN")]).toEqual([true, false]);
  await rowsOf("CONFIG SET slowlog-log-slower-than 10000");
  await tab.page.getByLabel("Kind of keys").selectOption({ label: "Any type" });
});

test("compressed JSON and places are readable", async () => {
  const packed = gzipSync('{"id":12345678901234567890,"tags":["tea"]}');
  await client.query("SET", ["packed", { base64: packed.toString("base64") }]);
  await open("packed");
  await tab.sees("gzip, JSON");
  expect(await tab.page.locator("pre.value").textContent()).toContain('{\n  "id": 12345678901234567890,\n');
  await tab.inspect("packed");
  await tab.button("Show it as stored").click();
  await tab.sees("\\x1f\\x8b");
  await rowsOf("GEOADD cities 13.405 52.52 Berlin -70.65 -33.45 Santiago");
  await open("cities");
  await cell("33.45000° S, 70.65000° W");
  await tab.inspect("places");
});

test("a time series has a chart, whose range can be chosen", async () => {
  await rowsOf("TS.CREATE heat LABELS room hall");
  await repeat(
    0,
    4319,
    "'ts.add', 'heat', string.format('%d', 1760000000000 + i * 600000), math.floor(80 * math.sin(i / 23) + i / 40) / 10",
  );
  await open("heat");
  await tab.sees("room=hall");
  const [[, ...figures]] = (await rowsOf("TS.RANGE heat - + AGGREGATION avg,min,max 9000000000000")) as [
    unknown[],
  ];
  const readings = await tab.page.locator(".readings strong").allTextContents();
  expect(readings.map(Number)).toEqual(figures.map((figure) => expect.closeTo(Number(figure), 3) as unknown));
  await tab.sees("the newest 100 of the 4,320 samples");
  await tab.inspect("time-series");
  await tab.page.getByLabel("Range").selectOption({ label: "A day" });
  await tab.button("Earlier").click();
  await cell(String(1_760_000_000_000 + (4319 - 144) * 600_000));
  await tab.inspect("time-series-day");
});

test("a hash shows when its fields expire", async () => {
  await rowsOf("HSET session name Ada token t0");
  await rowsOf("HEXPIRE session 7200 FIELDS 1 token");
  await open("session");
  await tab.sees("In 2 h", tab.page.getByRole("row", { name: /token/ }));
  await tab.sees("Never", tab.page.getByRole("row", { name: /Ada/ }));
  await tab.inspect("field-times");
});

test("a feed shows how far its consumers are behind", async () => {
  await tab.follow("Feeds");
  await tab.sees("No feeds yet");
  await rowsOf("FEED CREATE mail MATCH mail:*");
  await rowsOf("XGROUP CREATE basalt:feed:mail mailer 0");
  await repeat(1, 7, "'set', 'mail:' .. i, i");
  await cell("7");
  await tab.inspect("feeds");
  await rowsOf("XREADGROUP GROUP mailer worker STREAMS basalt:feed:mail >");
  await cell("nothing");
  await rowsOf("FEED DELETE mail");
  await tab.follow("Redis keys");
});

test("collections are paged through and searched, and get a new element", async () => {
  await repeat(1, 9000, "'hset', 'h', 'field-' .. i, i");
  await repeat(1, 9000, "'rpush', 'l', 'job-' .. i");
  await repeat(1, 9000, "'zadd', 'z', i, 'player-' .. i");
  for (const [key, word] of Object.entries({ l: "job", z: "player" })) {
    await open(key);
    await cell(`${word}-20`);
    await next(key);
    await cell(`${word}-21`);
    await submit("Text of elements", "-8999");
    await cell(`${word}-8999`);
  }
  await open("l");
  await submit("Text of elements", "-8999");
  await tab.change("Edit job-8999", { Element: "changed" });
  await closed();
  expect(await rowsOf("LINDEX l 8998")).toEqual(["changed"]);
  await open("h");
  await submit("Text of elements", "-8999");
  await cell("field-8999");
  await tab.change("Add an element", { Field: "field-1", Value: "mine" });
  await tab.sees("That field exists already");
  await tab.button("Go back").click();
  await tab.change("Add an element", { Field: "also-8999", Value: "mine" });
  await cell("also-8999");
  expect(await rowsOf("HMGET h field-1 also-8999")).toEqual(["1", "mine"]);
  await tab.inspect("searched-hash");
});

test("a stream shows its newest entries, and its groups", async () => {
  await repeat(1, 500, "'xadd', 'x', i .. '-1', 'order', i");
  await client.query("XGROUP CREATE x billing 0");
  await client.query("XREADGROUP GROUP billing worker COUNT 7 STREAMS x >");
  await open("x");
  for (const text of ["500-1", "481-1", "billing", "7-1", "493"]) await cell(text);
  await tab.inspect("stream");
  await next("x");
  await cell("480-1");
});

test("a large document opens part by part, and a part is edited", async () => {
  const items = Array.from({ length: 5000 }, (_, id) => ({ id, note: `note ${id} `.repeat(5) }));
  await client.query("JSON.SET", [
    "doc",
    "$",
    JSON.stringify({ 'odd "name".': items, long: "x".repeat(99_000) }),
  ]);
  await open("doc");
  await tab.button("long").click();
  await tab.sees("too much to show");
  await tab.button("Up").click();
  await tab.button('odd "name".').click();
  await tab.button("19").waitFor();
  await tab.inspect("large-json");
  await next("doc");
  await tab.button("33").click();
  await tab.sees('"id": 33');
  await tab.change("Edit the value", { Value: '{"id": -1}' });
  await closed();
  expect(await rowsOf("JSON.GET doc $.*[32:35].id")).toEqual(["[32,-1,34]"]);
});

test("INFO has plain lines", async () => {
  await tab.follow("Command");
  await tab.page.getByRole("textbox", { name: "Command" }).fill("INFO server");
  await tab.page.keyboard.press("Enter");
  await tab.sees("redis_version");
  expect(await tab.page.getByRole("log").textContent()).not.toContain("\\x0d");
});
