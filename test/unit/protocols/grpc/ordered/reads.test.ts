// Writes, reads at a time, and scans over several groups.
import { SeededRandom } from "../../../../../src/base/primitives/index";
import { keepPrepared } from "../../redis/several-groups/prepared-transactions";
import { OrderedCluster, RETENTION_MS } from "./ordered-cluster";

const LONG = "L".repeat(3000);

test.each([1, 2, 3])(
  "random writes, gets and scans at all earlier times agree with a model (seed %d)",
  (seed) => {
    const cluster = new OrderedCluster();
    const random = new SeededRandom(seed);
    const pick = <T>(items: readonly T[]): T => items[random.next32() % items.length]!;
    // Keys that begin other keys, and zero bytes, test the escaping. Some lie on the borders of routes.
    const keys = [
      "\0",
      "a",
      "a\0",
      "a\0\x01",
      "a\0\xff",
      "a\x01",
      "am",
      "b",
      "b\0",
      "bb",
      "c",
      "\xff",
      "\xff\xff",
    ];
    const model = new Map<string, string>();
    const past: [bigint, ReadonlyMap<string, string>][] = [[0n, model]];
    for (let step = 0; step < 150; step++) {
      const changes = Object.fromEntries(
        [pick(keys), pick(keys)].map((key) => [key, pick([null, "", `${step}`, LONG + step])]),
      );
      if (step % 3 === 0) {
        const start = cluster.timestamp();
        expect([cluster.preWrite(start, changes), cluster.commit(start)]).toEqual([[], []]);
      } else
        for (const [key, value] of Object.entries(changes)) expect(cluster.write(key, value)).toBeUndefined();
      for (const [key, value] of Object.entries(changes)) {
        if (value === null) model.delete(key);
        else model.set(key, value);
      }
      if (step % 2 === 0) past.push([cluster.timestamp(), new Map(model)]);

      const [at, state] = pick([past[0]!, pick(past), pick(past)]);
      const key = pick(keys);
      expect(cluster.get(key, at)).toBe(state.get(key) ?? null);
      const [start, end] = [pick(["", "", ...keys]), pick(["", "", "", "", ...keys])];
      const request = {
        start,
        end,
        at,
        limit: pick([1, 2, 5, 100]),
        reverse: pick([false, true]),
        keysOnly: step % 5 === 0,
      };
      const expected = [...state.keys()].filter((each) => each >= start && (end === "" || each < end)).sort();
      if (request.reverse) expected.reverse();
      expect(cluster.scan(request)).toEqual(
        expected.slice(0, request.limit).map((each) => `${each}=${request.keysOnly ? "" : state.get(each)}`),
      );
    }
  },
);

function writeAll(cluster: OrderedCluster, names: readonly string[], value: string | null): void {
  const calls = names.map((key) =>
    cluster.begin<undefined>((keys, ...rest) => keys.write({ key, value }, ...rest)),
  );
  for (const call of calls) expect(cluster.finish(call).kind).toBe("done");
}

const numbered = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, at) => `${prefix}${1000 + at}`);

test("a scan of many pages is one snapshot, whatever is written between them", () => {
  const cluster = new OrderedCluster();
  const names = [...numbered("a", 1100), "c1"];
  writeAll(cluster, names, "old");
  const scan = cluster.begin<readonly { key: string; value: string }[]>((keys, ...rest) =>
    keys.scan({ start: "", end: "", limit: 2000 }, ...rest),
  );
  while (cluster.ran.filter((name) => name === "ordered.scanPage").length < 3) cluster.redis.pass(50);
  expect(scan.result).toBeUndefined();
  cluster.write("c1", "new");
  cluster.write("c2", "new");
  expect(cluster.finish(scan)).toMatchObject({ value: names.map((key) => ({ key, value: "old" })) });
});

test("a scan passes any number of deleted keys, and is short only at the end of its range", () => {
  const cluster = new OrderedCluster();
  writeAll(cluster, numbered("a", 1500), null);
  writeAll(cluster, ["a0", "a9", "c"], "v");
  expect(cluster.scan({ limit: 2 })).toEqual(["a0=v", "a9=v"]);
  expect(cluster.scan({ end: "a9", limit: 2, reverse: true })).toEqual(["a0=v"]);
});

test("a scan that fits into one page of one group takes one operation", () => {
  const cluster = new OrderedCluster();
  writeAll(cluster, ["a1", "az", "b1"], "v");
  cluster.ran.length = 0;
  expect(cluster.scan({ limit: 2 })).toEqual(["a1=v", "az=v"]);
  expect(cluster.ran).toEqual(["ordered.scanPage"]);
});

test("a group id leaves out the keys of all other groups", () => {
  const cluster = new OrderedCluster();
  writeAll(cluster, ["a", "b", "c"], "v");
  for (const reverse of [false, true]) expect(cluster.scan({ group: 2, reverse })).toEqual(["b=v"]);
  expect(cluster.scan({ group: 2, start: "c" })).toEqual([]);
  expect(cluster.ask((keys, ...rest) => keys.get({ key: "a", group: 2 }, ...rest))).toBeNull();
  expect(cluster.scan({ group: 4 })).toBe("refused: invalid");
});

test("a scan that finds no memory is not cut short", () => {
  const cluster = new OrderedCluster();
  writeAll(cluster, ["a", "b"], "v");
  expect(cluster.scan({ mayKeep: () => false })).toBe("notRun: overloaded");
});

test("the latest commit counts deletions, also of a key that never existed", () => {
  const cluster = new OrderedCluster();
  expect(cluster.latestCommit("b")).toBeNull();
  const before = cluster.timestamp();
  cluster.write("b", null);
  expect(cluster.latestCommit("b")).toBeGreaterThan(before);
  expect(cluster.latestCommit("")).toBeGreaterThanOrEqual(cluster.latestCommit("b") as bigint);
});

test("timestamps differ, and lie between earlier and later writes, although one clock is seconds ahead", () => {
  const cluster = new OrderedCluster();
  cluster.redis.node(2).host.clock.wall += 9000;
  cluster.write("b", "ahead");
  expect(cluster.scan()).toEqual(["b=ahead"]);
  const calls = [1, 2, 3].map(() => cluster.begin<bigint>((keys, ...rest) => keys.timestamp(...rest)));
  const times = calls
    .map((call) => cluster.finish(call))
    .map((result) => (result.kind === "done" ? result.value : 0n));
  expect(new Set(times).size).toBe(3);
  cluster.write("c", "later");
  for (const at of times) expect(cluster.scan({ at })).toEqual(["b=ahead"]);
});

test("unlogged read time: a read at a time finds the same after a change to a leader with a slow clock", () => {
  const cluster = new OrderedCluster();
  const { clock } = cluster.redis.node(1).host;
  clock.wall += 20_000;
  const at = BigInt(clock.wall + 900) << 16n;
  expect(cluster.get("a", at)).toBeNull();
  cluster.handOver(1, 1, 2);
  cluster.write("a", "late");
  expect([cluster.get("a", at), cluster.get("a")]).toEqual([null, "late"]);
});

test("each group picks a commit time: no time shows one half of a transaction", () => {
  const cluster = new OrderedCluster();
  const start = cluster.timestamp();
  cluster.preWrite(start, { a: "1", b: "1" });
  cluster.redis.node(2).host.clock.wall += 5000;
  expect(cluster.commit(start)).toEqual([]);
  const at = cluster.latestCommit("a") as bigint;
  expect(cluster.latestCommit("b")).toBe(at);
  expect([cluster.scan({ at: at - 1n, end: "c" }), cluster.scan({ at, end: "c" })]).toEqual([
    [],
    ["a=1", "b=1"],
  ]);
});

test("a scan waits for a commit that is acknowledged, but not finished in its group", () => {
  const cluster = new OrderedCluster();
  const start = cluster.timestamp();
  cluster.preWrite(start, { a: "1", c: "1" });
  const release = keepPrepared(cluster.redis);
  expect(cluster.commit(start)).toEqual([]);
  const at = cluster.timestamp();
  const scan = cluster.begin((keys, ...rest) => keys.scan({ start: "", end: "", limit: 5, at }, ...rest));
  cluster.redis.pass(500);
  expect(scan.result).toBeUndefined();
  release();
  expect(cluster.finish(scan)).toMatchObject({ value: [{ key: "a" }, { key: "c" }] });
});

test("times in the future and beyond the retention are refused", () => {
  const cluster = new OrderedCluster();
  const at = cluster.timestamp();
  expect(cluster.get("a", at + (5000n << 16n))).toBe("refused: invalid");
  cluster.jump(RETENTION_MS + 1000);
  expect([cluster.get("a", at), cluster.scan({ at })]).toEqual(["refused: compacted", "refused: compacted"]);
});

test("a scan without a timestamp that meets a lock takes a time, so that later transactions cannot starve it", () => {
  const cluster = new OrderedCluster();
  const start = cluster.timestamp();
  cluster.preWrite(start, { a: "1", c: "1" });
  const release = keepPrepared(cluster.redis);
  cluster.commit(start);
  cluster.ran.length = 0;
  const scan = cluster.begin((keys, ...rest) => keys.scan({ start: "c", end: "", limit: 5 }, ...rest));
  cluster.redis.pass(200);
  expect(cluster.ran).toContain("ordered.clock");
  release();
  expect(cluster.finish(scan)).toMatchObject({ value: [{ key: "c", value: "1" }] });
});
