// Nodes of a cluster lose their power under load: the file system of the test build discards everything that was not synced.
// In another case, a disk takes no more data.
import { join } from "node:path";
import { clientsGoOn, runWithFaults } from "../../support/cluster/fault-run";
import type { FaultRun } from "../../support/cluster/fault-run";
import { withCluster } from "../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../support/cluster/process-cluster";

const ENTRY = join(__dirname, "../../support/processes/faulty-server.js");
const ROUNDS_WITHOUT_SYNC = 8;

async function run(
  fsync: "always" | "never",
  faults: (cluster: ProcessCluster, goesOn: () => Promise<void>) => Promise<void>,
): Promise<FaultRun> {
  const steering = { seed: Date.now() % 1_000_000, runningFaults: { fail: "noSpace" } };
  const environment = { BASALT_TEST_FAULTS: JSON.stringify(steering) };
  let outcome: FaultRun | undefined;
  await withCluster({ entry: ENTRY, environment, flags: ["--fsync", fsync] }, async (cluster) => {
    outcome = await runWithFaults(cluster, (load) => faults(cluster, () => clientsGoOn(load)));
  });
  return outcome!;
}

async function cutAll(cluster: ProcessCluster): Promise<void> {
  const nodes = cluster.running;
  await Promise.all(nodes.map((node) => cluster.cutPower(node)));
  await Promise.all(nodes.map((node) => cluster.start(node)));
}

test("the leader loses its power: the others go on, and nothing is lost", async () => {
  const { broken } = await run("always", async (cluster, goesOn) => {
    for (let round = 0; round < 3; round++) {
      const leader = await cluster.leader();
      await cluster.cutPower(leader);
      await goesOn();
      await cluster.start(leader);
    }
  });
  expect(broken).toEqual([]);
});

test("all nodes lose their power at once, and nothing is lost", async () => {
  const { broken } = await run("always", async (cluster, goesOn) => {
    for (let round = 0; round < 3; round++) {
      await cutAll(cluster);
      await goesOn();
    }
  });
  expect(broken).toEqual([]);
});

test("the leader cannot write to its disk any more: it ends, and the others go on", async () => {
  const { broken } = await run("always", async (cluster, goesOn) => {
    const leader = await cluster.leader();
    await cluster.failDisk(leader);
    await goesOn();
    await cluster.start(leader);
  });
  expect(broken).toEqual([]);
});

test("without syncs, the same test does find the loss", async () => {
  const findings: string[] = [];
  for (let round = 0; round < ROUNDS_WITHOUT_SYNC && findings.length === 0; round++) {
    try {
      findings.push(...(await run("never", cutAll)).broken);
    } catch (error) {
      // A node may find the loss itself, and refuse to start.
      if (!String(error).includes("Writes were lost")) throw error;
      findings.push("a node refused to start: writes were lost");
    }
  }
  process.stdout.write(`--fsync never lost, for example: ${findings[0]}\n`);
  expect(findings).not.toEqual([]);
});
