// A node that lacks replicas of some groups: whom it takes for their leaders, when it is ready, and what its checkpoints are worth.
import { replicaIdOf } from "../../../../../src/base/primitives/index";
import { GroupSites, refuseIncompleteCheckpoint } from "../../../../../src/cluster/control/index";
import type { ClusterReports } from "../../../../../src/cluster/control/index";
import type { Site } from "../../../../../src/database/kv/index";
import { whyMostAreLeaderless } from "../../../../../src/server/assembly/readiness";
import { FIRST_CATALOG } from "../../../../../src/database/routing/index";
import type { ReplicaSet } from "../../../../../src/database/routing/index";

const SELF = 1;
const siteOf = (group: number, leader: number, term = 1): Site => ({
  group,
  leader,
  term,
  evaluator: undefined,
});

function sitesWith(leader: number, term: number): GroupSites {
  const reported = { leader, term } as ReturnType<ClusterReports["groupOf"]>;
  return new GroupSites(siteOf(1, SELF), SELF, { groupOf: () => reported });
}

test.each<[string, Site | undefined, [number, number], number]>([
  ["without a replica, the report counts", undefined, [3, 5], 3],
  ["a replica with a later term knows better", siteOf(2, 4, 6), [3, 5], 4],
  ["so it does during an election", siteOf(2, 0, 6), [3, 5], 0],
  ["a replica that has missed an election does not", siteOf(2, 4, 4), [3, 5], 3],
  ["nor does one that was removed and hears nothing", siteOf(2, 0, 5), [3, 5], 3],
  ["this node's own report may be old", undefined, [SELF, 5], 0],
])("%s", (_, replica, [leader, term], expected) => {
  const sites = sitesWith(leader, term);
  sites.update(new Map([[2, true]]), () => replica);
  expect(sites.all[1]!.leader).toBe(expected);
});

test("a site outlives the replica, but not the group", () => {
  const sites = sitesWith(3, 5);
  sites.update(new Map([[2, true]]), () => siteOf(2, SELF, 5));
  const site = sites.all[1]!;
  sites.update(new Map([[2, true]]), () => undefined);
  expect([sites.all[1] === site, site.leader]).toEqual([true, 3]);
  sites.update(new Map(), () => undefined);
  expect([sites.all.length, site.leader]).toEqual([1, 0]);
});

test("one group without a leader leaves a node ready, but most of them do not", () => {
  expect(whyMostAreLeaderless([siteOf(1, 0), siteOf(2, 3)])).toBeUndefined();
  expect(whyMostAreLeaderless([siteOf(1, 2), siteOf(2, 0), siteOf(3, 0)])).toBe(
    "this node knows no leader of 2 of 3 shards",
  );
});

test("a checkpoint is refused if a replica is missing, is still being filled, or is leaving", () => {
  const settled = { epoch: 1, settledEpoch: 1, learners: [], leaving: [] };
  const sets: ReplicaSet[] = [
    { ...settled, voters: [SELF, 2] },
    { ...settled, voters: [2, 3] },
    { ...settled, epoch: 2, voters: [2, replicaIdOf(SELF, 2)] },
    { ...settled, epoch: 2, voters: [2], leaving: [SELF] },
  ];
  const restore = (count: number): void => {
    const groups = sets
      .slice(0, count)
      .map((replicas, at) => ({ id: at + 2, founders: [], isRemoved: false, replicas }));
    refuseIncompleteCheckpoint(
      { ...FIRST_CATALOG, groups: [...FIRST_CATALOG.groups, ...groups] },
      { nodeId: SELF, dataDir: "copy" },
    );
  };
  expect(() => restore(1)).not.toThrow();
  expect(() => restore(4)).toThrow(
    "copy is a checkpoint of one node, and lacks these shards of its cluster: 3, 4, 5.",
  );
});
