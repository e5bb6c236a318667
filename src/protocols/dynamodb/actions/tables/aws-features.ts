// The features that only AWS has: its backups, regions, S3, Kinesis and so on. Tools ask about them unasked, for example Terraform at each refresh.
// So a question gets the answer for a table that does not use the feature. An attempt to use one is refused, with advice.
import { checkedTableName, resourceName, tableNameOf } from "../../requests/names";
import { checked, integer, oneOf, required, struct, text } from "../../requests/shapes";
import type { Json } from "../../requests/shapes";
import { DynamoError, notFound } from "../../store/index";
import type { Flow } from "../../store/index";
import type { Action, Call } from "../call";
import { tableOfResource } from "./tags";

/** By the advice that their refusal gives. */
const REFUSED: Readonly<Record<string, string>> = {
  "For backups, run `basalt backup`.": "CreateBackup DeleteBackup RestoreTableFromBackup",
  "It has no regions. Every node of a cluster serves all tables.":
    "CreateGlobalTable UpdateGlobalTable UpdateGlobalTableSettings UpdateTableReplicaAutoScaling",
  "It has no access to S3. To load an export, run `basalt import`.": "ExportTableToPointInTime ImportTable",
  "It has no access to Kinesis.":
    "EnableKinesisStreamingDestination DisableKinesisStreamingDestination UpdateKinesisStreamingDestination",
  "Its metrics are for Prometheus.": "UpdateContributorInsights",
  "Rights belong to its users.": "PutResourcePolicy DeleteResourcePolicy",
};

const INDEX = struct({ IndexName: resourceName });
const ARN = required(text({ min: 37, max: 1024 }));
const GLOBAL_TABLE = required(resourceName);

function* describeKinesisStreamingDestination(call: Call, body: Json): Flow<Json> {
  const { name } = yield* call.currentTable(tableNameOf(body), "read");
  return { TableName: name, KinesisDataStreamDestinations: [] };
}

function* describeContributorInsights(call: Call, body: Json): Flow<Json> {
  const { IndexName } = checked(INDEX, body);
  const { name, indexes } = yield* call.currentTable(tableNameOf(body), "read");
  if (
    IndexName !== undefined &&
    !indexes.some((index) => index.name === IndexName && index.kind === "global")
  )
    throw notFound(`Index: ${IndexName} not found for table: ${name}`);
  return { TableName: name, IndexName, ContributorInsightsStatus: "DISABLED" };
}

function* listContributorInsights(call: Call, body: Json): Flow<Json> {
  checked(struct({ MaxResults: integer({ max: 100 }) }), body);
  if ((body["TableName"] ?? null) === null) call.authorize("read");
  else yield* call.currentTable(checkedTableName(body["TableName"]), "read");
  return { ContributorInsightsSummaries: [] };
}

function* describeTableReplicaAutoScaling(call: Call, body: Json): Flow<Json> {
  const { name } = yield* call.currentTable(tableNameOf(body), "read");
  return { TableAutoScalingDescription: { TableName: name, TableStatus: "ACTIVE", Replicas: [] } };
}

function* getResourcePolicy(call: Call, body: Json): Flow<Json> {
  const { name } = yield* call.currentTable(tableOfResource(body), "read");
  throw new DynamoError("PolicyNotFoundException", `The table ${name} has no resource-based policy.`);
}

function emptyList(field: string, request: Parameters<typeof struct>[0]): Action {
  return (call, body) => {
    checked(struct(request), body);
    call.authorize("read");
    return { [field]: [] };
  };
}

/** `field` names the thing that does not exist. */
function absent(kind: string, field: string, shape: typeof ARN): Action {
  return (call, body) => {
    const name = checked(struct({ [field]: shape }), body)[field];
    call.authorize("read");
    throw new DynamoError(`${kind}NotFoundException`, `${kind} not found: ${name}`);
  };
}

function refusal(name: string, advice: string): Action {
  return () => {
    throw new DynamoError("UnknownOperationException", `Basalt does not support ${name}. ${advice}`);
  };
}

export const AWS_FEATURES: Readonly<Record<string, Action>> = {
  DescribeBackup: absent("Backup", "BackupArn", ARN),
  DescribeContributorInsights: describeContributorInsights,
  DescribeExport: absent("Export", "ExportArn", ARN),
  DescribeGlobalTable: absent("GlobalTable", "GlobalTableName", GLOBAL_TABLE),
  DescribeGlobalTableSettings: absent("GlobalTable", "GlobalTableName", GLOBAL_TABLE),
  DescribeImport: absent("Import", "ImportArn", ARN),
  DescribeKinesisStreamingDestination: describeKinesisStreamingDestination,
  DescribeTableReplicaAutoScaling: describeTableReplicaAutoScaling,
  GetResourcePolicy: getResourcePolicy,
  ListBackups: emptyList("BackupSummaries", {
    Limit: integer({ min: 1, max: 100 }),
    BackupType: oneOf("USER", "SYSTEM", "AWS_BACKUP", "ALL"),
  }),
  ListContributorInsights: listContributorInsights,
  ListExports: emptyList("ExportSummaries", { MaxResults: integer({ min: 1, max: 25 }) }),
  ListGlobalTables: emptyList("GlobalTables", { Limit: integer({ min: 1 }) }),
  ListImports: emptyList("ImportSummaryList", { PageSize: integer({ min: 1, max: 25 }) }),
  ...Object.fromEntries(
    Object.entries(REFUSED).flatMap(([advice, names]) =>
      names.split(" ").map((name) => [name, refusal(name, advice)] as const),
    ),
  ),
};
