// A node that spreads its keys over several Raft groups, as a real process.
import { slotOfString } from "../../../../src/base/primitives/index";
import { FIRST_CATALOG, slotsOnRing } from "../../../../src/database/routing/index";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import { RedisClient } from "../../../support/processes/redis-client";

const KEYS = Array.from({ length: 60 }, (_, i) => `key${i}`);
const SHARDS = [1, 2, 3];
const owners = slotsOnRing(SHARDS, FIRST_CATALOG.ring);

/** Two keys of the same group, and one of another. */
const [first = "", ...others] = KEYS;
const groupOf = (key: string): number => owners[slotOfString(key)]!;
const near = others.find((key) => groupOf(key) === groupOf(first))!;
const far = others.find((key) => groupOf(key) !== groupOf(first))!;

test("keys of all groups survive a crash", async () => {
  const directory = temporaryDirectory("shards");
  let node = await BasaltProcess.start({ directory: directory.path, flags: ["--shards", "3"] });
  try {
    let client = await RedisClient.connect(node.redisPort);
    await Promise.all(KEYS.map((key) => client.send("SET", key, `value of ${key}`)));
    expect(new Set(KEYS.map(groupOf))).toEqual(new Set(SHARDS));

    expect(await client.send("MSET", first, "1", near, "2")).toBe("OK");
    expect(await client.send("MSET", first, "1", far, "written with others")).toBe("OK");
    expect(await client.send("SCAN", "0", "COUNT", "1000")).toEqual(["0", expect.any(Array)]);
    expect(await client.send("DBSIZE")).toBe(KEYS.length);
    expect(await client.send("INFO", "keyspace")).toContain(`db0:keys=${KEYS.length},`);
    expect(await client.send("DEBUG", "OBJECT", far)).toContain("Value at:");
    const digest = await client.send("DEBUG", "DIGEST");

    await node.kill();
    node = await BasaltProcess.start({ directory: directory.path });
    client = await RedisClient.connect(node.redisPort);
    expect(await client.send("DEBUG", "DIGEST")).toBe(digest);
    expect(await client.send("GET", far)).toBe("written with others");
    await client.close();
    expect(await node.stop()).toEqual({ code: 0, signal: null });

    const refused = await BasaltProcess.startRefused({
      directory: directory.path,
      flags: ["--shards", "4"],
    });
    expect(refused.code).toBe(1);
    expect(refused.output).toMatch(/has data in 3 shards. Start it without --shards/);
  } finally {
    await node.kill();
    directory.remove();
  }
});

test("a node with data of one group keeps it", async () => {
  const directory = temporaryDirectory("shards");
  let node = await BasaltProcess.start({ directory: directory.path });
  try {
    const client = await RedisClient.connect(node.redisPort);
    expect(await client.send("SET", "key", "value")).toBe("OK");
    await client.close();
    await node.stop();
    const flags = ["--shards", "3"];
    expect((await BasaltProcess.startRefused({ directory: directory.path, flags })).code).toBe(1);
    node = await BasaltProcess.start({ directory: directory.path, flags: ["--shards", "1"] });
    const again = await RedisClient.connect(node.redisPort);
    expect(await again.send("GET", "key")).toBe("value");
    await again.close();
  } finally {
    await node.kill();
    directory.remove();
  }
});
