// INFO and DBSIZE count by the tallies in memory whenever those are exact.
import { RedisNode } from "../../redis-node";

function scene(): { node: RedisNode; counts: (...first: (string | number)[][]) => unknown[] } {
  const node = new RedisNode();
  const client = node.connect();
  client.pipeline(["SET", "a", 1], ["SET", "b", 1, "PX", 5000]);
  const counts = (...first: (string | number)[][]): unknown[] => {
    const [info, size] = client.pipeline(...first, ["INFO", "keyspace"], ["DBSIZE"]).slice(-2);
    return [(info as string).match(/db\d+:keys=\d+,expires=\d+/g), size];
  };
  return { node, counts };
}

test("they show the writes before them, and need no count of rows", () => {
  const { node, counts } = scene();
  const countRows = jest.spyOn(node.kv.evaluator.storage, "countRows");
  expect(counts(["SET", "c", 1])).toEqual([["db0:keys=3,expires=1"], 3]);
  expect(counts(["MOVE", "b", 2])).toEqual([["db0:keys=2,expires=0", "db2:keys=1,expires=1"], 2]);
  expect(counts(["SWAPDB", 0, 2])).toEqual([["db0:keys=1,expires=1", "db2:keys=2,expires=0"], 1]);
  expect(counts(["FLUSHDB"])).toEqual([["db2:keys=2,expires=0"], 0]);
  expect(countRows).not.toHaveBeenCalled();
});

test("they leave out a key that has expired but is still stored", () => {
  const { node, counts } = scene();
  expect(counts()).toEqual([["db0:keys=2,expires=1"], 2]);
  node.kv.clock.wall += 6000;
  expect(counts()).toEqual([["db0:keys=1,expires=0"], 1]);
});

test("INFO reads only the database in which a key has expired", () => {
  const { node, counts } = scene();
  counts(["COPY", "a", "a", "DB", 3]);
  node.kv.clock.wall += 6000;
  const countRows = jest.spyOn(node.kv.evaluator.storage, "countRows");
  const [info, size] = node.connect().pipeline(["SELECT", 3], ["INFO", "keyspace"], ["DBSIZE"]).slice(1);
  expect([(info as string).match(/db\d+:keys=\d+,expires=\d+/g), size]).toEqual([
    ["db0:keys=1,expires=0", "db3:keys=1,expires=0"],
    1,
  ]);
  expect(countRows).toHaveBeenCalledTimes(1);
});
