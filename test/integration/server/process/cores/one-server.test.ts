// To its clients and its operator, a server with several cores is one server.
import { join } from "node:path";
import { Cluster, Redis } from "ioredis";
import { BasaltProcess, REPOSITORY } from "../../../../support/processes/basalt-process";
import {
  CoreServers,
  KEYS,
  basalt,
  coresOf,
  expectKeys,
  hasEnded,
  isReady,
  send,
  until,
  writeKeys,
} from "../../../../support/processes/core-servers";
import { dynamoDbAt } from "../../../../support/processes/dynamodb-client";
import { KvClient } from "../../../../support/processes/kv-client";
import { RedisClient } from "../../../../support/processes/redis-client";

const pem = (name: string): string => join(REPOSITORY, `test/support/certificates/${name}.pem`);
const servers = new CoreServers();
let server: BasaltProcess;
/** Two for each core. */
const clients: RedisClient[] = [];

const text = async (at: number, ...words: (string | number)[]): Promise<string> =>
  String(await clients[at]!.send(...words));
const page = async (port: string, path: string): Promise<string> =>
  (await fetch(`http://127.0.0.1:${server.ports[port]}${path}`)).text();

beforeAll(async () => {
  const ports = ["grpc", "kv", "dynamodb", "router", "manager", "redis-tls"].flatMap((name) => [
    `--${name}-port`,
    0,
  ]);
  server = await servers.start(
    "data",
    3,
    ...ports,
    "--redis-tls-cert",
    pem("node"),
    "--redis-tls-key",
    pem("node-key"),
  );
  while (clients.length < 6) clients.push(await RedisClient.connect(server.redisPort));
  for (const client of clients) await client.send("PING");
});
afterAll(() => servers.remove());

test("connections spread evenly, and one page has the metrics of all cores", async () => {
  const metrics = await page("routerMetrics", "/metrics");
  expect(metrics.match(/^(?:# TYPE )?basalt_redis_connections\b.*/gm)).toEqual([
    "# TYPE basalt_redis_connections gauge",
    ...[1, 2, 3].map((core) => `basalt_redis_connections{core="${core}"} 2`),
  ]);
});

test("INFO is the same through every core, and counts each client and command once", async () => {
  await text(0, "CONFIG", "RESETSTAT");
  await Promise.all(KEYS.map((key, at) => text(at % 6, "SET", key, key)));
  for (const key of KEYS) await text(1, "GET", key);
  const runs = new Set<string | undefined>();
  for (const at of [0, 1, 2]) {
    const info = await text(at, "INFO", "all");
    const lines = [
      `process_id:${server.pid}`,
      `tcp_port:${server.redisPort}`,
      "cores:3",
      "connected_clients:6",
      "maxclients:10000",
      "role:master",
      "connected_slaves:0",
    ];
    expect(info.split("\r\n")).toEqual(expect.arrayContaining(lines));
    for (const part of ["cmdstat_set:calls=200,", "cmdstat_get:calls=200,", "keyspace_hits:200\r"])
      expect(info).toContain(part);
    expect(info).not.toContain("NaN");
    expect(await text(at, "ROLE")).toMatch(/^master/);
    runs.add(/run_id:\w+/.exec(info)?.[0]);
  }
  expect(runs.size).toBe(1);
});

test("CLIENT LIST, UNBLOCK and KILL reach the clients of all cores", async () => {
  const ids = await Promise.all(clients.map((_, at) => text(at, "CLIENT", "ID")));
  expect((await text(0, "CLIENT", "LIST")).match(/(?<=^id=)\d+/gm)?.sort()).toEqual([...new Set(ids)].sort());
  for (const at of [3, 4, 5]) {
    const popped = text(at, "BLPOP", "empty", 0);
    await until("nobody waits", async () => (await text(0, "INFO", "clients")).includes("blocked_clients:1"));
    await until("nobody is unblocked", async () => (await text(0, "CLIENT", "UNBLOCK", ids[at]!)) === "1");
    expect(await popped).toBe("null");
    expect(await text(0, "CLIENT", "KILL", "ID", ids[at]!)).toBe("1");
    await expect(text(at, "PING")).rejects.toThrow();
  }
});

test("local parameters, the slow log and the log of denials are those of the server", async () => {
  await text(0, "CONFIG", "SET", "maxclients", 900, "slowlog-log-slower-than", 0);
  await text(1, "ECHO", "slowly");
  await text(1, "AUTH", "nobody", "wrong");
  expect(await text(2, "CONFIG", "GET", "maxclients")).toBe("maxclients,900");
  expect(await text(2, "SLOWLOG", "GET", -1)).toContain("ECHO,slowly");
  expect(await text(2, "ACL", "LOG")).toContain("nobody");
});

test("invalidations reach a connection on another core", async () => {
  const receiver = new Redis(server.redisPort, "127.0.0.1", { protocol: 2 });
  const id = await receiver.client("ID");
  let told = "";
  await receiver
    .on("message", (_, keys) => {
      told += keys;
    })
    .subscribe("__redis__:invalidate");
  for (const at of [0, 1, 2]) {
    expect(await text(at, "CLIENT", "TRACKING", "ON", "REDIRECT", id)).toBe("OK");
    await text(at, "GET", `cached${at}`);
    await text(0, "SET", `cached${at}`, 1);
    await until("no invalidation has arrived", () => told.includes(`cached${at}`));
    await text(at, "CLIENT", "TRACKING", "OFF");
  }
  receiver.disconnect();
});

test("each core serves TLS, gRPC, DynamoDB and HTTP", async () => {
  for (let turn = 0; turn < 3; turn++) {
    const secure = new Redis(server.ports["redisTls"]!, "127.0.0.1", { tls: { rejectUnauthorized: false } });
    const [kv, dynamo] = [new KvClient(server.ports["kv"]!), dynamoDbAt(server.ports["dynamodb"]!)];
    expect(await secure.get("key1")).toBe("key1");
    expect((await kv.put("ordered", "value")).status).toBe("OK");
    expect((await dynamo.listTables({})).TableNames).toEqual([]);
    expect(await page("router", "/v1/routes")).toContain(`:${server.ports["router"]}"`);
    secure.disconnect();
    kv.close();
    dynamo.destroy();
  }
});

test("a second server gets neither the port nor the directory", async () => {
  const samePort = { ...servers.options("other", 2), redisPort: String(server.redisPort) };
  await expect(BasaltProcess.start(samePort)).rejects.toThrow(/exited \(1\).*another process listens there/s);
  await expect(servers.start("data", 3)).rejects.toThrow(/exited \(1\).*is in use by process/s);
});

test("CLIENT KILL does not claim success while a core is silent", async () => {
  const client = await RedisClient.connect(server.redisPort);
  // The cores take turns at the ids, so this is the core after the client's.
  const { pid } = coresOf(server)[Number(await client.send("CLIENT", "ID")) % 3]!;
  process.kill(pid, "SIGSTOP");
  const reply = await client.send("CLIENT", "KILL", "ID", 1e9).finally(() => process.kill(pid, "SIGCONT"));
  expect(reply).toHaveProperty(
    "message",
    "UNKNOWN A core did not answer, so the command may have taken effect only on the others",
  );
  await until("the core is not back", () => isReady(server));
});

test.each([1, 3])("core %i starts again after a crash, with its keys", async (core) => {
  await writeKeys(server);
  const { pid } = coresOf(server)[core - 1]!;
  process.kill(pid, "SIGKILL");
  await until("the core is not back", () => coresOf(server)[core - 1]!.pid !== pid && isReady(server));
  for (let turn = 0; turn < 3; turn++) await expectKeys(server);
  await until("the core uses the ids of its earlier clients", async () => {
    const id = Number(await send(server, "CLIENT", "ID"));
    return id % 3 === core % 3 && id > 2 ** 32;
  });
  await until("a shard is not healthy", async () =>
    (await basalt(server, "nodes", "health")).includes("4 healthy"),
  );
});

test("a checkpoint is refused; a backup restores into other cores, whose ports cluster clients find", async () => {
  for (const words of [["SAVE"], ["BGSAVE"], ["SHUTDOWN", "SAVE"]])
    expect(await send(server, ...words)).toContain(
      "ERR a checkpoint would have the data of only one core. Use basalt backup or basalt export",
    );
  await basalt(server, "backup", servers.pathOf("backup"));
  const restored = await servers.start(
    "restored",
    2,
    "--grpc-port",
    0,
    "--cluster-mode",
    "yes",
    "--socket-layer",
    "net",
  );
  await basalt(restored, "restore", servers.pathOf("backup"));
  const cluster = new Cluster([{ host: "127.0.0.1", port: restored.redisPort }]);
  expect(await Promise.all(KEYS.map((key) => cluster.get(key)))).toEqual(KEYS);
  const listed = await Promise.all(cluster.nodes("master").map((master) => master.keys("key*")));
  cluster.disconnect();
  expect(listed).toHaveLength(2);
  expect(listed.flat().sort()).toEqual(KEYS.toSorted());
  expect(await restored.stop()).toEqual({ code: 0, signal: null });
});

test("SHUTDOWN stops all cores", async () => {
  await expect(send(server, "SHUTDOWN")).rejects.toThrow();
  expect(await server.exited).toEqual({ code: 0, signal: null });
  expect(coresOf(server).map(({ pid }) => hasEnded(pid))).toEqual([true, true, true]);
});
