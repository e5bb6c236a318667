// Tests commands that a client sends to a node that does not lead. They run once, on the leader, and the replies come
// back. Also tests transactions, watched keys, answers that never arrive, and the conditions under which a leader may
// answer reads.
import { ERR_NOT_PROPOSED } from "../../../../../src/protocols/redis/dispatch-errors";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import { RedisCluster } from "../redis-cluster";

describe("a node that does not lead", () => {
  test("commands of every kind run on the leader", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    const follower = cluster.connect(2);
    expect(follower.call("SET", "key", "a\r\nb\u0000c")).toBe("OK");
    expect(follower.call("GET", "key")).toBe("a\r\nb\u0000c");
    expect(follower.call("INCR", "key")).toBe("ERR value is not an integer or out of range");
    expect(follower.call("HSET", "hash", "field", "1")).toBe(1);
    expect(follower.call("KEYS", "*")).toEqual(expect.arrayContaining(["key", "hash"]));
    expect(follower.call("DBSIZE")).toBe(2);
    expect(cluster.connect(1).call("GET", "key")).toBe("a\r\nb\u0000c");
    expect(cluster.connect(3).call("STRLEN", "key")).toBe(6);
    expect(follower.call("PING")).toBe("PONG");
  });

  test("a forwarded command uses the client's database and protocol", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    const follower = cluster.connect(2);
    expect(follower.call("SELECT", 3)).toBe("OK");
    follower.call("HSET", "hash", "field", "1");
    expect(follower.call("HGETALL", "hash")).toEqual(["field", "1"]);
    follower.call("HELLO", 3);
    expect(follower.call("HGETALL", "hash")).toEqual(new Map([["field", "1"]]));
    const leader = cluster.connect(1);
    expect(leader.call("EXISTS", "hash")).toBe(0);
    leader.call("SELECT", 3);
    expect(leader.call("EXISTS", "hash")).toBe(1);
  });

  test("a pipeline keeps its order, even if only some of its commands are forwarded", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    const follower = cluster.connect(2);
    follower.send("SET", "n", 1);
    follower.send("INCR", "n");
    follower.send("PING");
    follower.send("INCR", "n");
    for (let i = 0; i < 4; i++) cluster.settle();
    expect(follower.taken()).toEqual(["OK", 2, "PONG", 3]);
  });

  test("without a leader, a command waits for an election", () => {
    const cluster = new RedisCluster();
    expect(cluster.connect(2).call("SET", "key", 1)).toBe("OK");
  });

  test("if no node is elected, a command is refused as not run, and the next ones are refused at once", () => {
    const cluster = new RedisCluster();
    for (const id of cluster.nodes.keys()) cluster.hosts.isolate(id);
    const client = cluster.connect(2);
    client.send("SET", "key", 1);
    cluster.pass(10_000 + TICK_MS);
    expect(client.taken()).toEqual([ERR_NOT_PROPOSED]);
    client.send("INCR", "key");
    client.send("GET", "key");
    cluster.settle();
    expect(client.taken()).toEqual([ERR_NOT_PROPOSED, ERR_NOT_PROPOSED]);
  });

  test("while leadership is handed over, commands wait and run once, whatever node they came to", () => {
    const cluster = new RedisCluster();
    const leader = cluster.lead(1);
    const clients = [1, 2, 3].map((id) => cluster.connect(id));
    for (const client of clients) expect(client.call("APPEND", "key", "a")).toEqual(expect.any(Number));
    expect(leader.host.group.transferLeadership(3)).toBe(true);
    for (const client of clients) client.send("APPEND", "key", "b");
    cluster.pass(ELECTION_MS);
    expect(clients.flatMap((client) => client.taken()).sort()).toEqual([4, 5, 6]);
    expect(cluster.node(3).evaluator.available).toBe(true);
  });

  test("a command whose answer never arrives is not sent again, and its outcome is reported as unknown", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    const follower = cluster.connect(2);
    follower.call("SET", "n", 1);
    follower.send("INCR", "n");
    cluster.hosts.settle();
    cluster.forwarding.detach(1);
    cluster.pass(11_000);
    expect(follower.taken()).toEqual([
      "UNKNOWN outcome unknown: the command was forwarded to the leader, but no answer came. It may or may not take effect, so check the data before you send it again",
    ]);
    const { answered, unknown } = cluster.node(2).forwarder.statistics;
    expect({ answered, unknown }).toEqual({ answered: 1, unknown: 1 });
    cluster.settle();
    expect(cluster.connect(1).call("GET", "n")).toBe("1");
  });
});

describe("transactions", () => {
  test("a transaction is queued on the client's node and runs as one on the leader", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    const follower = cluster.connect(2);
    expect(follower.call("MULTI")).toBe("OK");
    expect(follower.call("SET", "a", "x")).toBe("QUEUED");
    expect(follower.call("SELECT", 5)).toBe("QUEUED");
    expect(follower.call("INCR", "b")).toBe("QUEUED");
    expect(follower.call("EXEC")).toEqual(["OK", "OK", 1]);
    expect(follower.call("EXISTS", "a", "b")).toBe(1);
    expect(follower.call("EXEC")).toBe("ERR EXEC without MULTI");
    follower.call("MULTI");
    expect(follower.call("NOSUCH")).toMatch(/^ERR unknown command/);
    expect(follower.call("EXEC")).toMatch(/^EXECABORT/);
    follower.call("MULTI");
    follower.call("CLIENT", "SETNAME", "me");
    expect(follower.call("EXEC")).toBe(
      "ERR A transaction that subscribes or changes the state of its connection cannot be forwarded. Nothing was changed. Connect to the leader and send it again",
    );
  });

  test.each(["CLIENT TRACKING OFF", "READONLY", "READWRITE"])(
    "a follower refuses a transaction with %s, which would change only its stand-in",
    (command) => {
      const cluster = new RedisCluster();
      cluster.lead(1);
      const replies = [1, 2].map((node) => {
        const client = cluster.connect(node);
        client.call("MULTI");
        client.call(...command.split(" "));
        client.call("INCR", "a");
        return client.call("EXEC");
      });
      expect(replies).toEqual([["OK", 1], expect.stringMatching(/cannot be forwarded/)]);
      expect(cluster.connect(1).call("GET", "a")).toBe("1");
    },
  );

  test("a forwarded transaction may contain DEBUG if the client may use it", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    const digest = cluster.connect(1).call("DEBUG", "DIGEST");
    const follower = cluster.connect(2);
    follower.call("MULTI");
    expect(follower.call("DEBUG", "DIGEST")).toBe("QUEUED");
    expect(follower.call("EXEC")).toEqual([digest]);
  });

  test("WATCH notices changes on the leader", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    const follower = cluster.connect(2);
    const other = cluster.connect(3);
    const run = (): unknown => {
      follower.call("MULTI");
      follower.call("INCR", "n");
      return follower.call("EXEC");
    };
    expect(follower.call("WATCH", "n")).toBe("OK");
    expect(follower.call("WATCH", "m")).toBe("OK");
    expect(run()).toEqual([1]);
    follower.call("WATCH", "n");
    follower.call("WATCH", "m");
    other.call("SET", "n", 10);
    expect(run()).toBe(null);
    expect(run()).toEqual([11]);
    follower.call("WATCH", "n");
    other.call("SET", "n", 20);
    expect(follower.call("UNWATCH")).toBe("OK");
    expect(run()).toEqual([21]);
    follower.call("MULTI");
    expect(follower.call("WATCH", "n")).toBe("ERR WATCH inside MULTI is not allowed");
  });

  test("a transaction is aborted if the leader has changed or has forgotten the watched keys", () => {
    const cluster = new RedisCluster({ maxStandIns: 1 });
    cluster.lead(1);
    const follower = cluster.connect(2);
    const run = (): unknown => {
      follower.call("MULTI");
      follower.call("INCR", "n");
      return follower.call("EXEC");
    };
    follower.call("WATCH", "n");
    // The leader keeps only one stand-in, so this client replaces the one that watches.
    cluster.connect(3).withStandIn().call("GET", "other");
    expect(cluster.node(1).standIns.count).toBe(1);
    expect(run()).toBe(null);
    expect(run()).toEqual([1]);
    // The watching stand-in is replaced again, and this time a new one runs a command before EXEC.
    follower.call("WATCH", "n");
    cluster.connect(3).withStandIn().call("GET", "other");
    expect(follower.call("GET", "n")).toBe("1");
    expect(run()).toBe(null);
    follower.call("WATCH", "n");
    cluster.connect(3).withStandIn().call("GET", "other");
    follower.call("GET", "n");
    follower.call("WATCH", "m");
    expect(run()).toBe(null);
    // The key is watched on node 1, and then node 3 leads.
    follower.call("WATCH", "n");
    cluster.lead(3);
    expect(run()).toBe(null);
    expect(run()).toEqual([2]);
    // The key is watched on node 3, and then the client's own node leads.
    follower.call("WATCH", "n");
    cluster.lead(2);
    expect(run()).toBe(null);
    // The key is watched on the client's own node while that leads.
    follower.call("WATCH", "n");
    cluster.lead(1);
    expect(run()).toBe(null);
    follower.call("WATCH", "n");
    expect(run()).toEqual([3]);
  });
});

test("a stand-in is removed when its client disconnects", () => {
  const cluster = new RedisCluster();
  cluster.lead(1);
  const { standIns, server } = cluster.node(1);
  const clients = [cluster.connect(2), cluster.connect(3), cluster.connect(2)];
  for (const client of clients) client.call("WATCH", "key");
  expect(standIns.count).toBe(3);
  expect(server.clients.size).toBe(3);
  for (const client of clients) client.close();
  cluster.hop();
  expect(standIns.count).toBe(0);
  expect(server.clients.size).toBe(0);
});

describe("a leader without a lease", () => {
  /** A cluster whose leader, node 1, has given up its lease. */
  function withoutLease(): RedisCluster {
    const cluster = new RedisCluster();
    cluster.lead(1);
    cluster.connect(1).call("SET", "key", "old");
    cluster.node(1).host.group["lease"].surrender();
    expect(cluster.node(1).evaluator.available).toBe(true);
    expect(cluster.node(1).evaluator.isCurrent).toBe(false);
    return cluster;
  }

  test("a read is answered after a quorum has confirmed the leadership", () => {
    const cluster = withoutLease();
    const client = cluster.connect(1);
    client.send("GET", "key");
    cluster.node(1).host.settle();
    expect(client.taken()).toEqual([]);
    cluster.settle();
    expect(client.taken()).toEqual(["old"]);
    expect(client.call("SETNX", "key", 1)).toBe(0);
    expect(client.call("SET", "key", "new")).toBe("OK");
    expect(client.call("KEYS", "*")).toEqual(["key"]);
    client.call("MULTI");
    client.call("GET", "key");
    expect(client.call("EXEC")).toEqual(["new"]);
  });

  test("a read is not answered if another leader may have changed the data", () => {
    const cluster = withoutLease();
    const client = cluster.connect(1);
    cluster.hosts.isolate(1);
    client.send("GET", "key");
    client.send("KEYS", "*");
    client.send("SETNX", "key", "x");
    for (let ticks = 0; ticks < 30; ticks++) {
      cluster.pass(TICK_MS);
      if (!cluster.node(1).evaluator.available) break;
      expect(client.taken()).toEqual([]);
    }
    cluster.pass(12_000);
    expect(client.taken()).toEqual([ERR_NOT_PROPOSED, ERR_NOT_PROPOSED, ERR_NOT_PROPOSED]);
  });
});

test("a write that is not committed yet is answered before the leadership is handed over", () => {
  const cluster = new RedisCluster();
  cluster.lead(1);
  const client = cluster.connect(1);
  client.send("SET", "key", "value");
  cluster.node(1).host.group.transferLeadership(3);
  client.send("GET", "key");
  cluster.settle();
  expect(cluster.node(3).evaluator.available).toBe(true);
  // No time has passed, so only the news of the election can have woken the GET.
  expect(client.taken()).toEqual(["OK", "value"]);
});

test("an expired key stays expired under a new leader whose clock is behind", () => {
  const cluster = new RedisCluster();
  cluster.lead(1);
  const client = cluster.connect(1);
  client.call("SET", "key", "value", "PX", 300);
  cluster.node(1).host.clock.wall += 400;
  expect(client.call("GET", "key")).toBe(null);
  cluster.lead(2);
  // By its own clock, the key has not expired yet.
  expect(cluster.connect(2).call("EXISTS", "key")).toBe(0);
});
