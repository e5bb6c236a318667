// Random additions, late samples, deletions and queries, compared with a plain model. Chunks are small, so that they split and go.
import { SeededRandom } from "../../../../../../src/base/primitives/index";
import { ReplyError } from "../../../../../../src/formats/resp/index";
import type { Reply } from "../../../../../../src/formats/resp/index";
import { newGatheredCluster, newShardedCluster } from "../../redis-cluster";
import { RedisNode } from "../../redis-node";
import {
  AGGREGATORS,
  expectRows,
  randomQuery,
  randomValue,
  rowsOf,
  startOf,
  wordsOfQuery,
} from "./series-model";
import type { Row, Words } from "./series-model";

interface Caller {
  call(...words: Words): Reply;
}

function run(client: Caller, seed: number, steps: number): void {
  const random = new SeededRandom(seed);
  const retention = random.pick([0, 0, 300]);
  const form = [
    "CHUNK_SIZE",
    random.pick([48, 160, 400]),
    "ENCODING",
    random.pick(["COMPRESSED", "COMPRESSED", "UNCOMPRESSED"]),
  ];
  client.call("TS.CREATE", "source", "RETENTION", retention, "DUPLICATE_POLICY", "LAST", ...form);
  const rules = ["twa", random.pick(AGGREGATORS), random.pick(AGGREGATORS)].map((name, at) => ({
    key: `rule ${at}`,
    buckets: {
      aggregators: [name],
      duration: random.pick([10, 64, 500]),
      align: random.below(30),
      isFilled: false,
    },
  }));
  for (const { key, buckets } of rules) {
    client.call("TS.CREATE", key, ...form);
    const words = ["AGGREGATION", buckets.aggregators[0]!, buckets.duration, buckets.align];
    expect(client.call("TS.CREATERULE", "source", key, ...words)).toBe("OK");
  }
  /** Also those that have expired. */
  const history = new Map<number, number>();
  let last = 0;
  for (let step = 0; step < steps; step++) {
    const oldest = retention === 0 ? 0 : Math.max(0, last - retention);
    const samples = [...history].sort(([one], [other]) => one - other) as Row[];
    const live = samples.filter(([time]) => time >= oldest);
    const kind = random.below(100);
    if (kind < 80) {
      const words: (string | number)[] = [];
      const replies = Array.from({ length: random.pick([1, 1, 1, 1, 1, 12]) }, () => {
        const time = random.chance(0.75) ? last + random.pick([1, 2, 5, 5, 5, 90]) : random.below(last + 1);
        const value = randomValue(random);
        words.push("source", time, String(value));
        if (retention > 0 && time < last - retention) return expect.stringMatching(/retention/) as unknown;
        history.set(time, value);
        last = Math.max(last, time);
        return time;
      });
      const actual = [client.call(replies.length > 1 ? "TS.MADD" : "TS.ADD", ...words)].flat();
      expect(actual.map((each) => (each instanceof ReplyError ? each.message : each))).toEqual(replies);
    } else if (kind < 83) {
      const from = random.between(oldest, last);
      // With a retention, the expired samples are gone before the newest one is.
      const to = Math.min(from + random.pick([0, 10, 200]), retention === 0 ? Infinity : last - 1);
      const gone = live.filter(([time]) => time >= from && time <= to);
      expect(client.call("TS.DEL", "source", from, Math.max(0, to))).toBe(gone.length);
      for (const [time] of gone) history.delete(time);
    } else if (kind < 96) {
      const query = randomQuery(random, last);
      const [isReversed, count] = [random.chance(0.5), random.pick([3, 10_000])];
      const words = [
        isReversed ? "TS.REVRANGE" : "TS.RANGE",
        "source",
        ...wordsOfQuery(query),
        "COUNT",
        count,
      ];
      const rows = rowsOf(live, { ...query, from: Math.max(query.from, oldest) });
      expectRows(
        client.call(...words),
        (isReversed ? rows.reverse() : rows).slice(0, count),
        `${step}: ${words.join(" ")}`,
      );
    } else {
      for (const { key, buckets } of rules) {
        const open = Math.max(0, startOf(last, buckets.duration, buckets.align));
        const rows = rowsOf(samples, { from: 0, to: Infinity, buckets });
        const what = `${step}: ${JSON.stringify(buckets)}`;
        expectRows(
          client.call("TS.RANGE", key, "-", "+"),
          rows.filter(([time]) => time < open),
          what,
        );
        expectRows(client.call("TS.RANGE", key, "-", "+", "LATEST"), rows, `${what} LATEST`);
      }
      const facts = client.call("TS.INFO", "source") as Reply[];
      expect([facts[1], facts[5], facts[7]]).toEqual([live.length, live[0]?.[0] ?? 0, last]);
    }
    last = Math.max(0, ...history.keys());
  }
}

test.each([1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12])("one node agrees with the model (seed %i)", (seed) => {
  const node = new RedisNode();
  const random = new SeededRandom(seed);
  if (seed % 2 === 0) node.isInMemory = () => random.chance(0.5);
  run(node.connect(), seed, 250);
});

test.each([
  ["one node leads all shards", newGatheredCluster, 1, 21],
  ["another node leads all shards", newGatheredCluster, 2, 22],
  ["each shard has its own leader", newShardedCluster, 1, 23],
  ["each shard has its own leader", newShardedCluster, 3, 24],
])("rules work over shards if %s", (_, newCluster, node, seed) => {
  run(newCluster().connect(node), seed, 150);
});
