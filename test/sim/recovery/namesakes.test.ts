// A node that joins may have the id of an earlier member. Its empty replica begins with the group's first voters, so it finds its id among them.
import { NewReplicas } from "../../../src/cluster/control/replicas/new-replicas";
import { MessageType, Message } from "../../../src/raft/core/index";
import { Newcomer } from "../../../src/raft/host/leadership/newcomer";
import { presentGroups } from "../../../src/database/routing/index";
import { withCanary } from "../canary";
import { mute } from "../cluster/faults/network-faults";
import { BareCluster } from "./bare-cluster";
import type { Member } from "./bare-cluster";
import { recover } from "./recovery-world";

const KEYS = Array.from({ length: 30 }, (_, at) => `key${at}`);

/** The first append of a leader, with only the entries up to `lastIndex`. */
function firstAppend({ node, nodeId }: Member, group: number, to: Member, lastIndex: number): Message {
  const { raft } = node!.shards.groups.of(group)!;
  return Object.assign(new Message(MessageType.app, to.nodeId), {
    from: nodeId,
    term: raft.term,
    commit: raft.status.commitIndex,
    entries: raft.log.entries(1, lastIndex + 1, Infinity),
  });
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

function twoNewNodesElectNobody(group: number): Promise<void> {
  return BareCluster.founded({ config: { shards: 2 } }, async (cluster) => {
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
}

/** The newcomers forget what they are. */
function asNamesakes<T>(run: () => Promise<T>): Promise<T> {
  const canary = {
    name: "namesake",
    owner: NewReplicas.prototype,
    method: "recordOf",
    replacement: () => undefined,
  };
  return withCanary(canary, run);
}

// In shard 1, they would not even connect: neither knows the other's directory before it has that log.
test.each([
  ["another shard of the founding", 2],
  ["a shard that was added", 3],
])(
  "two new nodes with the ids of lost ones elect no leader of %s, also after a restart",
  async (_, group) => {
    await twoNewNodesElectNobody(group);
    await expect(asNamesakes(() => twoNewNodesElectNobody(group))).rejects.toThrow("toEqual");
  },
);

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

type Lag = "has missed the removal of its namesake" | "has never had an entry";

/** Returns the node that leads shard 2 while only the lagging member and the new node can talk there. */
function leaderWithLagging(lag: Lag, restarts: boolean): Promise<number | undefined> {
  const cluster = new BareCluster({ config: { shards: 2 } });
  return cluster.run(async () => {
    const [replaced, lagging, current] = cluster.members as [Member, Member, Member];
    const founded = cluster.found();
    if (lag === "has never had an entry") {
      await cluster.until("the nodes have started", () => cluster.running.length === 3);
      // Without this replica, the cluster never becomes healthy.
      founded.catch(() => undefined);
    } else await founded;
    for (const member of [replaced, current]) mute(member, 2, [lagging.nodeId]);
    const unmute = mute(lagging, 2);
    await cluster.sleep(5000);
    await write(cluster, current);
    const { lastIndex } = lagging.node!.shards.groups.of(2)!.raft.status;
    expect(lastIndex === 0).toBe(lag === "has never had an entry");
    // The leader of shard 1 must see that the node has left shard 2.
    lagging.node!.shards.groups.of(1)!.raft["work"].node.allowCampaigns = () => undefined;
    lagging.node!.shards.groups.of(1)!.raft["work"].node["raft"].mayCampaign = false;
    await cluster
      .leaderOf(1)!
      .inProcess((node) => Promise.resolve(node.shards.first.raft.transferLeadership(3)));
    await cluster.remove(1);
    replaced.end("kill");
    await cluster.sleep(2000);
    const logOfNew = (): number | undefined => replaced.node?.shards.groups.of(2)?.raft.status.lastIndex;
    mute(current, 2);
    replaced.join(lagging);
    await cluster.until("the new node has the shard", () => logOfNew() !== undefined);
    if (restarts) {
      const append = firstAppend(current, 2, replaced, lastIndex);
      await replaced.inProcess((node) =>
        Promise.resolve(node.shards.groups.of(2)!.raft["work"].step(append)),
      );
      await cluster.sleep(100);
      replaced.end("powerLoss");
      replaced.boot();
      await cluster.until("the new node has a part of the log", () => logOfNew() === lastIndex);
    }
    unmute();
    await cluster.sleep(8000);
    const leader = cluster.leaderOf(2)?.nodeId;
    if (leader !== undefined) return leader;

    current.end("powerLoss");
    current.boot();
    await untilAllVote(cluster);
    await expectKeysWithout(cluster, current);
    return undefined;
  });
}

test.each<[string, Lag, boolean]>([
  ["a new node", "has missed the removal of its namesake", false],
  ["a new node that restarts with a part of the log", "has missed the removal of its namesake", true],
  ["a new node", "has never had an entry", false],
])("%s gives no vote to a member that %s", async (_, lag, restarts) => {
  expect(await leaderWithLagging(lag, restarts)).toBeUndefined();
  const canary = { name: "voter", owner: Newcomer.prototype, method: "screen", replacement: () => true };
  expect(await withCanary(canary, () => leaderWithLagging(lag, restarts))).toBe(2);
});

test("a long log of an earlier term gets no vote, but a short one after a recovery does", () => {
  const newcomer = new Newcomer({
    admission: { term: 5, index: 300 },
    heard: () => undefined,
    arrived: () => undefined,
  });
  const votesFor = (logTerm: number, index: number): boolean =>
    newcomer.screen(Object.assign(new Message(MessageType.vote, 1), { logTerm, index }), {
      term: 5,
      lastIndex: 9,
    });
  expect([votesFor(4, 900), votesFor(5, 299), votesFor(5, 300), votesFor(6, 200)]).toEqual([
    false,
    false,
    true,
    true,
  ]);
});

test.each(["admissions", "new replicas"])(
  "a new node whose disk fails while it syncs %s stops, and goes on later",
  (name) =>
    BareCluster.founded({ config: { shards: 2 } }, async (cluster) => {
      const [replaced, other] = cluster.members as [Member, Member];
      await write(cluster, other);
      replaced.end("kill");
      await cluster.remove(1);
      await cluster.untilHealthy();
      const unmute = [2, 3].map((id) => mute(cluster.member(id), 2));
      replaced.join(other);
      await cluster.until(
        "the new node has the shard",
        () => replaced.node?.shards.groups.of(2) !== undefined,
      );
      const storage = replaced.node!.shards.groups["options"].storage;
      const writeMetadata = storage.writeMetadata.bind(storage);
      storage.writeMetadata = (written, ...rest) => {
        if (written === name) replaced.disk.failing.add("metadataWrite");
        writeMetadata(written, ...rest);
      };
      for (const each of unmute) each();
      await cluster.until("the new node has stopped", () => replaced.life === undefined);
      expect(replaced.exit?.code).toBe("STORAGE_FAILED");
      replaced.disk.failing.clear();
      expect(
        new NewReplicas({ readMetadata: (key) => replaced.disk.metadata.get(key), writeMetadata }).recordOf(
          2,
        ),
      ).toBeDefined();
      replaced.boot();
      await untilAllVote(cluster);
      await expectKeysWithout(cluster, other);
    }),
);
