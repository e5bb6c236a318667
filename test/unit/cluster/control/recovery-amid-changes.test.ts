// Nodes are lost while shards are added, or while their replicas move.
import { slotOfString } from "../../../../src/base/primitives/index";
import { groupOf, isChanging, presentGroups } from "../../../../src/database/routing/index";
import type { ReplicaSet } from "../../../../src/database/routing/index";
import { mute } from "../../../sim/cluster/faults/network-faults";
import { around } from "../../../sim/hooks";
import { BareCluster } from "../../../sim/recovery/bare-cluster";
import type { Member } from "../../../sim/recovery/bare-cluster";
import { recover } from "../../../sim/recovery/recovery-world";

const NAMES = Array.from({ length: 20 }, (_, at) => `key${at}`);

function setOf({ node }: Member): ReplicaSet {
  return groupOf(node!.shards.catalog.routes.catalog, 2)!.replicas!;
}

function lead(cluster: BareCluster, group: number, member: Member): Promise<void> {
  return cluster.until(`node ${member.nodeId} leads`, async () => {
    await cluster
      .leaderOf(group)
      ?.inProcess((node) =>
        Promise.resolve(node.shards.groups.of(group)!.raft.transferLeadership(member.nodeId)),
      );
    return cluster.leaderOf(group) === member;
  });
}

async function loseAllBut(cluster: BareCluster, survivor: Member): Promise<void> {
  for (const member of cluster.members) if (member !== survivor) member.end("powerLoss");
  await cluster.sleep(2000);
}

/** Moves the only copy of shard 2. Its old node logs the end of the move, but knows it as committed only after `reveal`. */
async function moveUnnoticed(cluster: BareCluster) {
  const survivor = cluster.leaderOf(2)!;
  const other = cluster.members.find((each) => each !== survivor)!;
  const { host, catalog, first } = survivor.node!.shards;
  const key = NAMES.find((name) => catalog.routes.groupOf(slotOfString(name)) === 2)!;
  await cluster.send(survivor, `SET ${key} kept`);
  await lead(cluster, 1, other);
  const unmute = mute(survivor, 2);
  await other.inProcess((node) =>
    node.cluster!.replicaControl.change(2, { add: other.nodeId, drop: survivor.nodeId }),
  );
  await cluster.until("the move has begun", () => isChanging(setOf(survivor)));
  let { commitIndex } = first.raft.status;
  around(host, "receive", (receive, batch) => {
    for (const { group, message } of batch.messages)
      if (group === 1) message.commit = Math.min(message.commit, commitIndex);
    receive(batch);
  });
  unmute();
  await cluster.until("the move has ended", () => !isChanging(setOf(other)));
  const third = cluster.members.find((each) => each !== survivor && each !== other)!;
  await lead(cluster, 1, third);
  const reveal = async (): Promise<void> => {
    commitIndex = Infinity;
    await lead(cluster, 1, survivor);
    await cluster.until("the copy is retired", () => !isChanging(setOf(survivor)));
  };
  return { survivor, other, key, reveal };
}

const ONE_COPY = { config: { shards: 2, replicas: 1 } };

test("the last copy of a shard is kept, also after a restart, although the end of shard 1's log retires it", () =>
  BareCluster.founded(ONE_COPY, async (cluster) => {
    const { survivor, key } = await moveUnnoticed(cluster);
    await loseAllBut(cluster, survivor);
    expect(isChanging(setOf(survivor))).toBe(true);
    await recover(cluster, survivor);
    expect(await cluster.send(survivor, `GET ${key}`)).toBe("kept");
    survivor.end("powerLoss");
    survivor.boot();
    await cluster.untilHealthy();
    expect(await cluster.send(survivor, `GET ${key}`)).toBe("kept");
  }));

test.each(["surveyNode", "beginRecovery"])(
  "the last copy is kept although shard 1 retires it just before %s",
  (step) =>
    BareCluster.founded(ONE_COPY, async (cluster) => {
      const { survivor, other, key, reveal } = await moveUnnoticed(cluster);
      other.end("powerLoss");
      await cluster.sleep(2000);
      expect(isChanging(setOf(survivor))).toBe(true);
      let revealed: Promise<void> | undefined;
      const { shards } = await recover(cluster, survivor, async (address, name, request) => {
        if (name === step) revealed ??= reveal();
        await revealed;
        return cluster.ask(address, name, request);
      });
      expect([shards[1]!.fate, await cluster.send(survivor, `GET ${key}`)]).toEqual(["rewound", "kept"]);
    }),
);

test("a retired copy outlasts a restart, and is deleted when its shard is back", () =>
  BareCluster.founded(ONE_COPY, async (cluster) => {
    const { survivor, other, key, reveal } = await moveUnnoticed(cluster);
    const hasCopy = (): boolean => survivor.node!.shards.groups.of(2) !== undefined;
    await cluster.send(other, `SET ${key} newer`);
    other.end("powerLoss");
    await cluster.sleep(2000);
    await reveal();
    survivor.end("powerLoss");
    survivor.boot();
    await cluster.sleep(5000);
    expect(hasCopy()).toBe(true);
    expect(await cluster.send(survivor, `GET ${key}`)).toMatchObject({ code: "TRYAGAIN" });
    other.boot();
    await cluster.until("the copy is deleted", () => !hasCopy(), 5000);
    await cluster.untilHealthy();
    expect(await cluster.send(survivor, `GET ${key}`)).toBe("newer");
  }));

test("a new shard is healthy although lost nodes have reported its id with a higher term", () =>
  BareCluster.founded({}, async (cluster) => {
    const [survivor, other] = [cluster.member(1), cluster.member(2)];
    const add = async (leader: Member): Promise<void> => {
      const { jobs } = leader.node!.cluster!;
      await leader.inProcess(() => jobs.submit({ kind: "add" }, "operator"));
      await cluster.until("the shard is added", () => jobs.list()[0]?.state === "done");
    };
    await lead(cluster, 1, other);
    for (const node of [2, 3]) mute(cluster.member(node), 1, [1]);
    await add(other);
    for (const node of [2, 3, 2, 3]) await lead(cluster, 2, cluster.member(node));
    const { reports } = survivor.node!.shards;
    await cluster.until("the term is reported", () => (reports.groupOf(2)?.term ?? 0) > 3);
    await loseAllBut(cluster, survivor);
    await recover(cluster, survivor);
    await add(survivor);
    await cluster.untilHealthy();
    expect(reports.groupOf(2)?.leader).toBe(1);
  }));

test("a merge does not remove its source during a recovery that gives the keys back to it", () =>
  BareCluster.founded({ config: { shards: 3 } }, async (cluster) => {
    const [survivor, other] = [cluster.member(1), cluster.member(2)];
    for (const name of NAMES) await cluster.send(survivor, `SET ${name} kept`);
    // The receipts of these writes would delay the removal.
    await cluster.sleep(70_000);
    for (const group of [1, 2, 3]) await lead(cluster, group, other);
    for (const node of [2, 3]) {
      const member = cluster.member(node);
      for (const group of [2, 3]) mute(member, group, [1], true);
      around(member.node!.cluster!.jobs["options"].shards, "remove", () => Promise.resolve());
    }
    await other.inProcess((node) =>
      node.cluster!.jobs.submit({ kind: "merge", shard: 3, into: 2 }, "operator"),
    );
    await cluster.until("only the removal is left", () =>
      survivor
        .node!.cluster!.jobs.list()
        .some((job) => job.moved.length > 0 && job.legs.length === 0 && job.current === undefined),
    );
    await loseAllBut(cluster, survivor);
    await recover(cluster, survivor, async (address, name, request) => {
      if (name === "mendOwners") await cluster.sleep(3000);
      return cluster.ask(address, name, request);
    });
    expect(await cluster.send(survivor, "DBSIZE")).toBe(NAMES.length);
    expect(presentGroups(survivor.node!.shards.catalog.routes.catalog)).toEqual([1, 2, 3]);
  }));

test("a lost node can be removed while a replica of its shard moves to another lost node", () =>
  BareCluster.founded({ nodes: 5, config: { shards: 2, replicas: 3 } }, async (cluster) => {
    const leader = cluster.leaderOf(1)!;
    const { voters } = setOf(leader);
    const [lost, drop] = voters.filter((node) => node !== leader.nodeId);
    const target = cluster.members.find((each) => each !== leader && !voters.includes(each.nodeId))!;
    for (const member of [target, cluster.member(lost!)]) member.end("powerLoss");
    const change = { add: target.nodeId, drop };
    expect(await leader.inProcess((node) => node.cluster!.replicaControl.change(2, change))).toBe("changed");
    await cluster.remove(lost!);
    expect(setOf(leader).voters).toHaveLength(3);
  }));
