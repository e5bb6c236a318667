// Tests FAILOVER in a cluster of three nodes.
import { RedisCluster } from "../redis-cluster";
import type { ClusterClient } from "../redis-cluster";

const IN_PROGRESS = "ERR FAILOVER already in progress.";
const HANDOVER_MS = 1000;

let cluster: RedisCluster;
let client: ClusterClient;

beforeEach(() => {
  cluster = new RedisCluster();
  cluster.lead(1);
  client = cluster.connect(1);
});

function stateOf(reader: ClusterClient): string | undefined {
  return /master_failover_state:(\S+)/.exec(String(reader.call("INFO", "replication")))?.[1];
}

function leader(): number | undefined {
  return [1, 2, 3].find((id) => cluster.node(id).evaluator.available);
}

/** Nodes 2 and 3 get no more entries, so they lag behind. */
function holdEntriesBack(): void {
  cluster.hosts.arrives = ({ messages }) => messages.every(({ message }) => message.entries.length === 0);
}

test("another node leads after FAILOVER, and clients go on", () => {
  expect(client.call("SET", "a", 1)).toBe("OK");
  expect(client.call("FAILOVER")).toBe("OK");
  cluster.pass(HANDOVER_MS);
  expect([2, 3]).toContain(leader());
  expect(stateOf(client)).toBe("no-failover");
  expect(client.call("GET", "a")).toBe("1");
  expect(client.call("FAILOVER")).toBe("ERR FAILOVER is not valid when server is a replica.");
});

test("FAILOVER TO chooses the next leader, which must be a voter that can be reached", () => {
  expect(client.call("FAILOVER", "TO", "10.0.0.9", 6379)).toBe(
    "ERR FAILOVER target HOST and PORT is not a replica.",
  );
  // This node is no replica of itself.
  expect(client.call("FAILOVER", "TO", "10.0.0.1", 6379)).toMatch(/is not a replica/);
  cluster.node(1).view.unreachable.add(3);
  expect(client.call("FAILOVER", "TO", "10.0.0.3", 6379)).toBe("ERR FAILOVER target replica is not online.");
  cluster.node(1).view.unreachable.clear();
  expect(client.call("FAILOVER", "TO", "10.0.0.3", 6379)).toBe("OK");
  cluster.pass(HANDOVER_MS);
  expect(leader()).toBe(3);
});

test("without other nodes, or with FORCE alone, nothing begins", () => {
  expect(client.call("FAILOVER", "FORCE", "TIMEOUT", 100)).toBe(
    "ERR FAILOVER with force option requires both a timeout and target HOST and IP.",
  );
  for (const other of [2, 3]) cluster.node(1).view.unreachable.add(other);
  expect(client.call("FAILOVER")).toBe("ERR FAILOVER requires connected replicas.");
  expect(stateOf(client)).toBe("no-failover");
});

test("a failover waits for a node that has the log, until it is aborted or its time is over", () => {
  const { view } = cluster.node(1);
  const [led] = view.ledGroups;
  Object.defineProperty(view, "ledGroups", { value: [{ ...led, lastIndex: 1_000_000 }] });
  expect(client.call("FAILOVER")).toBe("OK");
  cluster.pass(HANDOVER_MS);
  expect([leader(), stateOf(client)]).toEqual([1, "waiting-for-sync"]);
  expect(client.call("FAILOVER")).toBe(IN_PROGRESS);
  expect(client.call("FAILOVER", "ABORT")).toBe("OK");
  expect(client.call("FAILOVER", "ABORT")).toBe("ERR No failover in progress.");
  expect(client.call("FAILOVER", "TIMEOUT", 500)).toBe("OK");
  cluster.pass(400);
  expect(stateOf(client)).toBe("waiting-for-sync");
  cluster.pass(200);
  expect([leader(), stateOf(client)]).toEqual([1, "no-failover"]);
  // With FORCE, the leader tries in any case when the time is over.
  expect(client.call("FAILOVER", "TO", "10.0.0.2", 6379, "FORCE", "TIMEOUT", 500)).toBe("OK");
  cluster.pass(400);
  expect(leader()).toBe(1);
  cluster.pass(HANDOVER_MS);
  expect(leader()).toBe(2);
});

test.each([
  ["then hands over to that node", false],
  ["can be aborted meanwhile", true],
])("FAILOVER serves while the successor preloads, for half of its time, and %s", (_, aborts) => {
  const preload = jest.spyOn(cluster.node(1).view, "preload").mockImplementation(() => undefined);
  expect(client.call("FAILOVER", "TIMEOUT", 5000)).toBe("OK");
  cluster.pass(HANDOVER_MS);
  expect([leader(), stateOf(client), client.call("INCR", "n")]).toEqual([1, "waiting-for-sync", 1]);
  const [, to, done, limitMs] = preload.mock.calls[0]!;
  expect(limitMs).toBe(2500);
  if (aborts) expect(client.call("FAILOVER", "ABORT")).toBe("OK");
  done(true);
  cluster.pass(HANDOVER_MS);
  expect([leader(), stateOf(client)]).toEqual([aborts ? 1 : to, "no-failover"]);
});

test.each([
  ["at once, if it has not answered", false, 0],
  ["after one attempt", true, 1],
])("FAILOVER passes over a silent node that has preloaded %s", (_, hasAnswered, vainAttempts) => {
  const { view } = cluster.node(1);
  const preload = jest.spyOn(view, "preload").mockImplementation(() => undefined);
  const handOver = jest.spyOn(view, "handOver");
  expect(client.call("FAILOVER")).toBe("OK");
  cluster.pass(HANDOVER_MS);
  const [, silent, done] = preload.mock.calls[0]!;
  cluster.hosts.arrives = ({ to }) => to !== silent;
  expect(client.call("INCR", "n")).toBe(1);
  done(hasAnswered);
  cluster.pass(5 * HANDOVER_MS);
  // Each attempt names both voters, and the first one is accepted.
  const asked = handOver.mock.calls.filter((_call, at) => at % 2 === 0).map(([, to]) => to);
  expect([leader(), asked.indexOf(5 - silent)]).toEqual([5 - silent, vainAttempts]);
});

test("a node that cannot take over leaves the leader in place, and no write is lost", () => {
  holdEntriesBack();
  client.send("SET", "a", 1);
  cluster.settle();
  const other = cluster.connect(1);
  expect(other.call("FAILOVER", "TO", "10.0.0.2", 6379, "TIMEOUT", 3000)).toBe("OK");
  cluster.pass(2000);
  expect(cluster.node(2).evaluator.available).toBe(false);
  cluster.hosts.arrives = () => true;
  cluster.pass(3 * HANDOVER_MS);
  expect(cluster.connect(3).call("GET", "a")).toBe("1");
});

test("nodes of Redis Cluster refuse FAILOVER", () => {
  const ofCluster = new RedisCluster({ settings: { clusterMode: true } });
  ofCluster.lead(1);
  expect(ofCluster.connect(1).call("FAILOVER")).toBe("ERR FAILOVER not allowed in cluster mode.");
});

test.each([2, 20_000])("FAILOVER amid %i writes of a transaction begins after all of them", (writes) => {
  const half = Array.from({ length: writes / 2 }, () => ["INCR", "n"]);
  client.sendAll(["MULTI"], ...half, ["FAILOVER"], ...half, ["EXEC"]);
  cluster.pass(HANDOVER_MS);
  const replies = client.taken().at(-1) as unknown[];
  expect(replies.slice(writes / 2 - 1, writes / 2 + 2)).toEqual([writes / 2, "OK", writes / 2 + 1]);
  expect([2, 3]).toContain(leader());
  expect(cluster.connect(3).call("GET", "n")).toBe(String(writes));
});
