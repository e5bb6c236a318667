// The actions of the API on three nodes in memory: replies, limits, and bad requests.
import { ACTIONS } from "../../../../src/protocols/dynamodb/index";
import type { AttributeValue, Item } from "../../../../src/protocols/dynamodb/store/index";
import { SeededRandom } from "../../../../src/base/primitives/index";
import {
  GROUPS,
  N,
  S,
  TableCluster,
  attributeDefinitions,
  indexRequest,
  keySchema,
  tableRequest,
} from "./table-cluster";

const cluster = new TableCluster();
let tables = 0;

function newTable(...sketch: [key?: string, indexes?: Parameters<typeof tableRequest>[2]]): string {
  const name = `table${++tables}`;
  cluster.ok("CreateTable", tableRequest(name, ...sketch));
  return name;
}

const errorOf = (action: string, request: object): string | undefined => cluster.call(action, request).error;
const described = (TableName: string): unknown => cluster.ok("DescribeTable", { TableName }, 2)["Table"];
const numbered = (count: number, make: (at: number) => Item): Item[] =>
  Array.from({ length: count }, (_, at) => make(at));

describe("tables", () => {
  const units = (read: number, write: number) => ({ ReadCapacityUnits: read, WriteCapacityUnits: write });

  test("billing, capacities and the class are stored and shown", () => {
    const TableName = newTable("pk:S", { global: ["x:N", ["y"]] });
    expect(described(TableName)).toMatchObject({
      TableStatus: "ACTIVE",
      AttributeDefinitions: attributeDefinitions("pk:S x:N"),
      BillingModeSummary: { BillingMode: "PAY_PER_REQUEST" },
      GlobalSecondaryIndexes: [
        {
          ...indexRequest("global", ["x:N", ["y"]]),
          IndexStatus: "ACTIVE",
          ProvisionedThroughput: units(0, 0),
        },
      ],
    });
    const provisioned = { TableName, BillingMode: "PROVISIONED", ProvisionedThroughput: units(5, 6) };
    expect(errorOf("UpdateTable", provisioned)).toMatch(
      /ProvisionedThroughput must be specified for index: global/,
    );
    cluster.ok("UpdateTable", {
      ...provisioned,
      GlobalSecondaryIndexUpdates: [{ Update: { IndexName: "global", ProvisionedThroughput: units(1, 2) } }],
    });
    expect(errorOf("UpdateTable", provisioned)).toMatch(/will not change/);
    cluster.ok("UpdateTable", {
      TableName,
      ProvisionedThroughput: units(4, 6),
      TableClass: "STANDARD_INFREQUENT_ACCESS",
    });
    expect(described(TableName)).toMatchObject({
      ProvisionedThroughput: { ...units(4, 6), NumberOfDecreasesToday: 1 },
      TableClassSummary: { TableClass: "STANDARD_INFREQUENT_ACCESS" },
      GlobalSecondaryIndexes: [{ ProvisionedThroughput: units(1, 2) }],
    });
  });

  test("deletion protection holds until it is lifted", () => {
    const TableName = "protected";
    cluster.ok("CreateTable", { ...tableRequest(TableName), DeletionProtectionEnabled: true });
    expect(errorOf("DeleteTable", { TableName })).toMatch(/protected against deletion/);
    cluster.ok("UpdateTable", { TableName, DeletionProtectionEnabled: false });
    expect(cluster.ok("DeleteTable", { TableName })).toMatchObject({
      TableDescription: { TableStatus: "DELETING" },
    });
    expect(errorOf("DescribeTable", { TableName })).toBe(
      "ResourceNotFoundException: Requested resource not found: Table: protected not found",
    );
  });

  test("tags are replaced by key, and an ARN of any region names its table", () => {
    const ResourceArn = `arn:aws:dynamodb:eu-west-1:123456789012:table/${newTable()}`;
    const tag = (Key: string, Value = "") => ({ Key, Value });
    cluster.ok("TagResource", { ResourceArn, Tags: [tag("a", "1"), tag("b"), tag("ü", "1")] });
    cluster.ok("TagResource", { ResourceArn, Tags: [tag("a", "2")] });
    cluster.ok("UntagResource", { ResourceArn, TagKeys: ["b", "absent"] });
    expect(
      errorOf("TagResource", { ResourceArn, Tags: Array.from({ length: 49 }, (_, at) => tag(`k${at}`)) }),
    ).toMatch(/50 tags/);
    expect(cluster.ok("ListTagsOfResource", { ResourceArn }, 3)).toEqual({
      Tags: [tag("a", "2"), tag("ü", "1")],
    });
    expect(cluster.call("GetItem", { TableName: ResourceArn, Key: { pk: S("a") } })).toEqual({});
  });

  test("a table of any size is counted at once", () => {
    const TableName = newTable("pk:S", { global: ["x:S", "KEYS_ONLY"] });
    const item = (at: number): Item => ({
      pk: S(String(1000 + at)),
      ...(at < 2 && { x: S("x") }),
      v: S("abc"),
    });
    cluster.putAll(TableName, numbered(3, item));
    expect(described(TableName)).toMatchObject({
      ItemCount: 3,
      TableSizeBytes: 34,
      GlobalSecondaryIndexes: [{ ItemCount: 2, IndexSizeBytes: 16 }],
    });
    cluster.putAll(TableName, numbered(900, item));
    expect(described(TableName)).toMatchObject({ ItemCount: 900, TableSizeBytes: 9004 });
    cluster.ok("DeleteItem", { TableName, Key: { pk: S("1000") } });
    expect(described(TableName)).toMatchObject({
      ItemCount: 899,
      TableSizeBytes: 8992,
      GlobalSecondaryIndexes: [{ ItemCount: 1 }],
    });
  });

  test.each([
    [{ KeySchema: keySchema("other:S") }, "Some index key attributes are not defined"],
    [
      { AttributeDefinitions: attributeDefinitions("pk:S x:S") },
      "Number of attributes in KeySchema does not exactly match",
    ],
    [{ BillingMode: "PROVISIONED" }, "must both be specified when BillingMode is PROVISIONED"],
    [{ GlobalSecondaryIndexes: [] }, "List of GlobalSecondaryIndexes is empty"],
    [tableRequest("bad", "pk:S sk:S", { local: ["sk:S pk:S"] }), "does not have the same leading hash key"],
    [{ SSESpecification: { Enabled: true } }, "a feature of AWS that Basalt does not have"],
    [{ TableName: "ab" }, "Member must have length greater than or equal to 3"],
    [
      { KeySchema: [{ KeyType: "X" }] },
      "2 validation errors detected: Value null at 'keySchema.1.member.attributeName'",
    ],
  ])("bad definition %# is refused", (changes, message) => {
    expect(errorOf("CreateTable", { ...tableRequest("bad"), ...changes })).toContain(message);
    expect(cluster.definition("bad")).toBeUndefined();
  });
});

describe("items", () => {
  const TableName = newTable("pk:S", { global: ["x:N"] });
  const Key = { pk: S("k") };
  const nested = (levels: number): AttributeValue => (levels === 1 ? S("") : { L: [nested(levels - 1)] });

  test("ReturnValues", () => {
    const before = { ...Key, a: N(1), gone: N(2), m: { M: { p: N(3), q: N(4) } } };
    const after = { ...Key, a: N(1), fresh: N(9), m: { M: { p: N(9), q: N(4) } } };
    const expected = {
      NONE: undefined,
      ALL_OLD: before,
      ALL_NEW: after,
      UPDATED_OLD: { gone: N(2), m: { M: { p: N(3) } } },
      UPDATED_NEW: { fresh: N(9), m: { M: { p: N(9) } } },
    };
    for (const [ReturnValues, attributes] of Object.entries(expected)) {
      cluster.ok("PutItem", { TableName, Item: before });
      const update = {
        UpdateExpression: "SET fresh = :v, m.p = :v REMOVE gone",
        ExpressionAttributeValues: { ":v": N("9.0") },
      };
      expect(cluster.ok("UpdateItem", { TableName, Key, ReturnValues, ...update }, 2).Attributes).toEqual(
        attributes,
      );
    }
    expect(cluster.ok("DeleteItem", { TableName, Key, ReturnValues: "ALL_OLD" }).Attributes).toEqual(after);
    expect(cluster.ok("GetItem", { TableName, Key })).toEqual({});
  });

  test("the legacy parameters update, check and project", () => {
    const AttributeUpdates = {
      l: { Action: "ADD", Value: { L: [N(1)] } },
      n: { Action: "ADD", Value: N(2) },
      s: { Value: S("s") },
    };
    const legacy = { TableName, Key: { pk: S("legacy") }, AttributeUpdates };
    cluster.ok("UpdateItem", { ...legacy, Expected: { n: { Exists: false } } });
    const Expected = { n: { ComparisonOperator: "GT", AttributeValueList: [N(2)] }, s: { Value: S("s") } };
    expect(errorOf("UpdateItem", { ...legacy, Expected })).toMatch(/^ConditionalCheckFailed/);
    cluster.ok("UpdateItem", { ...legacy, Expected, ConditionalOperator: "OR" });
    expect(cluster.ok("GetItem", { ...legacy, AttributesToGet: ["l", "n"] }).Item).toEqual({
      l: { L: [N(1), N(1)] },
      n: N(4),
    });
  });

  test("an item may have 400 KB and 32 levels, also after an update", () => {
    const Item = { ...Key, v: S("x".repeat(400 * 1024 - 4)) };
    cluster.ok("PutItem", { TableName, Item }, 3);
    expect(errorOf("PutItem", { TableName, Item: { ...Item, w: S("") } })).toMatch(/Item size has exceeded/);
    const setting = (path: string, value: AttributeValue) => ({
      TableName,
      Key,
      UpdateExpression: `SET ${path} = :v`,
      ExpressionAttributeValues: { ":v": value },
    });
    expect(errorOf("UpdateItem", setting("w", S("")))).toMatch(/Item size to update has exceeded/);
    expect(cluster.ok("GetItem", { TableName, Key }, 2).Item).toEqual(Item);
    cluster.ok("PutItem", { TableName, Item: { ...Key, v: nested(32) } });
    expect(errorOf("PutItem", { TableName, Item: { ...Key, v: nested(33) } })).toMatch(/Nesting Levels/);
    expect(errorOf("UpdateItem", setting("v[0]", nested(32)))).toMatch(/Nesting Levels/);
  });

  test.each([
    [{ pk: S("") }, "cannot contain an empty string value. Key: pk"],
    [{ pk: S("é".repeat(1025)) }, "Size of hashkey has exceeded"],
    [{ pk: N(1) }, "Type mismatch for key pk expected: S actual: N"],
    [{ x: S("1") }, "Type mismatch for Index Key x Expected: N Actual: S IndexName: global"],
    [{ v: { NS: ["1", "1.0"] } }, "contains duplicates"],
    [{ v: { S: "a", N: "1" } }, "more than one datatypes set"],
    [{ v: {} }, "Supplied AttributeValue is empty"],
    [{ v: { N: 1 } }, "SerializationException"],
    [{ v: { B: "a?==" } }, "SerializationException"],
    [{ "": S("a") }, "Empty attribute name"],
  ])("bad item %# is refused", (attributes, message) => {
    expect(errorOf("PutItem", { TableName, Item: { ...Key, ...attributes } })).toContain(message);
  });

  test("capacity is reported for the table and each index, and collections for tables with a local index", () => {
    const name = newTable("pk:S sk:S", { local: ["pk:S x:N", "KEYS_ONLY"], global: ["x:N"] });
    const key = { pk: S("p"), sk: S("s") };
    const reported = {
      TableName: name,
      ReturnConsumedCapacity: "INDEXES",
      ReturnItemCollectionMetrics: "SIZE",
    };
    const put = (x: number) =>
      cluster.ok("PutItem", { ...reported, Item: { ...key, x: N(x), v: S("v".repeat(4500)) } });
    const units = (CapacityUnits: number) => ({ CapacityUnits });
    expect(put(1)).toEqual({
      ConsumedCapacity: {
        TableName: name,
        ...units(11),
        Table: units(5),
        LocalSecondaryIndexes: { local: units(1) },
        GlobalSecondaryIndexes: { global: units(5) },
      },
      ItemCollectionMetrics: { ItemCollectionKey: { pk: S("p") }, SizeEstimateRangeGB: [0, 1] },
    });
    // An entry that stays costs nothing, and one that moves costs twice.
    expect([put(1), put(2)]).toMatchObject([{ ConsumedCapacity: units(5) }, { ConsumedCapacity: units(17) }]);
    const reads = [false, true].map((ConsistentRead) =>
      cluster.ok("GetItem", { ...reported, Key: key, ConsistentRead }),
    );
    expect(reads).toMatchObject([{ ConsumedCapacity: units(1) }, { ConsumedCapacity: units(2) }]);
  });
});

describe("Query and Scan", () => {
  const TableName = newTable("pk:S sk:N", {
    local: ["pk:S x:N", "KEYS_ONLY"],
    global: ["g:S x:N", ["a"]],
    wide: ["g:S,pk:S a:N,x:N"],
  });
  const items = numbered(60, (at) => ({
    pk: S(`p${at % 12}`),
    sk: N(at),
    x: N(-at),
    g: S("g"),
    a: N(at % 5),
    b: N(at % 2),
  }));
  cluster.putAll(TableName, items);
  const asking = (KeyConditionExpression: string, values: Item) => ({
    TableName,
    KeyConditionExpression,
    ExpressionAttributeValues: values,
  });
  const sortKeys = (found: readonly Item[] | undefined) => found?.map((item) => Number(item["sk"]!.N));

  test("Limit counts items before the filter", () => {
    const query = {
      ...asking("pk = :p AND :low < sk", { ":p": S("p0"), ":low": N(0), ":a": N(4) }),
      FilterExpression: "a = :a",
      Limit: 3,
    };
    expect(cluster.ok("Query", query)).toEqual({
      Items: [items[24]],
      Count: 1,
      ScannedCount: 3,
      LastEvaluatedKey: { pk: S("p0"), sk: N(36) },
    });
    expect(cluster.ok("Query", { ...query, Select: "COUNT", Limit: 5 })).toEqual({
      Count: 1,
      ScannedCount: 4,
    });
  });

  test("a local index fetches attributes that it lacks, and a global one does not", () => {
    const local = { ...asking("pk = :p", { ":p": S("p1") }), IndexName: "local", Limit: 1 };
    const keys = { pk: S("p1"), sk: N(49), x: N(-49) };
    expect(cluster.ok("Query", local)).toMatchObject({ Items: [keys], LastEvaluatedKey: keys });
    expect(cluster.ok("Query", { ...local, FilterExpression: "attribute_exists(b)" }).Items).toEqual([keys]);
    expect(cluster.ok("Query", { ...local, Select: "ALL_ATTRIBUTES" }).Items).toEqual([items[49]]);
    expect(cluster.ok("Query", { ...local, ProjectionExpression: "b" }).Items).toEqual([{ b: N(1) }]);
    const global = { ...asking("g = :g", { ":g": S("g") }), IndexName: "global" };
    expect(cluster.ok("Query", { ...global, Limit: 1 }).Items).toEqual([{ ...items[59], b: undefined }]);
    expect(cluster.ok("Query", { ...global, FilterExpression: "attribute_exists(b)" }).Items).toEqual([]);
    expect(errorOf("Query", { ...global, Select: "ALL_ATTRIBUTES" })).toMatch(/projection type is not ALL/);
  });

  test.each([1, 7, 100])(
    "a global index is merged from all shards in both directions, with pages of %i",
    (Limit) => {
      const query = {
        ...asking("g = :g AND x BETWEEN :a AND :b", { ":g": S("g"), ":a": N(-50), ":b": N(-3) }),
        IndexName: "global",
        Limit,
      };
      const rising = Array.from({ length: 48 }, (_, at) => at + 3);
      expect(sortKeys(cluster.all("Query", { ...query, ScanIndexForward: false }, 2))).toEqual(rising);
      expect(sortKeys(cluster.all("Query", query, 3))).toEqual(rising.toReversed());
    },
  );

  test("a global key of several attributes is given from left to right", () => {
    const wide = (condition: string, values: Item) => ({
      ...asking(`g = :g AND pk = :p${condition}`, { ":g": S("g"), ":p": S("p0"), ...values }),
      IndexName: "wide",
      Limit: 2,
    });
    expect(sortKeys(cluster.all("Query", wide("", {})))).toEqual([0, 36, 12, 48, 24]);
    expect(sortKeys(cluster.all("Query", wide(" AND a = :a AND x < :a", { ":a": N(2) })))).toEqual([12]);
    expect(errorOf("Query", wide(" AND x = :a", { ":a": N(2) }))).toMatch(/missed key schema element: a/);
    expect(errorOf("Query", wide(" AND a > :a AND x = :a", { ":a": N(2) }))).toMatch(/not supported/);
  });

  test.each([undefined, "local", "wide"])("the segments of %s have every item once", (IndexName) => {
    const segments = [0, 1, 2].map((Segment) =>
      cluster.all("Scan", { TableName, IndexName, Segment, TotalSegments: 3, Limit: 4 }),
    );
    expect(segments.filter(({ length }) => length > 0).length).toBeGreaterThan(1);
    expect(sortKeys(segments.flat())!.sort((a, b) => a - b)).toEqual(sortKeys(items));
  });

  test("a starting key must lie in the range", () => {
    const query = asking("pk = :p", { ":p": S("p0") });
    expect(errorOf("Query", { ...query, ExclusiveStartKey: { pk: S("p1"), sk: N(1) } })).toMatch(
      /outside query boundaries/,
    );
    expect(errorOf("Query", { ...query, ExclusiveStartKey: { pk: S("p0") } })).toMatch(
      /starting key is invalid/,
    );
  });

  test("a page ends at 1 MB, and a batch at 16 MB", () => {
    const name = newTable("pk:N", { global: ["g:S"] });
    cluster.putAll(
      name,
      numbered(45, (at) => ({ pk: N(at), g: S("g"), v: S("v".repeat(400_000)) })),
    );
    const query = {
      ...asking("g = :g", { ":g": S("g") }),
      TableName: name,
      IndexName: "global",
      ProjectionExpression: "pk",
    };
    expect([
      cluster.ok("Query", query),
      cluster.ok("Scan", { TableName: name, Select: "COUNT" }),
    ]).toMatchObject([{ Count: 3 }, { Count: 3 }]);
    const Keys = numbered(45, (at) => ({ pk: N(at) }));
    expect(cluster.all("Query", query)).toEqual(Keys);
    expect(
      cluster.ok("BatchGetItem", { RequestItems: { [name]: { Keys, ProjectionExpression: "pk" } } }),
    ).toEqual({
      Responses: { [name]: Keys.slice(0, 41) },
      UnprocessedKeys: { [name]: { Keys: Keys.slice(41), ProjectionExpression: "pk" } },
    });
    cluster.ok("DeleteTable", { TableName: name });
  });
});

test("a transaction over three shards is cancelled as a whole, with a reason for each item", () => {
  const TableName = newTable();
  const [a, b, c] = GROUPS.map((group) => cluster.keyIn(group, TableName));
  cluster.ok("PutItem", { TableName, Item: b });
  const TransactItems = (ConditionExpression: string, UpdateExpression: string) => [
    { Put: { TableName, Item: a } },
    { Delete: { TableName, Key: b, ConditionExpression, ReturnValuesOnConditionCheckFailure: "ALL_OLD" } },
    { Update: { TableName, Key: c, UpdateExpression } },
  ];
  const gets = { TransactItems: [a, b, c].map((Key) => ({ Get: { TableName, Key } })) };
  expect(
    cluster.call("TransactWriteItems", {
      TransactItems: TransactItems("attribute_not_exists(pk)", "SET v = nothing"),
    }),
  ).toMatchObject({
    error: expect.stringContaining("[None, ConditionalCheckFailed, ValidationError]") as string,
    CancellationReasons: [
      { Code: "None" },
      { Item: b },
      { Message: expect.stringContaining("does not exist") as string },
    ],
  });
  expect(cluster.ok("TransactGetItems", gets, 2)).toEqual({ Responses: [{}, { Item: b }, {}] });
  cluster.ok("TransactWriteItems", { TransactItems: TransactItems("attribute_exists(pk)", "SET v = pk") }, 3);
  expect(cluster.ok("TransactGetItems", gets, 2)).toEqual({
    Responses: [{ Item: a }, {}, { Item: { ...c, v: c!["pk"] } }],
  });
});

test("a request with any part replaced gets a reply or an error of status 400", () => {
  const indexes = { local: ["pk:S x:N"], global: ["x:N", ["a"]] } as const;
  const TableName = newTable("pk:S sk:N", indexes);
  const Key = { pk: S("p"), sk: N(1) };
  const Item = { ...Key, x: N(2), m: { M: { l: { L: [{ BS: ["AA=="] }, { NULL: true }] } } } };
  const names = { ExpressionAttributeNames: { "#m": "m" } };
  const conditional = {
    TableName,
    ConditionExpression: "#m <> :v",
    ...names,
    ExpressionAttributeValues: { ":v": N(1) },
  };
  const legacy = { x: { ComparisonOperator: "BETWEEN", AttributeValueList: [N(1), N(3)] } };
  const reports = { ReturnConsumedCapacity: "INDEXES", ReturnItemCollectionMetrics: "SIZE" };
  const requests: readonly (readonly [string, object])[] = [
    ["CreateTable", { ...tableRequest(TableName, "pk:S sk:N", indexes), Tags: [{ Key: "a", Value: "b" }] }],
    [
      "UpdateTable",
      {
        TableName,
        AttributeDefinitions: attributeDefinitions("y:S"),
        GlobalSecondaryIndexUpdates: [{ Create: indexRequest("global", ["y:S"]) }],
      },
    ],
    ["ListTables", { Limit: 1, ExclusiveStartTableName: "abc" }],
    ["PutItem", { ...conditional, Item, ...reports, ReturnValues: "ALL_OLD" }],
    [
      "UpdateItem",
      { TableName, Key, Expected: legacy, AttributeUpdates: { a: { Action: "ADD", Value: N(1) } } },
    ],
    [
      "Query",
      {
        TableName,
        IndexName: "local",
        KeyConditions: { pk: { ComparisonOperator: "EQ", AttributeValueList: [S("p")] }, ...legacy },
        ExclusiveStartKey: { ...Key, x: N(1) },
      },
    ],
    [
      "Scan",
      {
        TableName,
        Segment: 0,
        TotalSegments: 1,
        Limit: 2,
        ScanFilter: legacy,
        AttributesToGet: ["a"],
        ExclusiveStartKey: Key,
      },
    ],
    [
      "BatchGetItem",
      { RequestItems: { [TableName]: { Keys: [Key], ProjectionExpression: "#m.l[0]", ...names } } },
    ],
    [
      "BatchWriteItem",
      {
        RequestItems: {
          [TableName]: [{ PutRequest: { Item } }, { DeleteRequest: { Key: { ...Key, sk: N(2) } } }],
        },
        ...reports,
      },
    ],
    [
      "TransactWriteItems",
      { TransactItems: [{ Update: { ...conditional, Key, UpdateExpression: "ADD a :v" } }], ...reports },
    ],
    ["TransactGetItems", { TransactItems: [{ Get: { TableName, Key } }], ...reports }],
  ];
  const strangers: readonly unknown[] = [
    null,
    true,
    0,
    -1,
    1.5,
    1e300,
    "",
    "x",
    "__proto__",
    "constructor",
    [],
    [null],
    [[]],
    {},
    { S: null },
    { constructor: {} },
    S("p"),
    Key,
  ];
  const random = new SeededRandom(1);
  const damaged = (value: unknown): unknown => {
    const fields = typeof value === "object" && value !== null ? Object.keys(value) : [];
    if (fields.length === 0 || random.chance(0.2)) return random.pick(strangers);
    const field = random.pick(fields);
    const copy = (Array.isArray(value) ? [...(value as unknown[])] : { ...(value as object) }) as Record<
      string,
      unknown
    >;
    copy[field] = damaged(copy[field]);
    return copy;
  };
  const statuses = new Set<number | undefined>();
  for (let round = 0; round < 2500; round++) {
    const [action, request] = random.pick(requests);
    const sent = damaged(request);
    if (typeof sent === "object" && sent !== null && !Array.isArray(sent))
      statuses.add(cluster.call(action, sent).status);
  }
  for (const { name } of ACTIONS.values()) statuses.add(cluster.call(name, {}).status);
  expect(statuses).toEqual(new Set([undefined, 400]));
});
