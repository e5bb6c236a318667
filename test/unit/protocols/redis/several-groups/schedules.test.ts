// Schedules that break simpler versions of the protocol, played with real commands on three nodes. The README of
// src/database/transactions/ lists all ten, and the tests of the others.
import { Sweeper } from "../../../../../src/database/kv/index";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import { newShardedCluster } from "../redis-cluster";
import type { RedisCluster } from "../redis-cluster";
import { keepPrepared } from "./prepared-transactions";

/** Keys of group 1, which is the home, and of group 3. Each group is led by the node with its number. */
const [A, B] = ["a", "foo"];

test("the sweeper does not harm a large value that only a prepared record names", () => {
  const cluster = newShardedCluster();
  const client = cluster.connect(2);
  const large = "0123456789".repeat(30_000);
  const finish = keepPrepared(cluster);
  expect(client.call("MSET", A, "1", B, large)).toBe("OK");
  const { evaluators, host } = cluster.node(3);
  const { storage, scheduler } = host;
  const sweeper = new Sweeper(evaluators[2]!, { storage, scheduler, group: 3, rowsPerSecond: 10_000 });
  sweeper.start();
  cluster.pass(4 * ELECTION_MS);
  expect([evaluators[2]!.locks.count, sweeper.statistics.passesTotal > 0]).toEqual([1, true]);
  finish();
  expect(client.call("GET", B) === large).toBe(true);
});

test("a long script that meets a locked key does not hold the group, which the end of the transaction needs", () => {
  const cluster = newShardedCluster();
  const [writer, scripter] = [cluster.connect(2), cluster.connect(3)];
  const finish = keepPrepared(cluster);
  expect(writer.call("MSET", A, "1", B, "1")).toBe("OK");
  // The large value makes the script a long write, before it reaches the locked key.
  const script = "redis.call('SET', KEYS[1], ARGV[1]) return redis.call('INCR', KEYS[2])";
  scripter.send("EVAL", script, 2, `{${B}}large`, B, "x".repeat(2_000_000));
  cluster.pass(ELECTION_MS);
  const evaluator = cluster.node(3).evaluators[2]!;
  expect([scripter.taken(), evaluator.locks.isNoneAwaited, evaluator.busy]).toEqual([[], true, false]);
  finish();
  expect(scripter.taken()).toEqual([2]);
});

test("FLUSHALL deletes both keys of an MSET that has finished in one group and is prepared in the other", () => {
  const cluster = newShardedCluster();
  const client = cluster.connect(2);
  const finish = keepPrepared(cluster);
  expect(client.call("MSET", A, "1", B, "1")).toBe("OK");
  expect(client.call("GET", A)).toBe("1");
  client.send("FLUSHALL");
  cluster.pass(2 * TICK_MS);
  expect(client.taken()).toEqual([]);
  finish();
  expect(client.taken()).toEqual(["OK"]);
  expect(client.call("MGET", A, B)).toEqual([null, null]);
});

test("an EXEC that reads nothing fails if a FLUSHALL of its watched key has its OK but has not finished", () => {
  const cluster = newShardedCluster();
  const [watcher, flusher] = [cluster.connect(3), cluster.connect(2)];
  watcher.call("SET", B, "1");
  expect(watcher.call("WATCH", B)).toBe("OK");
  const finish = keepPrepared(cluster);
  expect(flusher.call("FLUSHALL")).toBe("OK");
  watcher.sendAll(["MULTI"], ["EXEC"]);
  cluster.pass(2 * TICK_MS);
  finish();
  expect(watcher.taken()).toEqual(["OK", null]);
});

test("KEYS shows both keys of an MSET that has its OK but has not finished", () => {
  const cluster = newShardedCluster();
  const client = cluster.connect(2);
  const finish = keepPrepared(cluster);
  expect(client.call("MSET", A, "1", B, "1")).toBe("OK");
  client.send("KEYS", "*");
  cluster.pass(2 * TICK_MS);
  finish();
  expect(client.taken()).toEqual([expect.arrayContaining([A, B])]);
});

test("a coordinator whose clock is 10 s ahead does not take a live key for expired", () => {
  const cluster = newShardedCluster();
  const client = cluster.connect(2);
  client.call("SADD", A, "member");
  client.call("PEXPIRE", A, 5000);
  cluster.node(2).host.clock.wall += 10_000;
  expect(client.call("SUNIONSTORE", B, A)).toBe(1);
  expect(client.call("EXISTS", A, B)).toBe(2);
});

test("a script gets its turn although another client changes its key after every read", () => {
  const cluster = newShardedCluster();
  const [renamer, counter] = [cluster.connect(2), cluster.connect(1)];
  counter.call("SET", A, 0);
  const { transactions } = cluster.node(1);
  const serve = transactions.serve.bind(transactions);
  transactions.serve = (group, request, done) => {
    if (request.kind === "prepare") counter.send("INCR", A);
    serve(group, request, done);
  };
  expect(renamer.call("EVAL", "return redis.call('RENAME', KEYS[1], KEYS[2])", 2, A, B)).toBe("OK");
  cluster.pass(ELECTION_MS);
  // Two attempts were refused. The third has locked the key, so the last INCR came behind it.
  expect(counter.taken()).toEqual([1, 2, 1]);
  expect(renamer.call("MGET", A, B)).toEqual(["1", "2"]);
});

describe("FUNCTION DELETE by another client, between WATCH over several groups and EXEC,", () => {
  const LIBRARY = "#!lua name=library\nredis.register_function('one', function() return 1 end)";
  const NOT_FOUND = expect.objectContaining({ message: "ERR Function not found" }) as unknown;

  function watching(cluster: RedisCluster) {
    const client = cluster.connect(3);
    expect(client.call("FUNCTION", "LOAD", LIBRARY)).toBe("library");
    client.call("WATCH", A, B);
    client.call("MULTI");
    client.call("INCR", A);
    client.call("FCALL", "one", 1, B);
    return client;
  }

  test("does not fail the EXEC, which sees the deletion", () => {
    const cluster = newShardedCluster();
    const client = watching(cluster);
    expect(cluster.connect(2).call("FUNCTION", "DELETE", "library")).toBe("OK");
    expect(client.call("EXEC")).toEqual([1, NOT_FOUND]);
  });

  test("delays the EXEC while it has its OK but has not finished", () => {
    const cluster = newShardedCluster();
    const client = watching(cluster);
    const finish = keepPrepared(cluster, "commit");
    expect(cluster.connect(2).call("FUNCTION", "DELETE", "library")).toBe("OK");
    client.send("EXEC");
    cluster.pass(2 * TICK_MS);
    expect(client.taken()).toEqual([]);
    finish();
    expect(client.taken()).toEqual([[1, NOT_FOUND]]);
  });
});
