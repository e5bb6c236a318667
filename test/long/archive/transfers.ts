// Transfers between accounts over three protocols. Each leaves a receipt, so a restored node shows which of them it has.
import { paginateScan } from "@aws-sdk/client-dynamodb";
import type { DynamoDB } from "@aws-sdk/client-dynamodb";
import type { SeededRandom } from "../../../src/base/primitives/index";
import { GrpcCalls } from "../../support/cluster/bank/grpc-calls";
import { pause, within } from "../../support/cluster/deadlines";
import type { ProcessCluster } from "../../support/cluster/process-cluster";
import type { BasaltProcess } from "../../support/processes/basalt-process";
import { dynamoDbAt } from "../../support/processes/dynamodb-client";
import { KvClient } from "../../support/processes/kv-client";
import { RedisClient } from "../../support/processes/redis-client";

export const PROTOCOLS = ["redis", "dynamodb", "grpc"] as const;
export type Protocol = (typeof PROTOCOLS)[number];

export interface Transfer {
  readonly protocol: Protocol;
  readonly receipt: string;
  readonly from: string;
  readonly to: string;
  readonly amount: number;
  readonly sentMs: number;
  /** Infinity if no reply has said that it was done. */
  acknowledgedMs: number;
}

const TableName = "bank";
export const ACCOUNTS = 40;
const TELLERS = 2;
const CALL_MS = 4000;
/** All nodes have this machine's clock. But each process reads it coarsely, and a new leader may begin a little ahead. */
export const CLOCK_MS = 50;

export class Tellers {
  readonly transfers: Transfer[] = [];
  private isOpen = true;
  private readonly calls: GrpcCalls;
  private readonly dynamoDbs = new Map<number, DynamoDB>();

  constructor(
    private readonly cluster: ProcessCluster,
    private readonly random: SeededRandom,
    private readonly protocols: readonly Protocol[] = PROTOCOLS,
  ) {
    this.calls = new GrpcCalls(cluster, random);
  }

  async createTable(): Promise<void> {
    await this.dynamoDbOf(1).createTable({
      TableName,
      BillingMode: "PAY_PER_REQUEST",
      AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
      KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
    });
  }

  /** Resolves after `close`. */
  async run(): Promise<void> {
    const tellers = this.protocols.flatMap((protocol) => Array.from({ length: TELLERS }, () => protocol));
    await Promise.all(tellers.map((protocol) => this.work(protocol)));
    this.calls.close();
    for (const client of this.dynamoDbs.values()) client.destroy();
  }

  close(): void {
    this.isOpen = false;
  }

  private async work(protocol: Protocol): Promise<void> {
    const { random, cluster, transfers } = this;
    while (this.isOpen) {
      await pause(random.below(30));
      const ready = cluster.running.filter((each) => cluster.endpoint(each) !== undefined);
      if (ready.length === 0) continue;
      const first = random.below(ACCOUNTS);
      const transfer = {
        protocol,
        receipt: `receipt:${transfers.length}`,
        from: `account:${first}`,
        to: `account:${(first + random.between(1, ACCOUNTS - 1)) % ACCOUNTS}`,
        amount: random.between(1, 100),
        sentMs: Date.now(),
        acknowledgedMs: Infinity,
      };
      transfers.push(transfer);
      const node = random.pick(ready);
      // A node may die at any moment. The outcome is unknown then.
      const isDone = await within(CALL_MS, "no reply", this[protocol](transfer, node)).catch(() => false);
      if (isDone) transfer.acknowledgedMs = Date.now();
    }
  }

  private async redis({ from, to, amount, receipt }: Transfer, node: number): Promise<boolean> {
    const client = await this.cluster.connect(node);
    const commands = [["DECRBY", from, amount], ["INCRBY", to, amount], ["SET", receipt, amount], ["EXEC"]];
    const replies = Promise.all([["MULTI"], ...commands].map((command) => client.send(...command)));
    return Array.isArray((await replies.finally(() => client.close())).at(-1));
  }

  private async dynamodb({ from, to, amount, receipt }: Transfer, node: number): Promise<boolean> {
    const changes = Object.entries({ [from]: -amount, [to]: amount, [receipt]: amount });
    await this.dynamoDbOf(node).transactWriteItems({
      TransactItems: changes.map(([id, change]) => ({
        Update: {
          TableName,
          Key: { id: { S: id } },
          UpdateExpression: "ADD amount :change",
          ExpressionAttributeValues: { ":change": { N: String(change) } },
        },
      })),
    });
    return true;
  }

  private async grpc({ from, to, amount, receipt }: Transfer): Promise<boolean> {
    const { calls } = this;
    const start = await calls.timestamp();
    if (start === undefined) return false;
    const [paying, receiving] = await Promise.all([calls.get(from, start), calls.get(to, start)]);
    if (paying === undefined || receiving === undefined) return false;
    const values = { [from]: Number(paying) - amount, [to]: Number(receiving) + amount, [receipt]: amount };
    const mutations = Object.entries(values).map(([key, value]) => ({ key, value: String(value) }));
    if ((await calls.preWrite(start, mutations, 500)) !== true) return false;
    return (await calls.commit(start, Object.keys(values))) === "committed";
  }

  private dynamoDbOf(node: number): DynamoDB {
    const port = this.cluster.processOf(node).ports["dynamodb"]!;
    if (!this.dynamoDbs.has(port)) this.dynamoDbs.set(port, dynamoDbAt(port, { maxAttempts: 1 }));
    return this.dynamoDbs.get(port)!;
  }
}

/** All accounts and receipts that a node has in one protocol. */
export async function booksOf(server: BasaltProcess, protocol: Protocol): Promise<Map<string, number>> {
  const books = new Map<string, number>();
  if (protocol === "redis") {
    const client = await RedisClient.connect(server.redisPort);
    const keys = (await client.send("KEYS", "*:*")) as string[];
    await Promise.all(keys.map(async (key) => books.set(key, Number(await client.send("GET", key)))));
    await client.close();
  } else if (protocol === "dynamodb") {
    const client = dynamoDbAt(server.ports["dynamodb"]!);
    for await (const { Items = [] } of paginateScan({ client }, { TableName, ConsistentRead: true }))
      for (const { id, amount } of Items) books.set(id!.S!, Number(amount!.N));
    client.destroy();
  } else {
    const client = new KvClient(server.ports["kv"]!);
    const ts = await client.timestamp();
    for (let startKey = "", size = 1; size > 0;) {
      const { status, kv = [] } = await client.call("RawKV/RawScanAt", { startKey, limit: 1000, ts });
      expect(status).toBe("OK");
      for (const { key, value } of kv) books.set(key, Number(value));
      [size, startKey] = [kv.length, `${kv.at(-1)?.key}\0`];
    }
    client.close();
  }
  return books;
}

/** Compares the books of a protocol with its transfers. With `ms`, they must be those of that moment. The books are used up. */
export function faultsOf(
  books: Map<string, number>,
  transfers: readonly Transfer[],
  protocol: Protocol,
  ms = NaN,
) {
  const all = transfers.filter((transfer) => transfer.protocol === protocol);
  const lost = all.filter(
    ({ receipt, acknowledgedMs }) => !books.has(receipt) && acknowledgedMs < ms - CLOCK_MS,
  );
  const present = all.filter(({ receipt }) => books.delete(receipt));
  const early = present.filter(({ sentMs }) => sentMs > ms + CLOCK_MS);
  const sum = [...books.values()].reduce((total, balance) => total + balance, 0);
  // Every balance is exactly what the receipts say.
  for (const { from, to, amount } of present)
    books.set(from, (books.get(from) ?? 0) + amount).set(to, (books.get(to) ?? 0) - amount);
  return { lost, early, sum, wrong: [...books].filter(([, rest]) => rest !== 0) };
}
