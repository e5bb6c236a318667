// The checked clients that run from the first strike to the last, on all four protocols.
import type { SeededRandom } from "../../../src/base/primitives/index";
import { AccountsLoad } from "../../support/cluster/accounts/accounts";
import { checkAccounts } from "../../support/cluster/accounts/accounts-run";
import { Bank } from "../../support/cluster/bank/bank";
import { GrpcCalls } from "../../support/cluster/bank/grpc-calls";
import { eventually } from "../../support/cluster/deadlines";
import type { Observer } from "../../support/cluster/load/command-outcomes";
import type { ProcessCluster } from "../../support/cluster/process-cluster";
import { CounterLoad, DYNAMODB_COUNTERS, ROUTER_COUNTERS } from "./counter-load";
import { ExpiryLoad } from "./expiry-load";

const ACCOUNTS = 100;
const TRANSFER_PACE_MS = 80;
const BANK = {
  accounts: 20,
  tellers: 2,
  auditors: 1,
  transferPauseMs: 400,
  auditPauseMs: 3000,
  pageSizes: [2000],
};
const REPEATED_SNAPSHOTS = 20;
/** These clients also ask the struck node, and wait for it. */
const PROGRESS_MS = 45_000;

export class SteadyClients {
  private readonly accounts: AccountsLoad;
  private readonly bank: Bank;
  private readonly expiry: ExpiryLoad;
  private readonly router: CounterLoad;
  private readonly dynamoDb: CounterLoad;
  /** Rejects at the bank's first broken promise. */
  private readonly banking: Promise<void>;

  private constructor(
    private readonly cluster: ProcessCluster,
    random: SeededRandom,
    observer: Observer,
  ) {
    this.accounts = new AccountsLoad(cluster, random.fork(), ACCOUNTS, 2, TRANSFER_PACE_MS);
    this.bank = new Bank(new GrpcCalls(cluster, random.fork(), observer), random.fork(), BANK);
    this.expiry = new ExpiryLoad(cluster, random.fork());
    this.router = new CounterLoad(cluster, random.fork(), ROUTER_COUNTERS, observer);
    this.dynamoDb = new CounterLoad(cluster, random.fork(), DYNAMODB_COUNTERS, observer);
    this.accounts.outcomes.observer = observer;
    this.expiry.outcomes.observer = observer;
    this.banking = this.bank.run();
  }

  static async start(
    cluster: ProcessCluster,
    random: SeededRandom,
    observer: Observer,
  ): Promise<SteadyClients> {
    await AccountsLoad.open(cluster, ACCOUNTS);
    const clients = new SteadyClients(cluster, random, observer);
    for (const load of clients.loads) await load.start();
    return clients;
  }

  /** The acknowledged writes of each kind of client. */
  get successes(): Readonly<Record<"transfers" | "expiry" | "grpc" | "router" | "dynamodb", number>> {
    return {
      transfers: this.accounts.successes,
      expiry: this.expiry.successes,
      grpc: this.bank.ledger.committed.length,
      router: this.router.successes,
      dynamodb: this.dynamoDb.successes,
    };
  }

  /** The promises that the clients have seen broken so far. */
  get broken(): string[] {
    const sums = this.accounts.wrongSums.map((sum) => `all accounts together held ${sum}, which is wrong`);
    return [...sums, ...this.loads.flatMap((load) => load.broken)];
  }

  /** Resolves when each kind of client has had another write acknowledged. */
  async goOn(): Promise<void> {
    const before: Readonly<Record<string, number>> = this.successes;
    const stuck = (): string[] =>
      Object.entries(this.successes).flatMap(([name, count]) => (count > before[name]! ? [] : [name]));
    await eventually(PROGRESS_MS, "", () => stuck().length === 0 || undefined).catch(() => {
      throw new Error(
        `For ${PROGRESS_MS / 1000} s, no write of these clients succeeded: ${stuck().join(", ")}`,
      );
    });
  }

  /** Stops the clients, and reads everything once more. Returns the broken promises. */
  async finish(): Promise<string[]> {
    const { accounts, bank, loads } = this;
    bank.close();
    await Promise.all([this.banking, accounts.stop(), ...loads.map((load) => load.stop())]);
    await bank.finalAudit(REPEATED_SNAPSHOTS, true);
    for (const load of loads) await load.check();
    return [...(await checkAccounts(this.cluster, accounts, ACCOUNTS)), ...this.broken];
  }

  private get loads(): readonly (ExpiryLoad | CounterLoad)[] {
    return [this.expiry, this.router, this.dynamoDb];
  }
}
