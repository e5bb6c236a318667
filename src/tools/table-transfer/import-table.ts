// `basalt import PATH --table NAME`: loads items into a table. The files are read twice, so nothing is changed if one is damaged.
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError } from "../../base/primitives/index";
import { badOption } from "../../base/config/index";
import { Refusal } from "./dynamodb-port";
import type { DynamoDbPort } from "./dynamodb-port";
import { ProgressLine, count, duration } from "../terminal/index";
import type { Output } from "../terminal/index";
import { checkExport } from "./export-check";
import { exportAt, itemsOf } from "./export-files";
import type { ExportLine } from "./export-files";
import { descriptionOfKey, keyOfDescription, keyText, parseKey } from "./table-key";
import type { KeyDescription, TableKey } from "./table-key";

export interface TableTarget {
  readonly client: DynamoDbPort;
  readonly table: string;
  /** Such as "id:S,day:N". A missing table is created with it, and one that exists must have it. */
  readonly key: string | undefined;
  readonly connections: number;
}

const BATCH = { items: 25, bytes: 4 * 1024 * 1024 } as const;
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
  const given = target.key === undefined ? undefined : parseKey(target.key);
  const found = exportAt(path);
  const existing = await keyOfTable(target, false);
  const key = existing ?? given;
  if (key === undefined) {
    const advice =
      "An export does not name its key. Create the table first, or give --key, such as --key id:S,day:N.";
    throw badOption(`The table ${target.table} does not exist. ${advice}`);
  }
  const progress = new ProgressLine(output);
  const total = await checkExport(found, key, progress);
  if (existing === undefined) await createTable(target, key);
  progress.restart();
  const { stored, refused, failure } = await storeItems(target, itemsOf(found, key), total, progress);
  const others = refused === 0 ? "" : ` ${count(refused)} were refused.`;
  progress.say(
    `Imported ${count(stored)} of ${count(total)} items into ${target.table} in ${duration(progress.seconds)}.${others}`,
  );
  if (failure !== undefined) throw failure.reason;
  if (stored + refused !== total) throw badOption(`${path} has changed during the import.`);
  return refused === 0;
}

/** `failure` has ended the work early. */
export async function storeItems(
  target: TableTarget,
  items: AsyncIterable<ExportLine>,
  total: number | undefined,
  progress: ProgressLine,
): Promise<{
  readonly stored: number;
  readonly refused: number;
  readonly failure: PromiseRejectedResult | undefined;
}> {
  let [stored, refused] = [0, 0];
  const refuse = ({ place }: ExportLine, why: string): void => {
    refused++;
    progress.say(`${place}: ${why}`);
  };
  const batches = batchesOf(items);
  const ofTotal = total === undefined ? "" : ` of ${count(total)}`;
  const load = async (): Promise<void> => {
    for await (const batch of batches) {
      const added = await store(target, batch, refuse);
      stored += added;
      progress.show(total && (stored + refused) / total, () => `${count(stored)}${ofTotal} items`);
    }
  };
  // A failure in one loop closes the generator, which ends the others.
  const outcomes = await Promise.allSettled(Array.from({ length: target.connections }, load));
  return { stored, refused, failure: outcomes.find((each) => each.status === "rejected") };
}

/** undefined if the table does not exist. If nobody answers the first call, the endpoint is probably wrong: then `mayWait` is false. */
export async function describeTable<Description extends KeyDescription>(
  target: TableTarget,
  mayWait = true,
): Promise<Description | undefined> {
  const mayPass = mayWait ? isPassing : isPassingRefusal;
  try {
    return (await call<{ Table: Description }>(target, "DescribeTable", { TableName: target.table }, mayPass))
      .Table;
  } catch (error) {
    if (error instanceof Refusal && error.type === "ResourceNotFoundException") return undefined;
    throw error;
  }
}

/** undefined if the table does not exist. Throws BasaltError BAD_OPTION if --key names another key. */
async function keyOfTable(target: TableTarget, mayWait = true): Promise<TableKey | undefined> {
  const description = await describeTable(target, mayWait);
  if (description === undefined) return undefined;
  const key = keyOfDescription(description);
  if (target.key === undefined || target.key === keyText(key)) return key;
  throw badOption(
    `The table ${target.table} has the key ${keyText(key)}, and not ${target.key}. Leave out --key, or name another table. Nothing was changed.`,
  );
}

async function createTable(target: TableTarget, key: TableKey): Promise<void> {
  const request = { TableName: target.table, BillingMode: "PAY_PER_REQUEST", ...descriptionOfKey(key) };
  if (!(await createUnlessPresent(target, request))) await keyOfTable(target);
}

/** Returns false if the table exists. An earlier try has created it, or another client, whose key may differ. */
export async function createUnlessPresent(target: TableTarget, request: object): Promise<boolean> {
  try {
    await call(target, "CreateTable", request);
    return true;
  } catch (error) {
    if (error instanceof Refusal && error.type === "ResourceInUseException") return false;
    throw error;
  }
}

async function* batchesOf(items: AsyncIterable<ExportLine>): AsyncGenerator<readonly ExportLine[]> {
  let batch: ExportLine[] = [];
  let bytes = 0;
  for await (const line of items) {
    bytes += Buffer.byteLength(JSON.stringify(line.item));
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

export async function call<Reply>(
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
