// One node with one shard grows to six nodes with six shards, loses a node for good, and shrinks to three. A bank and a BullMQ queue run all the time.
import { randomBytes } from "node:crypto";
import type { HealthList, NodeList } from "../../../src/cluster/control/balancer/balancer-administration";
import type { JobMessage } from "../../../src/cluster/control/jobs/job-administration";
import { JobStream } from "../../compat/applications/bullmq-stream";
import { transferWithFaults, transfersGoOn } from "../../support/cluster/accounts/accounts-run";
import { eventually, pause } from "../../support/cluster/deadlines";
import { withCluster } from "../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../support/cluster/process-cluster";

const SOON_MS = 240_000;
const PHASES = ["pending", "precopy", "deltasync", "validation", "cutover"];

/** Repeats a command with --json until its answer is as wanted. It fails while a shard has no leader. */
function until<Answer>(
  cluster: ProcessCluster,
  command: string,
  problem: string,
  isSo: (answer: Answer) => boolean,
): Promise<Answer> {
  return eventually(SOON_MS, problem, async () => {
    const text = await cluster.administer(...command.split(" "), "--json").catch(() => undefined);
    const answer = text === undefined ? undefined : (JSON.parse(text) as Answer);
    return answer !== undefined && isSo(answer) ? answer : undefined;
  });
}

function say(text: string): void {
  process.stdout.write(`${new Date().toISOString()} ${text}\n`);
}

/** The rates make each phase last long enough to be seen. In `deltasync`, a move pays for its last page. */
async function addShardAndKill(cluster: ProcessCluster, phase: string, victim: number): Promise<void> {
  const rate = phase === "deltasync" ? "256KiB" : "2MiB";
  const { id } = JSON.parse(
    await cluster.administer(...`shards add --move --detach --json --rate ${rate}`.split(" ")),
  ) as JobMessage;
  const jobIs = (problem: string, isSo: (job: JobMessage) => boolean) =>
    cluster.watchJob(id, SOON_MS, problem, isSo);
  const job = await jobIs(
    `the job never reaches ${phase}`,
    (each) => each.endedMs > 0 || PHASES.indexOf(each.phase) >= PHASES.indexOf(phase),
  );
  if (phase === "deltasync") expect(job.phase).toBe(phase);
  await cluster.kill(victim);
  say(`node ${victim} was killed in ${job.phase || job.state}`);
  await cluster.start(victim);
  expect((await jobIs("the job does not end", ({ endedMs }) => endedMs > 0)).state).toBe("done");
}

/** If most requests spanned shards, as those of the bank and the queue do, the balancer would keep all copies on three nodes. The result ends the reads. */
async function readSingleKeys(cluster: ProcessCluster): Promise<() => Promise<void>> {
  const client = await cluster.connect(1);
  const load = { goesOn: true };
  const reading = (async (): Promise<void> => {
    for (let turn = 0; load.goesOn; turn++) {
      // A read may fail while a node is lost.
      await Promise.allSettled(
        Array.from({ length: 100 }, () => client.send("EXISTS", `filler:${turn % 400}`)),
      );
      await pause(20);
    }
  })();
  return async () => {
    load.goesOn = false;
    await reading;
    await client.close();
  };
}

test("a cluster grows, heals and shrinks, and nothing is lost or doubled", async () => {
  await withCluster({ size: 1, flags: ["--replace-after", "15"] }, async (cluster) => {
    const filler = await cluster.connect(1);
    for (let at = 0; at < 400; at++)
      await filler.send("SET", `filler:${at}`, randomBytes(15_000).toString("base64"));
    await filler.close();
    const queue = new JobStream(cluster.endpoint(1)!);
    const endReads = await readSingleKeys(cluster);
    const hasCopies =
      (total: number) =>
      ({ nodes }: NodeList): boolean => {
        const counts = nodes.filter(({ state }) => state === "up").map(({ replicas }) => replicas);
        return counts.reduce((sum, count) => sum + count, 0) === total && Math.min(...counts) >= 2;
      };
    const isHealthy = ({ shards }: HealthList): boolean => shards.every(({ health }) => health === "healthy");
    try {
      const options = { accounts: 200, clients: 3, shards: 6, transfersAcrossShards: 200 };
      const broken = await transferWithFaults(cluster, options, async (load) => {
        for (const node of [2, 3]) await cluster.join(node);
        for (const node of [2, 3]) await cluster.votes(node);
        for (const [at, phase] of PHASES.entries()) {
          await addShardAndKill(cluster, phase, 2 + (at % 2));
          await transfersGoOn(load);
        }
        for (const node of [4, 5, 6]) await cluster.join(node);
        // Shard 1 is on every node. Its keys move to a seventh shard.
        await until(cluster, "nodes list", "the copies are not spread", hasCopies(6 + 6 * 3));
        await until(cluster, "nodes health", "a shard is not healthy", isHealthy);
        say(`six nodes\n${await cluster.administer("nodes", "list")}`);

        await cluster.kill(6);
        await until(cluster, "nodes list", "the lost copies are not rebuilt", hasCopies(5 + 6 * 3));
        await cluster.raft("remove", "6");
        say("node 6 is replaced");
        await transfersGoOn(load);

        for (const node of [5, 4]) {
          await cluster.administer("nodes", "drain", String(node));
          await until<NodeList>(cluster, "nodes list", `node ${node} is not empty`, ({ nodes }) =>
            nodes.some((each) => each.node === node && each.replicas <= 1),
          );
          await cluster.removeRunning(node);
          say(`node ${node} is removed`);
          await transfersGoOn(load);
        }
        await until(cluster, "nodes health", "a shard is not healthy", isHealthy);
      });
      expect(broken).toEqual([]);
      const { added, results } = await queue.finish();
      expect(results).toEqual(Array.from({ length: added }, (_, number) => number));
      expect(added).toBeGreaterThan(50);
      say(`${added} jobs\n${await cluster.raft("check")}`);
    } finally {
      await endReads();
      await queue.close();
    }
  });
}, 1_200_000);
