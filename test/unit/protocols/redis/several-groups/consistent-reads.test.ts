// A read of several keys shows values that were current together, also if it has to wait while others write.
import { KeyLock } from "../../../../../src/database/kv/locks/key-locks";
import { encodeCommand } from "../../../../../src/formats/resp/index";
import { attemptOf } from "../../../database/transactions/groups";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import { moveSlot, newShardedCluster } from "../redis-cluster";
import type { RedisCluster } from "../redis-cluster";

const LONG = "x".repeat(2_000_000);

test.each([
  ["MGET", "{b}long", "{b}first", "{b}second"],
  ["EVAL_RO", "return redis.call('MGET', KEYS[1], '{b}first', '{b}second')", "1", "{b}long"],
])("a long %s does not show a write without a transaction that was acknowledged before it", (...words) => {
  const cluster = newShardedCluster();
  const { evaluator, transactions } = cluster.node(1);
  const [reader, writer] = [cluster.connect(1), cluster.connect(1)];
  // Keys with the tag "b" are in group 1, and "foo" is in another one.
  writer.call("MSET", "{b}long", LONG, "{b}first", "old", "{b}second", "old");
  // The view of the read waits for an earlier transaction.
  const keys = [{ database: 0, userKey: "{b}other", isWritten: true }];
  const earlier = new KeyLock({ attempt: attemptOf(1), keys, locksAll: false, expiresMs: 0 });
  evaluator.locks.add(earlier);
  reader.send(...words);
  cluster.pass(TICK_MS);
  const request = transactions.request.bind(transactions);
  transactions.request = (node, group, message, done): void => {
    if (message.kind !== "commit") request(node, group, message, done);
  };
  expect(writer.call("MSET", "{b}first", "new", "foo", "new")).toBe("OK");
  expect(writer.call("SET", "{b}second", "new")).toBe("OK");
  evaluator.locks.end(earlier);
  cluster.pass(10 * ELECTION_MS);
  const [values] = reader.taken() as string[][];
  expect(values?.slice(1)).toEqual(["new", "new"]);
});

test("a long read begins again if one of its slots has moved while it waited for its view", () => {
  const cluster = newShardedCluster();
  const { locks } = cluster.node(1).evaluator;
  const [reader, writer] = [cluster.connect(1), cluster.connect(1)];
  // At first, "a" and "b" are in group 1. The slot of "b" is empty, so it may move.
  writer.call("MSET", "{a}long", LONG, "a", "old");
  const keys = [{ database: 0, userKey: "{a}other", isWritten: true }];
  const earlier = new KeyLock({ attempt: attemptOf(1), keys, locksAll: false, expiresMs: 0 });
  locks.add(earlier);
  reader.send("MGET", "{a}long", "b", "a");
  cluster.pass(TICK_MS);
  moveSlot(cluster, "b", 2);
  expect(writer.call("SET", "b", "new")).toBe("OK");
  expect(writer.call("SET", "a", "new")).toBe("OK");
  locks.end(earlier);
  cluster.pass(10 * ELECTION_MS);
  // The view of group 1 has the new "a", but no "b".
  const [reply] = reader.taken();
  expect(Array.isArray(reply) ? reply.slice(1) : reply).toEqual(["new", "new"]);
});

test("a transaction that has read an uncommitted write confirms its other keys only after that commit", () => {
  const cluster = newShardedCluster();
  const [reader, first, second] = [cluster.connect(2), cluster.connect(1), cluster.connect(1)];
  second.call("MSET", "b", "old", "foo", "old");
  cluster.pass(ELECTION_MS);
  // The entries of group 1, which has "b", are lost for a while.
  cluster.hosts.arrives = ({ messages }) =>
    !messages.some(({ group, message }) => group === 1 && message.entries.length > 0);
  first.send("SET", "b", "new");
  reader.sendAll(["MULTI"], ["GET", "b"], ["GET", "foo"], ["EXEC"]);
  cluster.pass(2 * TICK_MS);
  // This client sees that "foo" has changed before "b".
  expect(second.call("SET", "foo", "new")).toBe("OK");
  expect(second.call("GET", "b")).toBe("old");
  cluster.hosts.arrives = () => true;
  cluster.pass(2 * ELECTION_MS);
  expect(reader.taken().at(-1)).toEqual(["new", "new"]);
});

test("BLPOP does not time out if its lists were never empty together", () => {
  const cluster = newShardedCluster();
  const [waiter, mover] = [cluster.connect(2), cluster.connect(1)];
  mover.call("RPUSH", "foo", "element");
  // The first read of "foo", in group 3, is late. Questions for data are slower than the timeout.
  const { transactions } = cluster.node(2);
  const request = transactions.request.bind(transactions);
  let lateRead: (() => void) | undefined;
  transactions.request = (node, group, message, done): void => {
    if (group === 3 && lateRead === undefined) lateRead = () => request(node, group, message, done);
    else if (message.kind !== "await") request(node, group, message, done);
  };
  waiter.send("BLPOP", "a", "foo", 0.01);
  cluster.pass(TICK_MS);
  expect(mover.call("LMOVE", "foo", "a", "LEFT", "LEFT")).toBe("element");
  lateRead?.();
  cluster.pass(ELECTION_MS);
  expect(waiter.taken()).toEqual([["a", "element"]]);
});

describe("behind pipelined writes to two groups of the client's node, of which only the second is committed,", () => {
  /** Node 1 leads groups 1 and 3. Returns the function that lets group 1 commit again. */
  function stallFirstGroup(cluster: RedisCluster): () => void {
    cluster.node(3).host.groups[2]!.transferLeadership(1);
    cluster.pass(2 * ELECTION_MS);
    cluster.hosts.arrives = ({ messages }) =>
      !messages.some(({ group, message }) => group === 1 && message.entries.length > 0);
    return () => {
      cluster.hosts.arrives = () => true;
      cluster.pass(2 * ELECTION_MS);
    };
  }

  test("PUBLISH does not reach a subscriber", () => {
    const cluster = newShardedCluster();
    const [writer, subscriber] = [cluster.connect(1), cluster.connect(1)];
    subscriber.call("SUBSCRIBE", "changes");
    const resume = stallFirstGroup(cluster);
    writer.send("SET", "a", "new");
    cluster.pass(TICK_MS);
    writer.sendAll(["SET", "foo", "new"], ["PUBLISH", "changes", "both"]);
    cluster.pass(2 * TICK_MS);
    expect(subscriber.taken()).toEqual([]);
    resume();
    expect(subscriber.taken()).toEqual([["message", "changes", "both"]]);
  });

  test("WAIT does not count a member that lacks the first", () => {
    const cluster = newShardedCluster();
    const writer = cluster.connect(1);
    stallFirstGroup(cluster);
    writer.send("SET", "a", "new");
    cluster.pass(TICK_MS);
    writer.sendAll(["SET", "foo", "new"], ["WAIT", 2, 500]);
    cluster.pass(3 * TICK_MS);
    cluster.hosts.arrives = ({ to }) => to !== 2;
    cluster.pass(10 * ELECTION_MS);
    expect(writer.taken()).toEqual(["OK", "OK", 1]);
  });
});

test("a read behind WATCH over several groups shows a field that was changed before, but not committed yet", () => {
  const cluster = newShardedCluster();
  const [watcher, writer] = [cluster.connect(1), cluster.connect(1)];
  // A field of a large hash has a row of its own, so it changes without the header.
  writer.call("HSET", "b", ...Array.from({ length: 200 }, (_, i) => [`field${i}`, "old"]).flat());
  cluster.pass(ELECTION_MS);
  cluster.hosts.arrives = ({ messages }) =>
    !messages.some(({ group, message }) => group === 1 && message.entries.length > 0);
  writer.send("HSET", "b", "field0", "new");
  watcher.sendAll(["WATCH", "b", "foo"], ["HGET", "b", "field0"]);
  cluster.pass(2 * TICK_MS);
  cluster.hosts.arrives = () => true;
  cluster.pass(2 * ELECTION_MS);
  // EXEC would succeed, because nothing has changed since WATCH. With the old value, it would undo the change.
  expect(watcher.taken()).toEqual(["OK", "new"]);
});

test("a node that is asked for the read point of a removed group answers without one", () => {
  const cluster = newShardedCluster();
  const { server } = cluster.node(2);
  const client = {
    id: 99,
    database: 0,
    protocol: 2 as const,
    user: server.access.users.defaultUser,
    author: undefined,
    readyKey: undefined,
    hasWaited: false,
  };
  const answered = jest.fn();
  server.forwarder!.callStandIn(1, client, encodeCommand(["READPOINT", "read", "9"]), answered);
  cluster.pass(TICK_MS);
  expect(answered).toHaveBeenCalledWith(Buffer.from("*0\r\n"));
});
