// The door of protocols/dynamodb/: the DynamoDB API, and its HTTP server.
export { ACTIONS } from "./actions/all-actions";
export { DynamoDbApi } from "./dynamodb-api";
export { DynamoDbServer, EXCHANGE_LIMITS } from "./http/dynamodb-server";
export { callerFor } from "./http/callers";
