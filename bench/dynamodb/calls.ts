// Calls of the DynamoDB API, without an SDK.
import type { Agent } from "node:http";
import { post } from "../servers/index";
import { tableRequest } from "./loads";
import type { TableName } from "./loads";

export function headersOf(action: string): Record<string, string> {
  return {
    "Content-Type": "application/x-amz-json-1.0",
    "X-Amz-Target": `DynamoDB_20120810.${action}`,
    "X-Amz-Date": "20260101T000000Z",
    Authorization:
      "AWS4-HMAC-SHA256 Credential=dummy/20260101/local/dynamodb/aws4_request, SignedHeaders=host, Signature=dummy",
  };
}

export function ask(port: number, action: string, request: object, agent?: Agent): Promise<string> {
  return post({ port, headers: headersOf(action), agent }, request);
}

/** Resolves when the table is active. */
export async function createTable(port: number, table: TableName): Promise<void> {
  await ask(port, "CreateTable", tableRequest(table));
  while (!(await ask(port, "DescribeTable", { TableName: table })).includes('"TableStatus":"ACTIVE"'));
}
