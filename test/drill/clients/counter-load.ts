// Clients that count, through the DynamoDB API or the HTTP router. Each increment raises two counters in one transaction, which usually spans shards.
//
// A client is the only writer of its pair, so it knows the right value. After an unknown outcome it begins a new pair. So every pair ends
// at its number of acknowledged increments, or at one more if its last outcome was unknown.
import type { SeededRandom } from "../../../src/base/primitives/index";
import { RouterClient } from "../../integration/protocols/http/router/router-client";
import type { Answer } from "../../integration/protocols/http/router/router-client";
import { eventually, pause } from "../../support/cluster/deadlines";
import { ANSWER_MS, UNANSWERED } from "../../support/cluster/load/command-outcomes";
import type { Observer, Outcome } from "../../support/cluster/load/command-outcomes";
import type { ProcessCluster } from "../../support/cluster/process-cluster";

export type Post = (
  port: string,
  path: string,
  body: unknown,
  headers?: object,
) => Promise<Answer | undefined>;

export interface CounterProtocol {
  readonly name: string;
  /** Returns false if it must be repeated. */
  prepare(post: Post): Promise<boolean>;
  increment(post: Post, keys: readonly string[]): Promise<Answer | undefined>;
  outcomeOf(answer: Answer): Outcome["kind"];
  /** undefined if the read has failed. */
  read(post: Post, keys: readonly string[]): Promise<number[] | undefined>;
}

interface Pair {
  readonly keys: readonly string[];
  count: number;
  isUncertain: boolean;
}

const CLIENTS = 2;
const PACE_MS = 200;
const READ_CHANCE = 0.2;
const WAIT_MS = 30_000;

export class CounterLoad {
  readonly broken: string[] = [];
  successes = 0;
  private readonly pairs: Pair[] = [];
  private clients: Promise<void>[] = [];
  private isStopped = false;

  constructor(
    private readonly cluster: ProcessCluster,
    private readonly random: SeededRandom,
    private readonly protocol: CounterProtocol,
    private readonly observer: Observer,
  ) {}

  async start(): Promise<void> {
    const { protocol, post } = this;
    await eventually(
      WAIT_MS,
      `${protocol.name} is not ready`,
      async () => (await protocol.prepare(post)) || undefined,
    );
    this.clients = Array.from({ length: CLIENTS }, () => this.run());
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await Promise.all(this.clients);
  }

  /** Reads all pairs once more. */
  async check(): Promise<void> {
    const { protocol, post } = this;
    for (const pair of this.pairs)
      this.compare(
        pair,
        await eventually(WAIT_MS, `${pair.keys[0]} is not read`, () => protocol.read(post, pair.keys)),
      );
  }

  private async run(): Promise<void> {
    const { protocol, post, random } = this;
    let pair = this.newPair();
    while (!this.isStopped) {
      if (random.chance(READ_CHANCE)) this.compare(pair, await protocol.read(post, pair.keys));
      const answer = await protocol.increment(post, pair.keys);
      const outcome = answer === undefined ? "unknown" : protocol.outcomeOf(answer);
      if (outcome === "answered") {
        pair.count++;
        this.successes++;
      } else if (outcome === "unknown") {
        pair.isUncertain = true;
        pair = this.newPair();
      }
      await pause(PACE_MS);
    }
  }

  private newPair(): Pair {
    const keys = ["left", "right"].map((side) => `${this.protocol.name}:${side}:${this.pairs.length}`);
    const pair = { keys, count: 0, isUncertain: false };
    this.pairs.push(pair);
    return pair;
  }

  private compare({ keys, count, isUncertain }: Pair, values: readonly number[] | undefined): void {
    if (values === undefined) return;
    const [left, right] = values;
    if (left === right && (left === count || (isUncertain && left === count + 1))) return;
    this.broken.push(`${keys.join(" and ")} are ${values.join(" and ")} after ${count} increments`);
  }

  /** To any node, as soon as one runs. Resolves with undefined if there is no answer. */
  private readonly post: Post = async (name, path, body, headers) => {
    const { cluster, random, observer } = this;
    const ready = (): number[] => cluster.running.filter((each) => cluster.endpoint(each) !== undefined);
    while (ready().length === 0) await pause(PACE_MS);
    const node = random.pick(ready());
    const port = cluster.processOf(node).ports[name]!;
    const client = new RouterClient(port, { host: "localhost", ...headers }, cluster.endpoint(node)!.host);
    const [sentMs, timeout] = [performance.now(), AbortSignal.timeout(ANSWER_MS)];
    const answer = await client.call(path, body, timeout).catch(() => undefined);
    const ms = performance.now() - sentMs;
    if (answer === undefined) observer("unknown", ms, UNANSWERED[timeout.aborted ? "late" : "lost"]);
    else if (answer.status === 200) observer("answered", ms);
    else observer(this.protocol.outcomeOf(answer), ms, `${name}: HTTP ${answer.status} ${errorOf(answer)}`);
    return answer;
  };
}

function errorOf(answer: Answer): string {
  return answer.error?.code ?? String(answer["__type"]).replace(/.*#/, "");
}

export const ROUTER_COUNTERS: CounterProtocol = {
  name: "router",
  prepare: () => Promise.resolve(true),
  increment(post, keys) {
    return post("router", "/v1/transaction", {
      queries: keys.map((key) => ({ query: `INCR ${key}` })),
    });
  },
  outcomeOf: ({ status }) => (status === 200 ? "answered" : status === 503 ? "notRun" : "unknown"),
  async read(post, keys) {
    const answer = await post("router", "/v1/execute", { query: `MGET ${keys.join(" ")}` });
    return answer?.status === 200 ? answer.rows!.map(Number) : undefined;
  },
};

const TableName = "counters";
const AUTHORIZATION =
  "AWS4-HMAC-SHA256 Credential=dummy/20260101/local/dynamodb/aws4_request, SignedHeaders=host, Signature=0";

function callDynamoDb(post: Post, action: string, body: object): Promise<Answer | undefined> {
  return post("dynamodb", "/", body, {
    "x-amz-target": `DynamoDB_20120810.${action}`,
    "content-type": "application/x-amz-json-1.0",
    "x-amz-date": "20260101T000000Z",
    authorization: AUTHORIZATION,
  });
}

export const DYNAMODB_COUNTERS: CounterProtocol = {
  name: "dynamodb",
  async prepare(post) {
    const answer = await callDynamoDb(post, "CreateTable", {
      TableName,
      AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
      KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
      BillingMode: "PAY_PER_REQUEST",
    });
    return answer?.status === 200 || (answer !== undefined && errorOf(answer) === "ResourceInUseException");
  },
  increment(post, keys) {
    const addition = {
      TableName,
      UpdateExpression: "ADD n :one",
      ExpressionAttributeValues: { ":one": { N: "1" } },
    };
    const TransactItems = keys.map((key) => ({ Update: { ...addition, Key: { id: { S: key } } } }));
    return callDynamoDb(post, "TransactWriteItems", { TransactItems });
  },
  outcomeOf(answer) {
    if (answer.status === 200) return "answered";
    const isRefused = [400, 503].includes(answer.status) && errorOf(answer) !== "OutcomeUnknownException";
    return isRefused ? "notRun" : "unknown";
  },
  async read(post, keys) {
    const TransactItems = keys.map((key) => ({ Get: { TableName, Key: { id: { S: key } } } }));
    const answer = await callDynamoDb(post, "TransactGetItems", { TransactItems });
    if (answer?.status !== 200) return undefined;
    return (answer["Responses"] as { Item?: { n: { N: string } } }[]).map(({ Item }) =>
      Number(Item?.n.N ?? 0),
    );
  },
};
