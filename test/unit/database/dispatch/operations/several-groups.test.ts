// Operations over several groups, and how their rows are locked and watched.
import { loaded } from "../../../../../src/database/kv/index";
import { Space, groupRowKey } from "../../../../../src/storage/engine/index";
import { keepPrepared } from "../../../protocols/redis/several-groups/prepared-transactions";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import {
  OperationCluster,
  adding,
  getting,
  headOf,
  headsOf,
  operationOf,
  putHead,
  putting,
  readHeads,
  valuesOf,
} from "./operation-cluster";
import type { Call } from "./operation-cluster";

test("an operation over several groups changes all of them, through any node", () => {
  const cluster = new OperationCluster();
  const outcome = cluster.outcomeOf(cluster.start(3, adding({ a: 5, b: -5 })));
  expect(outcome?.kind === "done" && outcome.index).toBeGreaterThan(1);
  expect(valuesOf(cluster.run(2, getting("a", "b", "c")))).toEqual(["5", "-5", null]);
});

test("unlocked rows: a write between the read and the prepare of a transaction is not overwritten", () => {
  const cluster = new OperationCluster();
  const transfer = adding({ a: -1, b: 1 });
  let hasInterfered = false;
  const interrupted = operationOf("write", headsOf("a", "b"), function* (rows) {
    yield* transfer.run(rows);
    if (!hasInterfered) cluster.start(1, adding({ a: 100 }));
    hasInterfered = true;
  });
  cluster.run(3, interrupted);
  expect(valuesOf(cluster.run(3, getting("a", "b")))).toEqual(["99", "1"]);
  expect(cluster.redis.node(3).server.coordinator!.statistics.refused).toBe(1);
});

test("unlocked rows: reads, scans and blind writes wait for a prepared transaction, unless they are elsewhere", () => {
  const cluster = new OperationCluster();
  const finish = keepPrepared(cluster.redis);
  cluster.run(3, putting({ a: "1", b1: "1" }));
  const scanning = (lower: string, upper: string) =>
    operationOf("read", [{ group: 2 }], function* (rows) {
      return (yield* loaded(() => rows.scan(headOf(lower), headOf(upper), { maxRows: 9, maxBytes: 999 })))
        .keys;
    });
  const calls = [
    cluster.start(2, scanning("b", "b2")),
    cluster.start(2, getting("b1")),
    cluster.start(2, putting({ b1: "2" })),
  ];
  expect(cluster.run(2, scanning("b2", "b3"))).toEqual([]);
  cluster.run(2, putting({ b2: "1" }));
  expect(calls.map(({ outcome }) => outcome)).toEqual([undefined, undefined, undefined]);
  finish();
  expect(calls[0]!.outcome).toMatchObject({ value: [headOf("b1")] });
  expect(calls[1]!.outcome).toMatchObject({ value: [{ value: expect.stringMatching(/^[12]$/) as string }] });
  expect(valuesOf(cluster.run(2, getting("b1")))).toEqual(["2"]);
});

test("a row that a transaction has only read can be read but not changed, also under a new leader", () => {
  const cluster = new OperationCluster();
  const finish = keepPrepared(cluster.redis);
  const copying = (from: string, to: string) =>
    operationOf("write", headsOf(from, to), function* (rows) {
      putHead(rows, to, String(valuesOf(yield* readHeads(rows, [from]))[0]));
    });
  cluster.run(3, copying("b", "a"));
  cluster.handOver(2, 2, 3);
  const write = cluster.start(3, putting({ b: "1" }));
  cluster.run(3, copying("b", "b2"));
  expect(write.outcome).toBeUndefined();
  finish();
  expect(valuesOf(cluster.run(3, getting("a", "b", "b2")))).toEqual(["null", "1", "null"]);
});

describe("while a stream of transactions reads the row of a group", () => {
  const row = groupRowKey(2, "horizon");
  const guarded = (amounts: Record<string, number>) =>
    operationOf("write", [{ row }, ...headsOf(...Object.keys(amounts))], function* (rows) {
      yield* loaded(() => rows.get(row));
      yield* adding(amounts).run(rows);
    });

  /** Each reader begins before the one before it has ended. Returns after the call has its outcome, or after 20 readers. */
  function readUntil(cluster: OperationCluster, start: () => Call<void>): Call<void> {
    const held: (() => void)[] = [];
    for (const { transactions } of cluster.redis.nodes.values()) {
      const request = transactions.request.bind(transactions);
      transactions.request = (...parts) => {
        const [, group, { kind }] = parts;
        if (group === 2 && (kind === "finish" || kind === "commit")) held.push(() => request(...parts));
        else request(...parts);
      };
    }
    let call: Call<void> | undefined;
    for (let reader = 0; reader < 20 && call?.outcome === undefined; reader++) {
      const earlier = held.splice(0);
      cluster.start(3, guarded({ [`a${reader}`]: 1 }));
      cluster.redis.pass(TICK_MS);
      call ??= start();
      for (const finish of earlier) finish();
      cluster.redis.pass(TICK_MS);
    }
    return call!;
  }

  test("a write of that row gets its turn", () => {
    const cluster = new OperationCluster();
    const write = operationOf("write", [{ row }], (rows) => loaded(() => rows.put(row, "1")));
    expect(readUntil(cluster, () => cluster.start(2, write)).outcome?.kind).toBe("done");
  });

  test("a transaction that was refused twice, and so locks its rows first, gets its turn", () => {
    const cluster = new OperationCluster();
    let runs = 0;
    const disturbed = operationOf("write", headsOf("a", "b"), function* (rows) {
      yield* guarded({ a: 1, b: 1 }).run(rows);
      if (++runs <= 2) cluster.start(2, adding({ b: 1 }));
    });
    expect(readUntil(cluster, () => cluster.start(3, disturbed)).outcome?.kind).toBe("done");
    expect(runs).toBe(3);
  });
});

test("an operation that reaches for a row of another group runs as a transaction", () => {
  const cluster = new OperationCluster();
  cluster.run(1, putting({ a: "c" }));
  const following = operationOf("write", headsOf("a"), function* (rows) {
    const [next] = valuesOf(yield* readHeads(rows, ["a"]));
    yield* adding({ a2: 1, [next!]: 1 }).run(rows);
  });
  cluster.run(1, following);
  cluster.run(1, { ...putting({ a3: "1", b: "1" }), targets: () => headsOf("a3") });
  expect(valuesOf(cluster.run(2, getting("a2", "c", "a3", "b")))).toEqual(["1", "1", "1", "1"]);
});

test("many transfers between the same rows keep the sum", () => {
  const cluster = new OperationCluster();
  const amounts = [
    { a: -1, b: 1 },
    { b: -2, c: 2 },
    { c: -3, a: 3 },
  ];
  const calls = Array.from({ length: 12 }, (_, at) =>
    cluster.start((at % 3) + 1, adding(amounts[at >> 2]! as Record<string, number>)),
  );
  expect(calls.map((call) => cluster.outcomeOf(call)?.kind)).toEqual(calls.map(() => "done"));
  expect(valuesOf(cluster.run(1, getting("a", "b", "c")))).toEqual(["8", "-4", "-4"]);
});

test("an operation for all groups locks all keys, and reaches the row of each group", () => {
  const cluster = new OperationCluster();
  const finish = keepPrepared(cluster.redis);
  const marking = operationOf("write", ["allGroups"], (rows) =>
    loaded(() => [1, 2, 3].forEach((group) => rows.put(groupRowKey(group, "mark"), `${group}`))),
  );
  cluster.run(2, marking);
  expect(cluster.evaluator(3).locks.areAllLocked).toBe(true);
  finish();
  const { storage } = cluster.redis.node(1).host;
  expect([1, 2, 3].map((group) => storage.get(group, groupRowKey(group, "mark"), "anywhere"))).toEqual([
    "1",
    "2",
    "3",
  ]);
});

test("Redis keys and plain rows do not meet, not even in the physical database 255", () => {
  const cluster = new OperationCluster();
  const client = cluster.redis.connect(1);
  cluster.run(1, putting({ a: "1" }));
  for (let flushes = 0; flushes < 15; flushes++) client.call("FLUSHALL");
  expect(cluster.evaluator(1).databases.all()[15]).toBe(255);
  expect(valuesOf(cluster.run(1, getting("a")))).toEqual(["1"]);
  const finish = keepPrepared(cluster.redis, "commit");
  const row = `${String.fromCharCode(Space.ordered)}a{a}`;
  cluster.run(3, putting({ [row.slice(1)]: "1", b: "1" }));
  client.call("SELECT", 15);
  expect(client.call("SET", row, "1")).toBe("OK");
  finish();
});

test("a transaction that times out has not run while it reads, and is unknown once it prepares", () => {
  const cluster = new OperationCluster();
  const { transactions } = cluster.redis.node(3);
  const request = transactions.request.bind(transactions);
  let lost = "read";
  transactions.request = (node, group, message, done) => {
    if (message.kind !== lost || group !== 2) request(node, group, message, done);
  };
  const options = { timeoutMs: 5 * TICK_MS };
  expect(cluster.outcomeOf(cluster.start(3, adding({ a: 1, b: 1 }), options))).toEqual({
    kind: "notRun",
    reason: "timeout",
  });
  lost = "prepare";
  expect(cluster.outcomeOf(cluster.start(3, adding({ a: 1, b: 1 }), options))).toEqual({ kind: "unknown" });
  cluster.redis.pass(8 * ELECTION_MS);
  expect(valuesOf(cluster.run(1, getting("a", "b")))).toEqual([null, null]);
});

test("a transaction is refused while the leader of one of its groups is short of space", () => {
  const cluster = new OperationCluster();
  cluster.redis.node(1).disk.shortLeader = 3;
  expect(cluster.start(1, putting({ a: "1", c: "1" })).outcome).toEqual({
    kind: "notRun",
    reason: "noSpace",
  });
  cluster.run(1, putting({ a: "1", b: "1" }));
});
