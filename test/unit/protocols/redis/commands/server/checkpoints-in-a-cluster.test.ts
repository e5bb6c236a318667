// A checkpoint holds every write that was acknowledged before its command, on whichever node it is made.
import { ELECTION_MS, TICK_MS } from "../../../../raft/host/host-cluster";
import { newShardedCluster } from "../../redis-cluster";
import type { RedisCluster } from "../../redis-cluster";

/** Node 3 gets no entries of group 1, and lacks an acknowledged write. Returns the applied index at which each checkpoint began. */
function lagging(): { cluster: RedisCluster; acknowledged: number; begunAt: number[]; heal: () => void } {
  const cluster = newShardedCluster();
  let isLagging = true;
  cluster.hosts.arrives = ({ to, messages }) =>
    !isLagging ||
    to !== 3 ||
    !messages.some(({ group, message }) => group === 1 && message.entries.length > 0);
  expect(cluster.connect(1).call("SET", "b", "new")).toBe("OK");
  const { storage } = cluster.node(3).server;
  const begunAt: number[] = [];
  const checkpoint = storage.checkpoint.bind(storage);
  storage.checkpoint = (...given): void => {
    begunAt.push(storage.readApplied(1).index);
    checkpoint(...given);
  };
  return {
    cluster,
    acknowledged: cluster.node(1).evaluator.committedIndex,
    begunAt,
    heal: () => {
      isLagging = false;
    },
  };
}

test.each([
  ["SAVE", "OK"],
  ["BGSAVE", "Background saving started"],
])("%s waits until a node that lags has caught up", (command, reply) => {
  const { cluster, acknowledged, begunAt, heal } = lagging();
  const client = cluster.connect(3);
  client.send(command);
  cluster.pass(2 * TICK_MS);
  expect(begunAt).toEqual([]);
  heal();
  cluster.pass(2 * ELECTION_MS);
  expect(client.taken()).toEqual([reply]);
  expect(begunAt).toHaveLength(1);
  expect(begunAt[0]).toBeGreaterThanOrEqual(acknowledged);
});

test.each(["SAVE", "BGSAVE"])("%s is refused if the node cannot catch up", (command) => {
  const { cluster, begunAt } = lagging();
  const client = cluster.connect(3);
  client.send(command);
  cluster.pass(15_000);
  expect(client.taken()).toEqual([
    "TRYAGAIN This node cannot catch up with the leaders, so its checkpoint would lack acknowledged writes. Use another node, or send READONLY first to save what this node has",
  ]);
  expect(begunAt).toEqual([]);
});

test("after READONLY, the last node of a cluster saves what it has", () => {
  const cluster = newShardedCluster();
  cluster.hosts.arrives = () => false;
  cluster.pass(4 * ELECTION_MS);
  const client = cluster.connect(3);
  client.send("SAVE");
  cluster.pass(15_000);
  expect(String(client.taken()[0])).toContain("TRYAGAIN");
  expect([client.call("READONLY"), client.call("SAVE")]).toEqual(["OK", "OK"]);
});
