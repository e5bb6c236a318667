// A node comes back from an old snapshot of its disk, and elects a node that has missed the last writes. The holder of these writes starts last.
import { Disputes } from "../../../src/cluster/control/index";
import { MILESTONES } from "../../../src/cluster/control/membership/stored-milestones";
import type { Hello } from "../../../src/cluster/messages/index";
import { textOf } from "../../unit/vectors";
import { before } from "../hooks";
import { BareCluster } from "./bare-cluster";
import type { BareOptions, Member } from "./bare-cluster";
import { forgetWrites, ownCopyOf, start } from "./forgotten-writes";
import { recover } from "./recovery-world";

function opponentsOf({ node }: Member): readonly number[] {
  return node!.cluster!.opponents.toSorted((one, other) => one - other);
}

async function expectDispute(cluster: BareCluster, holder: Member, balance: string): Promise<void> {
  const others = cluster.members.filter((member) => member !== holder);
  await cluster.until("all nodes know of the conflict", () =>
    cluster.members.every((member) => opponentsOf(member).length === (member === holder ? 2 : 1)),
  );
  await cluster.sleep(10_000);
  expect(others.map(opponentsOf)).toEqual([[holder.nodeId], [holder.nodeId]]);
  expect(await ownCopyOf(holder)).toBe("100");
  expect(await cluster.send(others[0]!, "GET balance")).toBe(balance);
}

interface Course {
  writes: number;
  restarts?: boolean;
  tuning?: BareOptions["tuning"];
  elections?: number;
  shards?: number;
}

const SHORT_LOGS = {
  host: {
    compaction: { keepEntries: 4, minEntries: 4, enoughBytes: 500, keepBytes: 500, keepBytesForActive: 500 },
    maxLogBytes: 1000,
  },
};

test.each<[string, Course]>([
  ["is shorter", { writes: 1 }],
  ["is longer", { writes: 60 }],
  ["is compacted, and its nodes have restarted", { writes: 200, restarts: true, tuning: SHORT_LOGS }],
  ["has the same term", { writes: 60, elections: 1 }],
  ["has a lower term", { writes: 60, elections: 3 }],
  ["has several shards", { writes: 60, shards: 3 }],
])("the holder keeps its copy if the second history %s", (_, course: Course) => {
  const { writes, restarts, tuning = {}, elections = 0, shards = 1 } = course;
  return BareCluster.founded({ config: { shards }, tuning }, async (cluster) => {
    const { holder, away, restored } = await forgetWrites(cluster, elections);
    await start(cluster, away, restored);
    for (let count = 1; count <= writes; count++)
      expect(await cluster.send(away, "INCR balance")).toBe(count);
    await cluster.sleep(2000);
    if (restarts) {
      expect(away.node!.shards.first.raft.log.firstIndex()).toBeGreaterThan(100);
      for (const member of [away, restored]) member.end("powerLoss");
      await start(cluster, away, restored);
    }
    await start(cluster, holder);
    await expectDispute(cluster, holder, String(writes));
    holder.end("kill");
    await start(cluster, holder);
    await expectDispute(cluster, holder, String(writes));
  });
});

test.each(["leader", "follower"])(
  "a holder that is connected to the next %s already keeps its copy",
  (role) =>
    BareCluster.founded({}, async (cluster) => {
      const { holder, away, restored } = await forgetWrites(cluster);
      cluster.network.cut(holder.nodeId, restored.nodeId);
      await start(cluster, holder);
      // Otherwise it would win the election.
      holder.node!.shards.first.raft["work"].candidacy.tickCore = () => undefined;
      await start(cluster, away);
      await cluster.until("both are connected", () => holder.node!.cluster!.links.isConnected(away.nodeId));
      holder.node!.cluster!["network"].disputes.whyOldCopy = () => undefined;
      await start(cluster, restored);
      (role === "leader" ? restored : away).node!.shards.first.raft["work"].candidacy.tickCore = () =>
        undefined;
      expect(await cluster.send(away, "INCR balance")).toBe(1);
      cluster.network.healAll();
      await expectDispute(cluster, holder, "1");
    }),
);

test.each(["holder", "other node"])(
  "the %s tells two leaders of one term apart by an entry that is not known as committed",
  (judge) =>
    BareCluster.founded({}, async (cluster) => {
      const { holder, away, restored } = await forgetWrites(cluster, 1);
      await start(cluster, away, restored);
      expect(await cluster.send(away, "INCR balance")).toBe(1);
      for (const member of [away, restored]) member.end("powerLoss");
      cluster.network.cut(holder.nodeId, away.nodeId);
      await start(cluster, holder, away);
      const [first, second] = [holder, away].map(({ node }) => node!.shards.first.raft);
      expect(second!.status.term).toBe(first!.status.term);
      expect(second!.status.commitIndex).toBeLessThan(second!.status.lastIndex);
      (judge === "holder" ? second : first)!.history.contradicts = () => false;
      cluster.network.healAll();
      await cluster.sleep(20_000);
      expect([holder.exit, away.exit]).toEqual([undefined, undefined]);
      expect([holder, away].map(opponentsOf)).toEqual([[away.nodeId], [holder.nodeId]]);
      expect(await ownCopyOf(holder)).toBe("100");
    }),
);

test("a holder that judges an old hello does not end a node of the second history", () =>
  BareCluster.founded({}, async (cluster) => {
    const { holder, away, restored } = await forgetWrites(cluster);
    await start(cluster, restored);
    const hello = { ...restored.port!.options.place(), from: restored.nodeId } as Hello;
    await start(cluster, away);
    expect(await cluster.send(away, "INCR balance")).toBe(1);
    // As a paused process does, it reads that hello before any later one.
    const heard = jest.spyOn(Disputes.prototype, "whyApart").mockReturnValue("It is paused.");
    await start(cluster, holder);
    await cluster.sleep(500);
    await holder.inProcess((node) => Promise.resolve(node.cluster!["network"].disputes.whyOldCopy(hello)));
    await cluster.sleep(500);
    expect([restored.exit, opponentsOf(restored)]).toEqual([undefined, [holder.nodeId]]);
    heard.mockRestore();
    await expectDispute(cluster, holder, "1");
  }));

test("an old copy that does not know the second history as committed ends, and both histories stay", () =>
  BareCluster.founded({}, async (cluster) => {
    const { holder, away, restored } = await forgetWrites(cluster);
    await start(cluster, restored);
    const { host, first } = restored.node!.shards;
    first.raft["work"].candidacy.tickCore = () => undefined;
    before(host, "receive", ({ messages }) => {
      for (const { message } of messages) message.commit = 0;
    });
    await start(cluster, away);
    expect(await cluster.send(away, "INCR balance")).toBe(1);
    await start(cluster, holder);
    await cluster.sleep(5000);
    expect([restored.exit?.code, opponentsOf(holder)]).toEqual(["OLD_COPY", [away.nodeId]]);
    expect([await ownCopyOf(holder), await ownCopyOf(away)]).toEqual(["100", "1"]);
  }));

test("an old copy that meets the holder first ends, and nothing is lost", () =>
  BareCluster.founded({}, async (cluster) => {
    const { holder, away, restored } = await forgetWrites(cluster);
    for (const member of cluster.members) member.boot();
    await cluster.until("the old copy has ended", () => restored.exit?.code === "OLD_COPY");
    expect(await cluster.send(away, "GET balance")).toBe("100");
    await cluster.remove(restored.nodeId);
    restored.join(holder);
    await cluster.untilHealthy();
  }));

test("an operator can keep the holder's history", () =>
  BareCluster.founded({ config: { shards: 3 } }, async (cluster) => {
    const { holder, away, restored } = await forgetWrites(cluster);
    await start(cluster, away, restored);
    await cluster.send(away, "INCR balance");
    await start(cluster, holder);
    await expectDispute(cluster, holder, "1");
    for (const member of [away, restored]) member.end("kill");
    await cluster.sleep(2000);
    await recover(cluster, holder);
    await cluster.untilHealthy();
    for (const member of [away, restored]) member.join(holder);
    await cluster.untilHealthy();
    expect(await cluster.send(away, "GET balance")).toBe("100");
  }));

test("the record of the milestones", () => {
  const groups = [
    {
      group: 2,
      replica: 3,
      milestones: [
        { index: 300, term: 5, ms: 0 },
        { index: 301, term: 5, ms: 70_000 },
      ],
    },
  ];
  const hex = "01" + "00000002" + "0000000000000003" + "0002" + "ac020500" + "ad0205f0a204";
  expect([MILESTONES.encode(groups), MILESTONES.decode(textOf(hex))]).toEqual([textOf(hex), groups]);
});
