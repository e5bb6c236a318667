// The manager of a node that is alone, as `npm start` runs it. test/long/manager/ has a cluster.
import { ReplyError } from "../../../../../src/formats/resp/index";
import type { Shard, Job } from "../../../../../src/client/index";
import { BasaltProcess, temporaryDirectory } from "../../../../support/processes/basalt-process";
import { KvClient } from "../../../../support/processes/kv-client";
import { RedisClient } from "../../../../support/processes/redis-client";
import { ManagerClient } from "./manager-client";

const READ_ONLY = new ReplyError("READONLY You can't write against a read only shard.");
const KEYS = Array.from({ length: 300 }, (_, at) => `key:${at}`);
const directory = temporaryDirectory("manager");
let server: BasaltProcess;
let port: number;
let admin: ManagerClient;
let redis: RedisClient;

beforeAll(async () => {
  const ports = ["manager", "manager-metrics", "kv", "dynamodb"].flatMap((name) => [`--${name}-port`, "0"]);
  server = await BasaltProcess.start({
    directory: directory.path,
    flags: [...ports, "--requirepass", "sesame"],
  });
  port = server.ports["manager"]!;
  admin = await ManagerClient.logIn(port, "default", "sesame");
  redis = await RedisClient.connect(server.redisPort);
  await redis.send("AUTH", "sesame");
});

afterAll(async () => {
  const { code } = await server.stop();
  directory.remove();
  expect([code, server.output]).toEqual([0, expect.not.stringMatching(/"level":"(error|fatal)"/)]);
});

async function newUser(username: string, roles: readonly string[]): Promise<ManagerClient> {
  await admin.ok("POST", "/users", { username, password: "pässword", roles });
  return ManagerClient.logIn(port, username, "pässword");
}

async function shardOf(key: string): Promise<string> {
  return (await admin.ok<{ shard_id: string }>("GET", `/v1/shard-for-key?key=${key}`)).shard_id;
}

test("the start names the console, and a new node is healthy", async () => {
  expect(server.output).toContain(`The console is at http://127.0.0.1:${port}/`);
  expect(await admin.ok("GET", "/health")).toMatchObject({ summary: "All is well: 1 shard on 1 node." });
  const primary_endpoint = `127.0.0.1:${server.redisPort}`;
  expect(await admin.shards()).toMatchObject([
    { id: "1", name: "shard-1", primary_endpoint, slot_count: 16_384 },
  ]);
});

test("every route refuses a caller without a token, and exactly the roles that lack its right", async () => {
  const callers = {
    nobody: new ManagerClient(port),
    none: await newUser("none", []),
    viewer: await newUser("viewer", ["viewer"]),
    operator: await newUser("operator", ["operator"]),
    admin: await newUser("admin", ["admin"]),
  };
  // Written out, so that a wrong right in a route is noticed.
  const lowestRoleOf = (call: string): keyof typeof callers =>
    /^\w+ (\/health|\/openapi.json|\/v1\/health|\/api\/v1\/auth\/login)$/.test(call)
      ? "nobody"
      : / \/v1\/|\/auth\/me$/.test(call)
        ? "none"
        : /\/(users|access-keys|audit|auth)|^DELETE|\/(enable|disable|pin|unpin|reset|close-client)$/.test(
              call,
            )
          ? "admin"
          : call.startsWith("GET") && !/\/(slow-commands|clients|hot-keys|largest-keys)$/.test(call)
            ? "viewer"
            : "operator";
  const { paths } = await admin.ok<{ paths: Record<string, object> }>("GET", "/openapi.json");
  const calls = Object.entries(paths).flatMap(([path, methods]) =>
    Object.keys(methods).map((method) => [method.toUpperCase(), path] as const),
  );
  expect(calls.length).toBeGreaterThan(45);
  const roles = Object.keys(callers);
  for (const [method, path] of calls) {
    const call = `${method} ${path}`;
    for (const [role, { authorization }] of Object.entries(callers)) {
      // Rights are checked first, so a malformed body shows them without changing anything.
      const reply = await fetch(`http://127.0.0.1:${port}${path.replace(/\{\w+\}/, "no-id")}`, {
        method,
        headers: authorization === undefined ? {} : { authorization },
        body: method === "GET" ? null : "{",
      });
      const isRefused = /"message":"(This call needs the role|A password is needed)/.test(await reply.text());
      const expected =
        roles.indexOf(role) >= roles.indexOf(lowestRoleOf(call)) ? "allowed" : role === "nobody" ? 401 : 403;
      expect([call, role, isRefused ? reply.status : "allowed"]).toEqual([call, role, expected]);
    }
  }
  expect(await callers.operator.status("POST", "/v1/execute", { query: "GET a" })).toBe(403);
  expect(await callers.admin.status("POST", "/v1/execute", { query: "GET a" })).toBe(200);
});

test("a token ends with its user or its password, also if these come back, and roles survive ACL SETUSER", async () => {
  const first = await newUser("ada", ["viewer"]);
  await redis.send("ACL", "SETUSER", "ada", "+get");
  expect(await first.status("GET", "/nodes")).toBe(200);
  await redis.send("ACL", "SETUSER", "ada", "reset", "on", ">other");
  await admin.ok("PUT", "/users/ada", { password: "pässword" });
  expect(await first.status("GET", "/nodes")).toBe(401);
  const second = await ManagerClient.logIn(port, "ada", "pässword");
  expect(await second.ok("GET", "/auth/me")).toMatchObject({ username: "ada", roles: ["viewer"] });
  await admin.ok("PUT", "/users/ada", { roles: [] });
  expect(await second.status("GET", "/nodes")).toBe(403);
  expect(await admin.status("DELETE", "/users/ada")).toBe(204);
  await newUser("ada", ["viewer"]);
  expect(await second.status("GET", "/auth/me")).toBe(401);
  expect(await admin.status("POST", "/users", { username: "ada", password: "p", roles: [] })).toBe(409);
  expect(await admin.status("PUT", "/users/ada", { rules: ["+nonsense"] })).toBe(400);
  expect(await admin.status("PUT", "/users/ada", { rules: ["nopass"] })).toBe(400);
});

test("a rotation keeps tokens, a revocation ends them, and a changed token is refused", async () => {
  const [header, claims, signature] = admin.authorization!.split(".");
  for (const forged of [
    `${header}.${claims}.`,
    `${header}.e30.${signature}`,
    "Bearer x",
    "Bearer bnVsbA.e30.",
  ])
    expect(await new ManagerClient(port, forged).status("GET", "/nodes")).toBe(401);
  await admin.ok("POST", "/auth/rotate-keys");
  await admin.ok("POST", "/auth/rotate-keys", { revoke: true });
  expect(await admin.status("GET", "/nodes")).toBe(401);
  admin = await ManagerClient.logIn(port, "default", "sesame");
});

test("guesses are slowed on all ports, and the right password still works", async () => {
  const logIn = (password: string) =>
    new ManagerClient(port).status("POST", "/auth/login", { username: "viewer", password });
  const statuses: number[] = [];
  for (let guess = 0; guess < 200 && !statuses.includes(429); guess++)
    statuses.push(await logIn(`guess${guess}`));
  expect([statuses.slice(0, 10), statuses.at(-1)]).toEqual([Array(10).fill(401), 429]);
  const client = await RedisClient.connect(server.redisPort);
  expect(await client.send("AUTH", "viewer", Buffer.from("pässword").toString("latin1"))).toBe("OK");
  expect(await logIn("pässword")).toBe(200);
});

test("an empty shard can be created and deleted, and one with keys cannot", async () => {
  const { status, body } = await admin.call<Shard>("POST", "/shards", { name: "spare", replicas: 1 });
  expect([status, body]).toMatchObject([201, { id: "2", name: "spare", leader: "1", status: "active" }]);
  expect(await admin.status("POST", "/shards", { name: "spare" })).toBe(409);
  expect(await admin.status("POST", "/shards", { replicas: 3 })).toBe(409);
  await redis.send("MSET", ...KEYS.flatMap((key) => [key, key]));
  expect(await admin.status("DELETE", "/shards/2")).toBe(409);
  await redis.send("DEL", ...KEYS);
  expect(await admin.status("DELETE", "/shards/2")).toBe(204);
  expect(await admin.status("GET", "/shards/2")).toBe(404);
});

test("a split into named shards fails no write, and its rollback and a merge lose no key", async () => {
  await redis.send("MSET", ...KEYS.flatMap((key) => [key, key]));
  const targets = [{ name: "east" }, { name: "west" }];
  let job: Job | undefined;
  void admin
    .run("/reshard/split", { source_shard_id: "1", target_shards: targets, split_point: 4384 })
    .then((ended) => {
      job = ended;
    });
  for (let at = 0; job === undefined; at = (at + 1) % KEYS.length)
    expect(await redis.send("SET", KEYS[at]!, KEYS[at]!)).toBe("OK");
  expect(job).toMatchObject({
    type: "split",
    status: "completed",
    source_shards: ["1"],
    target_shards: ["3", "4"],
    progress: 1,
  });
  expect(await admin.shards()).toMatchObject([
    { id: "1", slot_count: 4384 },
    { name: "east", slots: [{ first: 4384, last: 10_383 }] },
    { name: "west", slots: [{ first: 10_384, last: 16_383 }] },
  ]);
  await admin.run(`/reshard/jobs/${job.id}/rollback`);
  expect(await admin.shards()).toMatchObject([{ id: "1", slot_count: 16_384 }]);
  await admin.run("/reshard/split", { source_shard_id: "1", target_shards: [{}, {}] });
  await admin.run("/reshard/merge", { source_shard_ids: ["5", "6"], target_shard: { name: "both" } });
  expect(await admin.shards()).toMatchObject([{ id: "1" }, { id: "7", name: "both", slot_count: 10_922 }]);
  expect(await redis.send("MGET", ...KEYS)).toEqual(KEYS);
});

test("a read-only shard refuses the writes of every protocol, and other shards do not", async () => {
  const owners = await Promise.all(KEYS.slice(0, 20).map(shardOf));
  const [closed, open] = [KEYS[owners.indexOf("1")]!, KEYS[owners.indexOf("7")]!];
  const kv = new KvClient(server.ports["kv"]!, { login: "default:sesame" });
  const dynamoDb = async (action: string, body: object): Promise<string> => {
    const headers = {
      authorization: `Basic ${btoa("default:sesame")}`,
      "x-amz-target": `DynamoDB_20120810.${action}`,
    };
    const url = `http://127.0.0.1:${server.ports["dynamodb"]}`;
    return (
      await fetch(url, { method: "POST", headers, body: JSON.stringify({ TableName: "things", ...body }) })
    ).text();
  };
  const key = { AttributeName: "id" };
  await dynamoDb("CreateTable", {
    KeySchema: [{ ...key, KeyType: "HASH" }],
    AttributeDefinitions: [{ ...key, AttributeType: "S" }],
    BillingMode: "PAY_PER_REQUEST",
  });
  const waiter = await RedisClient.connect(server.redisPort);
  await waiter.send("AUTH", "sesame");
  const moved = waiter.send("BLMOVE", `{${open}}list`, `{${closed}}list`, "LEFT", "LEFT", 5);
  const before = await admin.ok<Shard>("GET", "/shards/1");
  const after = await admin.ok<Shard>("PUT", "/shards/1/status", { status: "readonly" });
  expect(after).toMatchObject({
    status: "readonly",
    version: before.version + 1,
    created_at: before.created_at,
  });

  for (const words of [["SET", closed, "x"], ["DEL", open, closed], ["FLUSHALL"], ["EXPIRE", closed, "1"]])
    expect(await redis.send(...words)).toEqual(READ_ONLY);
  expect(
    JSON.stringify(await redis.send("EVAL", "return redis.call('SET', KEYS[1], 'x')", 1, closed)),
  ).toContain("READONLY");
  await redis.send("RPUSH", `{${open}}list`, "a");
  expect(await moved).toEqual(READ_ONLY);
  expect(await redis.send("COPY", closed, open, "REPLACE")).toBe(1);
  expect(await kv.put("ordered", "x")).toMatchObject({ status: "FAILED_PRECONDITION" });
  const puts = await Promise.all(KEYS.slice(0, 20).map((S) => dynamoDb("PutItem", { Item: { id: { S } } })));
  expect(new Set(puts.map((reply) => reply.includes("read-only shard")))).toEqual(new Set([true, false]));
  expect(await dynamoDb("DeleteTable", {})).toContain("read-only shard");
  expect(await admin.status("POST", "/v1/execute", { query: "SET", params: [closed, "x"] })).toBe(409);
  expect(await admin.status("POST", "/reshard/merge", { source_shard_ids: ["1", "7"] })).toBe(409);
  expect(await redis.send("GET", closed)).toBe(closed);

  await admin.ok("PUT", "/shards/1/status", { status: "active" });
  expect([await redis.send("SET", closed, "x"), (await kv.put("ordered", "x")).status]).toEqual(["OK", "OK"]);
  kv.close();
});

test("the audit log has changes and refusals of HTTP and Redis, in pages, and no secret", async () => {
  const { id, secret } = await admin.ok<{ id: string; secret: string }>("POST", "/access-keys", {
    username: "ada",
  });
  expect(await admin.ok("GET", "/access-keys")).toMatchObject([{ id, username: "ada" }]);
  await redis.send("CONFIG", "SET", "requirepass", "sesame", "timeout", "0");
  await redis.send("ACL", "SETUSER", "eve", "sesame");
  for (const words of [["MULTI"], ["PING"], ["ACL", "SETUSER", "bob", ">sesame", "+get"], ["EXEC"]])
    await redis.send(...words);
  const ip = "127.0.0.1";
  expect(await admin.audit("user=default&limit=4")).toMatchObject([
    { action: "user.set", resource_id: "bob", success: true, detail: ">(password) +get", via: "redis", ip },
    { action: "user.set", resource_id: "eve", success: false, error: "ERR" },
    { action: "config.set", resource: "config", detail: "requirepass=(secret) timeout=0" },
    { action: "access_key.create", resource_id: id, via: "http", ip },
  ]);
  expect(await admin.audit("user=viewer&action=shard.create")).toMatchObject([
    { success: false, error: "This call needs the role admin or operator." },
  ]);
  const all = await admin.audit("limit=1000");
  expect(await admin.audit(`limit=5&before=${all[4]!.id}`)).toEqual(all.slice(5, 10));
  expect(await admin.audit("until=2020-01-01T00:00:00Z")).toEqual([]);
  expect(JSON.stringify(all)).not.toMatch(new RegExp(`sesame|pässword|guess|${secret}`));
});

test("the metrics need a viewer", async () => {
  const url = `http://127.0.0.1:${server.ports["managerMetrics"]}/metrics`;
  expect((await fetch(url)).status).toBe(401);
  const metrics = await (await fetch(url, { headers: { authorization: admin.authorization! } })).text();
  expect(metrics).toContain('basalt_manager_shard_leader{shard="7"} 1');
});
