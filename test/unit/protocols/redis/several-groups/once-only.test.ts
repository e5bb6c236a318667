// A write takes effect once, in the group that owns its key, also if leaders or slots change while it is under way.
// At first, the keys "a" and "b" are in group 1, and "foo" is in group 3.
import { KeyLock } from "../../../../../src/database/kv/locks/key-locks";
import { ERR_NOT_PROPOSED } from "../../../../../src/protocols/redis/dispatch-errors";
import type { Reply } from "../../../../../src/formats/resp/index";
import { attemptOf } from "../../../database/transactions/groups";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import { moveSlot, newShardedCluster } from "../redis-cluster";

test("a forwarded write is not repeated because the group of the write before it has lost its leader", () => {
  const cluster = newShardedCluster();
  cluster.node(3).host.groups[2]!.transferLeadership(1);
  cluster.pass(2 * ELECTION_MS);
  const client = cluster.connect(2);
  client.sendAll(["INCR", "a"], ["INCR", "foo"]);
  cluster.hop();
  cluster.node(1).evaluator.leadership.following();
  cluster.node(1).host.group.transferLeadership(3);
  cluster.pass(4 * ELECTION_MS);
  expect(client.taken()[1]).toBe(1);
  expect(client.call("GET", "foo")).toBe("1");
});

describe.each(["TRYAGAIN later", ERR_NOT_PROPOSED, "NOTHING 0"])(
  "a script that returns the error '%s' runs once",
  (error) => {
    const script = "if redis.call('INCR', KEYS[1]) == 1 then return redis.error_reply(ARGV[1]) end";

    test.each([
      ["on another node", ["a"]],
      ["over several groups", ["a", "foo"]],
    ])("%s", (_name, keys) => {
      const cluster = newShardedCluster();
      const client = cluster.connect(2);
      client.sendAll(["EVAL", script, keys.length, ...keys, error], ["GET", "a"]);
      cluster.pass(ELECTION_MS);
      expect(client.taken()).toEqual([error, "1"]);
    });
  },
);

test("a write that CLIENT PAUSE has held back follows its slot", () => {
  const cluster = newShardedCluster();
  const client = cluster.connect(1);
  cluster.connect(1).call("CLIENT", "PAUSE", 2 * TICK_MS, "WRITE");
  client.send("SET", "b", "1");
  moveSlot(cluster, "b", 2);
  cluster.pass(ELECTION_MS);
  expect(client.taken()).toEqual(["OK"]);
  expect(client.call("GET", "b")).toBe("1");
});

test.each([
  [
    "a write whose keys were divided while it waited becomes a transaction",
    ["MSET", "a", "1", "b", "1"],
    "OK",
    1,
  ],
  [
    "a long write whose slot has moved while it waited runs in the new group",
    ["SET", "b", "x".repeat(20_000_000)],
    "OK",
    20_000_000,
  ],
])("%s", (_name, words, reply, length) => {
  const cluster = newShardedCluster();
  const client = cluster.connect(1);
  const { locks } = cluster.node(1).evaluator;
  const keys = [{ database: 0, userKey: "a", isWritten: true }];
  const lock = new KeyLock({ attempt: attemptOf(1), keys, locksAll: false, expiresMs: 0 });
  locks.add(lock);
  client.send(...words);
  cluster.pass(TICK_MS);
  moveSlot(cluster, "b", 2);
  locks.end(lock);
  cluster.pass(4 * ELECTION_MS);
  expect(client.taken()).toEqual([reply]);
  expect(client.call("STRLEN", "b")).toBe(length);
});

describe.each([
  ["a write", [["SET", "a", "x".repeat(2_000_000)]], "OK"],
  ["a transaction", [["MULTI"], ["SET", "a", "x".repeat(2_000_000)], ["EXEC"]], ["OK"]],
  [
    "a write among those for other nodes",
    [
      ["GET", "foo"],
      ["SET", "a", "x".repeat(2_000_000)],
    ],
    "OK",
  ],
])("%s that outlasts its leaders", (_name, commands, success) => {
  /** The write waits for a lock at each leader of group 1, until that one hands over. Returns the last reply. */
  function replyAfter(interruptions: number, clientNode: number): Reply | undefined {
    const cluster = newShardedCluster();
    const client = cluster.connect(clientNode);
    const lockAt = (node: number): void => {
      const keys = [{ database: 0, userKey: "b", isWritten: true }];
      const lock = new KeyLock({ attempt: attemptOf(1), keys, locksAll: false, expiresMs: 0 });
      cluster.node(node).evaluator.locks.add(lock);
    };
    lockAt(1);
    client.sendAll(...commands);
    for (let time = 1, leader = 1; time <= interruptions; time++) {
      const next = 3 - leader;
      cluster.pass(2 * ELECTION_MS);
      if (time < interruptions) lockAt(next);
      cluster.node(leader).host.group.transferLeadership(next);
      leader = next;
    }
    cluster.pass(4 * ELECTION_MS);
    const replies = client.taken();
    expect(replies).toHaveLength(commands.length);
    return replies.at(-1);
  }

  test.each([1, 3])("begins again twice (client of node %i)", (node) => {
    expect(replyAfter(2, node)).toEqual(success);
  });

  test.each([1, 3])("is refused in the end, since it may be the cause (client of node %i)", (node) => {
    expect(replyAfter(4, node)).toBe(ERR_NOT_PROPOSED);
  });
});

test("a write over groups that is pipelined behind an EXEC over groups runs once", () => {
  const cluster = newShardedCluster();
  const client = cluster.connect(2);
  client.call("RPUSH", "b", "first", "second");
  const transaction = [["MULTI"], ["INCR", "a"], ["INCR", "foo"], ["EXEC"]];
  client.sendAll(...transaction, ["LMOVE", "b", "{foo}list", "LEFT", "LEFT"]);
  cluster.pass(4 * ELECTION_MS);
  expect(client.taken()).toEqual(["OK", "QUEUED", "QUEUED", [1, 1], "first"]);
  expect(client.call("LRANGE", "b", 0, -1)).toEqual(["second"]);
});

test("a WATCH over groups that is pipelined behind a write over groups watches its keys", () => {
  const cluster = newShardedCluster();
  const client = cluster.connect(2);
  client.sendAll(["MSET", "a", 1, "foo", 1], ["WATCH", "a", "foo"]);
  cluster.pass(4 * ELECTION_MS);
  expect(client.taken()).toEqual(["OK", "OK"]);
  cluster.connect(1).call("SET", "foo", 2);
  client.sendAll(["MULTI"], ["INCR", "a"], ["EXEC"]);
  cluster.pass(4 * ELECTION_MS);
  expect(client.taken()).toEqual(["OK", "QUEUED", null]);
});
