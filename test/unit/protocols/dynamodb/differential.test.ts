// Sends the same random tables, items and expressions to Basalt and to dynalite, and compares the replies.
// Set SEEDS to try more than the first few.
import { spawn } from "node:child_process";
import type { ChildProcessWithoutNullStreams } from "node:child_process";
import { once } from "node:events";
import { Agent, request as httpRequest } from "node:http";
import type { IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import type { Item } from "../../../../src/protocols/dynamodb/store/index";
import { SeededRandom } from "../../../../src/base/primitives/index";
import { freePorts } from "../../../support/processes/free-ports";
import { RandomRequest, SCALARS } from "./random-requests";
import { TableCluster, replyOf, tableRequest } from "./table-cluster";
import type { Reply } from "./table-cluster";

const SEEDS = Array.from({ length: Number(process.env["SEEDS"] ?? 3) }, (_, at) => at + 1);
const STEPS = 250;
type KeyType = keyof typeof SCALARS;

const agent = new Agent({ keepAlive: true });
const cluster = new TableCluster();
let dynalite: ChildProcessWithoutNullStreams;
let port: number;

beforeAll(async () => {
  [port] = (await freePorts(1)) as [number];
  const flags = ["--host", "127.0.0.1", "--port", String(port), "--createTableMs", "0"];
  dynalite = spawn(process.execPath, [require.resolve("dynalite/cli.js"), ...flags]);
  await once(dynalite.stdout, "data");
});

afterAll(async () => {
  agent.destroy();
  dynalite.kill("SIGKILL");
  await once(dynalite, "exit");
});

async function askDynalite(action: string, body: object): Promise<Reply> {
  const headers = {
    "Content-Type": "application/x-amz-json-1.0",
    "X-Amz-Target": `DynamoDB_20120810.${action}`,
    "X-Amz-Date": "20260101T000000Z",
    Authorization: "AWS4-HMAC-SHA256 Credential=dummy, SignedHeaders=host, Signature=dummy",
  };
  const sent = httpRequest({ host: "127.0.0.1", port, method: "POST", agent, headers }).end(
    JSON.stringify(body),
  );
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  return replyOf(await text(response), response.statusCode!);
}

/** The order of fields and of the members of sets does not count. Of an error, only the type counts. */
function canonical(value: unknown, name = ""): unknown {
  if (name === "error") return String(value).split(":")[0];
  if (Array.isArray(value))
    return /^[SNB]S$/.test(name) ? value.toSorted() : value.map((each) => canonical(each));
  if (typeof value !== "object" || value === null) return value;
  const fields = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  // DynamoDB leaves out empty attributes.
  const shown = fields.filter(
    ([field, each]) => field !== "Attributes" || Object.keys(each as object).length > 0,
  );
  return Object.fromEntries(shown.map(([field, each]) => [field, canonical(each, field)]));
}

class Comparison {
  readonly random: SeededRandom;
  readonly TableName: string;
  readonly types: Readonly<Record<"pk" | "sk" | "x" | "y", KeyType>>;
  /** How often each action has ended in each way. */
  readonly seen = new Set<string>();

  constructor(seed: number) {
    const random = new SeededRandom(seed);
    this.random = random;
    const type = (): KeyType => random.pick(["S", "N", "B"]);
    this.TableName = `table${seed}`;
    this.types = { pk: type(), sk: type(), x: type(), y: type() };
  }

  async create(): Promise<void> {
    const { random, types, TableName } = this;
    const projection = () => random.pick(["ALL", "KEYS_ONLY", ["a", "b"]]);
    const request = tableRequest(TableName, `pk:${types.pk} sk:${types.sk}`, {
      local: [`pk:${types.pk} x:${types.x}`, projection()],
      global: [`y:${types.y} x:${types.x}`, projection()],
    });
    cluster.ok("CreateTable", request);
    await askDynalite("CreateTable", request);
    while (
      !JSON.stringify(await askDynalite("DescribeTable", { TableName })).includes('"TableStatus":"ACTIVE"')
    );
  }

  async compare(action: string, parameters: object): Promise<void> {
    const request = { TableName: this.TableName, ...parameters };
    const ours = cluster.call(action, request, this.random.between(1, 3));
    const theirs = await askDynalite(action, request);
    this.seen.add(`${action} ${ours.error?.split(":")[0] ?? "OK"}`);
    const context = JSON.stringify([action, request, ours.error, theirs.error]);
    expect([context, canonical(ours)]).toEqual([context, canonical(theirs)]);
  }

  /** Compares the items of all pages. Their order is defined only by the sort key. */
  async compareAll(action: "Query" | "Scan", parameters: object, sortKey?: string): Promise<void> {
    const request = { TableName: this.TableName, ...parameters };
    const ours = cluster.all(
      action,
      { ...request, Limit: this.random.between(1, 8) },
      this.random.between(1, 3),
    );
    const { Items: theirs = [], error } = await askDynalite(action, request);
    const shown = (items: readonly Item[]): unknown => ({
      request: JSON.stringify(request),
      order: items.map((item) => sortKey && item[sortKey]),
      items: items.map((item) => JSON.stringify(canonical(item))).sort(),
    });
    expect([undefined, shown(ours)]).toEqual([error, shown(theirs)]);
    if (ours.length > 1) this.seen.add(`${action} OK`);
  }

  async step(): Promise<void> {
    const { random, types } = this;
    const made = new RandomRequest(random);
    const Key = { pk: { [types.pk]: SCALARS[types.pk][random.below(3)] }, sk: made.scalar(types.sk) };
    const maybe = (make: () => string): string | undefined => (random.chance(0.4) ? make() : undefined);
    const send = (action: string, parameters: object) =>
      this.compare(action, { ...parameters, ...made.placeholders });
    const kind = random.below(12);
    const ConditionExpression = kind < 8 ? maybe(() => made.condition()) : undefined;
    if (kind < 3) {
      const indexed = (["x", "y"] as const)
        .filter(() => random.chance(0.8))
        .map((name) => [name, made.scalar(types[name])] as const);
      const Item = { ...Key, ...made.item(), ...Object.fromEntries(indexed) };
      return send("PutItem", { Item, ConditionExpression, ReturnValues: "ALL_OLD" });
    }
    if (kind === 3) return send("DeleteItem", { Key, ConditionExpression, ReturnValues: "ALL_OLD" });
    if (kind < 8) {
      // dynalite creates an item for an update that only removes. DynamoDB does not.
      if (cluster.ok("GetItem", { TableName: this.TableName, Key }).Item === undefined)
        await this.compare("PutItem", { Item: Key });
      const UpdateExpression = kind === 4 ? `SET x = ${made.placeholder(made.scalar())}` : made.update();
      const ReturnValues = random.pick(["ALL_NEW", "ALL_OLD", "UPDATED_OLD"]);
      await send("UpdateItem", { Key, UpdateExpression, ConditionExpression, ReturnValues });
      return this.compare("GetItem", { Key });
    }
    if (kind === 8) return send("GetItem", { Key, ProjectionExpression: maybe(() => made.projection()) });
    const [IndexName, partition, sort] = random.pick([
      [undefined, "pk", "sk"],
      ["local", "pk", "x"],
      ["global", "y", "x"],
    ] as const);
    // dynalite does not filter a local index by attributes that it lacks. DynamoDB fetches them.
    const FilterExpression = IndexName === "local" ? undefined : maybe(() => made.condition());
    if (kind === 9) return this.compareAll("Scan", { IndexName, FilterExpression, ...made.placeholders });
    const partitionValue = partition === "pk" ? Key.pk : made.scalar(types.y);
    const KeyConditionExpression = `${partition} = ${made.placeholder(partitionValue)}${this.sortCondition(made, sort)}`;
    const query = {
      IndexName,
      FilterExpression,
      KeyConditionExpression,
      ScanIndexForward: random.chance(0.5),
    };
    return this.compareAll("Query", { ...query, ...made.placeholders }, sort);
  }

  private sortCondition(made: RandomRequest, name: "sk" | "x"): string {
    const type = this.types[name];
    const operator = this.random.pick([
      "",
      "",
      "=",
      "<",
      "<=",
      ">",
      ">=",
      "BETWEEN",
      type === "N" ? "" : "begins_with",
    ]);
    const valueAt = (at: number): string => made.placeholder({ [type]: SCALARS[type][at] });
    const at = this.random.below(3);
    if (operator === "BETWEEN") return ` AND ${name} BETWEEN ${valueAt(at)} AND ${valueAt(at + 2)}`;
    if (operator === "begins_with") return ` AND begins_with(${name}, ${valueAt(at)})`;
    return operator === "" ? "" : ` AND ${name} ${operator} ${valueAt(at + 1)}`;
  }
}

test.each(SEEDS)("seed %i", async (seed) => {
  const comparison = new Comparison(seed);
  await comparison.create();
  for (let step = 0; step < STEPS; step++) await comparison.step();
  const wanted = [
    "UpdateItem OK",
    "UpdateItem ValidationException",
    "UpdateItem ConditionalCheckFailedException",
    "Query OK",
    "Scan OK",
  ];
  expect([...comparison.seen]).toEqual(expect.arrayContaining(wanted));
});
