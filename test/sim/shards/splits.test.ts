// The balancer splits shards of simulated nodes. Sizes and loads are those that the nodes measure and report.
import type { Job } from "../../../src/cluster/control/index";
import { KeySet } from "../../../src/database/routing/index";
import type { ClusterProcess } from "../cluster/nodes/cluster-process";
import { ScriptedCluster } from "./scripted-cluster";

const KEYS = 60;
const VALUE = "v".repeat(2000);
/** The balancer averages a node's load over two minutes. */
const PATIENCE_MS = 200_000;

/** The balancer is on, and only shard 2 has keys. */
async function clusterWithKeys(
  splitSize: number,
  prepare?: (process: ClusterProcess) => void,
): Promise<{ cluster: ScriptedCluster; keys: string[] }> {
  const cluster = await ScriptedCluster.start((process) => {
    Object.assign(process.cluster.balancing["survey"]["options"], { splitBytes: splitSize });
    prepare?.(process);
  });
  const names = Array.from({ length: 10 * KEYS }, (_, at) => `key:${at}`);
  const keys = names.filter((key) => cluster.world.groupOf(key) === 2).slice(0, KEYS);
  await cluster.send(2, `MSET ${keys.map((key) => `${key} ${VALUE}`).join(" ")}`);
  const settings = cluster.process(1).cluster.balancing["settings"];
  await cluster.until(settings.change((before) => ({ ...before, mode: "on" })));
  return { cluster, keys };
}

const jobsOf = (cluster: ScriptedCluster): readonly Job[] => cluster.leaderOf(1)?.cluster.jobs.list() ?? [];

async function expectSplit(cluster: ScriptedCluster, keys: readonly string[], cause: string): Promise<void> {
  const { world } = cluster;
  await world.runUntil("the balancer begins a job", () => jobsOf(cluster).length > 0, PATIENCE_MS);
  const job = await cluster.ended(jobsOf(cluster)[0]!.id);
  expect(job).toMatchObject({ state: "done", request: { kind: "split", shard: 2 } });
  const { cluster: node, shards } = cluster.leaderOf(1)!;
  expect(node.balancing.statistics.stepsTotal[cause]).toBe(1);
  const [kept, moved] = [2, 4].map((group) => KeySet.ofGroup(shards.routes.catalog, group).slotCount);
  expect(Math.abs(kept! - moved!)).toBeLessThanOrEqual(1);
  await world.runFor(5000);
  expect(jobsOf(cluster)).toHaveLength(1);
  expect(new Set(keys.map((key) => world.groupOf(key)))).toEqual(new Set([2, 4]));
  expect((await cluster.send(3, `MGET ${keys.join(" ")}`))?.split(VALUE)).toHaveLength(KEYS + 1);
}

test("a shard above the size limit is split once, and keeps its keys", async () => {
  const { cluster, keys } = await clusterWithKeys(KEYS * VALUE.length);
  await expectSplit(cluster, keys, "size");
});

test("a shard that keeps its leader busy is split, and keeps its keys", async () => {
  // Simulated work takes no time, so node 2 is told that its thread never rests.
  const { cluster, keys } = await clusterWithKeys(2 ** 30, ({ node, cluster: { reporter } }) => {
    const busyMs = (): number => (node.nodeId === 2 ? node.clock.monotonicMs() : 0);
    Object.assign(reporter["options"], { processor: { busyMs, spareCores: () => 1 } });
  });
  const read = (): void => {
    cluster.begin(2, ...keys.slice(0, 5).map((key) => `GET ${key}`));
    cluster.world.agenda.after(500, read);
  };
  read();
  await expectSplit(cluster, keys, "load");
});
