// Administration of real Raft groups over in-memory storage. Their clocks advance by hand.
import { RaftState } from "../../../../../src/base/primitives/terms/raft-state";
import { GroupAdministration } from "../../../../../src/cluster/control/administration/raft-administration";
import type { Transfer } from "../../../../../src/cluster/control/membership/leader-choice";
import { LeaderChanges } from "../../../../../src/database/dispatch/index";
import type { Answer } from "../../../../../src/cluster/peers/index";
import { ConfChangeTransition, ConfChangeType } from "../../../../../src/raft/core/index";
import { createLogger } from "../../../../../src/base/observability/index";
import { refused } from "../../../../../src/cluster/control/administration/refusals";
import type { Refused } from "../../../../../src/cluster/control/administration/refusals";
import { HostCluster, TICK_MS } from "../../../raft/host/host-cluster";

const GROUP = 1;
const ANY: Transfer = { target: undefined, candidates: [], maxLag: undefined };
const logger = createLogger("silent");

class AdministeredCluster extends HostCluster {
  readonly addresses = new Map<number, string>(this.voters.map((id) => [id, addressOf(id)]));
  readonly removed: number[] = [];
  isDirectoryWritable = true;
  /** Why the other groups still have the node that is being removed. */
  holding: Refused | undefined;
  /** Runs while the other groups remove a node. */
  whileLeaving = (): Promise<unknown> => Promise.resolve();

  preload = (done: (hasAnswered: boolean) => void): void => done(true);

  administration(id: number): GroupAdministration {
    const node = this.node(id);
    const changes = new LeaderChanges(node.scheduler);
    node.host.onLeaderChange = changes.changed;
    return new GroupAdministration({
      changes,
      preload: (_group, _to, done) => this.preload(done),
      group: (group) => (group === GROUP ? node.group : undefined),
      scheduler: node.scheduler,
      logger,
      directory: {
        isLeaving: () => false,
        noteUnheardFounders: () => Promise.resolve(),
        followed: async () => undefined,
        leave: () => this.whileLeaving().then(() => this.holding),
        addressOf: (other) => this.addresses.get(other) ?? "",
        expect: async (other, address) => {
          if (this.isDirectoryWritable) this.addresses.set(other, address);
          return this.isDirectoryWritable;
        },
        removed: async (other) => {
          if (this.isDirectoryWritable) this.removed.push(other);
          return this.isDirectoryWritable;
        },
      },
    });
  }

  /** Lets a change that was requested become a proposal. */
  async proposed(): Promise<void> {
    for (let promises = 0; promises < 20; promises++) await Promise.resolve();
  }

  /** Lets time pass until the answer is there. */
  async outcomeOf<T>(answer: Promise<Answer<T>>): Promise<Answer<T>> {
    let outcome: Answer<T> | undefined;
    void answer.then((value) => {
      outcome = value;
    });
    for (let ticks = 0; ticks < 1000; ticks++) {
      // Some answers need several promises to settle between two ticks.
      await this.proposed();
      if (outcome !== undefined) return outcome;
      this.pass(TICK_MS);
    }
    throw new Error("there was no answer");
  }
}

function addressOf(id: number): string {
  return `host${id}:7379`;
}

function refusal(status: string, reason: RegExp): object {
  return {
    refusal: expect.objectContaining({ status, reason: expect.stringMatching(reason) as unknown }) as unknown,
  };
}

const done = { value: expect.any(Number) as unknown };
const add = (id: number, isVoter = true, previousIndex = 0) =>
  ({ id, address: addressOf(id), isVoter, previousIndex }) as const;

test("a new voter is answered when it votes, and was a learner before", async () => {
  const cluster = new AdministeredCluster([1]);
  const leader = cluster.lead(1);
  const four = cluster.add(4);
  const outcome = await cluster.outcomeOf(cluster.administration(1).add(GROUP, add(4)));
  expect(outcome).toEqual(done);
  expect(leader.group.configuration).toMatchObject({ voters: [1, 4], learners: [] });
  cluster.pass(500);
  expect(four.group.configuration).toMatchObject({ voters: [1, 4], learners: [] });
  expect(cluster.administration(1).members(GROUP)).toEqual({
    value: {
      servers: [
        { id: "1", address: "host1:7379", suffrage: "voter" },
        { id: "4", address: "host4:7379", suffrage: "voter" },
      ],
    },
  });
});

test("a node that never answers becomes a learner at most, so the group goes on", async () => {
  const cluster = new AdministeredCluster([1]);
  const leader = cluster.lead(1);
  const outcome = await cluster.outcomeOf(cluster.administration(1).add(GROUP, add(4)));
  expect(outcome).toEqual(
    refusal("FAILED_PRECONDITION", /^Node 4 is a learner now, and has not caught up\. Start it/),
  );
  expect(leader.group.configuration).toMatchObject({ voters: [1], learners: [4] });
  expect(leader.propose()).toBeGreaterThan(0);
});

test("a learner is promoted only if it has the log up to the given index, or if the check is skipped", async () => {
  const cluster = new AdministeredCluster();
  const leader = cluster.lead(1);
  cluster.add(4);
  const node = cluster.administration(1);
  const learner = await cluster.outcomeOf(node.add(GROUP, add(4, false)));
  expect(learner).toEqual(done);
  cluster.isolate(4);
  const last = leader.propose();
  cluster.pass(100);

  const promotion = { id: 4, previousIndex: 0, minAppliedIndex: last, isUnchecked: false };
  expect(await cluster.outcomeOf(node.promote(GROUP, promotion))).toEqual(
    refusal("FAILED_PRECONDITION", new RegExp(`needs ${last}\\. Promote it later`)),
  );
  expect(leader.group.configuration.learners).toEqual([4]);
  expect(await cluster.outcomeOf(node.promote(GROUP, { ...promotion, isUnchecked: true }))).toEqual(done);
  expect(leader.group.configuration.voters).toEqual([1, 2, 3, 4]);
  expect(await cluster.outcomeOf(node.promote(GROUP, promotion))).toEqual(
    refusal("FAILED_PRECONDITION", /already a voter/),
  );
});

test("a removal whose leader failed before the directory knew of it can be completed", async () => {
  const cluster = new AdministeredCluster();
  const leader = cluster.lead(1);
  const changes = [{ type: ConfChangeType.removeNode, nodeId: 3 }];
  leader.group.proposeConfChange({ transition: ConfChangeTransition.auto, changes, context: null });
  cluster.pass(100);
  expect(leader.group.configuration.voters).toEqual([1, 2]);

  const again = cluster.administration(1).remove(GROUP, { id: 3, previousIndex: 0 });
  expect(await cluster.outcomeOf(again)).toEqual(refusal("NOT_FOUND", /not a member/));
  expect(cluster.removed).toEqual([3]);
});

test("a removal is not complete until the directory knows of it", async () => {
  const cluster = new AdministeredCluster();
  cluster.lead(1);
  cluster.isDirectoryWritable = false;
  const remove = () => cluster.administration(1).remove(GROUP, { id: 3, previousIndex: 0 });
  for (let attempt = 0; attempt < 2; attempt++) {
    expect(await cluster.outcomeOf(remove())).toEqual(refusal("ABORTED", /Remove it again/));
  }
  cluster.isDirectoryWritable = true;
  expect(await cluster.outcomeOf(remove())).toEqual(refusal("NOT_FOUND", /not a member/));
  expect(cluster.removed).toEqual([3]);
});

test("a node stays in group 1 until the other groups have removed it", async () => {
  const cluster = new AdministeredCluster();
  cluster.lead(1);
  const remove = () => cluster.administration(1).remove(GROUP, { id: 3, previousIndex: 0 });
  cluster.holding = refused("FAILED_PRECONDITION", "Node 3 is leaving, but is still a member of shard 2.");
  expect(await cluster.outcomeOf(remove())).toEqual(cluster.holding);
  expect(cluster.node(1).group.configuration.voters).toEqual([1, 2, 3]);
  cluster.holding = undefined;
  expect(await cluster.outcomeOf(remove())).toEqual(done);
  expect(cluster.removed).toEqual([3]);
});

test("the members of other groups cannot be changed by hand", async () => {
  const cluster = new AdministeredCluster();
  cluster.lead(1);
  const outcome = cluster.administration(1).remove(2, { id: 3, previousIndex: 0 });
  expect(await cluster.outcomeOf(outcome)).toEqual(
    refusal("FAILED_PRECONDITION", /^The members of shard 2 are those of shard 1/),
  );
});

test("a change that expects other members changes nothing", async () => {
  const cluster = new AdministeredCluster();
  cluster.lead(1);
  const node = cluster.administration(1);
  const first = await cluster.outcomeOf(node.remove(GROUP, { id: 3, previousIndex: 0 }));
  const index = "value" in first ? first.value : 0;
  expect(node.status(GROUP)).toMatchObject({ value: { configurationIndex: index, numPeers: 1 } });
  expect(cluster.removed).toEqual([3]);

  expect(await cluster.outcomeOf(node.remove(GROUP, { id: 2, previousIndex: index - 1 }))).toEqual(
    refusal("ABORTED", new RegExp(`has index ${index}, not ${index - 1}`)),
  );
  expect(cluster.node(1).group.configuration.voters).toEqual([1, 2]);
  expect(await cluster.outcomeOf(node.remove(GROUP, { id: 2, previousIndex: index }))).toEqual(done);
});

test("two changes at once are made one after the other, unless one expects the members that it has seen", async () => {
  const cluster = new AdministeredCluster([1, 2, 3, 4, 5]);
  cluster.lead(1);
  const node = cluster.administration(1);
  const both = [3, 4].map((id) => node.remove(GROUP, { id, previousIndex: 0 }));
  expect(await cluster.outcomeOf(Promise.all(both).then((value) => ({ value })))).toEqual({
    value: [done, done],
  });
  expect(cluster.node(1).group.configuration.voters).toEqual([1, 2, 5]);

  const { configurationIndex } = cluster.node(1).group.report();
  const first = node.remove(GROUP, { id: 5, previousIndex: 0 });
  const second = node.remove(GROUP, { id: 2, previousIndex: configurationIndex });
  expect(await cluster.outcomeOf(second)).toEqual(refusal("ABORTED", /members have changed/));
  expect(await cluster.outcomeOf(first)).toEqual(done);
  expect(cluster.node(1).group.configuration.voters).toEqual([1, 2]);
});

test("a removal that expects the current members succeeds although a learner takes over the vote meanwhile", async () => {
  const cluster = new AdministeredCluster();
  cluster.lead(1);
  const { group } = cluster.node(1);
  const node = cluster.administration(1);
  expect(await cluster.outcomeOf(node.add(GROUP, add(4, false)))).toEqual(done);
  cluster.whileLeaving = () =>
    node.promote(GROUP, { id: 4, previousIndex: 0, minAppliedIndex: 0, isUnchecked: true });
  const removal = { id: 3, previousIndex: group.report().configurationIndex };
  expect(await cluster.outcomeOf(node.remove(GROUP, removal))).toEqual(done);
  expect(group.configuration.voters).toEqual([1, 2, 4]);
});

test("the leader is not removed, and other nodes name the leader", async () => {
  const cluster = new AdministeredCluster();
  cluster.lead(2);
  const removal = { id: 2, previousIndex: 0 };
  expect(await cluster.outcomeOf(cluster.administration(2).remove(GROUP, removal))).toEqual(
    refusal("FAILED_PRECONDITION", /^Node 2 leads the shard\. Transfer leadership/),
  );
  expect(await cluster.outcomeOf(cluster.administration(1).remove(GROUP, removal))).toEqual(
    refusal("FAILED_PRECONDITION", /^Node 2 at host2:7379 leads the shard/),
  );
  expect(cluster.administration(1).status(GROUP)).toMatchObject({
    value: {
      state: RaftState.follower,
      leaderId: "2",
      fsmPending: 0,
      pendingConfChange: false,
      leaderAddress: "host2:7379",
      lastContactNanos: expect.any(Number) as unknown,
    },
  });
});

test("a change without a majority is reported as unknown, not as failed", async () => {
  const cluster = new AdministeredCluster();
  cluster.lead(1);
  const answer = cluster.administration(1).remove(GROUP, { id: 3, previousIndex: 0 });
  cluster.isolate(1);
  expect(await cluster.outcomeOf(answer)).toEqual(refusal("UNKNOWN", /may still take effect/));
});

test("a change that another leader has overwritten is reported as not made", async () => {
  const cluster = new AdministeredCluster();
  cluster.lead(1);
  cluster.isolate(1);
  const answer = cluster.administration(1).remove(GROUP, { id: 3, previousIndex: 0 });
  await cluster.proposed();
  cluster.pass(3000);
  cluster.heal();
  expect(await cluster.outcomeOf(answer)).toEqual(refusal("ABORTED", /was not made/));
  expect(cluster.elect().group.configuration.voters).toEqual([1, 2, 3]);
});

test("no address, no member", async () => {
  const cluster = new AdministeredCluster([1]);
  cluster.lead(1);
  cluster.isDirectoryWritable = false;
  const outcome = await cluster.outcomeOf(cluster.administration(1).add(GROUP, add(4)));
  expect(outcome).toEqual(refusal("ABORTED", /address of node 4/));
  expect(cluster.node(1).group.configuration.learners).toEqual([]);
});

describe("transfer of leadership", () => {
  test("is answered with the new leader when it leads", async () => {
    const cluster = new AdministeredCluster();
    cluster.lead(1);
    const target = { id: 3, address: "" };
    expect(await cluster.outcomeOf(cluster.administration(1).transfer(GROUP, { ...ANY, target }))).toEqual({
      value: 3,
    });
    expect(cluster.elect()).toBe(cluster.node(3));
    const byAddress = { id: 0, address: "host1:7379" };
    expect(
      await cluster.outcomeOf(cluster.administration(3).transfer(GROUP, { ...ANY, target: byAddress })),
    ).toEqual({ value: 1 });
  });

  test("chooses a node that answers, and only among the candidates", async () => {
    const cluster = new AdministeredCluster();
    cluster.lead(1);
    cluster.isolate(2);
    cluster.pass(1500);
    const node = cluster.administration(1);
    const candidates = [{ id: 2, address: "" }];
    expect(await cluster.outcomeOf(node.transfer(GROUP, { ...ANY, candidates }))).toEqual(
      refusal("FAILED_PRECONDITION", /^No other node can lead now\. Node 2 does not answer\.$/),
    );
    expect(await cluster.outcomeOf(node.transfer(GROUP, ANY))).toEqual({ value: 3 });
  });

  test("is refused if another node has taken over during the preload", async () => {
    const cluster = new AdministeredCluster();
    const leader = cluster.lead(1);
    cluster.preload = (done) => {
      leader.group.transferLeadership(2);
      cluster.pass(500);
      done(true);
    };
    const outcome = cluster.administration(1).transfer(GROUP, { ...ANY, target: { id: 3, address: "" } });
    expect(await cluster.outcomeOf(outcome)).toEqual(
      refusal("FAILED_PRECONDITION", /^Node 2 .* leads the shard/),
    );
    expect(leader.group.leader).toBe(2);
  });

  test("refuses a target that has fallen behind during the preload, if it is gated", async () => {
    const cluster = new AdministeredCluster();
    const leader = cluster.lead(1);
    cluster.preload = (done) => {
      cluster.cut(1, 2);
      for (let entries = 0; entries < 5; entries++) leader.propose();
      cluster.settle();
      done(false);
    };
    const transfer = { ...ANY, target: { id: 2, address: "" }, maxLag: 4 };
    expect(await cluster.outcomeOf(cluster.administration(1).transfer(GROUP, transfer))).toEqual(
      refusal("FAILED_PRECONDITION", /^Node 2 lacks 5 entries of the log\.$/),
    );
  });

  test("refuses a target that lags, if it is gated", async () => {
    const cluster = new AdministeredCluster();
    const leader = cluster.lead(1);
    cluster.cut(1, 2);
    for (let entries = 0; entries < 5; entries++) leader.propose();
    cluster.settle();
    const target = { id: 2, address: "host2:7379" };
    const node = cluster.administration(1);
    expect(await cluster.outcomeOf(node.transfer(GROUP, { ...ANY, target, maxLag: 4 }))).toEqual(
      refusal("FAILED_PRECONDITION", /^Node 2 lacks 5 entries of the log\.$/),
    );
    cluster.heal();
    expect(await cluster.outcomeOf(node.transfer(GROUP, { ...ANY, target, maxLag: 5 }))).toEqual({
      value: 2,
    });
  });

  test.each([
    [{ id: 9, address: "" }, /^Node 9 is not a voter/],
    [{ id: 2, address: "host3:7379" }, /^Node 2 has the address host2:7379, not host3:7379\.$/],
    [{ id: 0, address: "nowhere:1" }, /^No voter has the address nowhere:1\.$/],
  ])("to %j is refused", async (target, reason) => {
    const cluster = new AdministeredCluster();
    cluster.lead(1);
    const outcome = cluster.administration(1).transfer(GROUP, { ...ANY, target });
    expect(await cluster.outcomeOf(outcome)).toEqual(refusal("FAILED_PRECONDITION", reason));
  });
});
