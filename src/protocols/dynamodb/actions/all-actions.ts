// The actions of the API, by the header `X-Amz-Target` that names them. To add one, add it here.
import { createAccessKey, deleteAccessKey, listAccessKeys } from "./access-keys";
import { audited } from "./call";
import type { Action } from "./call";
import { batchGetItem, batchWriteItem } from "./items/batches";
import { query, scan } from "./items/queries";
import { deleteItem, getItem, putItem, updateItem } from "./items/single-items";
import { transactGetItems, transactWriteItems } from "./items/transactions";
import { batchExecuteStatement, executeStatement, executeTransaction } from "./statements/statements";
import { describeStream, getRecords, getShardIterator, listStreams } from "./streams/streams";
import { AWS_FEATURES } from "./tables/aws-features";
import { createTable } from "./tables/create-table";
import { RECOVERY } from "./tables/recovery";
import {
  deleteTable,
  describeEndpoints,
  describeLimits,
  describeTable,
  describeTimeToLive,
  listTables,
  updateTimeToLive,
} from "./tables/tables";
import { listTagsOfResource, tagResource, untagResource } from "./tables/tags";
import { updateTable } from "./tables/update-table";

const DYNAMODB: Readonly<Record<string, Action>> = {
  BatchExecuteStatement: batchExecuteStatement,
  BatchGetItem: batchGetItem,
  BatchWriteItem: batchWriteItem,
  CreateTable: createTable,
  DeleteItem: deleteItem,
  DeleteTable: audited("table.delete", deleteTable),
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

export interface NamedAction {
  readonly name: string;
  readonly run: Action;
}

function targetsOf(service: string, actions: Readonly<Record<string, Action>>): [string, NamedAction][] {
  return Object.entries(actions).map(([name, run]) => [`${service}_20120810.${name}`, { name, run }]);
}

export const ACTIONS: ReadonlyMap<string, NamedAction> = new Map([
  ...targetsOf("DynamoDB", { ...DYNAMODB, ...RECOVERY, ...AWS_FEATURES }),
  ...targetsOf("DynamoDBStreams", STREAMS),
  ...targetsOf("Basalt", BASALT),
]);
