// A simulated cluster as a cache: the limit holds for all shards together, through crashes and moves, and replicas stay equal.
import { EVICTION_POLICIES, SeededRandom } from "../../../src/base/primitives/index";
import { LocalClient } from "./local-client";
import { ScriptedCluster } from "./scripted-cluster";
import { STRINGS } from "./shard-keys";

const LIMIT = 10_000;
const VALUE = "v".repeat(100);
const NODES = [1, 2, 3];

const usedOn = (cluster: ScriptedCluster, node: number): number =>
  cluster.process(node).server.database.dataLimit.usedBytes;
/** Keys of one slot in group 2. */
const writesOfOneSlot = (count: number): string[] =>
  Array.from({ length: count }, (_, at) => `SET {${STRINGS[1]!}}${at} ${VALUE}`);

test.each(EVICTION_POLICIES.slice(1))(
  "%s keeps the limit while nodes crash and keys move",
  async (policy) => {
    const cluster = await ScriptedCluster.start();
    const { world } = cluster;
    const random = new SeededRandom(EVICTION_POLICIES.indexOf(policy));
    const key = (): string => `cached:${random.below(1000)}`;
    const lasting = policy.startsWith("volatile") ? ["one", "two", "three"] : [];
    expect(await cluster.send(2, `CONFIG SET maxmemory ${LIMIT} maxmemory-policy ${policy}`)).toBe("OK");
    for (const name of lasting) await cluster.send(1, `SET ${name} 1`);
    for (let round = 0; round < 6; round++) {
      const set = (): string => `SET ${key()} ${VALUE} EX ${random.between(1000, 2000)}`;
      const commands = Array.from({ length: 30 }, () => [
        set(),
        `GET ${key()}`,
        `COPY ${key()} ${key()} REPLACE`,
        set(),
      ]);
      await cluster.send(random.pick(NODES), ...commands.flat());
      if (round % 3 === 0) {
        await cluster.ended(await cluster.move(STRINGS[1]!, round === 0 ? 3 : 1));
      } else {
        await world.runFor(random.below(20));
        const node = world.nodes[random.below(3)]!;
        node.crash(random.pick(["kill", "powerLoss"] as const));
        world.startLater(node, 100);
        await world.runFor(5000);
      }
    }
    for (const node of NODES) {
      expect(usedOn(cluster, node)).toBeLessThanOrEqual(LIMIT);
      expect(usedOn(cluster, node)).toBeGreaterThan(0.9 * LIMIT);
    }
    for (const name of lasting) expect(await cluster.send(3, `GET ${name}`)).toBe("1");
    world.compareAll();
  },
);

test("one shard may use the whole limit, and its keys do not count twice while they move", async () => {
  const cluster = await ScriptedCluster.start();
  await cluster.send(1, `CONFIG SET maxmemory ${LIMIT} maxmemory-policy allkeys-lru`);
  await cluster.send(1, ...writesOfOneSlot(65));
  const job = await cluster.move(`{${STRINGS[1]!}}`, 3);
  for (const step of ["validate", "own"] as const) {
    await cluster.stopAt(step);
    await cluster.world.runFor(200);
  }
  cluster.held.clear();
  await cluster.ended(job);
  await cluster.world.runUntil("the keys count again", () => usedOn(cluster, 1) > 0.8 * LIMIT);
  await cluster.world.runFor(1000);
  expect(await cluster.send(1, "DBSIZE")).toBe(":65");
});

test("with noeviction, every node refuses data for every shard", async () => {
  const cluster = await ScriptedCluster.start();
  await cluster.send(1, ...writesOfOneSlot(100), `CONFIG SET maxmemory ${LIMIT}`);
  await cluster.world.runFor(200);
  for (const node of NODES) {
    const client = new LocalClient(cluster.process(node));
    client.send(["SET", STRINGS[0]!, "1"], ["MSET", STRINGS[0]!, "1", STRINGS[2]!, "1"]);
    await cluster.world.runFor(200);
    expect(client.replies).toMatchObject([{ code: "OOM" }, { code: "OOM" }]);
  }
  await cluster.send(1, "FLUSHALL");
  await cluster.world.runFor(200);
  expect(await cluster.send(3, `SET ${STRINGS[0]!} 1`)).toBe("OK");
});

test.each(["allkeys-lru", "volatile-lfu", "volatile-ttl"])(
  "%s takes its victims from the shard that has them",
  async (policy) => {
    const cluster = await ScriptedCluster.start();
    const keysOf = (shard: number, count: number): string[] =>
      Array.from({ length: count }, (_, at) => `{${STRINGS[shard]!}}${at}`);
    await cluster.send(1, `CONFIG SET maxmemory ${LIMIT} maxmemory-policy ${policy}`);
    await cluster.send(1, ...keysOf(0, 25).map((key) => `SET ${key} ${VALUE} EX 1000`));
    await cluster.world.runFor(1000);
    await cluster.send(3, ...keysOf(1, 60).map((key) => `SET ${key} ${VALUE} EX 2000`));
    await cluster.world.runFor(1000);
    expect(await cluster.send(1, `EXISTS ${keysOf(1, 60).join(" ")}`)).toBe(":60");
    expect(usedOn(cluster, 1)).toBeLessThanOrEqual(LIMIT);
    expect(usedOn(cluster, 1)).toBeGreaterThan(0.95 * LIMIT);
  },
);
