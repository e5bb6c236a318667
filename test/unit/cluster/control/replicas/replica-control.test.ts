// The decisions of the leader of group 1 about the factor and the replica sets.
import { CatalogCluster } from "../../../../../src/cluster/control/balancer/catalog-cluster";
import type { CatalogClusterOptions } from "../../../../../src/cluster/control/balancer/catalog-cluster";
import { PlacementUpkeep } from "../../../../../src/cluster/control/replicas/placement-upkeep";
import type { PlacementUpkeepOptions } from "../../../../../src/cluster/control/replicas/placement-upkeep";
import { ReplicaControl } from "../../../../../src/cluster/control/replicas/replica-control";
import type { ReplicaControlOptions } from "../../../../../src/cluster/control/replicas/replica-control";
import { FACTOR_ROW } from "../../../../../src/cluster/control/replicas/replica-rows";
import {
  FIRST_CATALOG,
  firstSet,
  settledSet,
  wantedNodesOf,
} from "../../../../../src/database/routing/index";
import type { ReplicaSet } from "../../../../../src/database/routing/index";
import { ManualTime } from "../manual-time";

const HIGH = 2 ** 32;

/** A leader with the stored factor 3 and two groups. Its writes are committed at once, but never applied. */
function leaderOf(voters: readonly number[], replicas?: ReplicaSet) {
  const second = { id: 2, founders: voters, isRemoved: false, ...(replicas && { replicas }) };
  const catalog = { ...FIRST_CATALOG, groups: [...FIRST_CATALOG.groups, second] };
  const raft = { configuration: { voters, learners: [] } };
  const evaluator = {
    available: true,
    whenFree: (task: () => void) => task(),
    beginLatest: () => ({ put: jest.fn() }),
    finish: () => 1,
    waitFor: (_: number, { released }: { released: () => void }) => released(),
  };
  const parts = {
    first: { ...raft, raft, evaluator },
    catalog: { routes: { catalog } },
    directory: { nodes: new Map(voters.map((node) => [node, { node, incarnation: 7 }])) },
    storage: { get: jest.fn(() => FACTOR_ROW.encode(3)) },
    scheduler: new ManualTime(),
    jobs: { list: () => [], balancerGroups: [] },
    isUsable: () => true,
    zoneOf: () => "",
    drainingNodes: () => [],
  };
  const control = new ReplicaControl(parts as unknown as ReplicaControlOptions);
  const upkeep = new PlacementUpkeep({ ...parts, control } as unknown as PlacementUpkeepOptions);
  const balanced = new CatalogCluster({
    ...parts,
    replicaControl: control,
  } as unknown as CatalogClusterOptions);
  return { ...parts, control, balanced, plannedSet: () => upkeep.plan(catalog).get(2) };
}

test("a first set loses a node that leaves at once, but gets its replacement only when it has settled", () => {
  const first = firstSet({ voters: [1, 2, 3], learners: [] }, [1, 2, 3, 4, 5]);
  const trimmed = leaderOf([1, 2, 4, 5], first).plannedSet()!;
  expect(trimmed).toMatchObject({ settledEpoch: 0, voters: [1, 2], leaving: [3, 4, 5] });
  expect(leaderOf([1, 2, 4, 5], trimmed).plannedSet()).toBeUndefined();
  const mended = leaderOf([1, 2, 4, 5], settledSet(trimmed)).plannedSet()!;
  expect(wantedNodesOf(mended).voters).toEqual([1, 2, 4]);
});

test("a change of the factor stops polling the storage when the node halts", async () => {
  const { control, storage, scheduler } = leaderOf([1, 2, 3]);
  const outcome = control.setFactor(5);
  await new Promise(setImmediate);
  expect(storage.get).toHaveBeenCalled();
  control.stop();
  storage.get.mockImplementation(() => {
    throw new Error("the storage has failed");
  });
  scheduler.pass(10);
  expect(await outcome).toBe("unknown");
});

test.each([
  [3, 3],
  [5, undefined],
])("%i nodes with high ids keep every shard, and the balancer may give them leaders", (count, copies) => {
  const nodes = Array.from({ length: count }, (_, at) => HIGH + at);
  const { control, balanced } = leaderOf(nodes);
  expect(control.isPlacing).toBe(false);
  const layout = balanced.layout();
  expect(layout.copies).toBe(copies);
  expect(layout.members.map(({ mayVote }) => mayVote)).toEqual(nodes.map(() => true));
  expect(layout.shards[1]!.replicas).toEqual(nodes);
});

test("a node with a high id gets no replica once groups are placed", () => {
  const { control } = leaderOf([1, 2, 3, 4, HIGH]);
  expect([control.isPlacing, control.votingNodes, control.learningNodes]).toEqual([true, [1, 2, 3, 4], []]);
});

test("a learner that takes a voter's place is no learner any more", async () => {
  const { control } = leaderOf([1, 2, 3, 4]);
  const want = jest.spyOn(control, "want").mockImplementation(() => Promise.resolve("unknown"));
  await control.change(2, { add: 4, drop: 1 });
  expect(want.mock.calls[0]![1]({ voters: [1, 2, 3], learners: [4, 5] })).toEqual({
    voters: [2, 3, 4],
    learners: [5],
  });
});
