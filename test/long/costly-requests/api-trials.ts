// Costly requests to the ports of DynamoDB, the router and gRPC. The trials of a group run in order on one server.
import { tableRequest } from "../../unit/protocols/dynamodb/table-cluster";
import { atOnce, dynamoDb, grpc, redis, router, times } from "./trial-server";
import type { Trial } from "./trial-server";

const TableName = "things";
const OK = /^200 /;
const REFUSED = /^400 .*ValidationException/;
const TOO_MUCH = /^400 .*compares too much/;

const keyOf = (name: string | number) => ({ pk: { S: String(name) } });
const emptyObjects = (count: number): string => `[${"{},".repeat(count - 1)}{}]`;
const repeated = (test: string, count: number, joint = " AND "): string =>
  times(count, () => test).join(joint);
const CREATE = dynamoDb("CreateTable", () => tableRequest(TableName), OK);
const put = (name: string, item: () => object): Trial =>
  dynamoDb(`PutItem of ${name}`, () => ({ TableName, Item: { ...keyOf(name), ...item() } }), OK);
const condition = (
  name: string,
  ConditionExpression: string,
  value: object | undefined,
  reply: RegExp,
): Trial =>
  dynamoDb(
    `UpdateItem if ${ConditionExpression.slice(0, 20)}…`,
    () => ({
      TableName,
      Key: keyOf(name),
      ConditionExpression,
      ExpressionAttributeValues: value && { ":v": value },
    }),
    reply,
  );
const wideItem = (at: number) => ({ ...keyOf(at), v: { L: times(60_000, () => ({ N: "1" })) } });
const field = (number: number, bytes: Buffer): Buffer =>
  Buffer.concat([Buffer.from([(number << 3) | 2, bytes.length]), bytes]);

export const API_TRIALS: Readonly<Record<string, readonly Trial[]>> = {
  "DynamoDB's parsers": [
    CREATE,
    dynamoDb("GetItem with a wide list", () => `{"X":${emptyObjects(5e6)}}`, REFUSED),
    atOnce(
      8,
      dynamoDb(
        "GetItem with several",
        () => `{"X":[${repeated(emptyObjects(4e5), 12, ",")}]}`,
        /ValidationException|Throttling/,
      ),
    ),
    dynamoDb(
      "PutItem with a wide map",
      () => ({ TableName, Item: Object.fromEntries(times(139_000, (at) => [`a${at}`, { N: "1" }])) }),
      REFUSED,
    ),
    dynamoDb(
      "PutItem with long names",
      () => ({
        TableName,
        Item: Object.fromEntries(times(900, (at) => [String(at).padStart(17_000, "a"), { N: "1" }])),
      }),
      REFUSED,
    ),
    dynamoDb(
      "PutItem with many lists",
      () => ({ TableName, Item: { v: { L: times(25, (at) => wideItem(at).v) } } }),
      REFUSED,
    ),
    dynamoDb(
      "PutItem with long numbers",
      () => ({
        TableName,
        Item: { v: { L: times(3, () => ({ L: times(350_000, () => ({ N: "1e125" })) })) } },
      }),
      REFUSED,
    ),
    dynamoDb(
      "PutItem with a number of 15 MB",
      () => ({ TableName, Item: { v: { N: `${"1".repeat(15e6)}x` } } }),
      REFUSED,
    ),
    dynamoDb(
      "Scan with many placeholders",
      () => ({
        TableName,
        FilterExpression: "a = :0",
        ExpressionAttributeValues: Object.fromEntries(times(139_000, (at) => [`:${at}`, { N: "1" }])),
      }),
      REFUSED,
    ),
    dynamoDb("Scan with many brackets", () => ({ TableName, FilterExpression: "(".repeat(4000) }), REFUSED),
    dynamoDb(
      "BatchGetItem of many tables",
      () => ({ RequestItems: Object.fromEntries(times(139_000, (at) => [`table${at}`, { Keys: [{}] }])) }),
      REFUSED,
    ),
    dynamoDb(
      "TransactWriteItems of many violations",
      () => `{"TransactItems":[${repeated('{"Put":{}}', 400_000, ",")}]}`,
      REFUSED,
    ),
    dynamoDb(
      "TagResource with many tags",
      () => `{"ResourceArn":"a","Tags":${emptyObjects(400_000)}}`,
      REFUSED,
    ),
    dynamoDb("ExecuteStatement of 15 MB", () => ({ Statement: "(".repeat(15e6) }), REFUSED),
    dynamoDb(
      "ExecuteStatement with many partitions",
      () => ({ Statement: `SELECT * FROM things WHERE ${repeated("(pk = 'a' OR pk = 'b')", 250)}` }),
      OK,
    ),
    dynamoDb(
      "ExecuteStatement with many parameters",
      () => ({
        Statement: "SELECT * FROM things WHERE pk = ?",
        Parameters: times(400_000, () => ({ N: "1" })),
      }),
      REFUSED,
    ),
  ],
  "DynamoDB's items": [
    CREATE,
    put("sets", () => ({ a: { SS: times(40_000, String) }, b: { SS: times(40_000, String) } })),
    put("maps", () =>
      Object.fromEntries(
        ["a", "b"].map((name) => [
          name,
          { M: Object.fromEntries(times(22_000, (at) => [`a${at}`, { NULL: true }])) },
        ]),
      ),
    ),
    put("lists", () => ({ a: { L: times(100_000, () => ({ M: {} })) } })),
    put("texts", () => ({ a: { S: "a".repeat(400_000) } })),
    condition("sets", repeated("a = b", 150), undefined, TOO_MUCH),
    condition("maps", repeated("size(a) = size(b)", 75), undefined, TOO_MUCH),
    condition("maps", repeated("a = b", 150), undefined, TOO_MUCH),
    condition("lists", repeated("contains(a, :v)", 140, " OR "), { S: "a" }, TOO_MUCH),
    condition(
      "lists",
      "contains(a, :v)",
      { M: Object.fromEntries(times(20_000, (at) => [`a${at}`, { NULL: true }])) },
      TOO_MUCH,
    ),
    condition(
      "texts",
      repeated("contains(a, :v)", 70, " OR "),
      { S: `${"a".repeat(20_000)}b${"a".repeat(20_000)}` },
      /ConditionalCheckFailed/,
    ),
    dynamoDb(
      "Scan with a filter",
      () => ({ TableName, FilterExpression: repeated("a = b", 5), Select: "COUNT" }),
      OK,
    ),
    dynamoDb(
      "BatchWriteItem of wide items",
      () => ({ RequestItems: { [TableName]: times(25, (at) => ({ PutRequest: { Item: wideItem(at) } })) } }),
      OK,
    ),
    dynamoDb(
      "BatchGetItem of them",
      () => ({ RequestItems: { [TableName]: { Keys: times(25, keyOf) } } }),
      OK,
    ),
    dynamoDb(
      "TransactWriteItems on them",
      () => ({
        TransactItems: times(25, (at) => ({
          Update: { TableName, Key: keyOf(at), UpdateExpression: "REMOVE v[0]" },
        })),
      }),
      OK,
    ),
    dynamoDb(
      "BatchExecuteStatement on them",
      () => ({ Statements: times(25, (at) => ({ Statement: `SELECT * FROM things WHERE pk = '${at}'` })) }),
      OK,
    ),
  ],
  "the router": [
    router("a wide body", () => `{"query":"PING","params":${emptyObjects(5e6)}}`, /^413 /),
    router("a query of eight million words", () => ({ query: `DEL${" a".repeat(8e6)}` }), /^413 /),
    router("a query of spaces", () => ({ query: `select${" ".repeat(900_000)}1 x` }), /^400 /),
    router("a long query with quotes", () => ({ query: `EXISTS${' "a"'.repeat(500_000)}` }), OK),
    router("many params", () => ({ query: "RPUSH list", params: times(990_000, () => "") }), OK),
    router(
      "a wide param of a statement",
      () => `{"query":"SELECT * FROM things WHERE pk = ?","params":[${emptyObjects(490_000)}]}`,
      /^40[04] /,
    ),
    router(
      "10,000 queries",
      () => ({ queries: times(10_000, (at) => ({ query: `SET ${at} 1` })) }),
      OK,
      "/v1/transaction",
    ),
    atOnce(
      8,
      router("a reply of a million elements", () => ({ query: "LRANGE list 0 -1" }), /^(200|429) /),
    ),
    redis("RPUSH", () => ["RPUSH", "list", ...times(1_700_000, () => "")], /^:2690000/),
    atOnce(
      16,
      router("a reply of more", () => ({ query: "LRANGE list 0 -1" }), /^413 /),
    ),
  ],
  gRPC: [
    grpc(
      "eight million unknown fields",
      "RawKV/RawPut",
      () => Buffer.alloc(16e6, Buffer.from([0x78, 0])),
      /^(OK|INVALID_ARGUMENT)/,
    ),
    grpc(
      "five million keys in one field",
      "RawKV/RawPut",
      () => Buffer.alloc(15e6, field(1, Buffer.from("k"))),
      /^OK/,
    ),
    grpc(
      "eight million mutations",
      "TransactionalKV/PreWrite",
      () => Buffer.alloc(16e6, field(2, Buffer.alloc(0))),
      /^(INVALID_ARGUMENT|RESOURCE_EXHAUSTED)/,
    ),
    grpc("nested groups", "RawKV/RawPut", () => Buffer.alloc(16e6, 0x7b), /^INVALID_ARGUMENT/),
    grpc(
      "nested groups by a schema",
      "Distribution/GetRoute",
      () => Buffer.alloc(250_000, 0x7b),
      /^INVALID_ARGUMENT/,
    ),
  ],
};
