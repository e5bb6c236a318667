// Old versions, deleted keys and ended transactions go away, and nothing else does.
import { Space } from "../../../../../src/storage/engine/index";
import { keepPrepared } from "../../redis/several-groups/prepared-transactions";
import { OrderedCluster, RETENTION_MS, TRANSACTION_LIFE_MS } from "./ordered-cluster";

const LONG = "L".repeat(3000);
const SPACES = [
  Space.ordered,
  Space.orderedVersion,
  Space.intent,
  Space.clientTransaction,
  Space.orderedValue,
];

function rowsOf(cluster: OrderedCluster): number[] {
  return SPACES.map((space) => cluster.rowsIn(space));
}

test("a value that was replaced within the retention stays, however long ago it was written", () => {
  const cluster = new OrderedCluster();
  for (const value of [LONG, "short", LONG + "kept"]) cluster.write("b", value);
  cluster.jump(2 * RETENTION_MS);
  const at = cluster.timestamp();
  cluster.write("b", "new");
  expect(rowsOf(cluster)).toEqual([1, 3, 0, 0, 2]);
  cluster.collect();
  expect(rowsOf(cluster)).toEqual([1, 1, 0, 0, 1]);
  expect([cluster.get("b", at), cluster.get("b")]).toEqual([LONG + "kept", "new"]);
});

test("a node with a longer retention refuses reads below the logged horizon", () => {
  const cluster = new OrderedCluster();
  cluster.write("a", "old");
  const at = cluster.timestamp();
  cluster.write("a", "new");
  cluster.jump(2 * RETENTION_MS);
  cluster.collect();
  cluster.store = cluster.newStore(100 * RETENTION_MS);
  expect([cluster.get("a", at), cluster.scan({ at })]).toEqual(["refused: compacted", "refused: compacted"]);
});

test("a deleted key shows its conflict as long as a transaction may live, and then leaves no row", () => {
  const cluster = new OrderedCluster();
  cluster.write("b", LONG);
  const start = cluster.timestamp();
  for (const key of ["b", "never", "back"]) cluster.write(key, null);
  cluster.write("back", "v");
  cluster.jump(RETENTION_MS + 1000);
  cluster.collect();
  expect(rowsOf(cluster)).toEqual([3, 3, 0, 0, 0]);
  const shorter = cluster.store;
  cluster.store = cluster.newStore(100 * RETENTION_MS);
  expect(cluster.preWrite(start, { b: "1" })).toEqual(["newer"]);

  const longer = cluster.store;
  cluster.store = shorter;
  cluster.jump(TRANSACTION_LIFE_MS);
  cluster.collect();
  expect([rowsOf(cluster), cluster.scan()]).toEqual([[1, 0, 0, 0, 0], ["back=v"]]);
  cluster.store = longer;
  expect(cluster.preWrite(start, { b: "1" })).toBe("refused: compacted");
});

test("an abandoned transaction is rolled back, and a forgotten outcome is not guessed", () => {
  const cluster = new OrderedCluster();
  const [abandoned, committed] = [cluster.timestamp(), cluster.timestamp()];
  cluster.preWrite(abandoned, { a: LONG, c: "1" });
  cluster.preWrite(committed, { b: "1" });
  cluster.commit(committed);
  cluster.collect();
  expect(rowsOf(cluster)).toEqual([1, 0, 2, 2, 1]);
  cluster.jump(TRANSACTION_LIFE_MS);
  cluster.collect();
  expect(cluster.commit(abandoned)).toEqual(["rolledBack"]);
  cluster.collect();
  expect(rowsOf(cluster)).toEqual([1, 0, 0, 0, 0]);
  expect([cluster.commit(committed), cluster.rollback(committed)]).toEqual([
    "refused: compacted",
    "refused: compacted",
  ]);
});

test("a pass goes through many pages", () => {
  const cluster = new OrderedCluster();
  for (let at = 0; at < 1300; at++)
    cluster.begin((keys, ...rest) => keys.write({ key: "a", value: `${at}` }, ...rest));
  cluster.redis.pass(200);
  cluster.jump(2 * RETENTION_MS);
  cluster.collect();
  expect([rowsOf(cluster), cluster.get("a"), cluster.store.collector.deletedRowsTotal]).toEqual([
    [1, 0, 0, 0, 0],
    "1299",
    1299,
  ]);
});

test("the collector does not wait for the locks of transactions, which under load never all end", () => {
  const cluster = new OrderedCluster();
  for (const key of ["a", "b", "c", "az", "bz", "cz"]) cluster.write(key, "1");
  for (const key of ["a", "b", "c"]) cluster.write(key, "2");
  cluster.jump(2 * RETENTION_MS);
  const start = cluster.timestamp();
  cluster.preWrite(start, { az: "2", bz: "2", cz: "2" });
  keepPrepared(cluster.redis);
  expect(cluster.commit(start)).toEqual([]);
  cluster.collect();
  expect(cluster.store.collector.deletedRowsTotal).toBe(3);
});

test("a page that fails holds up no other group, and the next pass collects it", () => {
  const cluster = new OrderedCluster();
  for (const key of ["a", "c", "a", "c"]) cluster.write(key, "value");
  cluster.jump(2 * RETENTION_MS);
  jest.spyOn(cluster.runners.get(3)!, "run").mockImplementationOnce((_operation, _input, _options, done) => {
    done({ kind: "unknown" });
    return { cancel: () => undefined };
  });
  for (const left of [1, 0]) {
    cluster.collect();
    expect(cluster.rowsIn(Space.orderedVersion)).toBe(left);
  }
});
