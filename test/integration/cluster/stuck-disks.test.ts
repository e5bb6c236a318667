// Real processes whose disks get stuck or slow. The simulator's test of the same name checks the times.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { eventually, pause } from "../../support/cluster/deadlines";
import { VariedLoad } from "../../support/cluster/load/varied-load";
import { withCluster } from "../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../support/cluster/process-cluster";
import { STUCK_MS, StallingDisks } from "../../support/cluster/stalling-disks";
import { runBasalt } from "../../support/processes/command-line";

const LIMIT_MS = 40_000;
/** Small caches and buffers, so that the load reads and writes tables. */
const SMALL = ["--write-buffer-bytes", "1MiB", "--cache-bytes", "1MiB", "--hot-rows-bytes", "0"];

/** In a node's first seconds, its main thread syncs the file `member`, until that has both other nodes. */
async function settle(cluster: ProcessCluster, node: number) {
  const file = join(cluster.directoryOf(node), "member");
  const isComplete = () => existsSync(file) && /"addresses":\["[^"]+","/.test(readFileSync(file, "utf8"));
  await eventually(LIMIT_MS, "the node has not settled", () => isComplete() || undefined);
  const client = await cluster.connect(node);
  await client.send("PING");
  await client.close();
}

function withDisks(test: (cluster: ProcessCluster, disks: StallingDisks) => Promise<void>) {
  const disks = new StallingDisks();
  return withCluster({ shards: 3, places: disks, flags: SMALL, metricsPort: "0" }, async (cluster) => {
    for (const node of cluster.running) await settle(cluster, node);
    await test(cluster, disks);
  });
}

/** Asks a node that is not stuck. */
async function healthSays(cluster: ProcessCluster, node: number, pattern: RegExp) {
  let text = "";
  for (
    const endMs = performance.now() + LIMIT_MS;
    !pattern.test(text) && performance.now() < endMs;
    await pause(300)
  )
    text = (await runBasalt("nodes", "health", "--address", cluster.addressOf(node))).output;
  expect(text).toMatch(pattern);
}

/** Changes many keys, most of which are not in memory. */
async function appendToAll(cluster: ProcessCluster, node: number, round: number) {
  const client = await cluster.connect(node);
  const appends = Array.from({ length: 1000 }, (_, at) =>
    client.send("APPEND", `cold:${at}`, "x".repeat(2000)),
  );
  expect(new Set(await Promise.all(appends))).toEqual(new Set([2000 * round]));
  await client.close();
}

test.each([
  ["syncs get stuck", "s", STUCK_MS, "", "has a disk that"],
  ["syncs take 200 ms longer", "s", 200, "", "has a disk that is much slower"],
  ["writes of tables get stuck", "w", STUCK_MS, "data", "(has a disk that|does not answer)"],
  ["reads get stuck", "r", STUCK_MS, "", "(has a disk that|does not answer)"],
  // The main thread gets stuck, too, unless the node has noticed another read first.
  ["reads from the page cache get stuck", "rm", STUCK_MS, "", "(has a disk that|does not answer)"],
])("when a leader's %s, the clients of the other nodes get no error", (_, kinds, ms, below, problem) =>
  withDisks(async (cluster, disks) => {
    const stuck = await cluster.leader();
    const others = cluster.running.filter((node) => node !== stuck);
    for (const round of [1, 2]) await appendToAll(cluster, others[0]!, round);
    const load = new VariedLoad(cluster, [others[1]!]);
    await load.goesOn();

    disks.delay(stuck, kinds, ms, below);
    for (const round of [3, 4]) await appendToAll(cluster, others[0]!, round);
    const leader = await cluster.leader(others, LIMIT_MS);
    await load.goesOn();
    expect(await load.stop()).toEqual([]);
    await healthSays(cluster, leader, new RegExp(`node ${stuck} ${problem}`, "i"));

    disks.repair(stuck);
    await cluster.caughtUp(stuck);
  }),
);

test("a follower with a stuck disk is named, serves its clients, gets no leadership, and comes back", () =>
  withDisks(async (cluster, disks) => {
    const leader = await cluster.leader();
    const stuck = cluster.running.find((node) => node !== leader)!;
    disks.delay(stuck, "s", STUCK_MS);
    await healthSays(cluster, leader, new RegExp(`node ${stuck} has a disk that does not answer`, "i"));
    const client = await cluster.connect(stuck);
    expect(await client.send("CONFIG", "SET", "timeout", "500")).toBe("OK");
    expect(await client.send("INCR", "forwarded")).toBe(1);
    await client.close();
    await expect(cluster.raft("transfer", String(stuck))).rejects.toMatchObject({
      stdout: expect.stringContaining(`The disk of node ${stuck} is much slower`),
    });
    const port = cluster.processOf(stuck).ports["routerMetrics"];
    expect(await (await fetch(`http://127.0.0.1:${port}/metrics`)).text()).toMatch(/^basalt_disk_slow 1$/m);
    expect((await fetch(`http://127.0.0.1:${port}/ready`)).status).toBe(503);
    expect(cluster.logOf(stuck)).toMatch(new RegExp(`"node":${stuck},.*disk is much slower`));

    disks.repair(stuck);
    await healthSays(cluster, leader, /^[^\n]*\bhealthy/i);
  }));

test("if all disks are slow, no node stands back", () =>
  withDisks(async (cluster, disks) => {
    for (const node of cluster.running) disks.delay(node, "s", 300);
    await appendToAll(cluster, 1, 1);
    await pause(4000);
    expect(cluster.running.map((node) => cluster.logOf(node)).join()).not.toContain("much slower");
  }));
