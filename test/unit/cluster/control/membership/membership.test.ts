// Nodes that join a group of real Raft nodes over in-memory storage. Their clocks advance by hand.
import type { NodeRow } from "../../../../../src/cluster/control/index";
import { createLogger } from "../../../../../src/base/observability/index";
import { Membership } from "../../../../../src/cluster/control/membership/membership";
import type { RaftGroup } from "../../../../../src/raft/host/index";
import type { Replica } from "../../../../../src/cluster/control/shards/shard-groups";
import { KvNode } from "../../../database/kv/kv-node";
import { HostCluster, TICK_MS } from "../../../raft/host/host-cluster";
import { ManualTime } from "../manual-time";
import { NO_PLACED_GROUPS } from "./no-placed-groups";

/** Nobody runs commands in these groups. */
function replicaOf(raft: RaftGroup): Replica {
  return { group: raft.id, raft, leader: raft.leader, term: raft.term, evaluator: new KvNode().evaluator };
}

/** A directory that stores each row at once. */
class WrittenRows {
  readonly nodes = new Map<number, NodeRow>();
  /** Rows that another leader has written. They are read when somebody waits for them. */
  readonly unread: NodeRow[] = [];

  reaches(): boolean {
    const isCurrent = this.unread.length === 0;
    for (const row of this.unread.splice(0)) this.tell(row);
    return isCurrent;
  }

  tell(row: NodeRow): void {
    this.nodes.set(row.node, row);
  }

  has(row: NodeRow): boolean {
    return this.nodes.get(row.node) === row;
  }
}

const NEWCOMER: NodeRow = {
  node: 4,
  incarnation: 44,
  address: "host4:7379",
  redisAddress: "",
  isRemoved: false,
  isLeaving: false,
  becomesVoter: true,
};

class JoinedCluster extends HostCluster {
  readonly directory = new WrittenRows();

  /** Asks node `id` to let the newcomer join. Returns "joined" or the code of the error. */
  async join(id: number): Promise<unknown> {
    const { group, scheduler } = this.node(id);
    const membership = new Membership({
      replicas: [replicaOf(group)],
      scheduler,
      directory: this.directory,
      placed: NO_PLACED_GROUPS,
      upkeep: { hasLeftOthers: () => true, isPromoting: false },
      logger: createLogger("silent"),
    });
    let outcome: unknown;
    void membership.join(NEWCOMER).then(
      () => {
        outcome = "joined";
      },
      (error: { readonly code: string }) => {
        outcome = error.code;
      },
    );
    for (let ticks = 0; ticks < 1000; ticks++) {
      for (let promises = 0; promises < 20; promises++) await Promise.resolve();
      if (outcome !== undefined) return outcome;
      this.pass(TICK_MS);
    }
    throw new Error("there was no answer");
  }
}

test("a node joins as a learner", async () => {
  const cluster = new JoinedCluster();
  const leader = cluster.lead(1);
  expect(await cluster.join(1)).toBe("joined");
  expect(leader.group.configuration).toMatchObject({ voters: [1, 2, 3], learners: [4] });
});

test("a node that asks while leadership changes is told to ask again", async () => {
  const cluster = new JoinedCluster();
  cluster.lead(1);
  expect(await cluster.join(2)).toBe("NO_LEADER");
});

test("a node that asks a leader without followers is told to ask again", async () => {
  const cluster = new JoinedCluster();
  cluster.lead(1);
  cluster.isolate(1);
  expect(await cluster.join(1)).toBe("NO_LEADER");
  cluster.heal();
  cluster.lead(1);
  expect(await cluster.join(1)).toBe("joined");
});

test("a node whose id belongs to another one is refused for good", async () => {
  const cluster = new JoinedCluster();
  cluster.lead(1);
  cluster.directory.tell({ ...NEWCOMER, incarnation: 55 });
  expect(await cluster.join(1)).toBe("MEMBERSHIP_REFUSED");
});

test("a removal counts although the leader has not read it yet", async () => {
  const cluster = new JoinedCluster();
  cluster.lead(1);
  const earlier = { ...NEWCOMER, incarnation: 55 };
  cluster.directory.tell(earlier);
  cluster.directory.unread.push({ ...earlier, isRemoved: true });
  expect(await cluster.join(1)).toBe("joined");
});

test("a node joins again only when it has left", async () => {
  const cluster = new JoinedCluster();
  cluster.lead(1);
  const earlier = { ...NEWCOMER, incarnation: 55, isLeaving: true };
  cluster.directory.tell(earlier);
  expect(await cluster.join(1)).toBe("NO_LEADER");
  cluster.directory.tell({ ...earlier, isLeaving: false, isRemoved: true });
  expect(await cluster.join(1)).toBe("joined");
});

test("a removal stops polling the storage when that has failed", async () => {
  const raft = { failed: false };
  const scheduler = new ManualTime();
  const directory = new WrittenRows();
  directory.tell(NEWCOMER);
  const hasLeftOthers = jest.fn(() => false);
  const answer = new Membership({
    replicas: [replicaOf(raft as RaftGroup)],
    scheduler,
    directory,
    placed: NO_PLACED_GROUPS,
    upkeep: { hasLeftOthers, isPromoting: false },
    logger: createLogger("silent"),
  }).leave(NEWCOMER.node);
  await new Promise(setImmediate);
  raft.failed = true;
  scheduler.pass(10);
  expect(await answer).toMatchObject({ refusal: { status: "UNKNOWN" } });
  expect(hasLeftOthers).toHaveBeenCalledTimes(1);
});

test("the removal of a member whose row is not written yet waits for the row, and marks it", async () => {
  const cluster = new JoinedCluster();
  const { group } = cluster.lead(1);
  const { directory } = cluster;
  const scheduler = new ManualTime();
  const answer = new Membership({
    replicas: [replicaOf(group)],
    scheduler,
    directory,
    placed: NO_PLACED_GROUPS,
    upkeep: { hasLeftOthers: () => true, isPromoting: false },
    logger: createLogger("silent"),
  }).leave(3);
  await new Promise(setImmediate);
  directory.tell({ ...NEWCOMER, node: 3 });
  scheduler.pass(100);
  expect(await answer).toBeUndefined();
  expect(directory.nodes.get(3)).toMatchObject({ isLeaving: true });
});

test("a node that other shards have not taken in time is reported with these shards", async () => {
  const cluster = new HostCluster([1, 2, 3]);
  const { group, scheduler } = cluster.lead(1);
  const membership = new Membership({
    replicas: [2, 3].map((id) => ({ ...replicaOf(group), group: id })),
    scheduler,
    directory: new WrittenRows(),
    placed: NO_PLACED_GROUPS,
    upkeep: { hasLeftOthers: () => true, isPromoting: false },
    logger: createLogger("silent"),
  });
  const answers: unknown[] = [];
  void membership.followed(4, true).then((answer) => answers.push(answer?.refusal.reason));
  for (; answers.length === 0; await new Promise(setImmediate)) cluster.pass(10 * TICK_MS);
  expect(answers).toEqual([expect.stringContaining("but not yet of shards 2, 3.")]);
});
