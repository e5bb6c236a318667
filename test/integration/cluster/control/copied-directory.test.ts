// A copy of a data directory is no second node. Of the two, the one that starts later is refused, and ends with the reason.
import { cpSync } from "node:fs";
import { pause } from "../../../support/cluster/deadlines";
import { freePort } from "../../../support/processes/free-ports";
import { withCluster } from "../../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../../support/cluster/process-cluster";
import { BasaltProcess } from "../../../support/processes/basalt-process";

/** A start counts once the node has noticed a leader. It looks twice a second. */
const NOTICED_MS = 1200;

async function expectRefused(directory: string, node: number, reason: string): Promise<void> {
  const flags = ["--node-id", String(node), "--grpc-port", String(await freePort())];
  const { code, output } = await BasaltProcess.startRefused({ directory, flags });
  expect(output).toContain(`Basalt cannot continue: ${reason}`);
  expect(code).toBe(70);
}

async function restartAndCopy(cluster: ProcessCluster, node: number): Promise<string> {
  await pause(NOTICED_MS);
  await cluster.stop(node);
  const copy = cluster.copyDirectory(node);
  await cluster.start(node);
  await cluster.caughtUp(node);
  return copy;
}

// Node 3 opens its connections itself. Node 1 waits for the others.
test.each([1, 3])(
  "a copy of the stopped node %i is refused while the original runs, and afterwards",
  async (node) => {
    await withCluster({}, async (cluster) => {
      const copy = await restartAndCopy(cluster, node);
      const reason = `Node ${node} has been started from another copy`;
      await expectRefused(copy, node, reason);
      await cluster.caughtUp(node);

      // The others remember it through their own restarts.
      await Promise.all([1, 2, 3].map((each) => cluster.kill(each)));
      await Promise.all([1, 2, 3].filter((each) => each !== node).map((each) => cluster.start(each)));
      await expectRefused(copy, node, reason);
      await cluster.start(node);
      await cluster.caughtUp(node);
    });
  },
);

test("a copy of a running node does not take its connections", async () => {
  await withCluster({}, async (cluster) => {
    await pause(2 * NOTICED_MS);
    const copy = `${cluster.directoryOf(3)}-copy`;
    cluster.pause(3);
    cpSync(cluster.directoryOf(3), copy, { recursive: true });
    cluster.resume(3);
    await pause(NOTICED_MS);
    await expectRefused(copy, 3, "Another process is connected as node 3");
    expect(cluster.logOf(3)).not.toContain("The node has connected again");
    await cluster.caughtUp(3);
  });
});
