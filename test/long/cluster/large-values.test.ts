// Overwrites gigabytes of large values while nodes are killed. So segments are emptied and reused, and nodes catch up from logs and snapshots.
import { SeededRandom } from "../../../src/base/primitives/index";
import { withCluster } from "../../support/cluster/process-cluster";

const SEED = Number(process.env["BASALT_TEST_SEED"] ?? Date.now() % 1_000_000);
const SIZES = [10, 1000, 5000, 20_000, 65_536, 65_537, 200_000];
const CLIENTS = 8;
const KEYS_OF_A_CLIENT = 400;
const ROUNDS = 6;

const valueOf = (version: number): string => "".padEnd(SIZES[version % SIZES.length]!, `${version},`);

test(`large values survive the collector and kills (BASALT_TEST_SEED=${SEED})`, async () => {
  const random = new SeededRandom(SEED);
  const versions = new Map<string, number>();
  await withCluster({ shards: 2, flags: ["--memory", "128MiB"] }, async (cluster) => {
    const overwrite = async (node: number, name: number, count: number): Promise<void> => {
      const client = await cluster.connect(node);
      for (let left = count; left > 0; left--) {
        const key = `${name}:${random.between(1, KEYS_OF_A_CLIENT)}`;
        const old = versions.get(key);
        expect((await client.send("GET", key)) === (old === undefined ? null : valueOf(old))).toBe(true);
        const version = random.between(1, 1e9);
        expect(await client.send("SET", key, valueOf(version))).toBe("OK");
        versions.set(key, version);
      }
      await client.close();
    };
    const load = (node: number, count: number): Promise<unknown> =>
      Promise.all(Array.from({ length: CLIENTS }, (_, name) => overwrite(node, name, count)));

    for (let round = 0; round < ROUNDS; round++) {
      const [victim, other] = [1 + (round % 3), 1 + ((round + 1) % 3)];
      await load(other, 400);
      await Promise.all([load(other, round % 2 === 0 ? 50 : 800), cluster.kill(victim)]);
      await cluster.start(victim);
      await cluster.caughtUp(victim);
    }
    await load(1, 400);
    const client = await cluster.connect(2);
    expect(await client.send("KEYS", "?:*")).toHaveLength(versions.size);
    expect(await client.send("KEYS", "*")).toHaveLength(Number(await client.send("DBSIZE")));
    await client.close();
    // It reads every value on every node, and fails if the copies differ.
    await cluster.raft("check");
  });
});
