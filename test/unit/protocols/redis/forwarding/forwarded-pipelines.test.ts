// Tests pipelines through a node that does not lead. Commands leave before the earlier ones are answered. Whatever happens to
// the leader meanwhile, they run in order, and no command runs twice.
import { SeededRandom } from "../../../../../src/base/primitives/index";
import {
  ERR_LEADER_LOST,
  ERR_NOT_PROPOSED,
  ERR_UNKNOWN_OUTCOME,
} from "../../../../../src/protocols/redis/dispatch-errors";
import type { Reply } from "../../../../../src/formats/resp/index";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import { RedisCluster } from "../redis-cluster";
import type { ClusterClient } from "../redis-cluster";

/** The replies to everything that was sent, after some time. */
function later(cluster: RedisCluster, ...clients: ClusterClient[]): Reply[][] {
  cluster.pass(ELECTION_MS);
  return clients.map((client) => client.taken());
}

test("commands that arrive in several turns leave before the first one is answered", () => {
  const cluster = new RedisCluster();
  cluster.lead(1);
  const follower = cluster.connect(2);
  const { statistics } = cluster.node(2).forwarder;
  // From now on, its requests are known to overlap.
  for (let i = 0; i < 2; i++) follower.send("GET", "key");
  later(cluster, follower);
  statistics.answered = 0;
  for (let i = 0; i < 10; i++) follower.send("APPEND", "key", i);
  expect(statistics.answered).toBe(0);
  expect(cluster.node(2).server.clients.values().next().value?.origin.isPaused).toBe(false);
  expect(later(cluster, follower)).toEqual([[1, 2, 3, 4, 5, 6, 7, 8, 9, 10]]);
  // Four requests leave at once. The other commands share the next one.
  expect(statistics.answered).toBe(5);
  expect(follower.call("GET", "key")).toBe("0123456789");
});

test("commands that arrive together travel in one request", () => {
  const cluster = new RedisCluster();
  cluster.lead(1);
  const follower = cluster.connect(2);
  follower.sendAll(["SET", "a", 1], ["INCR", "a"], ["GET", "b"], ["HSET", "a", "f", 1], ["HGETALL", "h"]);
  expect(later(cluster, follower)).toEqual([
    ["OK", 2, null, "WRONGTYPE Operation against a key holding the wrong kind of value", []],
  ]);
  expect(cluster.node(2).forwarder.statistics.answered).toBe(1);
});

test("a protocol error follows the replies to the commands before it", () => {
  const cluster = new RedisCluster();
  cluster.lead(1);
  const follower = cluster.connect(2);
  follower.sendBytes(Buffer.from("SET a 1\r\nINCR a\r\n*1\r\n!\r\n"));
  expect(later(cluster, follower)).toEqual([["OK", 2, "ERR Protocol error: expected '$', got '!'"]]);
});

test("a command that concerns the client waits for the commands before it, and later ones wait for it", () => {
  const cluster = new RedisCluster();
  cluster.lead(1);
  const follower = cluster.connect(2);
  follower.sendAll(
    ["SET", "k", 0],
    ["SELECT", 1],
    ["SET", "k", 1],
    ["PING"],
    ["NOSUCH"],
    ["GET"],
    ["MULTI"],
    ["SET", "k", 2],
    ["EXEC"],
    ["GET", "k"],
    ["SELECT", 0],
    ["GET", "k"],
    ["WATCH", "k"],
    ["GET", "k"],
    ["UNWATCH"],
    ["CLIENT", "REPLY", "SKIP"],
    ["GET", "k"],
    ["STRLEN", "k"],
  );
  const [replies] = later(cluster, follower);
  expect(replies).toEqual([
    "OK",
    "OK",
    "OK",
    "PONG",
    expect.stringMatching(/unknown command/),
    expect.stringMatching(/wrong number/),
    "OK",
    "QUEUED",
    ["OK"],
    "2",
    "OK",
    "0",
    "OK",
    "0",
    "OK",
    1,
  ]);
});

test("when the leader has refused a command, it refuses all later ones until that one is sent again", () => {
  const cluster = new RedisCluster();
  const { host, evaluator } = cluster.lead(1);
  const follower = cluster.connect(2);
  follower.call("SET", "x", 0);
  // Node 1 begins a handover that fails. It refuses SET x 1, and leads again before SET x 2 arrives.
  evaluator.leadership.yielding();
  follower.send("SET", "x", 1);
  cluster.hop();
  expect(evaluator.available).toBe(false);
  evaluator.leadership.leading(host.group.status.term);
  follower.send("SET", "x", 2);
  cluster.hop();
  expect(later(cluster, follower)).toEqual([["OK", "OK"]]);
  expect(follower.call("GET", "x")).toBe("2");
});

test("replies that are longer than the leader sends at once arrive complete", () => {
  const cluster = new RedisCluster({ settings: { outputLimitBytes: 500_000 } });
  cluster.lead(1);
  const follower = cluster.connect(2);
  const value = "v".repeat(400_000);
  follower.call("SET", "long", value);
  const { statistics } = cluster.node(2).server;
  const before = statistics.commandsTotal;
  follower.sendAll(...Array.from({ length: 20 }, (_, i) => (i % 2 === 0 ? ["GET", "long"] : ["INCR", "n"])));
  const [replies] = later(cluster, follower);
  expect(replies).toHaveLength(20);
  replies!.forEach((reply, i) => expect(reply === (i % 2 === 0 ? value : (i + 1) / 2)).toBe(true));
  expect(statistics.commandsTotal - before).toBe(20);
  // No write follows a long reply.
  expect(cluster.node(2).forwarder.statistics.answered).toBe(12);
});

test("a leader answers about a MiB at a time, so a client that does not read cannot fill its own node", () => {
  const cluster = new RedisCluster();
  cluster.lead(1);
  const follower = cluster.connect(2);
  const value = "v".repeat(100_000);
  follower.call("SET", "long", value);
  const { statistics } = cluster.node(2).forwarder;
  statistics.answered = 0;
  follower.sendAll(...Array.from({ length: 110 }, () => ["GET", "long"]));
  const [replies] = later(cluster, follower);
  expect(replies!.filter((reply) => reply === value)).toHaveLength(110);
  expect(statistics.answered).toBe(10);
});

test("without a leader, a whole pipeline is refused as not run", () => {
  const cluster = new RedisCluster();
  cluster.lead(1);
  const follower = cluster.connect(2);
  cluster.forwarding.detach(1);
  follower.sendAll(["INCR", "n"], ["INCR", "n"], ["PING"]);
  cluster.pass(11_000);
  expect(follower.taken()).toEqual([ERR_NOT_PROPOSED, ERR_NOT_PROPOSED, "PONG"]);
});

test("a client that closes its side early still gets all replies", () => {
  const cluster = new RedisCluster();
  cluster.lead(1);
  const follower = cluster.connect(2);
  follower.sendAll(["SET", "a", 1], ["GET", "a"]);
  follower.endInput();
  expect(follower.hasEnded).toBe(false);
  expect(later(cluster, follower)).toEqual([["OK", "1"]]);
  expect(follower.hasEnded).toBe(true);
});

test("while a client disconnects, its pipeline disturbs nobody", () => {
  const cluster = new RedisCluster();
  cluster.lead(1);
  const [leaving, staying] = [cluster.connect(2).withStandIn(), cluster.connect(2).withStandIn()];
  leaving.sendAll(["INCR", "n"], ["PING"]);
  staying.sendAll(["INCR", "m"], ["INCR", "m"]);
  leaving.close();
  expect(later(cluster, staying)).toEqual([[1, 2]]);
  expect(cluster.node(1).standIns.count).toBe(1);
});

test("CLIENT PAUSE holds the next write of a pipeline", () => {
  const cluster = new RedisCluster();
  cluster.lead(1);
  const follower = cluster.connect(2);
  follower.call("SET", "a", 1);
  follower.send("GET", "a");
  cluster.connect(2).call("CLIENT", "PAUSE", 100_000, "WRITE");
  follower.sendAll(["GET", "a"], ["SET", "a", 2], ["GET", "a"]);
  expect(later(cluster, follower)).toEqual([["1", "1"]]);
  cluster.connect(2).call("CLIENT", "UNPAUSE");
  expect(later(cluster, follower)).toEqual([["OK", "2"]]);
});

describe("while leaders change at random", () => {
  /**
   * Each client appends rising numbers to a list of its own. Whatever was answered must be there once and in order, and
   * whatever was refused must not be there.
   */
  test.each([1, 2, 3, 4, 5, 6])("commands run in order, and none runs twice (seed %i)", (seed) => {
    const random = new SeededRandom(seed);
    const cluster = new RedisCluster();
    cluster.lead(1);
    const clients = [1, 2, 2, 3].map((node, i) => ({ client: cluster.connect(node), key: `k${i}`, sent: 0 }));
    const replies = clients.map((): Reply[] => []);
    const take = (): void => clients.forEach(({ client }, i) => replies[i]!.push(...client.taken()));
    for (let step = 0; step < 150; step++) {
      for (const each of clients) {
        const commands = Array.from({ length: random.below(4) }, () => [
          "APPEND",
          each.key,
          `${each.sent++},`,
        ]);
        if (commands.length > 0) each.client.sendAll(...commands);
      }
      if (random.chance(0.05)) {
        const leader = [...cluster.nodes.values()].find(({ evaluator }) => evaluator.available);
        leader?.host.group.transferLeadership(1 + random.below(3));
      }
      if (random.chance(0.02)) cluster.hosts.isolate(1 + random.below(3));
      if (random.chance(0.1)) cluster.hosts.heal();
      if (random.chance(0.5)) cluster.hop();
      else cluster.pass(TICK_MS * (1 + random.below(3)));
      take();
    }
    cluster.hosts.heal();
    cluster.pass(5 * ELECTION_MS);
    take();
    clients.forEach(({ client, key, sent }, i) => {
      expect(replies[i]).toHaveLength(sent);
      const stored = String(client.call("GET", key) ?? "")
        .split(",")
        .slice(0, -1)
        .map(Number);
      expect(stored).toEqual([...new Set(stored)].sort((one, other) => one - other));
      const present = new Set(stored);
      replies[i]!.forEach((reply, number) => {
        if (typeof reply === "number") expect(present.has(number)).toBe(true);
        else if (reply === ERR_NOT_PROPOSED) expect(present.has(number)).toBe(false);
        else expect([ERR_UNKNOWN_OUTCOME, ERR_LEADER_LOST]).toContain(reply);
      });
    });
  });
});

test("commands whose batch was never proposed are sent again, and earlier ones are not", () => {
  const cluster = new RedisCluster();
  const { host, evaluator } = cluster.lead(1);
  const follower = cluster.connect(2);
  expect(follower.call("APPEND", "x", "a")).toBe(1);
  // Node 1 proposes b, and loses its leadership while c and d are in the open batch.
  follower.send("APPEND", "x", "b");
  cluster.hop();
  host.scheduler.endTurn();
  follower.sendAll(["APPEND", "x", "c"], ["APPEND", "x", "d"]);
  cluster.hop();
  evaluator.leadership.following();
  cluster.lead(3);
  expect(later(cluster, follower)).toEqual([[2, 3, 4]]);
  expect(follower.call("GET", "x")).toBe("abcd");
});
