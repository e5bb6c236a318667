// Three nodes that spread their keys over three Raft groups, as real processes.
import { slotOfString } from "../../../src/base/primitives/index";
import { FIRST_CATALOG, slotsOnRing } from "../../../src/database/routing/index";
import { spanningCases } from "../../unit/protocols/redis/several-groups/spanning-cases";
import { RedisClient } from "../../support/processes/redis-client";
import { IDS, ShardedNodes, persistently } from "../../support/processes/sharded-nodes";

const KEYS = Array.from({ length: 60 }, (_, i) => `key${i}`);
const owners = slotsOnRing(IDS, FIRST_CATALOG.ring);
const keyOf = (group: number): string => KEYS.find((key) => owners[slotOfString(key)] === group)!;

let nodes: ShardedNodes;

beforeAll(async () => {
  nodes = await ShardedNodes.start("sharded-cluster");
});

afterAll(() => nodes.stop());

const clientOf = (id: number): Promise<RedisClient> => nodes.clientOf(id);

test("every node reaches all keys, and transactions work in and over groups", async () => {
  const clients = await Promise.all(IDS.map(clientOf));
  const [first, second, third] = clients as [RedisClient, RedisClient, RedisClient];
  for (const key of KEYS) expect(await persistently(first, "SET", key, `value of ${key}`)).toBe("OK");
  for (const client of clients) {
    const replies = await Promise.all(KEYS.map((key) => client.send("GET", key)));
    expect(replies).toEqual(KEYS.map((key) => `value of ${key}`));
  }
  for (const group of IDS) {
    const other = keyOf((group % 3) + 1);
    const counter = `{${keyOf(group)}}counter`;
    // Commands in another group, whose leader may be another node, do not disturb the watched key.
    expect(await second.send("WATCH", counter)).toBe("OK");
    expect(await second.send("GET", other)).toBe(`value of ${other}`);
    expect(await second.send("WATCH", other)).toBe("OK");
    await second.send("MULTI");
    await second.send("INCR", counter);
    expect(await second.send("EXEC")).toEqual([1]);

    await second.send("WATCH", counter);
    await third.send("INCR", counter);
    await second.send("MULTI");
    await second.send("INCR", counter);
    expect(await second.send("EXEC")).toBeNull();
  }
  await Promise.all(clients.map((client) => client.close()));
});

test("commands over several groups reply as with one group, and leave the same data", async () => {
  const alone = await nodes.startAlone();
  const single = await RedisClient.connect(alone.redisPort);
  const { cases, data } = spanningCases(keyOf(1), keyOf(2), keyOf(3));
  for (const [at, commands] of Object.values(cases).entries()) {
    const client = await clientOf(IDS[at % IDS.length]!);
    for (const words of [["FLUSHALL"], ...commands, ...data]) {
      const expected = await single.send(...words);
      expect([words, await client.send(...words)]).toEqual([words, expected]);
    }
    await client.close();
  }
  await single.close();
});

test("the cluster survives the crashes of two nodes, one after another, and loses no acknowledged write", async () => {
  const expected = new Map<string, string>();
  for (const id of [1, 2]) {
    const client = await clientOf((id % 3) + 1);
    for (const [at, key] of KEYS.entries()) {
      if (at === 20) await nodes.kill(id);
      const value = `${id}.${at}`;
      const reply = await persistently(client, "SET", key, value);
      // The outcome of a command that was under way to the node is unknown. The next one decides.
      if (reply !== "OK") expect(await persistently(client, "SET", key, value)).toBe("OK");
      expected.set(key, value);
    }
    await client.close();
    await nodes.start(id);
    const restarted = await clientOf(id);
    for (const [key, value] of expected) expect(await persistently(restarted, "GET", key)).toBe(value);
    await restarted.close();
  }
});
