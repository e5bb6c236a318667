// Copies a table from one server to another: its definition if the target lacks the table, and then all items.
import { badOption } from "../../config/index";
import type { ProgressLine } from "../progress-line";
import { count, duration } from "../texts";
import { call, describeTable, storeItems } from "./import-table";
import type { TableTarget } from "./import-table";
import type { ExportLine } from "./export-files";
import { keyOfDescription, keyText } from "./table-key";
import type { KeyDescription } from "./table-key";

interface Index {
  readonly IndexName: string;
  readonly KeySchema: unknown;
  readonly Projection: unknown;
}

interface Description extends KeyDescription {
  readonly GlobalSecondaryIndexes?: readonly Index[];
  readonly LocalSecondaryIndexes?: readonly Index[];
}

interface Page {
  readonly Items: readonly object[];
  readonly LastEvaluatedKey?: object;
}

/** Rejects if the server cannot be reached, or refuses the user. */
export async function checkTableTarget(target: TableTarget): Promise<void> {
  await describeTable(target, false);
}

/** Items replace those with the same key, and all others stay. Returns whether all were stored. */
export async function copyTable(
  source: TableTarget,
  target: TableTarget,
  progress: ProgressLine,
): Promise<boolean> {
  const description = await describeSource(source);
  const key = keyText(keyOfDescription(description));
  const existing = await describeTable(target);
  if (existing === undefined) await call(target, "CreateTable", definitionOf(target.table, description));
  else if (keyText(keyOfDescription(existing)) !== key)
    throw badOption(
      `The table ${target.table} no longer has the key ${key}. Choose another name with --as. Nothing was changed.`,
    );
  const { stored, refused, failure } = await storeItems(target, itemsOf(source), undefined, progress);
  const others = refused === 0 ? "" : ` ${count(refused)} were refused.`;
  progress.say(
    `${count(stored)} items are back in ${target.table}, after ${duration(progress.seconds)}.${others}`,
  );
  if (failure !== undefined) throw failure.reason;
  return refused === 0;
}

/** One line for each item, as in DynamoDB's exports. */
export async function* linesOfTable(source: TableTarget): AsyncGenerator<string> {
  await describeSource(source);
  for await (const line of itemsOf(source)) yield `${JSON.stringify({ Item: line.item })}\n`;
}

async function describeSource(source: TableTarget): Promise<Description> {
  const description = await describeTable<Description>(source);
  if (description !== undefined) return description;
  throw badOption(`The table ${source.table} did not exist at that moment. Nothing was changed.`);
}

/** As in DynamoDB's own restore, streams, tags and the time to live are not copied. */
function definitionOf(TableName: string, description: Description): object {
  const { AttributeDefinitions, KeySchema } = description;
  const indexes = (kind: "GlobalSecondaryIndexes" | "LocalSecondaryIndexes"): object => ({
    [kind]: description[kind]?.map((index) => ({
      IndexName: index.IndexName,
      KeySchema: index.KeySchema,
      Projection: index.Projection,
    })),
  });
  const both = { ...indexes("GlobalSecondaryIndexes"), ...indexes("LocalSecondaryIndexes") };
  return { TableName, BillingMode: "PAY_PER_REQUEST", AttributeDefinitions, KeySchema, ...both };
}

async function* itemsOf(source: TableTarget): AsyncGenerator<ExportLine & { readonly item: object }> {
  let number = 0;
  let page: Page | undefined;
  do {
    page = await call<Page>(source, "Scan", {
      TableName: source.table,
      ConsistentRead: true,
      ExclusiveStartKey: page?.LastEvaluatedKey,
    });
    for (const item of page.Items) yield { place: `item ${++number}`, item };
  } while (page.LastEvaluatedKey !== undefined);
}
