// Tests the balancer's decisions on a model of a cluster.
import { machineOf, nodeOfCore } from "../../../../../src/base/primitives/index";
import { FULL_LOAD, GiB, ModelCluster } from "../../../../sim/balancer/model-cluster";
import type { ModelShard } from "../../../../sim/balancer/model-cluster";

const FIRST_NODES = [1, 2, 3];
const MINUTE = 60;

/** All shards begin on the first three nodes, and node 1 leads them. */
function clusterOf(
  nodes: number,
  shards: number,
  given: Partial<ModelShard> = {},
  zoneOf?: (node: number) => string,
): ModelCluster {
  const cluster = new ModelCluster(nodes, zoneOf);
  for (let made = 0; made < shards; made++) cluster.addShard(FIRST_NODES, { bytes: GiB, ...given });
  return cluster;
}

function perNode(cluster: ModelCluster, has: (shard: ModelShard, node: number) => boolean): number[] {
  return [...cluster.nodes.keys()].map((node) => cluster.data.filter((shard) => has(shard, node)).length);
}

const replicasOf = (cluster: ModelCluster): number[] =>
  perNode(cluster, ({ voters }, node) => voters.includes(node));
const leadersOf = (cluster: ModelCluster): number[] =>
  perNode(cluster, ({ leader }, node) => leader === node);
const kindsOf = ({ actions }: ModelCluster): string[] => actions.map(({ kind }) => kind);
const jobsOf = (cluster: ModelCluster): string[] =>
  kindsOf(cluster).filter((kind) => !kind.startsWith("move"));

/** Longer than any rest. */
async function expectRest(cluster: ModelCluster): Promise<void> {
  const { length } = cluster.actions;
  await cluster.pass(11 * MINUTE);
  expect(cluster.actions.slice(length)).toEqual([]);
}

describe("growing", () => {
  test("each core comes to lead a shard, and no repair puts two copies on one machine", async () => {
    const cluster = clusterOf(3, 1, { bytes: 1000 });
    for (const machine of FIRST_NODES) for (const core of [2, 3]) cluster.join("", nodeOfCore(machine, core));
    await cluster.pass(40 * MINUTE);
    expect(leadersOf(cluster)).toEqual(Array(9).fill(1));
    await expectRest(cluster);
    cluster.nodes.get(nodeOfCore(2, 2))!.isUp = false;
    await cluster.pass(10 * MINUTE);
    expect(cluster.data.flatMap(({ voters }) => voters)).not.toContain(nodeOfCore(2, 2));
    for (const node of cluster.nodes.values()) if (machineOf(node.node) === 3) node.isUp = false;
    await cluster.pass(10 * MINUTE);
    for (const { voters } of cluster.data) expect(voters.map(machineOf).sort()).toEqual(FIRST_NODES);
  });

  test("three new nodes get half of the copies and leaders, beginning at once, with no needless copy", async () => {
    const cluster = clusterOf(3, 6);
    await cluster.pass(MINUTE);
    expect(leadersOf(cluster)).toEqual([2, 2, 2]);
    cluster.actions.length = 0;
    for (let joined = 0; joined < 3; joined++) cluster.join();
    await cluster.pass(2);
    expect(new Set(cluster.actions.map((action) => "to" in action && action.to))).toEqual(new Set([4, 5, 6]));
    await cluster.pass(3 * MINUTE);
    expect(replicasOf(cluster)).toEqual([3, 3, 3, 3, 3, 3]);
    expect(leadersOf(cluster)).toEqual([1, 1, 1, 1, 1, 1]);
    expect(kindsOf(cluster).filter((kind) => kind === "moveReplica")).toHaveLength(9);
    expect(cluster.reasons).toEqual([]);
  });

  test("with more nodes than copies, the keys leave shard 1, and are divided until every node has its part", async () => {
    const cluster = new ModelCluster(3);
    Object.assign(cluster.shards.get(1)!, { slots: 16384, bytes: 4 * GiB });
    await cluster.pass(MINUTE);
    expect(cluster.actions).toEqual([]);
    cluster.join();
    await cluster.pass(25 * MINUTE);
    expect(jobsOf(cluster)).toEqual(["emptyFirst", "addShard", "addShard", "addShard"]);
    for (const node of cluster.nodes.keys()) expect(cluster.bytesOn(node) / GiB).toBeCloseTo(3);
    await expectRest(cluster);
  });

  test("two shards are enough for six nodes, although the source of a job looks too large for a while", async () => {
    const cluster = new ModelCluster(6);
    Object.assign(cluster.shards.get(1)!, { slots: 16384, bytes: 4 * GiB });
    await cluster.pass(5 * MINUTE);
    expect(jobsOf(cluster)).toEqual(["emptyFirst", "addShard"]);
    expect(replicasOf(cluster)).toEqual([1, 1, 1, 1, 1, 1]);
  });

  test("new nodes get their share of the copies, not only the largest ones", async () => {
    const cluster = clusterOf(6, 30);
    for (const [at, shard] of cluster.data.entries()) shard.bytes = (20 + 20 * at) * 2 ** 20;
    await cluster.pass(3 * MINUTE);
    expect(Math.min(...replicasOf(cluster))).toBeGreaterThanOrEqual(13);
    expect(leadersOf(cluster)).toEqual([5, 5, 5, 5, 5, 5]);
  });

  test("sizes and loads that waver by a tenth move nothing", async () => {
    const cluster = clusterOf(5, 7, { load: 20_000 });
    cluster.noise = 0.1;
    await cluster.pass(15 * MINUTE);
    await expectRest(cluster);
  });

  test("no disk is filled beyond 80 %", async () => {
    const cluster = clusterOf(4, 12);
    cluster.nodes.get(4)!.diskBytes = 6 * GiB;
    await cluster.pass(2 * MINUTE);
    expect(replicasOf(cluster)[3]).toBe(4);
    expect(cluster.reasons).toEqual(["node 4 holds less than others, but its disk would be over 80 % full"]);
  });

  test("copies go to different zones, even if that leaves the disks uneven", async () => {
    const cluster = clusterOf(5, 6, {}, (node) => "aaabc"[node - 1]!);
    await cluster.pass(13 * MINUTE);
    expect(replicasOf(cluster)).toEqual([2, 2, 2, 6, 6]);
    await expectRest(cluster);
  });

  test("leaders are evened out by their load, not by their number", async () => {
    const cluster = clusterOf(3, 7, { load: 10_000 });
    const [busy] = cluster.data;
    busy!.load = 45_000;
    await cluster.pass(2 * MINUTE);
    expect(leadersOf(cluster)[busy!.leader - 1]).toBe(1);
    expect(leadersOf(cluster).sort()).toEqual([1, 3, 3]);
  });
});

describe("healing and shrinking", () => {
  async function balanced(nodes: number): Promise<ModelCluster> {
    const cluster = clusterOf(nodes, 8);
    await cluster.pass(3 * MINUTE);
    cluster.actions.length = 0;
    return cluster;
  }

  test("a silent node keeps its copies for five minutes, and then loses them although they rest", async () => {
    const cluster = await balanced(4);
    cluster.nodes.get(4)!.isUp = false;
    await cluster.pass(5 * MINUTE - 2);
    expect(kindsOf(cluster)).not.toContain("moveReplica");
    expect(cluster.survey.picture().shards.filter(({ health }) => health === "degraded")).toHaveLength(6);
    await cluster.pass(MINUTE);
    expect(replicasOf(cluster)).toEqual([8, 8, 8, 0]);
    expect(cluster.survey.picture().shards.every(({ health }) => health === "healthy")).toBe(true);
    expect(cluster.warnings).toEqual([expect.stringContaining("silent for too long")]);
  });

  test("without a spare node, or without a majority, a lost node keeps its copies", async () => {
    const cluster = await balanced(3);
    cluster.nodes.get(3)!.isUp = false;
    await cluster.pass(6 * MINUTE);
    expect(cluster.reasons).toContain("no other node is up and has room for a copy; add a node");
    cluster.nodes.get(2)!.isUp = false;
    await cluster.pass(5);
    cluster.join();
    await cluster.pass(6 * MINUTE);
    expect(cluster.reasons).toContainEqual(expect.stringContaining("no majority"));
    expect(kindsOf(cluster)).not.toContain("moveReplica");
  });

  test("a node that fails while it receives a copy does not block the shard", async () => {
    const cluster = await balanced(3);
    const added = cluster.join();
    await cluster.pass(3);
    added.isUp = false;
    await cluster.pass(6 * MINUTE);
    expect(cluster.data.map(({ wanted }) => [...wanted].sort())).toEqual(cluster.data.map(() => FIRST_NODES));
  });

  test("a drain keeps a copy that the majority needs", async () => {
    const cluster = new ModelCluster(3);
    const shard = cluster.addShard(FIRST_NODES);
    cluster.copies = 2;
    cluster.nodes.get(3)!.isUp = false;
    cluster.settings = { mode: "off", draining: [{ node: 2, incarnation: 2 }] };
    await cluster.pass(MINUTE);
    expect(shard.voters).toEqual(FIRST_NODES);
    expect(cluster.reasons).toEqual(["they keep a copy that their majority needs"]);
  });

  test("a balancer that is off drains, but repairs and evens out nothing", async () => {
    const cluster = clusterOf(6, 4);
    cluster.settings = { mode: "off", draining: [] };
    cluster.nodes.get(3)!.isUp = false;
    await cluster.pass(6 * MINUTE);
    expect(cluster.actions).toEqual([]);
    cluster.nodes.get(3)!.isUp = true;
    cluster.settings = { mode: "off", draining: [{ node: 1, incarnation: 1 }] };
    await cluster.pass(MINUTE);
    expect(replicasOf(cluster)[0]).toBe(0);
    expect(cluster.shards.get(1)!.leader).not.toBe(1);
  });
});

describe("splitting and merging", () => {
  test("a large shard is split until its parts fit, and those are merged when their data is gone", async () => {
    const cluster = clusterOf(3, 1, { bytes: 40 * GiB });
    await cluster.pass(15 * MINUTE);
    expect(cluster.data.map(({ bytes }) => bytes / GiB)).toEqual([10, 10, 10, 10]);
    await expectRest(cluster);
    for (const shard of cluster.data) shard.bytes = GiB;
    await cluster.pass(15 * MINUTE);
    expect(cluster.data.map(({ shard, bytes }) => [shard === 2, bytes / GiB])).toEqual([
      [true, 1],
      [false, 3],
    ]);
  });

  test("a job that the operator has cancelled is not submitted again for ten minutes", async () => {
    const cluster = clusterOf(3, 1, { bytes: 20 * GiB });
    await cluster.pass(5);
    cluster.cancelJob();
    await cluster.pass(9 * MINUTE);
    expect(cluster.reasons).toEqual([expect.stringContaining("was cancelled")]);
    await cluster.pass(2 * MINUTE);
    expect(jobsOf(cluster)).toEqual(["split", "split"]);
  });

  test("the operator's shards are never merged", async () => {
    await expectRest(clusterOf(1, 3, { bytes: 0, voters: [1], wanted: [1] }));
  });

  test("a shard that stays hot is split, and another node leads one half", async () => {
    const cluster = clusterOf(3, 1, { load: 0.9 * FULL_LOAD });
    await cluster.pass(MINUTE);
    expect(jobsOf(cluster)).toEqual([]);
    await cluster.pass(3 * MINUTE);
    expect(jobsOf(cluster)).toEqual(["split"]);
    expect(leadersOf(cluster).sort()).toEqual([0, 1, 1]);
    await expectRest(cluster);
  });

  test.each([
    [{ spareCores: 0 }, false, 0, "no other node has time and a spare core"],
    [{ multiKeyPercent: 40 }, false, 0, "many commands use several keys"],
    [{}, true, 1, "the last split has not divided the load"],
  ])(
    "a hot shard is not split where that would not help: %j, hot key %j",
    async (nodes, hasHotKey, splits, reason) => {
      const cluster = clusterOf(3, 1, { load: FULL_LOAD, hasHotKey });
      for (const node of cluster.nodes.values()) Object.assign(node, nodes);
      await cluster.pass(14 * MINUTE);
      expect(jobsOf(cluster)).toHaveLength(splits);
      expect(cluster.reasons).toEqual([expect.stringContaining(reason)]);
    },
  );
});

test("a step that is refused in every round is audited once", async () => {
  const cluster = clusterOf(4, 4);
  const start = jest.spyOn(cluster, "start").mockResolvedValue("no room" as never);
  const audit = jest.spyOn(cluster.balancer.log, "audit");
  const counts = () => [
    start.mock.calls.length,
    audit.mock.calls.filter(([, error]) => error === "no room").length,
  ];
  await cluster.pass(MINUTE);
  const [tries, entries] = counts();
  await cluster.pass(10);
  expect(counts()[0]).toBeGreaterThan(tries!);
  expect([entries! > 0, counts()[1]]).toEqual([true, entries]);
});
