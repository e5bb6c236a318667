// A node that joins may have the id of an earlier member. Its empty replica begins with the group's first voters, so it finds its id among them.
import { presentGroups } from "../../../src/routing/index";
import { BareCluster } from "./bare-cluster";
import type { Member } from "./bare-cluster";
import { recover } from "./recovery-world";

const KEYS = Array.from({ length: 30 }, (_, at) => `key${at}`);

/** From now on, the node's messages in this group are lost: all, or those to one member. */
function mute({ node }: Member, group: number, to?: Member): () => void {
  const { surroundings } = node!.shards.groups.of(group)!.raft["work"];
  const send = surroundings.send.bind(surroundings);
  surroundings.send = (id, message, mayWait) => {
    if (id !== group || message.to !== (to?.nodeId ?? message.to)) send(id, message, mayWait);
  };
  return () => {
    surroundings.send = send;
  };
}

function termsOf(members: readonly Member[], group: number): number[] {
  return members.map(({ node }) => node?.shards.groups.of(group)?.raft.term ?? 0);
}

async function write(cluster: BareCluster, through: Member): Promise<void> {
  expect(await cluster.send(through, `MSET ${KEYS.map((key) => `${key} kept`).join(" ")}`)).toBe("OK");
}

async function untilAllVote(cluster: BareCluster): Promise<void> {
  await cluster.until("all nodes vote in all groups", () =>
    cluster.members.every(({ node }) =>
      node?.shards.groups.all.every(
        ({ raft }) =>
          raft.status.lastIndex > 0 && raft.configuration.voters.length === cluster.members.length,
      ),
    ),
  );
  await cluster.untilHealthy();
}

/** The others must be able to lead, also after a restart. */
async function expectKeysWithout(cluster: BareCluster, lost: Member): Promise<void> {
  const others = cluster.members.filter((member) => member !== lost);
  for (const member of cluster.members) member.end("powerLoss");
  for (const member of others) member.boot();
  await cluster.until("the others have started", () => cluster.running.length === others.length);
  expect(await cluster.send(others[0]!, `MGET ${KEYS.join(" ")}`)).toEqual(KEYS.map(() => "kept"));
}

test.each([
  ["the first shard", 1],
  ["another shard of the founding", 2],
  ["a shard that was added", 3],
])("two new nodes with the ids of lost ones elect no leader of %s, also after a restart", (_, group) => {
  const cluster = new BareCluster({ config: { shards: 2 } });
  return cluster.run(async () => {
    await cluster.found();
    const [survivor, ...others] = cluster.members as [Member, ...Member[]];
    const leader = cluster.leaderOf(1)!;
    await leader.inProcess((node) => node.cluster!.jobs.submit({ kind: "add" }, "operator"));
    await cluster.until(
      "the shard is added",
      () => leader.node!.cluster!.jobs.list().at(-1)?.state === "done",
    );
    await write(cluster, survivor);
    await cluster.sleep(1000);
    for (const member of others) member.end("powerLoss");
    await cluster.sleep(2000);
    await recover(cluster, survivor);
    await cluster.untilHealthy();

    const unmute = mute(survivor, group);
    for (const member of others) member.join(survivor);
    await cluster.sleep(5000);
    expect(others.map(({ node }) => node?.shards.groups.of(group) !== undefined)).toEqual([true, true]);
    expect(termsOf(others, group)).toEqual([0, 0]);
    for (const member of others) {
      member.end("powerLoss");
      member.boot();
    }
    await cluster.sleep(5000);
    expect(termsOf(others, group)).toEqual([0, 0]);

    unmute();
    await untilAllVote(cluster);
    await expectKeysWithout(cluster, survivor);
  });
});

test("a new node with the id of the only founder does not take itself for the only voter", () => {
  const cluster = new BareCluster();
  return cluster.run(async () => {
    const [founder, second, third] = cluster.members as [Member, Member, Member];
    founder.config = { cluster: new Map([[1, founder.address]]), shards: 2 };
    founder.boot();
    await cluster.untilHealthy();
    for (const member of [second, third]) member.join(founder);
    await untilAllVote(cluster);
    await write(cluster, founder);
    founder.end("powerLoss");
    await cluster.remove(1);
    await cluster.untilHealthy();

    founder.join(second);
    const groups = presentGroups(second.node!.shards.catalog.routes.catalog);
    for (let ms = 0; ms < 3000; ms += 5) {
      await cluster.sleep(5);
      const own = groups.flatMap((group) => founder.node?.shards.groups.of(group)?.raft ?? []);
      expect(own.filter(({ status }) => status.leading && status.lastIndex < 5).map(({ id }) => id)).toEqual(
        [],
      );
    }
    await untilAllVote(cluster);
    await expectKeysWithout(cluster, second);
  });
});

test("a new node gives no vote to a member that has missed the removal of its namesake", () => {
  const cluster = new BareCluster({ config: { shards: 2 } });
  return cluster.run(async () => {
    await cluster.found();
    const [replaced, lagging, current] = cluster.members as [Member, Member, Member];
    for (const member of [replaced, current]) mute(member, 2, lagging);
    const unmute = mute(lagging, 2);
    await cluster.sleep(3000);
    await write(cluster, current);
    // The leader of shard 1 must see that the node has left shard 2.
    lagging.node!.shards.groups.of(1)!.raft["work"].node.allowCampaigns = () => undefined;
    lagging.node!.shards.groups.of(1)!.raft["work"].node["raft"].mayCampaign = false;
    await cluster
      .leaderOf(1)!
      .inProcess((node) => Promise.resolve(node.shards.first.raft.transferLeadership(3)));
    await cluster.remove(1);
    replaced.end("kill");
    await cluster.sleep(2000);
    mute(current, 2);
    unmute();
    replaced.join(lagging);
    await cluster.until("the new node has the shard", () => replaced.node?.shards.groups.of(2) !== undefined);
    await cluster.sleep(5000);
    expect(cluster.leaderOf(2)?.nodeId).toBeUndefined();

    current.end("powerLoss");
    current.boot();
    await untilAllVote(cluster);
    await expectKeysWithout(cluster, current);
  });
});
