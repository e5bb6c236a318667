// Tests commands over all keys when these belong to several groups, each led by another node. A client on any node must see
// everything that was acknowledged before.
import { SeededRandom } from "../../../../../src/base/primitives/index";
import { ERR_NOT_PROPOSED } from "../../../../../src/protocols/redis/dispatch-errors";
import type { Reply } from "../../../../../src/formats/resp/index";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import type { RedisCluster } from "../redis-cluster";
import { newShardedCluster } from "../redis-cluster";

const NODES = [1, 2, 3];
const KEYS = Array.from({ length: 100 }, (_, i) => `key:${i}`);

/** Sets keys through node 1. */
function setAll(cluster: RedisCluster, keys: readonly string[], ...options: (string | number)[]): void {
  const client = cluster.connect(1);
  client.sendAll(...keys.map((key) => ["SET", key, "value", ...options]));
  let replies = 0;
  while (replies < keys.length) {
    cluster.pass(TICK_MS);
    replies += client.taken().length;
  }
  client.close();
}

/** All keys that a scan returns, which may go on at another node after each page. */
function scan(next: (cursor: string) => Reply): string[] {
  const found: string[] = [];
  for (let cursor = "0"; ;) {
    const reply = next(cursor);
    if (!Array.isArray(reply)) throw new Error(String(reply));
    const [behind, keys] = reply as [string, string[]];
    found.push(...keys);
    cursor = behind;
    if (cursor === "0") return found;
  }
}

test("every node counts, lists and digests the keys of all groups, right after the writes", () => {
  const cluster = newShardedCluster();
  const clients = NODES.map((node) => cluster.connect(node));
  const digests = new Set<Reply>();
  for (const [node, client] of clients.entries()) {
    KEYS.forEach((key, at) => clients[at % 3]!.call("SET", key, node));
    const digest = client.call("DEBUG", "DIGEST");
    expect(digests.has(digest)).toBe(false);
    digests.add(digest);
    expect(client.call("DBSIZE")).toBe(KEYS.length);
    expect((client.call("KEYS", "*") as string[]).sort()).toEqual([...KEYS].sort());
    expect((client.call("KEYS", "*7") as string[]).sort()).toEqual(
      KEYS.filter((key) => /7$/.test(key)).sort(),
    );
    expect(clients[(node + 1) % 3]!.call("DEBUG", "DIGEST")).toBe(digest);
    expect(client.call("SELECT", 1)).toBe("OK");
    expect(client.call("DBSIZE")).toBe(0);
    expect(client.call("RANDOMKEY")).toBeNull();
    expect(client.call("SELECT", 0)).toBe("OK");
  }
});

test("commands over all keys keep their place among the other commands of a client", () => {
  const cluster = newShardedCluster();
  const client = cluster.connect(2);
  const sets = KEYS.slice(0, 9).map((key) => ["SET", key, 1]);
  client.sendAll(...sets, ["DBSIZE"], ["DEL", KEYS[0]!], ["DBSIZE"], ["GET", KEYS[1]!]);
  cluster.pass(ELECTION_MS);
  expect(client.taken()).toEqual([...sets.map(() => "OK"), 9, 1, 8, "1"]);
});

test.each([1, 2, 3])("SCAN returns each permanent key once while leaders change (seed %i)", (seed) => {
  const random = new SeededRandom(seed);
  const cluster = newShardedCluster();
  const clients = NODES.map((node) => cluster.connect(node));
  // Many of them are in one slot, and so in one group.
  const permanent = Array.from({ length: 600 }, (_, i) => (i % 3 === 0 ? `{tag}${i}` : `stays:${i}`));
  setAll(cluster, permanent);
  let passing = 0;
  let moves = 0;
  const found = scan((cursor) => {
    setAll(cluster, [`passing:${passing++}`, `{tag}passing:${passing++}`]);
    if (random.chance(0.2)) {
      moves++;
      const group = random.below(3);
      const to = random.pick(NODES);
      for (const { host } of cluster.nodes.values()) host.groups[group]!.transferLeadership(to);
    }
    const count = random.pick([1, 10, 50]);
    return random.pick(clients).call("SCAN", cursor, "COUNT", count);
  });
  expect(moves).toBeGreaterThan(3);
  expect(found.filter((key) => !key.includes("passing")).sort()).toEqual([...permanent].sort());
  expect(new Set(found).size).toBe(found.length);
});

test.each([0, 1, 2, 3, 4, 5, 6])("DBSIZE outlasts a handover that begins %i hops after it", (hops) => {
  const cluster = newShardedCluster();
  setAll(cluster, KEYS);
  const client = cluster.connect(1);
  client.send("DBSIZE");
  for (let hop = 0; hop < hops; hop++) cluster.hop();
  expect(cluster.node(2).host.groups[1]!.transferLeadership(3)).toBe(true);
  cluster.pass(ELECTION_MS);
  expect(client.taken()).toEqual([KEYS.length]);
});

test.each([1, 2, 4, 10, 12, 50])("each page of SCAN but the last has COUNT keys, which is %i", (count) => {
  const cluster = newShardedCluster();
  setAll(cluster, KEYS);
  const client = cluster.connect(1);
  const lengths: number[] = [];
  const all = scan((cursor) => {
    const page = client.call("SCAN", cursor, "COUNT", count) as [string, string[]];
    lengths.push(page[1].length);
    return page;
  });
  expect(all.sort()).toEqual([...KEYS].sort());
  expect(new Set(lengths.slice(0, -1))).toEqual(new Set([count]));
  expect(lengths.at(-1)).toBeLessThanOrEqual(count);
});

test("SCAN takes MATCH and TYPE", () => {
  const cluster = newShardedCluster();
  setAll(cluster, KEYS);
  const client = cluster.connect(1);
  client.call("RPUSH", "list", 1);
  expect(scan((cursor) => client.call("SCAN", cursor, "TYPE", "list"))).toEqual(["list"]);
  expect(scan((cursor) => client.call("SCAN", cursor, "MATCH", "*:42"))).toEqual(["key:42"]);
  expect(client.call("SCAN", "x")).toBe("ERR invalid cursor");
});

test("RANDOMKEY returns every key of all groups with the same probability", () => {
  const cluster = newShardedCluster();
  const keys = Array.from({ length: 40 }, (_, i) => (i < 30 ? `{tag}${i}` : `key:${i}`));
  setAll(cluster, keys);
  const DRAWS = 1200;
  const client = cluster.connect(3);
  const counts = new Map(keys.map((key) => [key, 0]));
  for (let i = 0; i < DRAWS; i++) {
    const key = String(client.call("RANDOMKEY"));
    counts.set(key, counts.get(key)! + 1);
  }
  const expected = DRAWS / keys.length;
  const chiSquared = [...counts.values()].reduce((sum, each) => sum + (each - expected) ** 2 / expected, 0);
  // A fair draw exceeds this once in ten thousand runs.
  expect(chiSquared).toBeLessThan(39 + 4.5 * Math.sqrt(2 * 39));
});

test("a key that a reply left out as expired does not return under a leader with a slower clock", () => {
  const cluster = newShardedCluster();
  setAll(cluster, KEYS, "PX", 10_000);
  const { nodes } = cluster.hosts;
  for (const id of NODES) nodes.get(id)!.clock.wall += 5_000;
  nodes.get(2)!.clock.wall += 60_000;
  const client = cluster.connect(1);
  const left = client.call("DBSIZE") as number;
  // Only the leader of group 2 takes its keys for expired.
  expect(left).toBeGreaterThan(0);
  expect(left).toBeLessThan(KEYS.length);
  for (const { host } of cluster.nodes.values()) host.groups[1]!.transferLeadership(3);
  cluster.pass(ELECTION_MS);
  expect(cluster.node(3).evaluators[1]!.available).toBe(true);
  expect(client.call("DBSIZE")).toBe(left);
  expect(client.call("KEYS", "*")).toHaveLength(left);
});

test("without a leader of some group, only clients that accept old data get a reply", () => {
  const cluster = newShardedCluster();
  setAll(cluster, KEYS);
  cluster.pass(ELECTION_MS);
  // The other two nodes elect a leader for group 3, but node 3 cannot hear of it.
  cluster.hosts.isolate(3);
  cluster.pass(4 * ELECTION_MS);
  const client = cluster.connect(3);
  expect(client.call("DBSIZE")).toBe(ERR_NOT_PROPOSED);
  expect(client.call("READONLY")).toBe("OK");
  expect(client.call("DBSIZE")).toBe(KEYS.length);
  expect(cluster.connect(1).call("DBSIZE")).toBe(KEYS.length);
  cluster.connect(1).call("SET", "new", 1);
  cluster.hosts.heal();
  cluster.pass(4 * ELECTION_MS);
  expect(client.call("READWRITE")).toBe("OK");
  expect(client.call("DBSIZE")).toBe(KEYS.length + 1);
});

test("in cluster mode, each master counts and lists the keys of its own groups", () => {
  const cluster = newShardedCluster({ settings: { clusterMode: true } });
  const clients = NODES.map((node) => cluster.connect(node));
  for (const key of KEYS) {
    const master = clients.find((client) => client.call("SET", key, 1) === "OK");
    expect(master).toBeDefined();
  }
  const parts = clients.map((client) => client.call("KEYS", "*") as string[]);
  expect(parts.flat().sort()).toEqual([...KEYS].sort());
  expect(clients.map((client) => client.call("DBSIZE"))).toEqual(parts.map(({ length }) => length));
  for (const [at, client] of clients.entries()) {
    expect(scan((cursor) => client.call("SCAN", cursor)).sort()).toEqual(parts[at]!.sort());
    expect(parts[at]).toContain(client.call("RANDOMKEY"));
    cluster.pass(TICK_MS);
    expect(client.call("INFO", "keyspace")).toContain(`db0:keys=${parts[at]!.length},`);
    const figures = client.call("MEMORY", "STATS") as Reply[];
    expect(figures[figures.indexOf("keys.count") + 1]).toBe(parts[at]!.length);
  }
});

test("in cluster mode, each master reports the events of its own keys, and all get published messages", () => {
  const cluster = newShardedCluster({ settings: { clusterMode: true } });
  const clients = NODES.map((node) => cluster.connect(node));
  const subscribers = NODES.map((node) => cluster.connect(node));
  for (const client of clients) client.call("CONFIG", "SET", "notify-keyspace-events", "E$");
  for (const subscriber of subscribers) subscriber.call("SUBSCRIBE", "__keyevent@0__:set");
  const own = clients.map((client) => KEYS.filter((key) => client.call("SET", key, 1) === "OK"));
  clients[0]!.call("PUBLISH", "__keyevent@0__:set", "by hand");
  cluster.pass(ELECTION_MS);
  const heard = subscribers.map((each) => (each.taken() as string[][]).map(([, , key]) => key));
  expect(heard).toEqual(own.map((keys) => [...keys, "by hand"]));
  expect(own.flat()).toHaveLength(KEYS.length);
});

test("keyspace events, MONITOR and cached keys cover all groups on every node", () => {
  const cluster = newShardedCluster();
  for (const node of NODES) {
    cluster.connect(node).call("CONFIG", "SET", "notify-keyspace-events", "KEA");
  }
  const keys = KEYS.slice(0, 12);
  const writer = cluster.connect(1);
  const listeners = NODES.map((node) => {
    const [subscriber, monitor, cache] = [1, 2, 3].map(() => cluster.connect(node));
    subscriber!.call("PSUBSCRIBE", "__keyspace@0__:*");
    expect(monitor!.call("MONITOR")).toBe("OK");
    cache!.call("HELLO", 3);
    cache!.call("CLIENT", "TRACKING", "ON", "BCAST");
    return { subscriber: subscriber!, monitor: monitor!, cache: cache! };
  });
  cluster.pass(TICK_MS);
  for (const key of keys) writer.call("SET", key, 1);
  cluster.pass(ELECTION_MS);
  for (const { subscriber, monitor, cache } of listeners) {
    const events = subscriber.taken() as string[][];
    expect(events.map(([, , channel]) => channel!.replace("__keyspace@0__:", "")).sort()).toEqual(
      keys.sort(),
    );
    const sets = monitor.taken().filter((line) => String(line).includes('"SET" "key'));
    expect(sets.map((line) => /"SET" "(.*?)"/.exec(String(line))![1]).sort()).toEqual(keys.sort());
    const pushed = JSON.stringify(cache.taken());
    for (const key of keys) expect(pushed).toContain(`"${key}"`);
  }
});
