// Commit times, and reads at a time.
import { isLater, loaded } from "../../../../../src/database/kv/index";
import type { HlcTime } from "../../../../../src/database/kv/index";
import { keepPrepared } from "../../../protocols/redis/several-groups/prepared-transactions";
import { OperationCluster, getting, operationOf, putting, scanningAt } from "./operation-cluster";

/** A time that is `aheadMs` ahead of the clock of group 1. */
function timeIn(cluster: OperationCluster, aheadMs: number): HlcTime {
  return { ms: cluster.evaluator(1).hlc.read().ms + aheadMs, counter: 7 };
}

function timesOf(cluster: OperationCluster, node: number, ...keys: string[]): HlcTime[] {
  return cluster.run(node, getting(...keys)).map((head) => head!.time);
}

test("all rows of a write get one time, and later writes get later ones", () => {
  const cluster = new OperationCluster();
  cluster.start(1, putting({ a1: "", a2: "" }));
  cluster.run(1, putting({ a3: "" }));
  const [first, second, third] = timesOf(cluster, 1, "a1", "a2", "a3");
  expect(second).toEqual(first);
  expect(isLater(third!, first!)).toBe(true);
  expect(
    isLater(
      third!,
      cluster.run(
        1,
        operationOf("read", [], (rows) => loaded(() => rows.clock)),
      ),
    ),
  ).toBe(false);
});

test("unlogged read time: after a read at a time, the next leader writes later than that", () => {
  const cluster = new OperationCluster();
  const time = timeIn(cluster, 9000);
  expect(cluster.run(1, scanningAt(1, time))).toEqual([]);
  cluster.handOver(1, 1, 2);
  cluster.run(2, putting({ a: "1" }));
  expect(cluster.run(2, scanningAt(1, time))).toEqual([]);
});

test("a read at a closed time logs nothing, and one in the same millisecond but later does", () => {
  const cluster = new OperationCluster();
  const time = timeIn(cluster, 9000);
  cluster.run(1, scanningAt(1, time));
  expect(cluster.start(1, scanningAt(1, time)).outcome?.kind).toBe("done");
  const later = cluster.start(1, scanningAt(1, { ...time, counter: time.counter + 2 }));
  expect(later.outcome).toBeUndefined();
  expect(cluster.outcomeOf(later)?.kind).toBe("done");
});

test("a read at a time waits for earlier writes that are not committed yet", () => {
  const cluster = new OperationCluster();
  cluster.start(1, putting({ a: "1" }));
  expect(cluster.run(1, scanningAt(1, timeIn(cluster, 1)))).toEqual(["a"]);
});

test("a time lies in the future if it is above the group's clock, and over a second ahead of the wall clock", () => {
  const cluster = new OperationCluster();
  const [near, far] = [timeIn(cluster, 900), timeIn(cluster, 5000)];
  const asking = operationOf("read", [], (rows) => loaded(() => [rows.isFuture(near), rows.isFuture(far)]));
  expect(cluster.run(1, asking)).toEqual([false, true]);
  cluster.run(1, scanningAt(1, far));
  expect(cluster.run(1, asking)).toEqual([false, false]);
});

describe.each([
  ["the coordinator tells the home", [], false],
  ["the home asks the others", ["commit"], false],
  ["new leaders find the prepared records", ["commit"], true],
  ["a new leader of the home finds the outcome", [], true],
] as const)(
  "each group picks a commit time: all rows get the latest one if %s",
  (_name, lost, changesLeaders) => {
    test.each([1, 2, 3])("the clock of group %i runs ahead when it prepares", (fast) => {
      const cluster = new OperationCluster();
      const ahead = timeIn(cluster, 9000);
      const { transactions } = cluster.redis.node(fast);
      const serve = transactions.serve.bind(transactions);
      transactions.serve = (group, request, done) => {
        if (request.kind === "prepare") cluster.evaluator(fast).hlc.observe(ahead.ms, ahead.counter);
        serve(group, request, done);
      };
      const finish = keepPrepared(cluster.redis, ...lost);
      cluster.run(3, putting({ a: "1", b: "1", c: "1" }));
      if (changesLeaders) for (const group of [1, 2, 3]) cluster.handOver(group, group, (group % 3) + 1);
      finish();
      const times = timesOf(cluster, 1, "a", "b", "c");
      expect(times).toEqual(times.map(() => ({ ...ahead, counter: ahead.counter + 1 })));
      // Every group has raised its clock.
      const leaderOf = (group: number): number => (changesLeaders ? (group % 3) + 1 : group);
      for (const group of [1, 2, 3])
        expect(isLater(times[0]!, cluster.evaluator(leaderOf(group), group).hlc.read())).toBe(false);
    });
  },
);

test("a scan at a time waits for a prepared transaction, unless that will commit later", () => {
  const cluster = new OperationCluster();
  const before = timeIn(cluster, -1);
  const finish = keepPrepared(cluster.redis);
  cluster.run(3, putting({ a: "1", b: "1" }));
  const after = cluster.start(2, scanningAt(2, timeIn(cluster, 1)));
  expect(cluster.run(2, scanningAt(2, before))).toEqual([]);
  expect(after.outcome).toBeUndefined();
  // Only that read has passed the lock.
  expect(cluster.start(2, getting("b")).outcome).toBeUndefined();
  finish();
  expect(after.outcome).toMatchObject({ value: ["b"] });
});
