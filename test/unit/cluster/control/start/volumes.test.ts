// Schedules of lost volumes that few seeds reach.
import { KNOWN_CLUSTER } from "../../../../../src/cluster/control/start/known-cluster";
import { ReplyError } from "../../../../../src/formats/resp/index";
import { BareCluster } from "../../../../sim/recovery/bare-cluster";
import type { Member } from "../../../../sim/recovery/bare-cluster";
import { recover } from "../../../../sim/recovery/recovery-world";
import { PodCluster } from "./pod-cluster";

function withPods(
  nodes: number,
  named: number,
  script: (cluster: PodCluster) => Promise<void>,
): Promise<void> {
  const cluster = new PodCluster({ nodes, config: { shards: 2 } }, named);
  return cluster.run(async () => {
    await cluster.found();
    await cluster.send(cluster.member(1), "SET greeting hello");
    await script(cluster);
  });
}

function comeBackEmpty(cluster: PodCluster, ...nodes: number[]): void {
  for (const node of nodes) cluster.loseVolume(cluster.member(node));
  for (const node of nodes) cluster.member(node).boot();
}

function isOutside({ node }: Member): boolean {
  return node === undefined || node.cluster!.view.clusterId === "";
}

/** The nodes that have to stay for some shard's majority, as this one sees it. */
function neededNodes({ node }: Member): number[] {
  const answer = node!.cluster!.administered.balancer.listNodes();
  if ("refusal" in answer) throw new Error(answer.refusal.reason);
  return answer.value.nodes.filter(({ mayStop }) => !mayStop).map((each) => each.node);
}

test("an empty node makes no majority with one that lacks the latest write", () =>
  withPods(3, 3, async (cluster) => {
    const [one, two, three] = cluster.members as [Member, Member, Member];
    cluster.isolate(two);
    await cluster.until(
      "the write is acknowledged",
      async () => (await cluster.send(one, "APPEND greeting !")) === 6,
    );
    one.end("kill");
    comeBackEmpty(cluster, 3);
    cluster.network.healAll();
    await cluster.sleep(15_000);
    expect(isOutside(three)).toBe(true);
    expect(await cluster.send(two, "STRLEN greeting")).toBeInstanceOf(ReplyError);
    one.boot();
    await cluster.untilWhole();
    expect(await cluster.send(three, "STRLEN greeting")).toBe(6);
  }));

test("two empty nodes of three wait for a recovery, and join afterwards", () =>
  withPods(3, 3, async (cluster) => {
    await cluster.sleep(1000);
    comeBackEmpty(cluster, 1, 2);
    await cluster.sleep(10_000);
    expect(cluster.members.map(isOutside)).toEqual([true, true, false]);
    await recover(cluster, cluster.member(3));
    await cluster.untilWhole();
    expect(await cluster.send(cluster.member(1), "STRLEN greeting")).toBe(5);
  }));

test("a node that comes back empty while all others are down joins when they return", () =>
  withPods(3, 3, async (cluster) => {
    for (const node of [2, 3]) cluster.member(node).end("kill");
    comeBackEmpty(cluster, 1);
    await cluster.sleep(10_000);
    for (const node of [2, 3]) cluster.member(node).boot();
    await cluster.untilWhole();
    expect(await cluster.send(cluster.member(1), "STRLEN greeting")).toBe(5);
  }));

test("three empty nodes found no second cluster while a fourth that --cluster names is down", () =>
  withPods(4, 4, async (cluster) => {
    cluster.member(4).end("kill");
    comeBackEmpty(cluster, 1, 2, 3);
    await cluster.sleep(20_000);
    expect(cluster.members.every(isOutside)).toBe(true);
  }));

test("nor after a fourth that --cluster does not name has looked for them, even if it is down at their next start", () =>
  withPods(4, 3, async (cluster) => {
    comeBackEmpty(cluster, 1, 2, 3);
    await cluster.sleep(10_000);
    for (const member of cluster.members) member.end("powerLoss");
    for (const node of [1, 2, 3]) cluster.member(node).boot();
    await cluster.sleep(20_000);
    expect(cluster.members.every(isOutside)).toBe(true);
    cluster.member(4).boot();
    await cluster.sleep(5000);
    await recover(cluster, cluster.member(4));
    await cluster.untilWhole();
  }));

test("an empty node does not replace one with its id that still runs", () =>
  withPods(3, 3, async (cluster) => {
    const { incarnation } = cluster.member(3).disk;
    const twin = cluster.addTwinOf(3);
    await cluster.sleep(10_000);
    expect(isOutside(twin)).toBe(true);
    await cluster.untilWhole();
    expect(cluster.member(3).disk.incarnation).toBe(incarnation);
  }));

test.each([2, 3])(
  "a directory that was replaced says so and stops, also if it reaches only node %d",
  (reached) =>
    withPods(3, 3, async (cluster) => {
      const one = cluster.member(1);
      const old = one.disk;
      comeBackEmpty(cluster, 1);
      await cluster.untilWhole();
      one.end("kill");
      await cluster.sleep(5000);
      const twin = cluster.addTwinOf(1, old);
      cluster.network.cut(1, 5 - reached);
      // The log would call the other nodes unreachable after 1.5 s.
      await cluster.until("it has stopped", () => twin.exit !== undefined, 1400);
      expect(twin.exit).toMatchObject({
        code: "NODE_REMOVED",
        message: expect.stringMatching(/^Node 1 was replaced/),
      });
    }),
);

test("a node that has missed a replacement does not stop the new directory", () => {
  const cluster = new PodCluster({ nodes: 5, config: { replicas: 5 } });
  return cluster.run(async () => {
    await cluster.found();
    const [one, two] = cluster.members as [Member, Member];
    await cluster.sleep(1000);
    cluster.isolate(two);
    comeBackEmpty(cluster, 1);
    await cluster.until("node 1 has joined", () => !isOutside(one));
    cluster.network.healAll();
    for (const node of [3, 4, 5]) cluster.network.cut(2, node);
    await cluster.sleep(10_000);
    cluster.network.healAll();
    await cluster.untilWhole();
  });
});

test("a node may stop unless that costs a shard its majority", () =>
  withPods(3, 3, async (cluster) => {
    const [one, two, three] = cluster.members as [Member, Member, Member];
    expect(neededNodes(one)).toEqual([]);
    three.end("kill");
    // Before any report shows the loss.
    await cluster.sleep(50);
    expect(neededNodes(one)).toEqual([1, 2]);
    await cluster.remove(3);
    await cluster.sleep(2000);
    expect(neededNodes(one)).toEqual([1, 2]);
    comeBackEmpty(cluster, 3);
    await cluster.untilWhole();
    expect(neededNodes(one)).toEqual([]);
    for (const member of [two, three]) member.end("kill");
    await cluster.sleep(50);
    expect(neededNodes(one)).toEqual([]);
  }));

test("a cluster that has shrunk below its copies is healthy, except with two nodes", () =>
  BareCluster.founded({ nodes: 5, config: { replicas: 5 } }, async (cluster) => {
    const problems: string[][] = [];
    while (cluster.running.length > 1) {
      const leaving = cluster.running.find((member) => member !== cluster.leaderOf(1))!;
      await cluster.remove(leaving.nodeId);
      if (leaving.life !== undefined) leaving.end("kill");
      await cluster.sleep(10_000);
      problems.push(cluster.problems().map(({ text }) => text));
    }
    expect(problems).toEqual([[], [], ["the cluster has nodes for only 2 of 3 copies"], []]);
  }));

test("the note of a known cluster keeps its format", () => {
  expect(Buffer.from(KNOWN_CLUSTER.encode("a:7379"), "latin1").toString("hex")).toBe("010006613a37333739");
});
