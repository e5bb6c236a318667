// The bank on ordered keys, over gRPC, while nodes are killed and paused. All ordered keys lie in one shard. The states of the transactions
// lie in all three, so most commits span shards.
import { SeededRandom } from "../../../src/base/primitives/index";
import { Bank } from "../../support/cluster/bank/bank";
import { GrpcCalls } from "../../support/cluster/bank/grpc-calls";
import { eventually, pause } from "../../support/cluster/deadlines";
import { withCluster } from "../../support/cluster/process-cluster";

const KILLS = Number(process.env["BASALT_TEST_KILLS"] ?? 20);
const CLIENTS = {
  accounts: 50,
  tellers: 8,
  auditors: 2,
  transferPauseMs: 20,
  auditPauseMs: 100,
  pageSizes: [300, 10_000],
};
const PROGRESS_MS = 60_000;
const PAUSED_MS = 2000;
const FINAL_REPEATS = 50;

test(`every snapshot of a bank has the right sum and can be read again, through ${KILLS} kills`, async () => {
  const seed = Number(process.env["BASALT_TEST_SEED"] ?? Date.now() % 1_000_000);
  process.stdout.write(`bank: seed ${seed} (BASALT_TEST_SEED)\n`);
  const random = new SeededRandom(seed);
  await withCluster({ shards: 3, flags: ["--kv-port", "0"] }, async (cluster) => {
    const calls = new GrpcCalls(cluster, random.fork());
    const bank = new Bank(calls, random.fork(), CLIENTS);
    const { ledger, counts } = bank;
    const running = bank.run();
    const goesOn = async (): Promise<void> => {
      const [transfers, snapshots] = [ledger.committed.length + 30, counts.snapshots + 3];
      const isReached = () =>
        (ledger.committed.length >= transfers && counts.snapshots >= snapshots) || undefined;
      await Promise.race([running, eventually(PROGRESS_MS, "the bank does not go on", isReached)]);
    };
    try {
      for (let kill = 1; kill <= KILLS; kill++) {
        await goesOn();
        const victim = random.chance(0.6) ? await cluster.leader() : random.pick(cluster.running);
        await cluster.kill(victim);
        await goesOn();
        await cluster.start(victim);
        if (kill % 5 !== 0) continue;
        const leader = await cluster.leader();
        cluster.pause(leader);
        await pause(PAUSED_MS);
        cluster.resume(leader);
      }
      const nodes = cluster.running;
      await Promise.all(nodes.map((node) => cluster.kill(node)));
      await Promise.all(nodes.map((node) => cluster.start(node)));
      await goesOn();
      bank.close();
      await running;
      await bank.finalAudit(FINAL_REPEATS, true);
    } finally {
      bank.close();
      calls.close();
    }
    process.stdout.write(
      `${ledger.committed.length} transfers, ${counts.aborted} aborted; ${counts.snapshots} snapshots, ${counts.repeated} of them repeated\n`,
    );
  });
});
