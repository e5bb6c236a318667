// Operations through a node that does not lead, and through a leader that is deposed. Each takes effect once.
import type { Intercepted } from "../../../protocols/redis/in-process-forwarding";
import { ELECTION_MS } from "../../../raft/host/host-cluster";
import {
  OperationCluster,
  adding,
  getting,
  headsOf,
  operationOf,
  putHead,
  putting,
  valuesOf,
} from "./operation-cluster";

/** Keeps back the next answer. */
function holdAnswer({ redis: { forwarding } }: OperationCluster): Intercepted[] {
  const held: Intercepted[] = [];
  forwarding.intercept = (message) =>
    message.answer !== undefined && held.length === 0 ? held.push(message) : message.pass();
  return held;
}

test("a forwarded write reports a committed index, and every node reads it", () => {
  const cluster = new OperationCluster();
  const outcome = cluster.outcomeOf(cluster.start(2, putting({ a: "1" })));
  expect(outcome).toMatchObject({ kind: "done", index: cluster.evaluator(1).committedIndex });
  expect([1, 2, 3].map((node) => valuesOf(cluster.run(node, getting("a"))))).toEqual([["1"], ["1"], ["1"]]);
});

test.each(["breaks", "stays silent"])(
  "a committed write runs once if the connection to its lost leader %s",
  (what) => {
    const cluster = new OperationCluster();
    const held = holdAnswer(cluster);
    const call = cluster.start(2, adding({ a: 5 }));
    cluster.redis.pass(200);
    cluster.redis.hosts.isolate(1);
    if (what === "breaks") held[0]!.lose();
    expect([held.length, cluster.outcomeOf(call)?.kind]).toEqual([1, "done"]);
    expect(valuesOf(cluster.run(3, getting("a")))).toEqual(["5"]);
  },
);

test("a read does not wait for a silent leader", () => {
  const cluster = new OperationCluster();
  cluster.run(1, putting({ a: "1" }));
  const held = holdAnswer(cluster);
  cluster.redis.hosts.isolate(1);
  expect([valuesOf(cluster.run(2, getting("a"))), held.length]).toEqual([["1"], 1]);
});

test("a write whose output is too long for a receipt is unknown if its answer is lost, and does not run again", () => {
  const cluster = new OperationCluster();
  const held = holdAnswer(cluster);
  let runs = 0;
  const long = operationOf("write", headsOf("a"), function* (rows) {
    yield "pause";
    putHead(rows, "a", String(++runs));
    return "v".repeat(1_100_000);
  });
  const call = cluster.start(2, long);
  cluster.redis.pass(200);
  held[0]!.lose();
  expect([cluster.outcomeOf(call), valuesOf(cluster.run(1, getting("a")))]).toEqual([
    { kind: "unknown" },
    ["1"],
  ]);
});

test("the leader's refusal for lack of space reaches the client", () => {
  const cluster = new OperationCluster();
  cluster.redis.node(1).disk.isShort = true;
  expect(cluster.outcomeOf(cluster.start(2, putting({ a: "1" })))).toEqual({
    kind: "notRun",
    reason: "noSpace",
  });
});

test("a forwarded operation that reaches for another group becomes a transaction of the client's node", () => {
  const cluster = new OperationCluster();
  const both = putting({ a: "1", c: "2" });
  cluster.run(2, { ...both, targets: () => headsOf("a") });
  expect(cluster.redis.node(2).server.coordinator!.statistics.committed).toBe(1);
  expect(valuesOf(cluster.run(3, getting("a", "c")))).toEqual(["1", "2"]);
});

test.each(["survives", "is replaced"])(
  "a deposed leader's own write takes effect once if its entry %s",
  (entry) => {
    const cluster = new OperationCluster();
    const { hosts } = cluster.redis;
    if (entry === "survives") hosts.cut(2, 1).cut(3, 1);
    else hosts.isolate(1);
    const call = cluster.start(1, adding({ a: 5 }));
    cluster.redis.settle();
    hosts.isolate(1);
    cluster.redis.pass(4 * ELECTION_MS);
    expect(call.outcome).toBeUndefined();
    hosts.heal();
    expect([cluster.outcomeOf(call)?.kind, valuesOf(cluster.run(3, getting("a")))]).toEqual(["done", ["5"]]);
  },
);
