// The less usual requests to the HTTP APIs of one node, and a router with TLS in front of it.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Agent, request } from "undici";
import { Client } from "../../../../../src/client/index";
import { tableRequest } from "../../../../unit/protocols/dynamodb/table-cluster";
import { ManagerClient } from "../manager/manager-client";
import { makeAuthority } from "../../../../support/processes/authority";
import { BasaltProcess, temporaryDirectory } from "../../../../support/processes/basalt-process";
import { ran, runBasalt } from "../../../../support/processes/command-line";
import { RedisClient } from "../../../../support/processes/redis-client";
import { RouterClient, basic } from "./router-client";

const directory = temporaryDirectory("rare-requests");
const pathOf = (name: string): string => join(directory.path, name);
let node: BasaltProcess;
let client: Client;
let plain: RouterClient;
let manager: ManagerClient;

beforeAll(async () => {
  const flags = ["router", "manager", "dynamodb"].flatMap((name) => [`--${name}-port`, "0"]);
  flags.push("--shards", "1");
  node = await BasaltProcess.start({ directory: pathOf("data"), flags, metricsPort: "0" });
  plain = new RouterClient(node.ports["router"]!);
  manager = new ManagerClient(node.ports["manager"]!);
  client = new Client({ routers: `127.0.0.1:${plain.port}`, managers: `127.0.0.1:${manager.port}` });
  await onTables("CreateTable", tableRequest("one"));
  await onTables("CreateTable", tableRequest("two"));
  const rules = ["+get", "%R~a*", "(+set ~b*)"];
  await client.manager.createUser({ username: "ada", password: "sesame", roles: ["viewer"], rules });
});

afterAll(async () => {
  await node.kill();
  directory.remove();
});

async function onTables(action: string, body: object): Promise<void> {
  const port = new RouterClient(node.ports["dynamodb"]!, { "x-amz-target": `DynamoDB_20120810.${action}` });
  expect(await port.call("/", body)).toMatchObject({ status: 200 });
}

test("the library lists and describes tables", async () => {
  expect(await client.listTables()).toEqual({ tables: ["one", "two"], next: null });
  expect((await client.listTables("one")).tables).toEqual(["two"]);
  expect(await client.describeTable("two")).toMatchObject({ TableName: "two" });
  await expect(client.describeTable("absent")).rejects.toMatchObject({ status: 404 });
});

test("the library writes, deletes and pages through ordered keys", async () => {
  for (const key of ["a &+", "b", "c"]) await client.writeOrderedKey(key, "");
  await client.writeOrderedKey({ base64: "/w==" }, { base64: "/gA=" });
  await client.writeOrderedKey("b", null);
  const first = await client.scanOrderedKeys({ start: "a &+", limit: 1 });
  expect(first.rows).toEqual([{ key: "a &+", value: "" }]);
  expect(await client.scanOrderedKeys({ start: "a &+", next_token: first.next_token! })).toEqual({
    rows: [
      { key: "c", value: "" },
      { key: { base64: "/w==" }, value: { base64: "/gA=" } },
    ],
    next_token: null,
  });
  expect((await client.scanOrderedKeys({ end: "c", keys_only: true })).rows).toEqual([{ key: "a &+" }]);
});

test("nested replies and sets keep their bytes and digits", async () => {
  await plain.rows("XADD stream 1-1 field", [{ base64: "/w==" }]);
  expect(await plain.rows("XRANGE stream - +")).toEqual([["1-1", ["field", { base64: "/w==" }]]]);
  const long = "12345678901234567890123";
  await onTables("PutItem", {
    TableName: "one",
    Item: { pk: { S: "a" }, n: { NS: ["1", long] }, b: { BS: ["/w=="] } },
  });
  expect(await plain.rows("SELECT n, b FROM one")).toEqual([{ n: [1, long], b: [{ base64: "/w==" }] }]);
});

test("a long query is refused only if it has too many spaces", async () => {
  expect(await plain.rows(`APPEND long ${"x".repeat(1_000_001)}`)).toEqual([1_000_001]);
  expect(await plain.rows(`PING${" ".repeat(1_000_001)}`)).toMatch(/^413 .* spaces/);
});

test("an eventual read may cover all keys", async () => {
  await plain.rows("SET lone 1", [], { database: 5 });
  const answer = await plain.execute("DBSIZE", [], { consistency: "eventual", options: { database: 5 } });
  expect(answer.rows).toEqual([1]);
});

test.each([
  ["DELETE", "/users/default", undefined, 409, "cannot be deleted"],
  ["POST", "/users", { username: "bob", password: "\ud800", roles: [] }, 400, "not valid Unicode"],
  ["POST", "/shards", { replicas: ["9"] }, 409, "No node has the endpoint or id"],
  ["DELETE", "/shards/9", undefined, 404, "There is no shard 9."],
  ["PUT", "/shards/9/status", { status: "active" }, 404, "There is no shard 9."],
])("the manager refuses %s %s", async (method, path, body, status, text) => {
  const reply = await manager.call(method, path, body);
  expect([reply.status, JSON.stringify(reply.body)]).toEqual([status, expect.stringContaining(text)]);
});

test("a user's selectors are shown, and count for its right to change data", async () => {
  expect(JSON.stringify(await manager.ok("GET", "/users"))).toMatch(/%R~a\* [^"]*\(~b\* [^"]*\+set\)"/);
  const ada = await ManagerClient.logIn(manager.port, "ada", "sesame");
  expect(await ada.ok("GET", "/auth/me")).toMatchObject({ data_access: true, data_changes: true });
  expect(await plain.with(basic("ada", "sesame")).rows("SELECT * FROM one")).toMatch(/^403 /);
});

test("the source with the most clients comes first", async () => {
  const clients = [];
  for (let at = 0; at < 3; at++) {
    clients.push(await RedisClient.connect(node.redisPort));
    await clients[at]!.sendWords(at === 0 ? ["PING"] : ["AUTH", "ada", "sesame"]);
  }
  const { sources } = await client.manager.listClients();
  await Promise.all(clients.map((each) => each.close()));
  expect(sources).toMatchObject([
    { user: "ada", clients: 2 },
    { user: "default", clients: 1 },
  ]);
});

test("a statement whose time runs out tells the truth about its effect", async () => {
  const keys = Array.from({ length: 20 }, (_, at) => `late${at}`);
  const insert = (key: string) =>
    plain.execute("INSERT INTO two VALUE {'pk': ?}", [key], { options: { timeout_ms: 1 } });
  const answers = await Promise.all(keys.map(insert));
  const stored = ((await plain.rows("SELECT pk FROM two")) as { pk: string }[]).map(({ pk }) => pk);
  for (const [at, key] of keys.entries())
    expect([stored.includes(key) ? 200 : 503, 504]).toContain(answers[at]!.status);
});

test("the port for metrics shows the routes", async () => {
  const page = await new RouterClient(node.ports["routerMetrics"]!).call("/routes");
  expect(page).toMatchObject({ status: 200, version: 1, routes: [{}] });
});

test("a router serves with TLS, counts its requests, and stops in order", async () => {
  makeAuthority(directory.path)("router", "/CN=router", "IP:127.0.0.1");
  const tls = ["--api-tls-cert", pathOf("router.pem"), "--api-tls-key", pathOf("router.key")];
  const router = await BasaltProcess.startRouter("--cluster", `127.0.0.1:${plain.port}`, ...tls);
  const dispatcher = new Agent({ connect: { ca: readFileSync(pathOf("ca.pem")) } });
  const ask = async (port: string, path: string, query?: string): Promise<string> => {
    const sent = query === undefined ? {} : { method: "POST" as const, body: JSON.stringify({ query }) };
    return (
      await request(`https://127.0.0.1:${router.ports[port]}${path}`, { dispatcher, ...sent })
    ).body.text();
  };
  try {
    expect(await ask("router", "/v1/execute", "PING")).toContain("PONG");
    expect(await ask("router", "/v1/execute", "INCRBY k x")).toContain("not an integer");
    for (const probe of ["/health", "/ready"]) expect(await ask("routerMetrics", probe)).toContain('"ok"');
    expect(
      (await ask("routerMetrics", "/metrics")).match(/(?<=^basalt_router_)(requests|errors)_total.*/gm),
    ).toEqual([
      'requests_total{shard="none",status="200"} 1',
      'requests_total{shard="1",status="400"} 1',
      'errors_total{shard="1",status="400"} 1',
    ]);
    expect(await router.stop()).toEqual({ code: 0, signal: null });
  } finally {
    await Promise.all([dispatcher.destroy(), router.kill()]);
  }
});

test.each([
  [
    "its login is wrong",
    ["--user", "ada", "--password", "wrong"],
    /cannot start: .* refuses this router with status 401/,
  ],
  ["its port for metrics is taken", [], /metrics/],
])("a router does not start if %s", async (_, flags, expected) => {
  process.env["BASALT_ROUTER_PORT"] = "0";
  const ports = ["--router-metrics-port", manager.port];
  expect(await runBasalt("router", "--cluster", `127.0.0.1:${plain.port}`, ...ports, ...flags)).toEqual(
    ran(1, expected),
  );
});
