// PreWrite, Commit and Rollback over several groups.
import { MAX_KEY_BYTES } from "../../../../../src/protocols/grpc/ordered/limits";
import { Space } from "../../../../../src/storage/engine/index";
import { OrderedCluster, RETENTION_MS } from "./ordered-cluster";

const LONG = "L".repeat(3000);

test("prewritten changes are invisible, and appear together at the commit, which may be repeated", () => {
  const cluster = new OrderedCluster();
  cluster.write("c", "old");
  const start = cluster.timestamp();
  for (const changes of [{ a: "0" }, { a: "1", c: null }, { b: "2" }])
    expect(cluster.preWrite(start, changes)).toEqual([]);
  const before = cluster.timestamp();
  expect(cluster.scan()).toEqual(["c=old"]);
  expect([cluster.commit(start, "a"), cluster.commit(start, "b", "c")]).toEqual([[], []]);
  expect([cluster.scan(), cluster.scan({ at: before })]).toEqual([["a=1", "b=2"], ["c=old"]]);
  expect([cluster.rollback(start), cluster.preWrite(start, { a: "9" })]).toEqual([
    "refused: alreadyCommitted",
    ["committed"],
  ]);
  expect(cluster.rowsIn(Space.intent)).toBe(0);
});

test("of two transactions that write one key, the second fails, and locks nothing", () => {
  const cluster = new OrderedCluster();
  const [first, second] = [cluster.timestamp(), cluster.timestamp()];
  cluster.preWrite(first, { b: "1" });
  expect(cluster.preWrite(second, { a: "2", b: "2" })).toEqual(["locked"]);
  expect([cluster.write("b", "3"), cluster.write("b", null)]).toEqual(["refused: locked", "refused: locked"]);
  cluster.commit(first);
  expect(cluster.preWrite(second, { a: "2", b: "2" })).toEqual(["newer"]);
  expect([cluster.commit(second), cluster.write("a", "free")]).toEqual([["notBegun"], undefined]);
});

test("a deletion after start_ts is a conflict", () => {
  const cluster = new OrderedCluster();
  const start = cluster.timestamp();
  cluster.write("b", null);
  expect(cluster.preWrite(start, { b: "1" })).toEqual(["newer"]);
});

test("a commit that names a key whose PreWrite has failed commits nothing", () => {
  const cluster = new OrderedCluster();
  const start = cluster.timestamp();
  cluster.write("b", "other");
  expect([cluster.preWrite(start, { a: "1" }), cluster.preWrite(start, { b: "1" })]).toEqual([[], ["newer"]]);
  expect(cluster.commit(start, "a", "b")).toEqual(["notPrewritten"]);
  expect(cluster.scan()).toEqual(["b=other"]);
});

test("PreWrite as a prepared record: a client that pauses can still roll back", () => {
  const cluster = new OrderedCluster();
  const start = cluster.timestamp();
  cluster.preWrite(start, { a: LONG, c: "1" });
  cluster.redis.pass(5000);
  cluster.handOver(3, 3, 1);
  expect([cluster.rollback(start), cluster.rollback(start), cluster.commit(start)]).toEqual([
    undefined,
    undefined,
    ["rolledBack"],
  ]);
  expect([cluster.scan(), cluster.rowsIn(Space.intent), cluster.rowsIn(Space.orderedValue)]).toEqual([
    [],
    0,
    0,
  ]);
});

test("a rollback that overtakes its PreWrite stops it", () => {
  const cluster = new OrderedCluster();
  const start = cluster.timestamp();
  cluster.rollback(start);
  expect([cluster.preWrite(start, { a: "1" }), cluster.write("a", "free")]).toEqual([
    ["rolledBack"],
    undefined,
  ]);
});

test.each(["a put", "a transaction"])(
  "after %s has taken an expired lock, the commit fails as a whole",
  (taker) => {
    const cluster = new OrderedCluster();
    const start = cluster.timestamp();
    cluster.preWrite(start, { a: LONG, b: LONG }, 2000);
    cluster.jump(2500);
    const other = cluster.timestamp();
    if (taker === "a put") expect(cluster.write("b", "2")).toBeUndefined();
    else expect(cluster.preWrite(other, { b: "2" })).toEqual([]);
    expect([cluster.commit(start), cluster.commit(start)]).toEqual([["lockLost"], ["rolledBack"]]);
    if (taker !== "a put") expect(cluster.commit(other)).toEqual([]);
    expect([cluster.scan(), cluster.rowsIn(Space.intent), cluster.rowsIn(Space.orderedValue)]).toEqual([
      ["b=2"],
      0,
      0,
    ]);
  },
);

test("an expired lock that nobody has taken still commits, and a rollback leaves the taker's lock alone", () => {
  const cluster = new OrderedCluster();
  const [kept, lost] = [cluster.timestamp(), cluster.timestamp()];
  cluster.preWrite(kept, { a: "1" }, 1);
  cluster.preWrite(lost, { b: "1" }, 1);
  cluster.jump(100);
  const taker = cluster.timestamp();
  cluster.preWrite(taker, { b: "2" });
  cluster.rollback(lost);
  expect([cluster.commit(kept), cluster.commit(taker), cluster.scan()]).toEqual([[], [], ["a=1", "b=2"]]);
});

test("a commit and a rollback at once have one winner", () => {
  for (const isCommitFirst of [true, false]) {
    const cluster = new OrderedCluster();
    const start = cluster.timestamp();
    cluster.preWrite(start, { a: "1", b: "1", c: "1" });
    const commit = () => cluster.begin((keys, ...rest) => keys.commit({ start, keys: [] }, ...rest));
    const early = isCommitFirst ? commit() : undefined;
    const rollback = cluster.begin((keys, ...rest) => keys.rollback({ start }, ...rest));
    const committed = cluster.finish(early ?? commit());
    const isRolledBack = cluster.finish(rollback).kind === "done";
    expect(committed).toMatchObject({ value: isRolledBack ? [{ reason: "rolledBack" }] : [] });
    expect(cluster.scan()).toHaveLength(isRolledBack ? 0 : 3);
  }
});

test("only the user of a transaction may continue it", () => {
  const cluster = new OrderedCluster();
  const start = cluster.timestamp();
  cluster.ask((keys, ...rest) =>
    keys.preWrite({ start, user: "ada", mutations: [{ key: "a", value: "1" }] }, ...rest),
  );
  const answers = [cluster.preWrite(start, { b: "1" }), cluster.commit(start), cluster.rollback(start)];
  expect(new Set(answers)).toEqual(new Set(["refused: forbidden"]));
});

test("the limit on keys counts over all PreWrites of a transaction", () => {
  const cluster = new OrderedCluster();
  const start = cluster.timestamp();
  const longKeys = (from: number) =>
    Object.fromEntries(
      Array.from({ length: 2 }, (_, at) => [
        `${"abc"[(from + at) % 3]}${from + at}`.padEnd(MAX_KEY_BYTES, "\0"),
        "v",
      ]),
    );
  expect([cluster.preWrite(start, longKeys(0)), cluster.preWrite(start, longKeys(2))]).toEqual([[], []]);
  expect(cluster.preWrite(start, { more: "" })).toBe("refused: invalid");
  expect([cluster.commit(start), cluster.scan({ keysOnly: true }).length]).toEqual([[], 4]);
});

test("a start_ts beyond the retention is refused", () => {
  const cluster = new OrderedCluster();
  const start = cluster.timestamp();
  cluster.jump(RETENTION_MS + 1000);
  expect(cluster.preWrite(start, { a: "1" })).toBe("refused: compacted");
});
