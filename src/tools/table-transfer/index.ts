// The public interface of table-transfer/.
export { Refusal } from "./dynamodb-port";
export type { DynamoDbPort } from "./dynamodb-port";
export type { TableTarget } from "./import-table";

export const loadTableTransfers = () => import("./runs.js");
