// Rules of Amazon's DynamoDB that tools depend on, and that dynalite does not know or cannot show.
import { N, S, TableCluster, tableRequest } from "./table-cluster";

const cluster = new TableCluster();
let tables = 0;

function newTable(more: object = {}, indexes?: Parameters<typeof tableRequest>[2]): string {
  const name = `table${++tables}`;
  cluster.ok("CreateTable", { ...tableRequest(name, "pk:S", indexes), ...more });
  return name;
}

const errorOf = (action: string, request: object): string | undefined => cluster.call(action, request).error;
const described = (TableName: string): unknown => cluster.ok("DescribeTable", { TableName })["Table"];
const arnOf = (name: string): string => `arn:aws:dynamodb:eu-west-1:000000000000:table/${name}`;
const warm = (read: number, write: number) => ({
  ReadUnitsPerSecond: read,
  WriteUnitsPerSecond: write,
  Status: "ACTIVE",
});
const ProvisionedThroughput = { ReadCapacityUnits: 5, WriteCapacityUnits: 6 };

test("every table and global index has a warm throughput", () => {
  expect(described(newTable({}, { global: ["x:N", "ALL"] }))).toMatchObject({
    WarmThroughput: warm(12_000, 4000),
    GlobalSecondaryIndexes: [{ WarmThroughput: warm(12_000, 4000) }],
  });
  expect(described(newTable({ BillingMode: "PROVISIONED", ProvisionedThroughput }))).toMatchObject({
    WarmThroughput: warm(5, 6),
  });
  expect(described(newTable({ WarmThroughput: { ReadUnitsPerSecond: 13_000 } }))).toMatchObject({
    WarmThroughput: warm(13_000, 4000),
  });
});

test("limits for on-demand throughput end with that billing mode", () => {
  const OnDemandThroughput = { MaxReadRequestUnits: 10, MaxWriteRequestUnits: 20 };
  const TableName = newTable({ OnDemandThroughput }, { global: ["x:N", "ALL"] });
  const ofIndex = (more: object) => ({
    TableName,
    GlobalSecondaryIndexUpdates: [{ Update: { IndexName: "global", ...more } }],
  });
  cluster.ok("UpdateTable", ofIndex({ OnDemandThroughput }));
  expect(described(TableName)).toMatchObject({
    OnDemandThroughput,
    GlobalSecondaryIndexes: [{ OnDemandThroughput }],
  });
  expect(errorOf("UpdateTable", { TableName, OnDemandThroughput: { MaxReadRequestUnits: 0 } })).toMatch(
    /outside of valid range/,
  );
  cluster.ok("UpdateTable", {
    ...ofIndex({ ProvisionedThroughput }),
    BillingMode: "PROVISIONED",
    ProvisionedThroughput,
  });
  expect(JSON.stringify(described(TableName))).not.toContain("OnDemandThroughput");
  for (const request of [{ TableName, OnDemandThroughput }, ofIndex({ OnDemandThroughput })])
    expect(errorOf("UpdateTable", request)).toMatch(
      /cannot be specified when the table BillingMode is PROVISIONED/,
    );
  cluster.ok("UpdateTable", { TableName, BillingMode: "PAY_PER_REQUEST" });
  expect(JSON.stringify(described(TableName))).not.toContain("OnDemandThroughput");
});

test("DeleteTable describes neither keys nor indexes", () => {
  const TableName = newTable({}, { global: ["x:N", "ALL"] });
  const { TableDescription } = JSON.parse(JSON.stringify(cluster.ok("DeleteTable", { TableName }))) as {
    TableDescription: object;
  };
  expect(Object.keys(TableDescription).sort().join(" ")).toBe(
    "BillingModeSummary DeletionProtectionEnabled ItemCount ProvisionedThroughput TableArn TableId TableName TableSizeBytes TableStatus",
  );
});

test("an index cannot project an attribute twice", () => {
  expect(errorOf("CreateTable", tableRequest("twice", "pk:S", { global: ["x:N", ["y", "y"]] }))).toMatch(
    /two attributes with the same name/,
  );
});

test("tags have letters, digits, spaces and a few signs", () => {
  const ResourceArn = arnOf(newTable());
  const tagging = (...tags: [string, string][]) =>
    errorOf("TagResource", { ResourceArn, Tags: tags.map(([Key, Value]) => ({ Key, Value })) });
  expect(tagging(["ключ 表", "a+b-c=d.e_f:g/h@i"])).toBeUndefined();
  expect(tagging(["a,b", ""])).toMatch(/The Tag Key provided is invalid, Key: a,b/);
  expect(tagging(["a", "100%"])).toMatch(/The Tag Value provided is invalid, Value: 100%/);
  expect(tagging(["aws:a", ""])).toMatch(/cannot be prefixed with aws:/);
  expect(tagging(["a", "1"], ["a", "2"])).toMatch(/Duplicate Tag Key found a/);
  expect(errorOf("CreateTable", { ...tableRequest("tagged"), Tags: [{ Key: "*", Value: "" }] })).toMatch(
    /Tag Key/,
  );
});

test("KeyConditions go with a filter and a projection, but not with KeyConditionExpression", () => {
  const TableName = newTable();
  cluster.ok("PutItem", { TableName, Item: { pk: S("p"), a: N(1), b: N(2) } });
  const query = (value: number) => ({
    TableName,
    KeyConditions: { pk: { ComparisonOperator: "EQ", AttributeValueList: [S("p")] } },
    FilterExpression: "a = :a",
    ProjectionExpression: "b",
    ExpressionAttributeValues: { ":a": N(value) },
  });
  expect([1, 2].map((value) => cluster.ok("Query", query(value)).Items)).toEqual([[{ b: N(2) }], []]);
  expect(errorOf("Query", { ...query(1), KeyConditionExpression: "pk = :a" })).toMatch(
    /Non-expression parameters: \{KeyConditions\}/,
  );
  expect(errorOf("Query", { ...query(1), AttributesToGet: ["a"] })).toMatch(
    /Non-expression parameters: \{AttributesToGet\}/,
  );
});

test("REMOVE of a nested path does nothing to a missing item, and fails if an item lacks the parent", () => {
  const request = { TableName: newTable(), Key: { pk: S("p") } };
  cluster.ok("UpdateItem", { ...request, UpdateExpression: "REMOVE a.b, c[0]" });
  expect(cluster.ok("GetItem", request).Item).toBeUndefined();
  cluster.ok("PutItem", { TableName: request.TableName, Item: request.Key });
  expect(errorOf("UpdateItem", { ...request, UpdateExpression: "REMOVE a.b" })).toMatch(
    /document path .* is invalid/,
  );
});

test("attribute_type takes its type from a value, not from the item", () => {
  expect(errorOf("Scan", { TableName: newTable(), FilterExpression: "attribute_type(a, b)" })).toMatch(
    /Incorrect operand type .* attribute_type/,
  );
});

test("questions about the features of AWS get the answer for a table that uses none", () => {
  const TableName = newTable();
  const answers = {
    DescribeContinuousBackups: {
      ContinuousBackupsDescription: {
        PointInTimeRecoveryDescription: { PointInTimeRecoveryStatus: "DISABLED" },
      },
    },
    DescribeContributorInsights: { TableName, ContributorInsightsStatus: "DISABLED" },
    DescribeKinesisStreamingDestination: { TableName, KinesisDataStreamDestinations: [] },
    DescribeTableReplicaAutoScaling: { TableAutoScalingDescription: { Replicas: [] } },
    ListContributorInsights: { ContributorInsightsSummaries: [] },
  };
  for (const [action, answer] of Object.entries(answers)) {
    expect(cluster.ok(action, { TableName })).toMatchObject(answer);
    expect(errorOf(action, { TableName: "absent" })).toMatch(/not found/);
  }
  expect(
    ["ListBackups", "ListExports", "ListImports", "ListGlobalTables"].map((action) => cluster.ok(action, {})),
  ).toEqual([
    { BackupSummaries: [] },
    { ExportSummaries: [] },
    { ImportSummaryList: [] },
    { GlobalTables: [] },
  ]);
  expect(errorOf("GetResourcePolicy", { ResourceArn: arnOf(TableName) })).toMatch(/PolicyNotFoundException/);
  expect(errorOf("DescribeGlobalTable", { GlobalTableName: TableName })).toMatch(
    /GlobalTableNotFoundException/,
  );
  expect(errorOf("DescribeBackup", { BackupArn: `${arnOf(TableName)}/backup/1` })).toMatch(
    /BackupNotFoundException/,
  );
});
