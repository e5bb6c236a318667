// Copies a table from one server to another: its definition if the target lacks the table, and then all items.
import { badOption } from "../../base/config/index";
import type { ProgressLine } from "../terminal/index";
import { count, duration } from "../terminal/index";
import { call, createUnlessPresent, describeTable, storeItems } from "./import-table";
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
  readonly TableArn: string;
  readonly StreamSpecification?: { readonly StreamEnabled: boolean };
  readonly GlobalSecondaryIndexes?: readonly Index[];
  readonly LocalSecondaryIndexes?: readonly Index[];
}

interface Page {
  readonly Items: readonly object[];
  readonly LastEvaluatedKey?: object;
}

type ItemLine = ExportLine & { readonly item: object };

/** DynamoDB ignores a time to live that has ended before this. */
const MAX_EXPIRED_MS = 5 * 365.25 * 86_400_000;

/** Rejects if the server cannot be reached, or refuses the user. */
export async function checkTableTarget(target: TableTarget): Promise<void> {
  await describeTable(target, false);
}

/** Items replace those with the same key, and all others stay. Returns whether all were stored. */
export async function copyTable(
  source: TableTarget,
  target: TableTarget,
  isDryRun: boolean,
  progress: ProgressLine,
): Promise<boolean> {
  const description = await describeSource(source);
  const existing = await describeTarget(target, description);
  const ttlAttribute = existing && (await ttlAttributeOf(target));
  for (const part of await partsLeftOut(source, description, existing, ttlAttribute))
    progress.say(`Left out: ${part} of the table.`);
  const items = unexpired(itemsOf(source), ttlAttribute, description, progress);
  if (isDryRun) return showReplaced(items, existing && target, description, progress);
  if (existing === undefined && !(await createUnlessPresent(target, definitionOf(target.table, description))))
    await describeTarget(target, description);
  const { stored, refused, failure } = await storeItems(target, items, undefined, progress);
  const others = refused === 0 ? "" : ` ${count(refused)} were refused.`;
  progress.say(
    `${count(stored)} items are back in ${target.table}, after ${duration(progress.seconds)}.${others}`,
  );
  if (failure !== undefined) throw failure.reason;
  return refused === 0;
}

/** undefined if the table does not exist. Throws BasaltError BAD_OPTION if its key is not that of the source. */
async function describeTarget(target: TableTarget, source: Description): Promise<Description | undefined> {
  const key = keyText(keyOfDescription(source));
  const existing = await describeTable<Description>(target);
  if (existing === undefined || keyText(keyOfDescription(existing)) === key) return existing;
  throw badOption(
    `The table ${target.table} no longer has the key ${key}. Choose another name with --as. Nothing was changed.`,
  );
}

/** The parts of the source's definition that the target will lack. */
async function partsLeftOut(
  source: TableTarget,
  description: Description,
  existing: Description | undefined,
  ttlAttribute: string | undefined,
): Promise<string[]> {
  const namesOf = ({ GlobalSecondaryIndexes = [], LocalSecondaryIndexes = [] }: Description): string[] =>
    [...GlobalSecondaryIndexes, ...LocalSecondaryIndexes].map(({ IndexName }) => IndexName);
  const hasStream = (table: Description | undefined): boolean =>
    table?.StreamSpecification?.StreamEnabled === true;
  const { Tags = [] } = await call<{ Tags?: readonly object[] }>(source, "ListTagsOfResource", {
    ResourceArn: description.TableArn,
  });
  const kept = namesOf(existing ?? description);
  const earlierTtl = await ttlAttributeOf(source);
  return [
    ...namesOf(description).flatMap((name) => (kept.includes(name) ? [] : [`the index ${name}`])),
    ...(hasStream(description) && !hasStream(existing) ? ["the stream"] : []),
    ...(earlierTtl !== undefined && earlierTtl !== ttlAttribute ? [`the time to live (${earlierTtl})`] : []),
    ...(Tags.length > 0 ? ["the tags"] : []),
  ];
}

async function ttlAttributeOf(target: TableTarget): Promise<string | undefined> {
  const { TimeToLiveDescription: ttl } = await call<{
    TimeToLiveDescription: { TimeToLiveStatus: string; AttributeName?: string };
  }>(target, "DescribeTimeToLive", { TableName: target.table });
  return ttl.TimeToLiveStatus === "ENABLED" ? ttl.AttributeName : undefined;
}

/** An expired item would replace the live one, and then be deleted. */
async function* unexpired(
  lines: AsyncIterable<ItemLine>,
  ttlAttribute: string | undefined,
  description: Description,
  progress: ProgressLine,
): AsyncGenerator<ItemLine> {
  let expired = 0;
  for await (const line of lines) {
    const ageMs =
      ttlAttribute === undefined ? NaN : Date.now() - 1000 * Number(attributeOf(line.item, ttlAttribute)?.N);
    if (ageMs > 0 && ageMs <= MAX_EXPIRED_MS) {
      expired++;
      progress.say(`Left out: ${JSON.stringify(keyOf(line.item, description))}: it has expired since.`);
    } else yield line;
  }
  if (expired > 0)
    progress.say(
      `${count(expired)} of the items have expired since. To get them, too, fill a new table with --as.`,
    );
}

/** `target` is undefined if the table does not exist. */
async function showReplaced(
  lines: AsyncIterable<ItemLine>,
  target: TableTarget | undefined,
  description: Description,
  progress: ProgressLine,
): Promise<true> {
  let [replaced, added] = [0, 0];
  if (target === undefined) progress.say("Would create the table.");
  for await (const { item } of lines) {
    const Key = keyOf(item, description);
    const found =
      target &&
      (await call<{ Item?: object }>(target, "GetItem", {
        TableName: target.table,
        Key,
        ConsistentRead: true,
      }));
    if (found?.Item === undefined) added++;
    else {
      replaced++;
      progress.say(`Would replace: ${JSON.stringify(Key)}`);
    }
  }
  progress.say(
    `Items that would be replaced: ${count(replaced)}. Items that would be added: ${count(added)}. Nothing was changed.`,
  );
  return true;
}

function attributeOf(item: object, name: string): { readonly N?: string } | undefined {
  return (item as Readonly<Record<string, object | undefined>>)[name];
}

function keyOf(item: object, { KeySchema }: Description): object {
  return Object.fromEntries(
    KeySchema.map(({ AttributeName }) => [AttributeName, attributeOf(item, AttributeName)]),
  );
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

async function* itemsOf(source: TableTarget): AsyncGenerator<ItemLine> {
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
