// Tests Redis servers whose keys belong to several Raft groups, which different nodes may lead. A client on any node sees one
// database, and its replies come in the order of its commands.
import { SeededRandom, slotOfString } from "../../../../../src/base/primitives/index";
import {
  ERR_LEADER_LOST,
  ERR_NOT_PROPOSED,
  ERR_UNKNOWN_OUTCOME,
} from "../../../../../src/protocols/redis/dispatch-errors";
import type { Reply } from "../../../../../src/formats/resp/index";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import { newShardedCluster } from "../redis-cluster";

const GROUPS = [1, 2, 3];

/** A key of the given group. */
function keyOf(group: number, name = "key"): string {
  for (let i = 0; ; i++) {
    const key = `${name}${i}`;
    if (slotOfString(key) % GROUPS.length === group - 1) return key;
  }
}

const KEYS = GROUPS.map((group) => keyOf(group));

test("every node serves the keys of all groups", () => {
  const cluster = newShardedCluster();
  for (const node of GROUPS) {
    const client = cluster.connect(node);
    for (const key of KEYS) expect(client.call("INCR", key)).toBe(node);
    for (const key of KEYS) expect(client.call("GET", key)).toBe(`${node}`);
  }
  // The data lie only in their own groups.
  const { storage } = cluster.node(1).host;
  expect(storage.groups()).toEqual(GROUPS);
});

test("a pipeline over several groups is answered in order", () => {
  const cluster = newShardedCluster();
  const client = cluster.connect(2);
  const commands = Array.from({ length: 30 }, (_, i) => ["APPEND", KEYS[i % 3]!, `${i % 10}`]);
  client.sendAll(...commands, ["PING"], ...KEYS.map((key) => ["GET", key]));
  cluster.pass(ELECTION_MS);
  const lengths = Array.from({ length: 30 }, (_, i) => Math.floor(i / 3) + 1);
  expect(client.taken()).toEqual([...lengths, "PONG", "0369258147", "1470369258", "2581470369"]);
});

test("a transaction may use the keys of one group, and WATCH notices changes there", () => {
  const cluster = newShardedCluster();
  const other = cluster.connect(3);
  for (const node of GROUPS) {
    const client = cluster.connect(node);
    for (const key of KEYS) {
      other.call("SET", key, 0);
      const run = (): Reply => {
        client.call("MULTI");
        client.call("INCR", key);
        return client.call("EXEC");
      };
      client.call("WATCH", key);
      expect(run()).toEqual([1]);
      client.call("WATCH", key);
      other.call("SET", key, 5);
      expect(run()).toBeNull();
    }
  }
});

test("a client waits for data in the group of its keys", () => {
  const cluster = newShardedCluster();
  for (const node of GROUPS) {
    for (const key of KEYS) {
      const client = cluster.connect(node);
      client.send("BLPOP", key, 0);
      cluster.pass(TICK_MS);
      expect(client.taken()).toEqual([]);
      cluster.connect(1).call("RPUSH", key, node);
      cluster.pass(TICK_MS);
      expect(client.taken()).toEqual([[key, `${node}`]]);
    }
  }
});

test("a group without a leader does not stop the others", () => {
  const cluster = newShardedCluster();
  const client = cluster.connect(1);
  // Group 3 is stuck: its leader hears nothing, and no other node may be elected yet.
  cluster.hosts.isolate(3);
  client.send("SET", KEYS[2]!, 1);
  const other = cluster.connect(1);
  expect(other.call("SET", KEYS[0]!, 1)).toBe("OK");
  expect(other.call("SET", KEYS[1]!, 1)).toBe("OK");
});

test.each([1, 2, 3])("commands run once and in order while leaders change (seed %i)", (seed) => {
  const random = new SeededRandom(seed);
  const cluster = newShardedCluster();
  const clients = [1, 2, 3].map((node) => ({
    client: cluster.connect(node),
    sent: 0,
    replies: [] as Reply[],
  }));
  const groupOf: number[] = [];
  for (let step = 0; step < 80; step++) {
    for (const [at, each] of clients.entries()) {
      const commands = Array.from({ length: random.below(4) }, () => {
        const number = each.sent++;
        const group = random.pick(GROUPS);
        groupOf[at * 10_000 + number] = group;
        return ["APPEND", keyOf(group, `c${at}-`), `${number},`];
      });
      if (commands.length > 0) each.client.sendAll(...commands);
    }
    if (random.chance(0.1)) {
      const group = random.below(3);
      const to = 1 + random.below(3);
      for (const { host } of cluster.nodes.values()) host.groups[group]!.transferLeadership(to);
    }
    if (random.chance(0.02)) cluster.hosts.isolate(1 + random.below(3));
    if (random.chance(0.1)) cluster.hosts.heal();
    if (random.chance(0.5)) cluster.hop();
    else cluster.pass(TICK_MS * (1 + random.below(3)));
    for (const { client, replies } of clients) replies.push(...client.taken());
  }
  cluster.hosts.heal();
  cluster.pass(6 * ELECTION_MS);
  for (const [at, { client, sent, replies }] of clients.entries()) {
    replies.push(...client.taken());
    expect(replies).toHaveLength(sent);
    const stored = GROUPS.map((group) =>
      String(client.call("GET", keyOf(group, `c${at}-`)) ?? "")
        .split(",")
        .slice(0, -1)
        .map(Number),
    );
    for (const numbers of stored)
      expect(numbers).toEqual([...new Set(numbers)].sort((one, other) => one - other));
    const wrong = replies.filter((reply, number) => {
      const isStored = stored[groupOf[at * 10_000 + number]! - 1]!.includes(number);
      if (typeof reply === "number") return !isStored;
      if (reply === ERR_NOT_PROPOSED) return isStored;
      return reply !== ERR_UNKNOWN_OUTCOME && reply !== ERR_LEADER_LOST;
    });
    expect(wrong).toEqual([]);
    expect(replies.filter((reply) => typeof reply === "number").length).toBeGreaterThan(sent / 2);
  }
});

test("functions, scripts and users that one client defines serve the keys of all groups, from any node", () => {
  const cluster = newShardedCluster();
  const admin = cluster.connect(2);
  const library = (value: number): string =>
    `#!lua name=mylib\nredis.register_function('mark', function(keys) return redis.call('SET', keys[1], ${value}) end)`;
  const marks = (): readonly Reply[] => {
    return GROUPS.flatMap((node) => {
      const client = cluster.connect(node);
      return KEYS.flatMap((key) => [client.call("FCALL", "mark", 1, key), client.call("GET", key)]);
    });
  };
  const nine = <T>(...values: readonly T[]): readonly T[] => Array.from({ length: 9 }, () => values).flat();

  expect(admin.call("FUNCTION", "LOAD", library(1))).toBe("mylib");
  expect(marks()).toEqual(nine("OK", "1"));
  expect(admin.call("FUNCTION", "LOAD", "REPLACE", library(2))).toBe("mylib");
  expect(marks()).toEqual(nine("OK", "2"));

  const digest = String(admin.call("SCRIPT", "LOAD", "return redis.call('GET', KEYS[1])"));
  expect(admin.call("ACL", "SETUSER", "bob", "on", "nopass", "~*", "+get", "+fcall")).toBe("OK");
  for (const node of GROUPS) {
    const client = cluster.connect(node);
    for (const key of KEYS) expect(client.call("EVALSHA", digest, 1, key)).toBe("2");
    expect(client.call("AUTH", "bob", "any")).toBe("OK");
    for (const key of KEYS) {
      expect(client.call("GET", key)).toBe("2");
      expect(client.call("SET", key, 3)).toMatch(/^NOPERM/);
      expect(client.call("FCALL", "mark", 1, key)).toMatch(/no permissions to run the 'set' command/);
    }
  }

  expect(admin.call("FUNCTION", "DELETE", "mylib")).toBe("OK");
  expect(marks().filter((reply) => reply === "ERR Function not found")).toHaveLength(9);
});

test("WAIT counts the members that have the writes of all groups", () => {
  const cluster = newShardedCluster();
  for (const node of GROUPS) {
    const client = cluster.connect(node);
    for (const key of KEYS) client.call("SET", key, 1);
    expect(client.call("WAIT", 2, 0)).toBe(2);
  }
  const client = cluster.connect(1);
  cluster.hosts.cut(2, 3);
  for (const key of KEYS) client.call("SET", key, 2);
  expect(client.call("WAIT", 2, 300)).toBe(1);
  cluster.hosts.heal();
  cluster.pass(ELECTION_MS);
  expect(client.call("WAIT", 2, 0)).toBe(2);
});

test("in cluster mode, clients learn which node serves which slot", () => {
  const cluster = newShardedCluster({ settings: { clusterMode: true } });
  const client = cluster.connect(1);
  const ranges = client.call("CLUSTER", "SLOTS") as [number, number, [string, number]][];
  for (const [group, key] of KEYS.entries()) {
    const slot = slotOfString(key);
    const master = ranges.find(([first, last]) => first <= slot && slot <= last)![2];
    expect(master.slice(0, 2)).toEqual([`10.0.0.${group + 1}`, 6379]);
    expect(client.call("SET", key, 1)).toBe(group === 0 ? "OK" : `MOVED ${slot} 10.0.0.${group + 1}:6379`);
  }
  expect(client.call("CLUSTER", "SHARDS")).toHaveLength(3);
  expect(String(client.call("CLUSTER", "NODES")).match(/master - /g)).toHaveLength(3);
  expect(client.call("CLUSTER", "INFO")).toMatch(
    /cluster_state:ok[^]*cluster_slots_ok:16384[^]*cluster_size:3/,
  );
});

test("when the disk fails, a client that one group lets go cannot run a command in another", () => {
  const cluster = newShardedCluster();
  cluster.node(2).host.groups[1]!.transferLeadership(1);
  cluster.pass(2 * ELECTION_MS);
  const { evaluators, host } = cluster.node(1);
  const seen = [evaluators[1]!.available];
  evaluators[0]!.whenRelieved(() => seen.push(evaluators[1]!.available));
  host.host.failed(new Error("the disk has failed"));
  expect(seen).toEqual([true, false]);
});
