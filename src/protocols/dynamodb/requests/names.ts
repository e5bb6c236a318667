// The names of tables and indexes, and their ARNs. Basalt has neither regions nor accounts. It shows the caller's region, and accepts any.
import { checked, required, text, violated, violation } from "./shapes";
import type { Json } from "./shapes";

export const resourceName = text({ min: 3, max: 255, pattern: "[a-zA-Z0-9_.-]+" });
const presentName = required(resourceName);
const TABLE_ARN = /^arn:[\w-]+:dynamodb:[^:]*:[^:]*:table\/([a-zA-Z0-9_.-]{3,255})$/;

export function tableArn(region: string, name: string): string {
  return `arn:aws:dynamodb:${region}:000000000000:table/${name}`;
}

export function tableOfArn(arn: string): string | undefined {
  return TABLE_ARN.exec(arn)?.[1];
}

/** The table that a name or an ARN stands for. Throws a DynamoError if it is neither. */
export function checkedTableName(name: unknown, path = "tableName"): string {
  if (name === "")
    throw violated([violation(name, path, "Member must have length greater than or equal to 1")]);
  const ofArn = typeof name === "string" && name.startsWith("arn:") ? tableOfArn(name) : undefined;
  return ofArn ?? checked(presentName, name, path);
}

/** DynamoDB checks this field first, and reports its violations alone. */
export function tableNameOf(request: Json): string {
  return checkedTableName(request["TableName"]);
}
