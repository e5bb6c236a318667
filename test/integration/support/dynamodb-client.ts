// AWS's SDK, pointed at a server on this machine. Its credentials are made up.
import { DynamoDB } from "@aws-sdk/client-dynamodb";
import type { DynamoDBClientConfig } from "@aws-sdk/client-dynamodb";

// The SDK would print a note about future versions of Node in every test.
process.env["AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED"] = "true";

export function dynamoDbAt(port: number, config: DynamoDBClientConfig = {}): DynamoDB {
  return new DynamoDB({
    endpoint: `http://127.0.0.1:${port}`,
    region: "local",
    credentials: { accessKeyId: "dummy", secretAccessKey: "dummy" },
    defaultsMode: "standard",
    ...config,
  });
}
