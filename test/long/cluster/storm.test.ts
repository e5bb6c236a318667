// Kills, cut links, clock jumps, full disks and flipped bytes strike one node at a time, under a load on all protocols. Nothing may be lost or doubled,
// and the cluster must become healthy after each fault without any command. test/cluster/README.md lists the variables.
import { SeededRandom } from "../../../src/base/index";
import { transferWithFaults, transfersGoOn } from "../../cluster/accounts/accounts-run";
import type { AccountsLoad } from "../../cluster/accounts/accounts";
import { Bank } from "../../cluster/bank/bank";
import { GrpcCalls } from "../../cluster/bank/grpc-calls";
import { eventually } from "../../cluster/deadlines";
import { whyNoNetworks } from "../../cluster/node-networks";
import { withCluster } from "../../cluster/process-cluster";
import type { ProcessCluster } from "../../cluster/process-cluster";
import { CounterLoad, DYNAMODB_COUNTERS, ROUTER_COUNTERS } from "../../cluster/storm/counter-load";
import { ExpiryLoad } from "../../cluster/storm/expiry-load";
import { Machines, SHIFTED_SERVER } from "../../cluster/storm/machines";
import { FAULTS } from "../../cluster/storm/storm-faults";
import type { Fault } from "../../cluster/storm/storm-faults";
import { RouterClient } from "../../integration/router/router-client";

const MINUTES = Number(process.env["BASALT_STORM_MINUTES"] ?? 30);
const KINDS = process.env["BASALT_STORM_FAULTS"]?.split(",") ?? Object.keys(FAULTS);
process.env["BASALT_TEST_SEED"] ??= String(Date.now() % 1_000_000);
const SEED = Number(process.env["BASALT_TEST_SEED"]);

const NODES = [1, 2, 3];
const SHARDS = 3;
const SECRET = ["--cluster-secret", "a secret for tests"];
const FLAGS = [
  ...SECRET,
  ...["kv", "dynamodb", "router", "manager"].flatMap((name) => [`--${name}-port`, "0"]),
  // Small memtables make tables and compactions common.
  "--write-buffer-bytes",
  "4MiB",
  "--scrub-rate",
  "1GiB",
  "--version-retention",
  "24h",
];
const ACCOUNTS = { accounts: 100, clients: 2, shards: SHARDS, transfersAcrossShards: 100 };
const BANK = {
  accounts: 20,
  tellers: 2,
  auditors: 1,
  transferPauseMs: 300,
  auditPauseMs: 3000,
  pageSizes: [10_000],
};
const PROGRESS_MS = 120_000;
const HEALTHY_MS = 120_000;
const LOOK_MS = 2000;
const SHOWN_PROBLEMS = 20;

const obstacle = whyNoNetworks();
if (obstacle !== undefined) process.stdout.write(`the storm is not tested: ${obstacle}\n`);

/** Waits until every node calls the cluster healthy, and has all writes. */
async function healthy(cluster: ProcessCluster): Promise<void> {
  for (const node of NODES) {
    let summary = "no answer";
    await eventually(HEALTHY_MS, `node ${node} does not call the cluster healthy`, async () => {
      const port = cluster.processOf(node).ports["manager"]!;
      const manager = new RouterClient(port, { host: "localhost" }, cluster.endpoint(node)!.host);
      const health = await manager
        .call("/api/v1/health", undefined, AbortSignal.timeout(LOOK_MS))
        .catch(() => undefined);
      // The body has a status of its own, which the client hides.
      summary = String(health?.["summary"]);
      return summary.startsWith("All is well") || undefined;
    }).catch((error: Error) => Promise.reject(new Error(`${error.message}: ${summary}`)));
    await cluster.caughtUp(node);
  }
}

/** Returns a sentence for each broken promise. */
async function storm(cluster: ProcessCluster, machines: Machines): Promise<string[]> {
  const random = new SeededRandom(SEED);
  const loads = [
    new ExpiryLoad(cluster, random.fork()),
    new CounterLoad(cluster, random.fork(), ROUTER_COUNTERS),
    new CounterLoad(cluster, random.fork(), DYNAMODB_COUNTERS),
  ];
  const calls = new GrpcCalls(cluster, random.fork());
  const bank = new Bank(calls, random.fork(), BANK);
  const successes = (): number[] => [bank.ledger.committed.length, ...loads.map((load) => load.successes)];
  const broken = (): string[] => [...cluster.surprises, ...loads.flatMap((load) => load.broken)];
  const banking = bank.run();
  // A broken promise of the bank ends the next wait for progress.
  banking.catch(() => undefined);

  const strikeAll = async (accounts: AccountsLoad): Promise<void> => {
    const loadsGoOn = async (): Promise<void> => {
      const before = successes();
      const haveRisen = (): true | undefined =>
        successes().every((count, at) => count > before[at]! + 2) || undefined;
      await Promise.race([
        banking,
        eventually(PROGRESS_MS, "the clients of a protocol have no success", haveRisen),
      ]);
      await transfersGoOn(accounts);
    };
    const startMs = performance.now();
    const seconds = (): number => Math.round((performance.now() - startMs) / 1000);
    for (let round: Fault[] = []; seconds() < MINUTES * 60 && broken().length === 0;) {
      await loadsGoOn();
      if (round.length === 0) round = random.shuffle(KINDS.flatMap((kind) => FAULTS[kind]!));
      const node = random.pick(NODES);
      const tell = (text: string): void =>
        void process.stdout.write(`${seconds()} s: node ${node} ${text}\n`);
      await round.pop()!({ cluster, machines, node, random, tell, loadsGoOn });
      await healthy(cluster);
    }
  };

  try {
    for (const load of loads) await load.start();
    const transfers = await transferWithFaults(cluster, ACCOUNTS, strikeAll);
    bank.close();
    await Promise.all([banking, ...loads.map((load) => load.stop())]);
    await bank.finalAudit(SHOWN_PROBLEMS, true);
    for (const load of loads) await load.check();
    await healthy(cluster);
    // It fails if the copies of a shard differ.
    await cluster.raft("check", ...SECRET);
    process.stdout.write(
      `successes of gRPC, expiring keys, router and DynamoDB: ${successes().join(", ")}\n`,
    );
    return [...transfers, ...broken()];
  } finally {
    bank.close();
    await Promise.allSettled([banking, ...loads.map((load) => load.stop())]);
    calls.close();
  }
}

(obstacle === undefined ? test : test.skip)(
  `${MINUTES} minutes of ${KINDS.join(", ")} lose nothing, double nothing, and need no command`,
  async () => {
    expect(Object.keys(FAULTS)).toEqual(expect.arrayContaining(KINDS));
    const machines = await Machines.create(NODES);
    try {
      await withCluster(
        { shards: SHARDS, places: machines, entry: SHIFTED_SERVER, flags: FLAGS },
        async (cluster) => {
          expect((await storm(cluster, machines)).slice(0, SHOWN_PROBLEMS)).toEqual([]);
        },
      );
    } finally {
      machines.remove();
    }
  },
  (MINUTES + 20) * 60_000,
);
