// Load balancers send clients to nodes that are ready.
import { whyNotReady } from "../../../../src/server/assembly/readiness";

const member = { host: "", redisPort: 0, grpcPort: 0, role: "voter", syncedIndex: 0 } as const;
const cluster = {
  clusterId: "c",
  self: 1,
  leader: 2,
  members: [
    { ...member, id: 1, isConnected: true },
    { ...member, id: 2, isConnected: true },
    { ...member, id: 3, isConnected: false },
  ],
};
const following = { available: false };

test("a leader is ready, alone and in a cluster", () => {
  expect(whyNotReady({ available: true }, undefined)).toBeUndefined();
  expect(whyNotReady({ available: true }, { ...cluster, leader: 1 })).toBeUndefined();
});

test("a follower is ready if it can forward commands to the leader", () => {
  expect(whyNotReady(following, cluster)).toBeUndefined();
});

test("a node that can neither run nor forward commands says why", () => {
  expect(whyNotReady(following, undefined)).toBe("this node does not lead its shard");
  expect(whyNotReady(following, { ...cluster, clusterId: "" })).toMatch("have not met");
  expect(whyNotReady(following, { ...cluster, leader: 0 })).toBe("this node knows no leader");
  expect(whyNotReady(following, { ...cluster, leader: 1 })).toMatch("does not serve commands yet");
  expect(whyNotReady(following, { ...cluster, leader: 3 })).toMatch("not connected to the leader, node 3");
});
