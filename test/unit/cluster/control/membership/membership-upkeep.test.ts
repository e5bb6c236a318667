// How the members of all groups follow the nodes of the cluster. The Raft groups are fakes that carry out each change at once.
import type { NodeRow } from "../../../../../src/cluster/control/index";
import { departureRow } from "../../../../../src/cluster/control/nodes/node-row";
import { createLogger } from "../../../../../src/base/observability/index";
import { ConfChangeType } from "../../../../../src/raft/core/index";
import type { ConfChange } from "../../../../../src/raft/core/index";
import { MembershipUpkeep } from "../../../../../src/cluster/control/membership/membership-upkeep";
import type { Replica } from "../../../../../src/cluster/control/shards/shard-groups";
import { GROUP, KvNode } from "../../../database/kv/kv-node";
import { NO_PLACED_GROUPS } from "./no-placed-groups";

const SELF = 1;

function rowOf(node: number, changes: Partial<NodeRow> = {}): NodeRow {
  return {
    node,
    incarnation: 10 * node,
    address: `host${node}:7379`,
    redisAddress: "",
    isRemoved: false,
    isLeaving: false,
    becomesVoter: false,
    ...changes,
  };
}

class FakeGroup {
  voters = [1, 2, 3];
  learners: number[] = [];
  isLeading = true;
  transferredTo: number | undefined;
  private index = 0;

  constructor(readonly id: number) {}

  get configuration() {
    return {
      voters: this.voters,
      votersOutgoing: [],
      learners: this.learners,
      learnersNext: [],
      autoLeave: false,
    };
  }

  get status() {
    return {
      leading: this.isLeading,
      term: 1,
      commitIndex: 5,
      appliedIndex: 5,
      persistedIndex: 0,
      lastIndex: 5,
    };
  }

  get progress() {
    const members = [...this.voters, ...this.learners];
    const progress = (node: number) => ({
      match: 5,
      isAnswering: true,
      isLearner: this.learners.includes(node),
    });
    return new Map(members.map((node) => [node, progress(node)]));
  }

  report() {
    const { configuration, progress, index } = this;
    return {
      id: SELF,
      configuration,
      progress,
      lastIndex: 5,
      applied: index,
      configurationIndex: index,
      pendingChangeIndex: index,
      slowVoters: [],
      wrongClockVoters: [],
    };
  }

  proposeConfChange({ changes: [change] }: ConfChange): string {
    const { type, nodeId } = change!;
    this.index++;
    this.voters = this.voters.filter((node) => node !== nodeId);
    this.learners = this.learners.filter((node) => node !== nodeId);
    if (type === ConfChangeType.addNode) this.voters.push(nodeId);
    if (type === ConfChangeType.addLearnerNode) this.learners.push(nodeId);
    return "proposed";
  }

  transferLeadership(to: number): boolean {
    this.transferredTo = to;
    return true;
  }
}

/** Node 1, which has a replica of two groups. */
class Cluster {
  readonly node = new KvNode();
  readonly first = new FakeGroup(1);
  readonly second = new FakeGroup(2);
  readonly rows = new Map([1, 2, 3].map((node) => [node, rowOf(node)]));
  private readonly upkeep: MembershipUpkeep;

  constructor() {
    const { scheduler, storage, evaluator } = this.node;
    const replicas = [this.first, this.second].map((raft) => ({
      group: raft.id,
      raft,
      evaluator,
      leader: SELF,
    }));
    this.upkeep = new MembershipUpkeep({
      self: SELF,
      replicas: replicas as unknown as readonly Replica[],
      directory: {
        nodes: this.rows,
        tell: (row) => void this.rows.set(row.node, row),
        reaches: () => true,
        shownIndex: 1,
      },
      placed: NO_PLACED_GROUPS,
      catalog: { reaches: () => true },
      // Both groups write into the one that the test has.
      storage: { get: (_, key, tier) => storage.get(GROUP, key, tier) },
      scheduler,
      logger: createLogger("silent"),
    });
    this.upkeep.start();
  }

  async look(times = 4): Promise<void> {
    for (let time = 0; time < times; time++) {
      this.node.scheduler.pass(500);
      for (let step = 0; step < 4; step++) {
        this.node.settle();
        for (let promises = 0; promises < 20; promises++) await Promise.resolve();
        this.node.scheduler.pass(0);
      }
    }
  }
}

test("the other groups let a node in when group 1 has it, and give it a vote when it has one there", async () => {
  const cluster = new Cluster();
  cluster.rows.set(4, rowOf(4));
  await cluster.look();
  expect(cluster.second.learners).toEqual([]);
  cluster.first.learners = [4];
  await cluster.look();
  expect(cluster.second).toMatchObject({ voters: [1, 2, 3], learners: [4] });
  cluster.first.voters = [1, 2, 3, 4];
  await cluster.look();
  expect(cluster.second).toMatchObject({ voters: [1, 2, 3, 4], learners: [] });
});

test("a node that leaves goes from group 1 last, and its id is free only then", async () => {
  const cluster = new Cluster();
  cluster.second.isLeading = false;
  cluster.rows.set(3, rowOf(3, { isLeaving: true }));
  await cluster.look();
  expect(cluster.first.voters).toEqual([1, 2, 3]);
  cluster.second.isLeading = true;
  await cluster.look();
  expect([cluster.first.voters, cluster.second.voters]).toEqual([
    [1, 2],
    [1, 2],
  ]);
  expect(cluster.rows.get(3)).toEqual(rowOf(3, { isRemoved: true }));
});

test("a leader with an old list of the nodes does not bring back a node that has left", async () => {
  const cluster = new Cluster();
  cluster.first.isLeading = false;
  cluster.rows.set(3, rowOf(3, { isLeaving: true }));
  await cluster.look();
  expect(cluster.second.voters).toEqual([1, 2]);
  expect(departureRow(3).read(cluster.node.storage, GROUP)).toBe(30);
  cluster.rows.set(3, rowOf(3));
  await cluster.look();
  expect(cluster.second.learners).toEqual([]);
  // It has joined again with an empty directory.
  cluster.rows.set(3, rowOf(3, { incarnation: 31 }));
  await cluster.look();
  expect(cluster.second.voters).toContain(3);
});

test("a node that leaves hands over the groups that it leads, but not to another one that leaves", async () => {
  const cluster = new Cluster();
  cluster.rows.set(SELF, rowOf(SELF, { isLeaving: true }));
  cluster.rows.set(2, rowOf(2, { isLeaving: true }));
  await cluster.look(1);
  expect([cluster.first.transferredTo, cluster.second.transferredTo]).toEqual([3, 3]);
  expect(cluster.first.voters).toEqual([1, 2, 3]);
});
