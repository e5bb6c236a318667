// What the manager and the operations answer while nodes fail, drain and leave.
import { listManagerRoutes } from "../../../../../src/cluster/control/administration/manager/routes";
import { MembershipUpkeep } from "../../../../../src/cluster/control/membership/membership-upkeep";
import { BareCluster } from "../../../../sim/recovery/bare-cluster";
import type { Member } from "../../../../sim/recovery/bare-cluster";

const ROUTES = listManagerRoutes();
const KEYS = [..."abcdefgh"];
const JOB = {
  shard: 0,
  into: 0,
  job: 0,
  keys: { slots: [], ordered: [] },
  bytesPerSecond: 0,
  unlimited: true,
  dryRun: false,
};

/** Resolves with the reply's JSON, or with the text of the refusal. */
function manage(member: Member, line: string, body: object = {}, params: object = {}): Promise<unknown> {
  const { serve } = ROUTES.find(({ declared }) => declared.line === line)!;
  return member.inProcess((node) => {
    const manager = { node: member.nodeId, management: () => node.control!.management, startedAtMs: 0 };
    return serve(manager as never, { params, body, query: body }, {} as never).catch(
      (error: Error) => error.message,
    );
  });
}

const membershipOf = ({ node }: Member) => node!.cluster!["network"]["options"].membership;
const followersOf = (cluster: BareCluster): Member[] =>
  cluster.running.filter((each) => each !== cluster.leaderOf(1));

describe("a node that was removed", () => {
  const afterRemoval = (script: (cluster: BareCluster, removed: number) => Promise<void>) =>
    BareCluster.founded({ config: { shards: 2 } }, async (cluster) => {
      const removed = followersOf(cluster)[0]!;
      await cluster.remove(removed.nodeId);
      removed.end("kill");
      await cluster.untilHealthy();
      await script(cluster, removed.nodeId);
    });

  test("does not count as silent, and cannot be asked", () =>
    afterRemoval(async (cluster, removed) => {
      const leader = cluster.leaderOf(1)!;
      const reply = (await manage(leader, "GET /clients")) as { silent_nodes: string[] };
      expect(reply.silent_nodes).not.toContain(String(removed));
      expect(await manage(leader, "GET /clients", { node: String(removed) })).toBe(
        `There is no node ${removed}.`,
      );
    }));

  test("does not hold up a merge until the receipts of forwarded writes expire", () =>
    afterRemoval(async (cluster) => {
      const { address, node } = cluster.leaderOf(1)!;
      for (const member of cluster.running) for (const key of KEYS) await cluster.send(member, `INCR ${key}`);
      await cluster.ask(address, "submitJob", { ...JOB, kind: "merge", shard: 2, into: 1 });
      await cluster.until("the job is done", () => node!.cluster!.jobs.list().at(-1)!.state === "done");
      const { createdMs, endedMs } = (await cluster.ask(address, "listJobs", {})).jobs.at(-1)!;
      expect(endedMs - createdMs).toBeLessThan(10_000);
    }));
});

test("a failover shows in the history, the events and the health", () =>
  BareCluster.founded({}, async (cluster) => {
    const old = cluster.leaderOf(1)!;
    old.end("kill");
    await cluster.sleep(10_000);
    const [leader, follower] = [cluster.leaderOf(1)!, followersOf(cluster)[0]!];
    const endpoint = ({ host }: Member): unknown => expect.stringContaining(`${host}:`);
    expect(await manage(follower, "GET /failover/history")).toMatchObject([
      { shard_id: "1", old_primary: endpoint(old), new_primary: endpoint(leader) },
    ]);
    expect(JSON.stringify(await manage(follower, "GET /events"))).toContain(
      `Node ${leader.nodeId} has taken over shard 1 from node ${old.nodeId}`,
    );
    expect(await manage(follower, "GET /health")).toMatchObject({
      shards: [{ replicas_up: [endpoint(follower)], replicas_down: [endpoint(old)] }],
    });
  }));

test("a follower names the leader, and a shard that it lacks", () =>
  BareCluster.founded({}, async (cluster) => {
    const follower = followersOf(cluster)[0]!;
    await expect(cluster.ask(follower.address, "finishUpgrade", {})).rejects.toThrow(
      `at ${cluster.leaderOf(1)!.address} leads`,
    );
    expect(follower.node!.cluster!.administered.replicas.mark(9, 1)).toMatchObject({
      refusal: { reason: "This node has no shard 9." },
    });
  }));

test("a move takes several ranges, and a node without a leader still lists its job and the copies", () =>
  BareCluster.founded({ config: { shards: 2 } }, async (cluster) => {
    const [leader, survivor] = [cluster.leaderOf(1)!, followersOf(cluster)[0]!];
    const slots = [
      { first: 1, last: 2 },
      { first: 2, last: 3 },
      { first: 5, last: 5 },
    ];
    await cluster.ask(leader.address, "submitJob", {
      ...JOB,
      kind: "move",
      shard: 1,
      keys: { slots, ordered: [] },
    });
    await cluster.sleep(5000);
    const { placement } = survivor.node!.shards;
    expect([0, 1, 2, 3, 4, 5, 6].map((slot) => placement.siteOf(slot).group)).toEqual([2, 1, 1, 1, 2, 1, 2]);
    const jobs = await manage(survivor, "GET /reshard/jobs");
    expect(jobs).toContainEqual(expect.objectContaining({ source_shards: ["2"], target_shards: ["1"] }));
    for (const member of cluster.members) member.stop();
    survivor.boot();
    await cluster.sleep(10_000);
    expect(await manage(survivor, "GET /reshard/jobs")).toEqual(jobs);
    expect(await manage(survivor, "GET /nodes")).toMatchObject(Array(3).fill({ replicas: 2, leaders: 0 }));
  }));

test("a node that has missed the removal of a shard takes nobody for an old copy", () =>
  BareCluster.founded({ config: { shards: 2 } }, async (cluster) => {
    const [leader, absent] = [cluster.leaderOf(1)!, followersOf(cluster)[0]!];
    absent.stop();
    await cluster.sleep(5000);
    expect(await manage(leader, "DELETE /shards/{id}", {}, { id: "2" })).toBeUndefined();
    absent.boot();
    await cluster.sleep(10_000);
    expect(cluster.members.map(({ node }) => node?.shards.groups.all.length)).toEqual([1, 1, 1]);
  }));

describe("with more nodes than copies", () => {
  const inFive = (script: (cluster: BareCluster, leader: Member) => Promise<void>) =>
    BareCluster.founded({ nodes: 5, config: { replicas: 3, replaceAfter: 10 } }, (cluster) =>
      script(cluster, cluster.leaderOf(1)!),
    );
  const holdersOf = (cluster: BareCluster, shard: number): Member[] =>
    cluster.running.filter(({ node }) => node!.shards.groups.of(shard) !== undefined);

  /** Its copies lie on three followers of shard 1. */
  async function addShard(cluster: BareCluster): Promise<Member[]> {
    const chosen = followersOf(cluster).slice(1);
    const replicas = chosen.map(({ address }) => address);
    expect(await manage(chosen[0]!, "POST /shards", { replicas })).toMatchObject({ id: "2" });
    await cluster.untilHealthy();
    expect(holdersOf(cluster, 2).map(({ address }) => address)).toEqual(replicas);
    return chosen;
  }

  test("two nodes drain at once, and one of them can stay after all", () =>
    inFive(async (cluster, leader) => {
      const ids = (await addShard(cluster)).slice(0, 2).map(({ nodeId }) => nodeId);
      const { balancing } = leader.node!.cluster!;
      for (const node of ids) await cluster.ask(leader.address, "drainNode", { node, undo: false });
      expect(balancing.drainingNodes).toEqual(ids);
      await cluster.until(
        "both are empty",
        () => !holdersOf(cluster, 2).some(({ nodeId }) => ids.includes(nodeId)),
      );
      expect(JSON.stringify(await manage(leader, "GET /events"))).toContain("The balancer has begun to ");
      await cluster.ask(leader.address, "drainNode", { node: ids[0]!, undo: true });
      expect(balancing.drainingNodes).toEqual(ids.slice(1));
    }));

  test("of three nodes that are told to drain at the same time, one is refused", () =>
    inFive(async (cluster, leader) => {
      const drain = ({ nodeId }: Member) =>
        leader.inProcess((node) => node.cluster!.administered.balancer.drainNode(nodeId, false));
      const answers = await Promise.all(followersOf(cluster).slice(1).map(drain));
      expect(answers.map((answer) => "refusal" in answer)).toEqual([false, false, true]);
    }));

  test("a lost node and the shard that is rebuilt are shown until its copy is complete", () =>
    inFive(async (cluster, leader) => {
      const [lost] = await addShard(cluster);
      await manage(leader, "POST /failover/enable");
      lost!.end("kill");
      for (const { pace } of cluster.running) pace.syncMs = 100;
      const changing = async () => (await cluster.ask(leader.address, "getBalancer", {})).changingShards;
      const status = { enabled: true, lost_nodes: [String(lost!.nodeId)] };
      await cluster.until("the shard is rebuilt", async () => (await changing()).includes(2));
      expect(await manage(leader, "GET /failover/status")).toEqual({
        ...status,
        rebuilding_shards: expect.arrayContaining(["2"]) as unknown,
      });
      await cluster.until("it is complete", async () => (await changing()).length === 0);
      expect(await manage(leader, "GET /failover/status")).toEqual({ ...status, rebuilding_shards: [] });
      expect(holdersOf(cluster, 2)).toHaveLength(3);
    }));

  test("a learner of shard 1 takes the vote of a node that stays down", () =>
    BareCluster.founded({ nodes: 6, config: { replicas: 3, replaceAfter: 10 } }, async (cluster) => {
      const { raft } = cluster.leaderOf(1)!.node!.shards.first;
      await cluster.until("shard 1 has a learner", () => raft.configuration.learners.length > 0);
      const { voters } = raft.configuration;
      const lost = followersOf(cluster).find(({ nodeId }) => voters.includes(nodeId))!;
      lost.end("kill");
      await cluster.until("it has lost its vote", () => raft.configuration.learners.includes(lost.nodeId));
      expect(raft.configuration.voters).toHaveLength(voters.length);
    }));

  test("a shard without a majority keeps a leaving node, and the refusal names it", () =>
    inFive(async (cluster, leader) => {
      const [leaving, other] = await addShard(cluster);
      for (const member of [leaving!, other!]) member.end("kill");
      const request = { id: leaving!.nodeId, previousIndex: 0 };
      const answer = await leader.inProcess((node) =>
        node.cluster!.administered.administration.remove(1, request),
      );
      expect(JSON.stringify(answer)).toContain("is still a member of shard 2.");
      other!.boot();
      await cluster.until("the shard has three copies again", () => holdersOf(cluster, 2).length === 3);
    }));
});

test("a merge names its sources while it waits for another job", () =>
  BareCluster.founded({ nodes: 1, config: { shards: 3 } }, async (cluster) => {
    const leader = cluster.member(1);
    await cluster.send(leader, `MSET ${KEYS.map((key) => `${key} ${"v".repeat(9000)}`).join(" ")}`);
    const { id } = await cluster.ask(leader.address, "submitJob", { ...JOB, kind: "split", shard: 2 });
    await cluster.ask(leader.address, "steerJob", { job: id, action: "pause" });
    expect(await manage(leader, "POST /reshard/merge", { source_shard_ids: ["3", "1"] })).toMatchObject({
      source_shards: ["3"],
      target_shards: ["1"],
    });
  }));

test("the leader names its own shard while that has not let a node leave", () =>
  BareCluster.founded({ config: { shards: 2 } }, async (cluster) => {
    const [leader, { nodeId: id }] = [cluster.leaderOf(1)!, followersOf(cluster)[0]!];
    const paused = jest
      .spyOn(MembershipUpkeep.prototype, "poll" as never)
      .mockReturnValue(undefined as never);
    const answer = await leader.inProcess((node) =>
      node.cluster!.administered.administration.remove(1, { id, previousIndex: 0 }),
    );
    expect(JSON.stringify(answer)).toContain("is still a member of shard 2.");
    paused.mockRestore();
    await cluster.remove(id);
  }));

test("a follower that is to add a shard names the leader's address", () =>
  BareCluster.founded({}, async (cluster) => {
    const answer = await followersOf(cluster)[0]!.inProcess((node) =>
      node.cluster!.administered.shards.found(),
    );
    expect(answer).toMatchObject({
      refusal: { reason: expect.stringContaining(cluster.leaderOf(1)!.address) },
    });
  }));

test("a node may raise its level by itself only until another one begins to join", () =>
  BareCluster.founded({ nodes: 1 }, async (cluster) => {
    const first = cluster.member(1);
    const { level } = first.node!.options.disk;
    expect(level.isAlone()).toBe(true);
    const row = {
      node: 2,
      incarnation: 5,
      address: "n2:7379",
      redisAddress: "",
      isRemoved: false,
      isLeaving: false,
      becomesVoter: false,
    };
    await first.inProcess(async () => {
      const joined = membershipOf(first).join(row);
      expect(level.isAlone()).toBe(false);
      await joined;
    });
  }));

test("a shard awaits the node to which its copy moves, until that has it", () =>
  BareCluster.founded({ config: { shards: 2, replicas: 1 } }, async (cluster) => {
    const leader = cluster.leaderOf(1)!;
    const { placed } = membershipOf(leader)["options"];
    const from = cluster.leaderOf(2)!.nodeId;
    const target = followersOf(cluster).find(({ nodeId }) => nodeId !== from)!;
    expect(placed.groupsAwaiting(target.nodeId)).toEqual([]);
    await cluster.ask(leader.address, "moveReplica", { shard: 2, from, to: target.nodeId });
    expect(placed.groupsAwaiting(target.nodeId)).toEqual([2]);
    await cluster.until("the copy is complete", () => placed.groupsAwaiting(target.nodeId).length === 0);
    expect(target.node!.shards.groups.of(2)!.raft.configuration.voters).toContain(target.nodeId);
  }));
