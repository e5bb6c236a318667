// Rare mistakes in requests, and their messages.
import { S, TableCluster, attributeDefinitions, indexRequest, tableRequest } from "./table-cluster";

const cluster = new TableCluster();
const indexes = Object.fromEntries(Array.from({ length: 20 }, (_, at) => [`global${at}`, ["g:S"] as const]));
const TableName = "things";
cluster.ok("CreateTable", tableRequest(TableName, "pk:S sk:S", { ...indexes, local: ["pk:S l:S"] }));

const query = (condition: string) => ({
  KeyConditionExpression: `pk = :v AND ${condition}`,
  ExpressionAttributeValues: { ":v": S("a") },
});
const put = (a: object) => ({ Item: { pk: S("a"), sk: S("b") }, Expected: { a } });

test.each([
  ["Query", "must have the key attribute as its first operand", query("begins_with(:v, sk)")],
  ["Query", "No key attribute specified", query(":v < :v")],
  ["Query", "Multiple attribute names used in one condition", query("sk < g")],
  [
    "PutItem",
    "cannot be used together for Attribute: a",
    put({ Value: S("a"), AttributeValueList: [S("a")] }),
  ],
  ["PutItem", "with ComparisonOperator: EQ for Attribute: a", put({ ComparisonOperator: "EQ" })],
  ["DescribeContributorInsights", "Index: local not found", { IndexName: "local" }],
  ["CreateTable", "KeySchemaElement(attributeName=a, keyType=HASH)", tableRequest("other", "a:S b:S c:S")],
  [
    "UpdateTable",
    "A table can have 20 global secondary indexes.",
    {
      AttributeDefinitions: attributeDefinitions("g:S"),
      GlobalSecondaryIndexUpdates: [{ Create: indexRequest("further", ["g:S"]) }],
    },
  ],
])("%s: %s", (action, message, request) => {
  expect(cluster.call(action, { TableName, ...request }).error).toContain(message);
});
