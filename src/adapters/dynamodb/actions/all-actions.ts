// The actions of the API, by the header `X-Amz-Target` that names them. To add one, add it here.
import { DynamoError } from "../store/index";
import { createAccessKey, deleteAccessKey, listAccessKeys } from "./access-keys";
import type { Action } from "./call";
import { batchGetItem, batchWriteItem } from "./items/batches";
import { query, scan } from "./items/queries";
import { deleteItem, getItem, putItem, updateItem } from "./items/single-items";
import { transactGetItems, transactWriteItems } from "./items/transactions";
import { batchExecuteStatement, executeStatement, executeTransaction } from "./statements/statements";
import { describeStream, getRecords, getShardIterator, listStreams } from "./streams/streams";
import { createTable } from "./tables/create-table";
import { deleteTable, describeEndpoints, describeLimits, describeTable, listTables } from "./tables/tables";
import { listTagsOfResource, tagResource, untagResource } from "./tables/tags";
import { describeTimeToLive, updateTimeToLive } from "./tables/time-to-live";
import { updateTable } from "./tables/update-table";

const DYNAMODB: Readonly<Record<string, Action>> = {
  BatchExecuteStatement: batchExecuteStatement,
  BatchGetItem: batchGetItem,
  BatchWriteItem: batchWriteItem,
  CreateTable: createTable,
  DeleteItem: deleteItem,
  DeleteTable: deleteTable,
  DescribeEndpoints: describeEndpoints,
  DescribeLimits: describeLimits,
  DescribeTable: describeTable,
  DescribeTimeToLive: describeTimeToLive,
  ExecuteStatement: executeStatement,
  ExecuteTransaction: executeTransaction,
  GetItem: getItem,
  ListTables: listTables,
  ListTagsOfResource: listTagsOfResource,
  PutItem: putItem,
  Query: query,
  Scan: scan,
  TagResource: tagResource,
  TransactGetItems: transactGetItems,
  TransactWriteItems: transactWriteItems,
  UntagResource: untagResource,
  UpdateItem: updateItem,
  UpdateTable: updateTable,
  UpdateTimeToLive: updateTimeToLive,
};

const STREAMS: Readonly<Record<string, Action>> = {
  DescribeStream: describeStream,
  GetRecords: getRecords,
  GetShardIterator: getShardIterator,
  ListStreams: listStreams,
};

const BASALT: Readonly<Record<string, Action>> = {
  CreateAccessKey: createAccessKey,
  DeleteAccessKey: deleteAccessKey,
  ListAccessKeys: listAccessKeys,
};

/** Actions that only make sense at AWS, by the advice that their refusal gives. */
const ONLY_AT_AWS: Readonly<Record<string, string>> = {
  "For backups, send SAVE to its Redis port.": `CreateBackup DeleteBackup DescribeBackup ListBackups RestoreTableFromBackup
    DescribeContinuousBackups UpdateContinuousBackups RestoreTableToPointInTime`,
  "It has no regions. Every node of a cluster serves all tables.": `CreateGlobalTable DescribeGlobalTable ListGlobalTables
    UpdateGlobalTable DescribeGlobalTableSettings UpdateGlobalTableSettings DescribeTableReplicaAutoScaling
    UpdateTableReplicaAutoScaling`,
  "It has no access to S3. To load an export, run `basalt import`.":
    "ExportTableToPointInTime DescribeExport ListExports ImportTable DescribeImport ListImports",
  "It has no access to Kinesis.": `EnableKinesisStreamingDestination DisableKinesisStreamingDestination
    DescribeKinesisStreamingDestination UpdateKinesisStreamingDestination`,
  "Its metrics are for Prometheus.":
    "DescribeContributorInsights ListContributorInsights UpdateContributorInsights",
  "Rights belong to its users.": "PutResourcePolicy GetResourcePolicy DeleteResourcePolicy",
};

function refusals(): Record<string, Action> {
  const refused: Record<string, Action> = {};
  for (const [advice, names] of Object.entries(ONLY_AT_AWS)) {
    for (const name of names.split(/\s+/)) {
      refused[name] = () => {
        throw new DynamoError("UnknownOperationException", `Basalt does not support ${name}. ${advice}`);
      };
    }
  }
  return refused;
}

export interface NamedAction {
  readonly name: string;
  readonly run: Action;
}

function targetsOf(service: string, actions: Readonly<Record<string, Action>>): [string, NamedAction][] {
  return Object.entries(actions).map(([name, run]) => [`${service}_20120810.${name}`, { name, run }]);
}

export const ACTIONS: ReadonlyMap<string, NamedAction> = new Map([
  ...targetsOf("DynamoDB", { ...DYNAMODB, ...refusals() }),
  ...targetsOf("DynamoDBStreams", STREAMS),
  ...targetsOf("Basalt", BASALT),
]);
