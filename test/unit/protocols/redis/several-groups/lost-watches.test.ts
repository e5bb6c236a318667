// EXEC may take another way than its WATCH, because its node has an old view of the groups or their leaders. It must not miss a change then.
import { slotOfString } from "../../../../../src/base/primitives/index";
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
