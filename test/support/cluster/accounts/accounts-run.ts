// Transfers between accounts while nodes fail, and the checks afterwards.
import { SeededRandom, slotOfString } from "../../../../src/base/primitives/index";
import { FIRST_CATALOG, slotsOnRing } from "../../../../src/database/routing/index";
import { AccountsLoad, FIRST_BALANCE, balanceKey, brokenTransfers, transfersKey } from "./accounts";
import { eventually, within } from "../deadlines";
import type { ProcessCluster } from "../process-cluster";

const READ_MS = 30_000;
const PROGRESS_MS = 60_000;

export interface AccountsOptions {
  readonly accounts: number;
  readonly clients: number;
  /** The number of shards, which were distributed when the cluster was founded. */
  readonly shards: number;
  /** Go on until this many acknowledged transfers were made between different shards. */
  readonly transfersAcrossShards: number;
}

/** Runs `faults` while clients transfer money. Returns a sentence for each broken promise. */
export async function transferWithFaults(
  cluster: ProcessCluster,
  options: AccountsOptions,
  faults: (load: AccountsLoad) => Promise<void>,
): Promise<string[]> {
  const { accounts, clients, shards, transfersAcrossShards } = options;
  const seed = Number(process.env["BASALT_TEST_SEED"] ?? Date.now() % 1_000_000);
  process.stdout.write(`transfers: seed ${seed} (BASALT_TEST_SEED)\n`);
  await AccountsLoad.open(cluster, accounts);
  const owners = slotsOnRing(
    Array.from({ length: shards }, (_, at) => at + 1),
    FIRST_CATALOG.ring,
  );
  const shardOf = (account: number): number => owners[slotOfString(balanceKey(account))]!;
  const load = new AccountsLoad(cluster, new SeededRandom(seed), accounts, clients);
  const acrossShards = (): number =>
    load.transfers.filter(({ from, to, outcome }) => outcome === "answered" && shardOf(from) !== shardOf(to))
      .length;
  try {
    await faults(load);
    const reader = await cluster.connect(await cluster.leader());
    await load.readSumPatiently(reader);
    await reader.close();
    await eventually(PROGRESS_MS, `there were fewer than ${transfersAcrossShards} transfers`, () =>
      acrossShards() >= transfersAcrossShards ? true : undefined,
    );
  } finally {
    await load.stop();
  }
  const { acknowledged, notRun, unknown } = load.outcomes.counts;
  process.stdout.write(
    `${acrossShards()} transfers between shards; ${load.reads} sums; ` +
      `${acknowledged} commands answered, ${notRun} refused, ${unknown} with unknown outcomes\n`,
  );
  return [
    ...load.wrongSums.map((sum) => `a sum was ${sum}`),
    ...(await checkAccounts(cluster, load, accounts)),
  ];
}

/** Waits until more transfers have succeeded. */
export async function transfersGoOn(load: AccountsLoad, count = 20): Promise<void> {
  const done = (): number => load.successes;
  const before = done();
  await eventually(PROGRESS_MS, `only ${done() - before} transfers succeeded`, () =>
    done() >= before + count ? true : undefined,
  );
}

/** The clients must have stopped. */
export async function checkAccounts(
  cluster: ProcessCluster,
  load: AccountsLoad,
  accounts: number,
): Promise<string[]> {
  const client = await cluster.connect(await cluster.leader());
  const all = Array.from({ length: accounts }, (_, account) => account);
  const lists = await Promise.all(
    all.map(async (account) => {
      const list = client.send("LRANGE", transfersKey(account), 0, -1);
      const reply = await within(READ_MS, "LRANGE is not answered", list);
      if (!Array.isArray(reply)) throw new Error(`LRANGE answered ${String(reply)}`);
      return reply.map(Number);
    }),
  );
  const balances = await within(
    READ_MS,
    "MGET is not answered",
    client.send("MGET", ...all.map((account) => balanceKey(account))),
  );
  if (!Array.isArray(balances)) throw new Error(`MGET answered ${String(balances)}`);
  await client.close();
  const sum = balances.reduce<number>((total, balance) => total + Number(balance), 0);
  const broken = brokenTransfers(load.transfers, lists);
  return sum === accounts * FIRST_BALANCE ? broken : [...broken, `the last sum is ${sum}`];
}
