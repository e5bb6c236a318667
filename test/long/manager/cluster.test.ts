// The manager on four real nodes with three copies of each shard: any node serves it, also after another one has died.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import type { ClusterNode, Shard, Job } from "../../../src/client/index";
import { eventually, pause } from "../../support/cluster/deadlines";
import { ManagerClient } from "../../integration/protocols/http/manager/manager-client";
import { BasaltProcess, ENTRY, temporaryDirectory } from "../../support/processes/basalt-process";
import { freePorts } from "../../support/processes/free-ports";
import { RedisClient } from "../../support/processes/redis-client";

jest.setTimeout(90_000);
const KEYS = Array.from({ length: 20_000 }, (_, at) => `key:${at}`);
const directory = temporaryDirectory("manager-cluster");
const COMMON = ["--manager-port", "0", "--requirepass", "sesame"];
const nodes: BasaltProcess[] = [];
let addresses: string[];
let admins: ManagerClient[];

async function basalt(...words: string[]): Promise<string> {
  return (await promisify(execFile)(process.execPath, [ENTRY, ...words])).stdout;
}

async function start(at: number): Promise<void> {
  const members = addresses.map((address, index) => `${index + 1}=${address}`).join(",");
  const flags = [
    "--node-id",
    `${at + 1}`,
    "--cluster",
    members,
    "--shards",
    "2",
    "--replicas",
    "3",
    "--replace-after",
    "5",
  ];
  nodes[at] = await BasaltProcess.start({
    directory: join(directory.path, `${at}`),
    flags: [...flags, ...COMMON],
  });
}

async function redisAt(node: BasaltProcess): Promise<RedisClient> {
  const client = await RedisClient.connect(node.redisPort);
  await client.send("AUTH", "sesame");
  return client;
}

function until<T>(aim: string, client: ManagerClient, path: string, isSo: (body: T) => boolean): Promise<T> {
  return eventually(40_000, aim, async () => {
    const { status, body } = await client.call<T>("GET", path);
    return status === 200 && isSo(body) ? body : undefined;
  });
}

const untilHealthy = () =>
  until<{ status: string }>("it is not healthy", admins[0]!, "/health", ({ status }) => status === "healthy");

beforeAll(async () => {
  addresses = (await freePorts(4)).map((port) => `127.0.0.1:${port}`);
  await Promise.all(addresses.map((_, at) => start(at)));
  const first = await eventually(20_000, "no login", () =>
    ManagerClient.logIn(nodes[0]!.ports["manager"]!, "default", "sesame").catch(() => undefined),
  );
  admins = nodes.map(({ ports }) => first.at(ports["manager"]!));
  await untilHealthy();
  await (await redisAt(nodes[0]!)).sendWords(["MSET", ...KEYS.flatMap((key) => [key, key])]);
  // The balancer moves the keys off shard 1.
  await until<Shard>("shard 1 has keys", first, "/shards/1", ({ slot_count }) => slot_count === 0);
  await first.ok("POST", "/balancer/disable");
  await until<Job[]>("jobs run", first, "/reshard/jobs", (jobs) =>
    jobs.every(({ completed_at }) => completed_at !== null),
  );
});

afterAll(async () => {
  await Promise.all(nodes.map((node) => node.kill()));
  directory.remove();
  for (const { output } of nodes) expect(output).not.toMatch(/"level":"(error|fatal)"/);
});

test("users, roles and tokens count on every node as soon as a change is answered", async () => {
  for (const [at, admin] of admins.entries()) {
    const username = `user${at}`;
    await admin.ok("POST", "/users", { username, password: "pw", roles: ["operator"] });
    const user = await ManagerClient.logIn(admins[(at + 1) % 4]!.port, username, "pw");
    const statuses = () => Promise.all(admins.map(({ port }) => user.at(port).status("GET", "/nodes")));
    expect(await statuses()).toEqual([200, 200, 200, 200]);
    await (at % 2 === 0
      ? admin.ok("DELETE", `/users/${username}`)
      : admin.ok("PUT", `/users/${username}`, { password: "new" }));
    expect(await statuses()).toEqual([401, 401, 401, 401]);
  }
  const login = ["--endpoint", `http://127.0.0.1:${admins[2]!.port}`, "--password", "sesame"];
  expect(await basalt("tokens", "rotate", ...login)).toContain("Key 2 signs");
  expect(await admins[1]!.status("GET", "/nodes")).toBe(200);
  await basalt("tokens", "revoke", ...login);
  for (const admin of admins) expect(await admin.status("GET", "/nodes")).toBe(401);
  const fresh = await ManagerClient.logIn(admins[3]!.port, "default", "sesame");
  admins = admins.map(({ port }) => fresh.at(port));
});

test("shards have about their keys, and the charts count each request once", async () => {
  // A count from before the move is kept a hundred times as long as it has taken.
  await until<Shard[]>("the shards do not count their keys", admins[1]!, "/shards", (shards) => {
    const keys = shards.reduce((sum, shard) => sum + shard.keys, 0);
    return Math.abs(keys / KEYS.length - 1) < 0.15;
  });
  const redis = await redisAt(nodes[3]!);
  const sinceMs = Date.now();
  for (const key of KEYS.slice(0, 1000)) await redis.send("GET", key);
  await pause(4500);
  const seconds = Math.ceil((Date.now() - sinceMs) / 1000) + 1;
  const { samples } = await admins[0]!.ok<{ samples: { requests_per_second: number; nodes: number }[] }>(
    "GET",
    `/metrics/history?seconds=${seconds}`,
  );
  expect(samples.at(-1)).toMatchObject({ nodes: 4 });
  expect(Math.abs(samples.reduce((sum, each) => sum + each.requests_per_second, 0) - 1000)).toBeLessThan(200);
});

test("any node creates a shard on chosen nodes, promotes a copy, and deletes the shard", async () => {
  await admins[0]!.ok("POST", "/shards", { replicas: ["1", "2", "4"], name: "chosen" });
  const shard = (await admins[2]!.shards()).at(-1)!;
  expect(shard).toMatchObject({ name: "chosen", members: [{ node: "1" }, { node: "2" }, { node: "4" }] });
  const path = `/shards/${shard.id}`;
  const [replica_endpoint] = shard.replicas;
  expect(await admins[2]!.ok("POST", `${path}/promote`, { replica_endpoint })).toMatchObject({
    primary_endpoint: replica_endpoint,
  });
  expect(await admins[2]!.status("POST", `${path}/promote`, { replica_endpoint: "3" })).toBe(409);
  expect(await admins[3]!.status("DELETE", "/shards/2")).toBe(409);
  expect(await admins[3]!.status("DELETE", path)).toBe(204);
  for (const admin of admins) expect(await admin.status("GET", path)).toBe(404);
});

test("a read-only shard refuses writes through every node at once", async () => {
  const { shard_id } = await admins[0]!.ok<{ shard_id: string }>("GET", "/v1/shard-for-key?key=key:1");
  const clients = await Promise.all(nodes.map(redisAt));
  const writes = async () =>
    (await Promise.all(clients.map((client) => client.send("SET", "key:1", "key:1")))).map(
      (reply) => /READONLY|OK/.exec(JSON.stringify(reply))?.[0],
    );
  await admins[1]!.ok("PUT", `/shards/${shard_id}/status`, { status: "readonly" });
  expect(await writes()).toEqual(Array(4).fill("READONLY"));
  await admins[2]!.ok("PUT", `/shards/${shard_id}/status`, { status: "active" });
  expect(await writes()).toEqual(Array(4).fill("OK"));
});

test("a job survives the node that took it, and copies are rebuilt only while failover is enabled", async () => {
  expect(await admins[0]!.ok("POST", "/failover/disable")).toMatchObject({ enabled: false });
  const victim = Number((await admins[0]!.ok<Shard>("GET", "/shards/2")).leader) - 1;
  const other = admins[(victim + 1) % 4]!;
  await admins[victim]!.ok("POST", "/shards/1/promote", { replica_endpoint: `${victim + 1}` });
  const { id } = await admins[victim]!.ok<Job>("POST", "/reshard/split", {
    source_shard_id: "2",
    target_shards: [{ name: "a" }, { name: "b" }],
  });
  expect(await admins[victim]!.ok("POST", `/reshard/jobs/${id}/pause`)).toMatchObject({ status: "paused" });
  await nodes[victim]!.kill();
  await eventually(
    20_000,
    "the job does not resume",
    async () => (await other.status("POST", `/reshard/jobs/${id}/resume`)) === 200 || undefined,
  );
  expect(await other.ended(id)).toMatchObject({ status: "completed", source_shards: ["2"] });
  expect((await other.shards()).map(({ name }) => name)).toEqual(expect.arrayContaining(["a", "b"]));

  await until<{ lost_nodes: string[] }>(
    "no node is lost",
    other,
    "/failover/status",
    ({ lost_nodes }) => lost_nodes.length === 1,
  );
  await pause(3000);
  const hasVictim = ({ members }: Shard): boolean => members.some(({ node }) => node === `${victim + 1}`);
  expect(hasVictim(await other.ok("GET", "/shards/2"))).toBe(true);
  expect(await other.ok("GET", "/health")).toMatchObject({ status: "degraded", nodes_down: 1 });
  expect(await other.ok("GET", "/failover/history")).toContainEqual(
    expect.objectContaining({ shard_id: "2", old_primary: `127.0.0.1:${nodes[victim]!.redisPort}` }),
  );
  expect(await other.ok("GET", "/events")).toContainEqual(
    expect.objectContaining({ text: `Node ${victim + 1} has stopped answering.` }),
  );
  await other.ok("POST", "/failover/enable");
  await until<Shard>("shard 2 is not rebuilt", other, "/shards/2", (shard) => !hasVictim(shard));

  await start(victim);
  admins[victim] = other.at(nodes[victim]!.ports["manager"]!);
  await untilHealthy();
  expect(await (await redisAt(nodes[victim]!)).sendWords(["MGET", ...KEYS])).toEqual(KEYS);
});

test("a node is drained", async () => {
  await admins[0]!.ok("POST", "/nodes/2/drain");
  await until<ClusterNode[]>(
    "node 2 is not drained",
    admins[3]!,
    "/nodes",
    (all) => all[1]!.drain === "drained",
  );
  expect(await admins[0]!.status("POST", "/nodes/3/drain")).toBe(409);
  expect(await admins[1]!.ok("POST", "/nodes/2/undrain")).toMatchObject({ drain: "none" });
});

test("the audit log has the command line, the balancer, and a forwarded ACL command once", async () => {
  await basalt("balancer", "off", "--address", addresses[3]!);
  await expect(basalt("reshard", "split", "99", "--address", addresses[0]!)).rejects.toThrow("no shard 99");
  for (const [at, node] of nodes.entries())
    await (await redisAt(node)).send("ACL", "SETUSER", `acl${at}`, ">secret");
  await pause(1500);
  const admin = admins[2]!;
  expect(await admin.audit("action=balancer")).toMatchObject([
    { action: "balancer.disable", via: "cli", ip: "127.0.0.1" },
    { via: "http" },
  ]);
  expect(await admin.audit("action=job.split&success=false")).toMatchObject([{ via: "cli" }]);
  expect(await admin.audit("action=replica.move")).toContainEqual(
    expect.objectContaining({ via: "balancer", resource_id: "2" }),
  );
  expect((await admin.audit("action=user.set")).map(({ resource_id }) => resource_id).sort()).toEqual([
    "acl0",
    "acl1",
    "acl2",
    "acl3",
  ]);
  // Its node has died since.
  expect(await admin.audit("action=job.pause")).toMatchObject([{ success: true }]);
});

test("roles survive a backup, and tokens expire", async () => {
  const folder = join(directory.path, "backup");
  await basalt("backup", folder, "--address", addresses[0]!);
  const flags = [...COMMON, "--grpc-port", "0", "--token-lifetime", "2"];
  const fresh = await BasaltProcess.start({ directory: join(directory.path, "fresh"), flags });
  try {
    await basalt("restore", folder, "--address", `127.0.0.1:${fresh.ports["grpc"]}`);
    const user = await eventually(5000, "no login", () =>
      ManagerClient.logIn(fresh.ports["manager"]!, "user1", "new").catch(() => undefined),
    );
    expect(await user.ok("GET", "/auth/me")).toMatchObject({ roles: ["operator"] });
    await pause(3100);
    expect((await user.call("GET", "/auth/me")).body).toMatchObject({
      error: { message: "The token has expired. Log in again." },
    });
  } finally {
    await fresh.kill();
  }
});

test("without a majority, tokens and health still work, and a change has certainly not run", async () => {
  await Promise.all(nodes.slice(1).map((node) => node.kill()));
  await until<{ status: string }>(
    "it is not unhealthy",
    admins[0]!,
    "/health",
    ({ status }) => status === "unhealthy",
  );
  await pause(2000);
  expect(await admins[0]!.status("GET", "/reshard/jobs")).toBe(200);
  expect(await admins[0]!.status("POST", "/shards")).toBe(503);
});
