// The tables and loads of the DynamoDB benchmark, and the figures that they are judged by.
import { randomBytes } from "node:crypto";
import { against } from "../harness/index";
import type { Comparison } from "../harness/index";

export const ITEM_BYTES = 1024;
/** Each partition of a table has this many items, and so has each partition of an index. A query reads one partition. */
export const PARTITION_ITEMS = 20;

/** A number is a node of Basalt with that many shards. */
export type System = "bare" | "dynalite" | 1 | 3 | 10 | 100;

/** `written` is empty at first. `small` and `large` differ only in size. `indexed` has two global indexes. */
export type TableName = "written" | "small" | "large" | "indexed";

export interface Load {
  readonly title: string;
  readonly system: System;
  readonly table: TableName;
  readonly call: "get" | "put" | "query" | "queryIndex";
}

const indexQuery = (shards: 3 | 10 | 100): Load => ({
  title: `Query of a global index, ${shards} shards`,
  system: shards,
  table: "indexed",
  call: "queryIndex",
});

export const loads = {
  get: { title: "GetItem", system: 1, table: "small", call: "get" },
  getBare: { title: "GetItem, bare server", system: "bare", table: "small", call: "get" },
  getDynalite: { title: "GetItem, dynalite", system: "dynalite", table: "small", call: "get" },
  put: { title: "PutItem", system: 1, table: "written", call: "put" },
  putIndexed: { title: "PutItem with two global indexes", system: 1, table: "indexed", call: "put" },
  putBare: { title: "PutItem, bare server", system: "bare", table: "written", call: "put" },
  putDynalite: { title: "PutItem, dynalite", system: "dynalite", table: "written", call: "put" },
  querySmall: { title: "Query in the small table", system: 1, table: "small", call: "query" },
  queryLarge: { title: "Query in the large table", system: 1, table: "large", call: "query" },
  index3: indexQuery(3),
  index10: indexQuery(10),
  index100: indexQuery(100),
} as const satisfies Record<string, Load>;

export type LoadName = keyof typeof loads;

export const comparisons: readonly Comparison<LoadName>[] = [
  against("GetItem against the bare server", ["get", "getBare"], 0.5, 0.9),
  against("PutItem, synced, against the bare server", ["put", "putBare"], 0.35, 0.6),
  against("GetItem against dynalite", ["get", "getDynalite"], 1.7, 3),
  against("PutItem, synced, against dynalite, which does not sync", ["put", "putDynalite"], 1.7, 3),
  against("PutItem with two global indexes against none", ["putIndexed", "put"], 0.7, 0.9),
  against("Query: the large table against the small one", ["queryLarge", "querySmall"], 1.5, 1.1, "cost"),
];

const partitionOf = (number: number) => ({ S: `p${Math.floor(number / PARTITION_ITEMS)}` });
export const keyOf = (number: number) => ({
  pk: partitionOf(number),
  sk: { N: String(number % PARTITION_ITEMS) },
});

/**
 * Ten attributes. The text is random, so that compression does not help. Within each 400 items, the partitions of the index `byA` cut across
 * those of the table. Another `version` has other keys in both indexes.
 */
export function itemOf(number: number, version = 0): object {
  const across = Math.floor(number / PARTITION_ITEMS ** 2) * PARTITION_ITEMS + (number % PARTITION_ITEMS);
  return {
    ...keyOf(number),
    a: { S: `a${across}-${version}` },
    b: { S: `b${number}-${version}` },
    count: { N: String(number) },
    price: { N: "12.5" },
    isOpen: { BOOL: true },
    labels: { SS: ["red", "green"] },
    owner: { M: { name: { S: "Ada" }, age: { N: "36" } } },
    text: { S: randomBytes(((ITEM_BYTES - 104) * 3) / 4).toString("base64") },
  };
}

export function tableRequest(TableName: TableName): object {
  const isIndexed = TableName === "indexed";
  const key = (AttributeName: string, KeyType = "HASH") => ({ AttributeName, KeyType });
  const index = (IndexName: string, name: string) => ({
    IndexName,
    KeySchema: [key(name)],
    Projection: { ProjectionType: "ALL" },
  });
  const names = isIndexed ? ["pk", "sk", "a", "b"] : ["pk", "sk"];
  return {
    TableName,
    BillingMode: "PAY_PER_REQUEST",
    KeySchema: [key("pk"), key("sk", "RANGE")],
    AttributeDefinitions: names.map((AttributeName) => ({
      AttributeName,
      AttributeType: AttributeName === "sk" ? "N" : "S",
    })),
    GlobalSecondaryIndexes: isIndexed ? [index("byA", "a"), index("byB", "b")] : undefined,
  };
}

/** The action and the request of a load, for the item with this number. */
export function requestOf(
  { table: TableName, call }: Pick<Load, "table" | "call">,
  number: number,
  version: number,
): readonly [string, object] {
  if (call === "get") return ["GetItem", { TableName, Key: keyOf(number) }];
  if (call === "put") return ["PutItem", { TableName, Item: itemOf(number, version) }];
  const [IndexName, name, value] =
    call === "query"
      ? [undefined, "pk", partitionOf(number)]
      : ["byA", "a", { S: `a${Math.floor(number / PARTITION_ITEMS)}-0` }];
  return [
    "Query",
    {
      TableName,
      IndexName,
      KeyConditionExpression: `${name} = :key`,
      ExpressionAttributeValues: { ":key": value },
    },
  ];
}
