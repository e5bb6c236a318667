// Clients that transfer money between accounts on different shards. Each account has a balance and a list with the
// numbers of its transfers. Transfers use `MULTI`, a Lua script, or `WATCH`, and go through all nodes.
//
// Two rules hold whatever happens to the nodes:
// - A transfer is in the lists of both accounts or in neither. An acknowledged one is in both, once.
// - Every atomic read of all balances finds the same sum.
import type { SeededRandom } from "../../../../src/base/primitives/index";
import type { Reply } from "../../../../src/formats/resp/index";
import type { RedisClient } from "../../processes/redis-client";
import { CommandOutcomes } from "../load/command-outcomes";
import type { Outcome } from "../load/command-outcomes";
import { pause, within } from "../deadlines";
import type { ProcessCluster } from "../process-cluster";
import { RoamingClients } from "../load/roaming-clients";

export const FIRST_BALANCE = 1000;
const MAX_AMOUNT = 10;
const READ_CHANCE = 0.02;
const SUM_MS = 120_000;
/** The server's answer to EXEC if a watched key has changed. */
const WATCHED_KEY_CHANGED = null;

const TRANSFER_SCRIPT = `
redis.call('DECRBY', KEYS[1], ARGV[1])
redis.call('INCRBY', KEYS[2], ARGV[1])
redis.call('RPUSH', KEYS[3], ARGV[2])
return redis.call('RPUSH', KEYS[4], ARGV[2])`;

export interface Transfer {
  readonly number: number;
  readonly from: number;
  readonly to: number;
  readonly means: Means;
  outcome: Outcome["kind"];
}

const MEANS = ["multi", "script", "watch"] as const;
export type Means = (typeof MEANS)[number];

export const balanceKey = (account: number): string => `{account:${account}}:balance`;
export const transfersKey = (account: number): string => `{account:${account}}:transfers`;

export class AccountsLoad {
  readonly transfers: Transfer[] = [];
  /** Sums of all balances that differ from the first one. */
  readonly wrongSums: number[] = [];
  reads = 0;
  /** The number of acknowledged transfers. */
  successes = 0;
  readonly outcomes = new CommandOutcomes();
  private readonly clients: RoamingClients;

  constructor(
    cluster: ProcessCluster,
    random: SeededRandom,
    private readonly accounts: number,
    clients: number,
    paceMs = 0,
  ) {
    this.clients = new RoamingClients(cluster, clients, random, async ({ connection, random: own }) => {
      if (paceMs > 0) await pause(paceMs);
      return own.chance(READ_CHANCE) ? this.readSum(connection) : this.transfer(connection, own);
    });
  }

  /** Gives each account its first balance. */
  static async open(cluster: ProcessCluster, accounts: number): Promise<void> {
    const client = await cluster.connect(await cluster.leader());
    for (let account = 0; account < accounts; account++) {
      const reply = await client.send("SET", balanceKey(account), FIRST_BALANCE);
      if (reply !== "OK") throw new Error(`an account could not be opened: ${String(reply)}`);
    }
    await client.close();
  }

  /** The transfers that were acknowledged, by their means. */
  acknowledged(means: Means): Transfer[] {
    return this.transfers.filter((each) => each.means === means && each.outcome === "answered");
  }

  stop(): Promise<void> {
    return this.clients.stop();
  }

  private async readSum(connection: RedisClient): Promise<Outcome["kind"]> {
    const outcome = await this.outcomes.of(this.readBalances(connection));
    if (outcome.kind === "answered") this.checkSum(outcome.reply);
    return outcome.kind;
  }

  /** Reads the sum while the clients go on. On a busy machine they would give up before so many accounts are read. */
  async readSumPatiently(connection: RedisClient): Promise<void> {
    this.checkSum(await within(SUM_MS, "the balances are not read", this.readBalances(connection)));
  }

  private readBalances(connection: RedisClient): Promise<Reply> {
    return connection.send(
      "MGET",
      ...Array.from({ length: this.accounts }, (_, account) => balanceKey(account)),
    );
  }

  private checkSum(reply: Reply): void {
    if (!Array.isArray(reply)) throw new Error(`MGET answered ${String(reply)}`);
    this.reads++;
    const sum = reply.reduce<number>((total, balance) => total + Number(balance), 0);
    if (sum !== this.accounts * FIRST_BALANCE) this.wrongSums.push(sum);
  }

  private async transfer(connection: RedisClient, random: SeededRandom): Promise<Outcome["kind"]> {
    const from = random.below(this.accounts);
    const to = (from + 1 + random.below(this.accounts - 1)) % this.accounts;
    const means = MEANS[random.below(MEANS.length)]!;
    const transfer: Transfer = { number: this.transfers.length, from, to, means, outcome: "unknown" };
    this.transfers.push(transfer);
    transfer.outcome = await this[means](connection, transfer, 1 + random.below(MAX_AMOUNT));
    if (transfer.outcome === "answered") this.successes++;
    return transfer.outcome;
  }

  private async multi(
    connection: RedisClient,
    { number, from, to }: Transfer,
    amount: number,
  ): Promise<Outcome["kind"]> {
    const outcome = await this.execute(connection, [
      ["DECRBY", balanceKey(from), amount],
      ["INCRBY", balanceKey(to), amount],
      ["RPUSH", transfersKey(from), number],
      ["RPUSH", transfersKey(to), number],
    ]);
    if (outcome.kind === "answered" && outcome.reply === WATCHED_KEY_CHANGED)
      throw new Error("EXEC was refused for a watched key, but the client watches none");
    return outcome.kind;
  }

  private async script(
    connection: RedisClient,
    { number, from, to }: Transfer,
    amount: number,
  ): Promise<Outcome["kind"]> {
    const keys = [balanceKey(from), balanceKey(to), transfersKey(from), transfersKey(to)];
    const call = connection.send("EVAL", TRANSFER_SCRIPT, keys.length, ...keys, amount, number);
    return (await this.outcomes.of(call)).kind;
  }

  /** Reads both balances and writes the new ones, unless somebody has changed them meanwhile. */
  private async watch(
    connection: RedisClient,
    { number, from, to }: Transfer,
    amount: number,
  ): Promise<Outcome["kind"]> {
    const keys = [balanceKey(from), balanceKey(to)];
    const watched = await this.outcomes.of(connection.send("WATCH", ...keys));
    if (watched.kind !== "answered") {
      // WATCH may still take effect. Then the next transfer of this connection could be refused.
      await connection.close();
      return "notRun";
    }
    const balances = await Promise.all(keys.map((key) => this.outcomes.of(connection.send("GET", key))));
    const [left, right] = balances.map((each) => (each.kind === "answered" ? Number(each.reply) : undefined));
    if (left === undefined || right === undefined) {
      // Nothing was written. But the connection may be broken, and it still watches the keys.
      await connection.close();
      return "notRun";
    }
    const outcome = await this.execute(connection, [
      ["SET", keys[0]!, left - amount],
      ["SET", keys[1]!, right + amount],
      ["RPUSH", transfersKey(from), number],
      ["RPUSH", transfersKey(to), number],
    ]);
    return outcome.kind === "answered" && outcome.reply === WATCHED_KEY_CHANGED ? "notRun" : outcome.kind;
  }

  private execute(connection: RedisClient, commands: readonly (string | number)[][]): Promise<Outcome> {
    const sent = [["MULTI"], ...commands, ["EXEC"]].map((words) => connection.send(...words));
    return this.outcomes.of(Promise.all(sent).then((replies): Reply => replies[replies.length - 1]!));
  }
}

/**
 * Compares the noted transfers with the lists of all accounts. Returns a sentence for each broken promise.
 */
export function brokenTransfers(
  transfers: readonly Transfer[],
  lists: readonly (readonly number[])[],
): string[] {
  const places = new Map<number, number[]>();
  for (const [account, list] of lists.entries()) {
    for (const number of list) places.set(number, [...(places.get(number) ?? []), account]);
  }
  return transfers.flatMap((transfer) => {
    const { number, from, to, outcome } = transfer;
    const found = (places.get(number) ?? []).sort((one, other) => one - other);
    const isComplete = found.length === 2 && found.includes(from) && found.includes(to);
    const isAbsent = found.length === 0;
    const isRight = { answered: isComplete, notRun: isAbsent, unknown: isComplete || isAbsent }[outcome];
    if (isRight) return [];
    const where = isAbsent ? "in no list" : `in the lists of ${found.join(", ")}`;
    return [`transfer ${number} from ${from} to ${to} (${transfer.means}, ${outcome}) is ${where}`];
  });
}
