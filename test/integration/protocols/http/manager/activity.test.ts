// Slow commands, clients, hot keys and largest keys of three real nodes, as any one of them shows them.
import { Client } from "../../../../../src/client/index";
import type { LargestKeys } from "../../../../../src/client/index";
import { eventually } from "../../../../support/cluster/deadlines";
import { ProcessCluster } from "../../../../support/cluster/process-cluster";
import type { RedisClient } from "../../../../support/processes/redis-client";

const WAIT_MS = 30_000;
const KEYS = Array.from({ length: 1500 }, (_, at) => `key:${at}`);
let cluster: ProcessCluster;
let admin: Client;
let operator: Client;
let connections: RedisClient[];

beforeAll(async () => {
  cluster = await ProcessCluster.found({ shards: 3, flags: ["--manager-port", "0"] });
  await cluster.balanced();
  const address = `127.0.0.1:${cluster.processOf(1).ports["manager"]}`;
  admin = new Client({ routers: address, managers: address });
  const login = { username: "olga", password: "sesame" };
  await admin.manager.createUser({ ...login, roles: ["operator"], rules: ["+get", "~key:*"] });
  operator = new Client({ managers: address, ...login });
  connections = await Promise.all(cluster.running.map((node) => cluster.connect(node)));
});

afterAll(async () => {
  await Promise.all(connections.map((each) => each.close()));
  await cluster.close();
});

async function search(client: Client): Promise<LargestKeys> {
  await client.manager.searchLargestKeys();
  return eventually(WAIT_MS, "the search does not end", async () => {
    const found = await client.manager.largestKeys();
    return found.finished ? found : undefined;
  });
}

test("the largest keys of all shards and databases have the sizes of MEMORY USAGE", async () => {
  const bytes = Uint8Array.of(255, 0);
  await admin.query(
    "MSET",
    KEYS.flatMap((key) => [key, "small"]),
  );
  await admin.query("SET", ["chunked", "x".repeat(300_000)]);
  await admin.query("HSET", ["rows", ...KEYS.flatMap((key) => [key, "y".repeat(50)])]);
  await admin.query("SET", ["key:inline", "x".repeat(40_000), "EX", 1000], { database: 3 });
  await admin.query("RPUSH", [bytes, ...KEYS.slice(0, 100)]);
  await admin.query("SET", ["flushed", "x".repeat(900_000)], { database: 4 });
  await admin.query("FLUSHDB", [], { database: 4 });

  const found = await search(admin);
  expect(found).toMatchObject({ examined_keys: KEYS.length + 4, has_gaps: false, silent_nodes: [] });
  const top = found.keys.slice(0, 4);
  expect(top.map(({ key, database, type }) => [key, database, type])).toEqual([
    ["chunked", 0, "string"],
    ["rows", 0, "hash"],
    ["key:inline", 3, "string"],
    [{ base64: "/wA=" }, 0, "list"],
  ]);
  for (const { key, database, bytes, shard_id } of top)
    expect(await admin.query("MEMORY USAGE", [key], { database })).toMatchObject({ rows: [bytes], shard_id });
  const seen = (await operator.manager.largestKeys()).keys.slice(0, 4);
  expect(seen.map(({ key }) => key)).toEqual([null, null, "key:inline", null]);
});

test("a use of a key counts once, through whichever node and in whatever way it comes", async () => {
  let isWatching = true;
  const use = async (redis: RedisClient): Promise<void> => {
    while (isWatching) {
      await redis.send("GET", "read");
      await redis.send("INCR", "written");
      await Promise.all([redis.send("GET", "pipelined"), redis.send("INCR", "pipelined")]);
      await redis.send("MSET", "spanning:a", "1", "spanning:b", "1", "spanning:c", "1");
      await Promise.all([redis.send("MULTI"), redis.send("INCR", "queued"), redis.send("EXEC")]);
    }
  };
  const load = Promise.all(connections.map(use));
  // The watch of two seconds cuts through a round of each connection, so it must see three of them.
  const { keys, uses_per_second } = await eventually(WAIT_MS, "the clients are too slow", async () => {
    const seen = await admin.manager.hotKeys();
    return seen.uses_per_second >= 8 * 1.5 * connections.length ? seen : undefined;
  }).finally(() => {
    isWatching = false;
  });
  await load;
  const rounds = uses_per_second / 8;
  const perRound = keys.map((each) => [
    each.key,
    [each.reads_per_second, each.writes_per_second].map((rate) => Math.round(rate / rounds)),
  ]);
  expect(Object.fromEntries(perRound)).toEqual({
    read: [1, 0],
    written: [0, 1],
    pipelined: [1, 1],
    queued: [0, 1],
    "spanning:a": [0, 1],
    "spanning:b": [0, 1],
    "spanning:c": [0, 1],
  });
});

test("slow commands come from all nodes, and their arguments only with the right to see them", async () => {
  await connections[0]!.send("CONFIG", "SET", "slowlog-log-slower-than", "0");
  for (const redis of connections) await redis.send("ECHO", "private");
  const echoesOf = async ({ manager }: Client, query = {}) =>
    (await manager.slowCommands(query)).commands
      .filter(({ words }) => words[0] === "ECHO")
      .map(({ node, words }) => `${node} ${JSON.stringify(words)}`)
      .sort();
  expect(await echoesOf(admin)).toEqual([1, 2, 3].map((node) => `${node} ["ECHO","private"]`));
  expect(await echoesOf(operator, { node: "2" })).toEqual(['2 ["ECHO"]']);
  await expect(admin.manager.slowCommands({ node: "9" })).rejects.toMatchObject({ status: 404 });
});

test("clients are listed without their stand-ins, and an admin closes one on another node", async () => {
  await connections[2]!.send("CLIENT", "SETNAME", "worker");
  const waiting = connections[2]!.send("BLPOP", "queue", "0").catch(() => "closed");
  const worker = await eventually(WAIT_MS, "the client does not block", async () =>
    (await operator.manager.listClients()).clients.find(({ state }) => state === "blocked"),
  );
  expect(worker).toMatchObject({ node: "3", name: "worker", user: "default", last_command: "blpop" });
  expect(await admin.manager.listClients()).toMatchObject({
    total: 3,
    sources: [{ host: "127.0.0.1", user: "default", clients: 3 }],
  });

  const { id, address } = worker;
  await expect(operator.manager.closeClient("3", { id, address })).rejects.toMatchObject({ status: 403 });
  await expect(admin.manager.closeClient("3", { id, address: "other" })).rejects.toMatchObject({
    status: 404,
  });
  await admin.manager.closeClient("3", { id, address });
  expect(await waiting).toBe("closed");
  expect((await admin.manager.audit({ action: "client" }))[0]).toMatchObject({
    resource_id: address,
    success: true,
  });
});

test("a node that does not answer is named, and the others are still shown", async () => {
  await cluster.kill(3);
  expect(await admin.manager.listClients()).toMatchObject({ total: 2, silent_nodes: ["3"] });
});
