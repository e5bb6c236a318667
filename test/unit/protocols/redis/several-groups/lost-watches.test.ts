// EXEC may take another way than its WATCH, because its node has an old view of the groups or their leaders. It must not miss a change then.
import { slotOfString } from "../../../../../src/base/primitives/index";
import { ELECTION_MS } from "../../../raft/host/host-cluster";
import { newShardedCluster } from "../redis-cluster";

const KEYS = Array.from({ length: 20 }, (_, i) => `k${i}`);
const keysIn = (group: number) => KEYS.filter((key) => slotOfString(key) % 3 === group - 1);
const [A, ALSO_A] = keysIn(1) as [string, string];
const [B] = keysIn(2) as [string];

// A node that has not heard of the second group yet coordinates a WATCH that the leader hands back.
test.each([
  ["would run EXEC itself", 1],
  ["would forward EXEC", 3],
])("the client's node knows of only one group, and %s", (_, node) => {
  const cluster = newShardedCluster();
  const client = cluster.connect(node);
  client.call("WATCH", A, B);
  cluster.connect(1).call("SET", A, 5);
  const { placement } = cluster.node(node).server;
  Object.assign(placement, { only: placement.all[0] });
  client.call("MULTI");
  client.call("INCR", A);
  expect(client.call("EXEC")).toBe(null);
});

test("a second WATCH meets a wrong guess of the leader, and EXEC concerns another group", () => {
  const cluster = newShardedCluster();
  const client = cluster.connect(3);
  client.call("WATCH", A);
  const site = cluster.node(3).server.placement.all[0]!;
  const guess = jest.spyOn(site, "leader", "get").mockReturnValue(2);
  expect(client.call("WATCH", ALSO_A)).toBe("OK");
  guess.mockRestore();
  cluster.connect(1).call("SET", ALSO_A, 5);
  client.call("MULTI");
  client.call("INCR", B);
  expect(client.call("EXEC")).toBe(null);
});

test("the client's node hears of its successor before its own replica does", () => {
  const cluster = newShardedCluster();
  const client = cluster.connect(1);
  client.call("WATCH", A);
  const { host, server } = cluster.node(1);
  // Its ticks are late, so it does not step down.
  const ticks = jest.spyOn(host.scheduler, "pass").mockReturnValue();
  cluster.hosts.arrives = ({ from, to }) => from !== 1 && to !== 1;
  cluster.pass(4 * ELECTION_MS);
  expect(cluster.connect(2).call("SET", A, 5)).toBe("OK");
  const { leader } = cluster.node(2).server.placement.all[0]!;
  jest.spyOn(server.placement.all[0]!, "leader", "get").mockReturnValue(leader);
  client.sendAll(["MULTI"], ["INCR", B], ["EXEC"]);
  cluster.pass(ELECTION_MS);
  ticks.mockRestore();
  cluster.hosts.arrives = () => true;
  cluster.pass(2 * ELECTION_MS);
  expect(client.taken()).toEqual(["OK", "QUEUED", null]);
});

test("a WATCH whose batch was refused runs again when another node leads, and EXEC runs on the client's node", () => {
  const cluster = newShardedCluster();
  const client = cluster.connect(2);
  client.call("PING");
  // The first run has left a watcher without keys.
  for (const each of cluster.node(2).server.clients.values()) each.transaction.watch();
  expect(client.call("WATCH", A)).toBe("OK");
  cluster.connect(1).call("SET", A, 5);
  client.call("MULTI");
  client.call("INCR", B);
  expect(client.call("EXEC")).toBe(null);
});

test("a leader without a lease confirms its own watcher, and EXEC over groups runs", () => {
  const cluster = newShardedCluster();
  const client = cluster.connect(1);
  client.call("WATCH", A);
  jest.spyOn(cluster.node(1).evaluators[0]!, "isCurrent", "get").mockReturnValue(false);
  client.sendAll(["MULTI"], ["INCR", B], ["EXEC"]);
  cluster.pass(ELECTION_MS);
  expect(client.taken()).toEqual(["OK", "QUEUED", [1]]);
});

test.each([
  ["leads the hash's group", 1],
  ["follows", 3],
])("a field of a watched hash expires, EXEC concerns another group, and the client's node %s", (_, node) => {
  const cluster = newShardedCluster();
  const client = cluster.connect(node);
  client.call("HSET", A, "kept", 1, "lease", 1);
  client.call("HPEXPIRE", A, 5, "FIELDS", 1, "lease");
  client.call("WATCH", A);
  cluster.pass(5);
  client.call("MULTI");
  client.call("INCR", B);
  expect(client.call("EXEC")).toBe(null);
});
