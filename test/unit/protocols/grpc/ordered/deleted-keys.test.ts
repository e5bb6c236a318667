// Scans jump over the heads of deleted keys, and still see every change.
import { SeededRandom } from "../../../../../src/base/primitives/index";
import { OrderedCluster } from "./ordered-cluster";

const KEYS = Array.from({ length: 200 }, (_, at) => `b${1000 + at}`);
const RANGE = { start: "b", end: "c" };

function commit(cluster: OrderedCluster, keys: readonly string[], value: string | null): void {
  const start = cluster.timestamp();
  const changes = Object.fromEntries(keys.map((key) => [key, value]));
  expect([cluster.preWrite(start, changes), cluster.commit(start)]).toEqual([[], []]);
}

function withDeleted(keys: readonly string[]): OrderedCluster {
  const cluster = new OrderedCluster();
  commit(cluster, KEYS, "v");
  commit(cluster, keys, null);
  return cluster;
}

test.each([false, true])("the first entry of an old queue takes one page (reverse: %s)", (reverse) => {
  const keys = reverse ? KEYS.toReversed() : KEYS;
  const cluster = withDeleted(keys.slice(0, 150));
  cluster.scan({ ...RANGE, reverse, limit: 1 });
  for (const key of keys.slice(150)) {
    cluster.ran.length = 0;
    expect(cluster.scan({ ...RANGE, reverse, limit: 1 })).toEqual([`${key}=v`]);
    expect(cluster.ran).toEqual(["ordered.scanPage"]);
    cluster.write(key, null);
  }
});

test("a key that is written while a scan passes its deleted head is found afterwards", () => {
  const cluster = withDeleted(KEYS);
  const write = cluster.begin<undefined>((keys, ...rest) =>
    keys.write({ key: KEYS[50]!, value: "w" }, ...rest),
  );
  expect(cluster.scan(RANGE)).toEqual([]);
  cluster.finish(write);
  expect(cluster.scan(RANGE)).toEqual([`${KEYS[50]!}=w`]);
});

test.each([1, 2, 3])("scans among many deleted keys agree with a model at all times (seed %d)", (seed) => {
  const random = new SeededRandom(seed);
  const cluster = withDeleted(KEYS);
  const live = new Set<string>();
  const past: [bigint, ReadonlySet<string>][] = [];
  for (let step = 0; step < 150; step++) {
    const key = live.size > 4 ? random.pick([...live]) : random.pick(KEYS) + random.pick(["", "\0"]);
    const value = live.delete(key) ? null : "v";
    if (value !== null) live.add(key);
    if (step % 3 === 0) commit(cluster, ["a", key], value);
    else cluster.write(key, value);
    past.push([cluster.timestamp(), new Set(live)]);
    if (random.chance(0.3)) continue;
    for (const [at, model] of [[0n, live] as const, random.pick(past)]) {
      const [start, end] = [random.pick(KEYS.slice(0, 80)), random.pick(KEYS.slice(80))];
      const [reverse, limit] = [random.chance(0.5), random.between(1, 6)];
      const keys = [...model].filter((each) => each >= start && each < end).sort();
      const expected = (reverse ? keys.reverse() : keys).slice(0, limit).map((each) => `${each}=v`);
      expect(cluster.scan({ start, end, reverse, limit, at })).toEqual(expected);
    }
  }
});
