// AWS's SDK, pointed at a server on this machine. Its credentials are made up.
import { DynamoDB } from "@aws-sdk/client-dynamodb";
import type { DynamoDBClientConfig } from "@aws-sdk/client-dynamodb";

export function dynamoDbAt(port: number, config: DynamoDBClientConfig = {}): DynamoDB {
  return new DynamoDB({
    endpoint: `http://127.0.0.1:${port}`,
    region: "local",
    credentials: { accessKeyId: "dummy", secretAccessKey: "dummy" },
    defaultsMode: "standard",
    ...config,
  });
}
