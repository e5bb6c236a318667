// `basalt import PATH --table NAME`: loads an export of DynamoDB. The files are read twice, so nothing is changed if one is damaged.
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError } from "../../base/index";
import { Refusal } from "../apis/dynamodb-client";
import type { DynamoDbClient } from "../apis/dynamodb-client";
import { ProgressLine, count, duration } from "../transfer/progress-line";
import type { Output } from "../transfer/progress-line";
import { exportAt, itemsOf } from "./export-files";
import type { Export, ExportLine } from "./export-files";

export interface TableTarget {
  readonly client: DynamoDbClient;
  readonly table: string;
  /** Such as "id:S,day:N". With it, a missing table is created. */
  readonly key: string | undefined;
  readonly connections: number;
}

const BATCH = { items: 25, bytes: 4 * 1024 * 1024 } as const;
const KEY = /^[^,]+:[SNB](?:,[^,]+:[SNB])?$/;
/** Putting an item twice does no harm, so even a write with an unknown outcome is sent again. */
const PASSING = [
  "ServiceUnavailable",
  "ThrottlingException",
  "OutcomeUnknownException",
  "InternalServerError",
];
const ABOUT_ITEMS = ["ValidationException", "SerializationException", "RequestEntityTooLarge"];
const RETRY_MS = 200;
const MAX_TRIES = 50;

/** Returns whether all items were stored. Throws BasaltError. */
export async function importTable(path: string, target: TableTarget, output: Output): Promise<boolean> {
  if (target.key !== undefined && !KEY.test(target.key))
    throw new BasaltError(
      "BAD_OPTION",
      "Invalid --key: expected one or two attributes with their types, such as id:S or id:S,day:N.",
    );
  const found = exportAt(path);
  const exists = await hasTable(target);
  const progress = new ProgressLine(output);
  const total = await checkedCount(found, progress);
  if (!exists) await createTable(target);
  progress.restart();
  let [stored, refused] = [0, 0];
  const refuse = ({ place }: ExportLine, why: string): void => {
    refused++;
    progress.say(`${place}: ${why}`);
  };
  const batches = batchesOf(found);
  const load = async (): Promise<void> => {
    for await (const batch of batches) {
      const added = await store(target, batch, refuse);
      stored += added;
      progress.show((stored + refused) / total, () => `${count(stored)} of ${count(total)} items`);
    }
  };
  // A failure in one loop closes the generator, which ends the others.
  const failure = (await Promise.allSettled(Array.from({ length: target.connections }, load))).find(
    (each) => each.status === "rejected",
  );
  const others = refused === 0 ? "" : ` ${count(refused)} were refused.`;
  progress.say(
    `Imported ${count(stored)} of ${count(total)} items into ${target.table} in ${duration(progress.seconds)}.${others}`,
  );
  if (failure !== undefined) throw failure.reason;
  return refused === 0;
}

async function checkedCount(found: Export, progress: ProgressLine): Promise<number> {
  let [items, bytes] = [0, 0];
  const lines = itemsOf(found, (more) => (bytes += more));
  while ((await lines.next()).done !== true) {
    items++;
    progress.show(bytes / found.bytes, () => `checked ${count(items)} items`);
  }
  if ((found.items ?? items) === items) return items;
  throw new BasaltError(
    "BAD_OPTION",
    `The manifest counts ${count(found.items!)} items, but the files have ${count(items)}. Nothing was changed.`,
  );
}

async function hasTable(target: TableTarget): Promise<boolean> {
  try {
    // If nobody answers the first call, the endpoint is probably wrong.
    await call(target, "DescribeTimeToLive", { TableName: target.table }, isPassingRefusal);
    return true;
  } catch (error) {
    if (!(error instanceof Refusal) || error.type !== "ResourceNotFoundException") throw error;
    if (target.key !== undefined) return false;
    const advice =
      "An export does not name its key. Create the table first, or give --key, such as --key id:S,day:N.";
    throw new BasaltError("BAD_OPTION", `The table ${target.table} does not exist. ${advice}`);
  }
}

async function createTable(target: TableTarget): Promise<void> {
  const { table, key = "" } = target;
  const attributes = key
    .split(",")
    .map((part) => ({ AttributeName: part.slice(0, -2), AttributeType: part.at(-1) }));
  await call(target, "CreateTable", {
    TableName: table,
    BillingMode: "PAY_PER_REQUEST",
    AttributeDefinitions: attributes,
    KeySchema: attributes.map(({ AttributeName }, at) => ({
      AttributeName,
      KeyType: at === 0 ? "HASH" : "RANGE",
    })),
  }).catch((error: unknown) => {
    // An earlier try has created it, or another import.
    if (!(error instanceof Refusal) || error.type !== "ResourceInUseException") throw error;
  });
}

async function* batchesOf(found: Export): AsyncGenerator<readonly ExportLine[]> {
  let batch: ExportLine[] = [];
  let bytes = 0;
  for await (const line of itemsOf(found, () => undefined)) {
    bytes += line.bytes;
    if (batch.push(line) < BATCH.items && bytes < BATCH.bytes) continue;
    yield batch;
    [batch, bytes] = [[], 0];
  }
  if (batch.length > 0) yield batch;
}

function isPassingRefusal(error: unknown): boolean {
  return error instanceof Refusal && PASSING.includes(error.type);
}

/** A node that restarts refuses connections for a moment. */
function isPassing(error: unknown): boolean {
  return isPassingRefusal(error) || (error instanceof BasaltError && error.code === "UNREACHABLE");
}

async function call<Reply>(
  { client }: TableTarget,
  action: string,
  request: object,
  mayPass = isPassing,
): Promise<Reply> {
  for (let tries = 1; ; tries++) {
    try {
      return await client.call<Reply>(`DynamoDB_20120810.${action}`, request);
    } catch (error) {
      if (!mayPass(error) || tries >= MAX_TRIES) throw error;
      await sleep(RETRY_MS);
    }
  }
}

/** Returns the number of items that were stored. If the batch does not pass as a whole, its items are put one by one. */
async function store(
  target: TableTarget,
  batch: readonly ExportLine[],
  refuse: (line: ExportLine, why: string) => void,
): Promise<number> {
  const { table } = target;
  const whyRefused = (error: unknown): string => {
    if (error instanceof Refusal && ABOUT_ITEMS.includes(error.type)) return error.message;
    throw error;
  };
  const puts = batch.map(({ item }) => ({ PutRequest: { Item: item } }));
  const reply = await call<{ UnprocessedItems: object }>(target, "BatchWriteItem", {
    RequestItems: { [table]: puts },
  }).catch(whyRefused);
  if (typeof reply !== "string" && Object.keys(reply.UnprocessedItems).length === 0) return batch.length;
  let stored = 0;
  for (const line of batch) {
    const outcome = await call<object>(target, "PutItem", { TableName: table, Item: line.item }).catch(
      whyRefused,
    );
    if (typeof outcome === "string") refuse(line, outcome);
    else stored++;
  }
  return stored;
}
