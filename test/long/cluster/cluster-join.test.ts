// An empty node joins a cluster that has much data, while clients write: a million keys, then 5 GB of values. The times go to the
// report. Nothing is asserted about them, because they depend on the machine.
import { appendFileSync } from "node:fs";
import { eventually } from "../../support/cluster/deadlines";
import { runWithFaults } from "../../support/cluster/fault-run";
import { forgetPeak, memoryOf } from "../../support/cluster/process-memory";
import type { ProcessMemory } from "../../support/cluster/process-memory";
import { withCluster } from "../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../support/cluster/process-cluster";
import type { RedisClient } from "../../support/processes/redis-client";

const KEYS = 1_000_000;
const KEYS_PER_COMMAND = 1000;
const VALUE = "v".repeat(100);

const LARGE_VALUES = 5000;
const LARGE_VALUE = "x".repeat(1_000_000);
const MIB = 1024 * 1024;
const MAX_GROWTH_MIB = 256;

/** Data reach the disk early, so the log can be compacted. */
const LITTLE_LOG = ["--write-buffer-bytes", "8MiB"];
const PIPELINED = 8;
const JOIN_MS = 600_000;

/** On a busy machine, the leader may change meanwhile. Then the outcome is unknown, and the same write is sent again. */
async function writeOnce(client: RedisClient, words: readonly string[]): Promise<void> {
  await eventually(JOIN_MS, `${words[0]} does not succeed`, async () =>
    (await client.send(...words)) === "OK" ? true : undefined,
  );
}

/** Sends this many commands through the leader. */
async function write(
  cluster: ProcessCluster,
  commands: number,
  wordsOf: (at: number) => readonly string[],
): Promise<void> {
  const client = await cluster.connect(await cluster.leader());
  for (let at = 0; at < commands; at += PIPELINED) {
    const count = Math.min(PIPELINED, commands - at);
    await Promise.all(Array.from({ length: count }, (_, next) => writeOnce(client, wordsOf(at + next))));
  }
  await client.close();
}

/** Resolves with the seconds that it took until the node has a vote. */
async function join(cluster: ProcessCluster, node: number): Promise<number> {
  const beganMs = performance.now();
  await cluster.join(node);
  await cluster.votes(node, JOIN_MS);
  return (performance.now() - beganMs) / 1000;
}

function report(line: string): void {
  process.stdout.write(`${line}\n`);
  const file = process.env["BASALT_LONG_REPORT"];
  if (file !== undefined) appendFileSync(file, `- ${line}\n`);
}

test("an empty node joins a group of a million keys while clients write", async () => {
  await withCluster({ flags: LITTLE_LOG }, async (cluster) => {
    await write(cluster, KEYS / KEYS_PER_COMMAND, (at) => [
      "MSET",
      ...Array.from({ length: KEYS_PER_COMMAND }, (_, key) => [
        `key:${at * KEYS_PER_COMMAND + key}`,
        VALUE,
      ]).flat(),
    ]);
    const { broken } = await runWithFaults(cluster, async () => {
      const seconds = await join(cluster, 4);
      report(`an empty node joined a group of ${KEYS} keys under load within ${seconds.toFixed(1)} s`);
      await cluster.caughtUp(4, JOIN_MS);
    });
    expect(broken).toEqual([]);
    // The balancer adds shards for the new node, and one that is just being created cannot be compared.
    const check = await eventually(JOIN_MS, "not all replicas can be compared", () =>
      cluster.raft("check").catch((error: Error) => {
        if (error.message.includes("DIFFER")) throw error;
        process.stdout.write(error.message);
        return undefined;
      }),
    );
    expect(check).toMatch(/All replicas are the same/);
  });
});

function memoryOfNode(cluster: ProcessCluster, node: number): ProcessMemory {
  return memoryOf(cluster.processIdOf(node)!);
}

test("an empty node gets 5 GB of values while clients write, and neither side needs much memory for that", async () => {
  await withCluster({ size: 1, shards: 1, flags: LITTLE_LOG }, async (cluster) => {
    const idle = memoryOfNode(cluster, 1);
    await write(cluster, LARGE_VALUES, (at) => ["SET", `large:${at}`, LARGE_VALUE]);
    const { broken } = await runWithFaults(cluster, async () => {
      const before = memoryOfNode(cluster, 1);
      forgetPeak(cluster.processIdOf(1)!);
      const seconds = await join(cluster, 2);
      await cluster.caughtUp(2);
      const senderMib = (memoryOfNode(cluster, 1).peakBytes - before.residentBytes) / MIB;
      // The receiver is a new process, which needs as much as an idle node in any case.
      const receiverMib = (memoryOfNode(cluster, 2).peakBytes - idle.residentBytes) / MIB;
      const growth = `the sender grew by ${senderMib.toFixed(0)} MiB, the receiver by ${receiverMib.toFixed(0)} MiB`;
      report(`an empty node got 5 GB of values under load within ${seconds.toFixed(1)} s; ${growth}`);
      expect(cluster.logOf(2)).toContain("snapshot restored");
      expect(senderMib).toBeLessThan(MAX_GROWTH_MIB);
      expect(receiverMib).toBeLessThan(MAX_GROWTH_MIB);
    });
    expect(broken).toEqual([]);
  });
});
