// Connects the tables of the DynamoDB API to a node.
import { TableStore } from "../adapters/dynamodb/store/index";
import type { ProtocolMaker } from "../node/index";

export const tablesProtocol: ProtocolMaker<TableStore> = () => ({
  attach: ({ database, operations, shards, options: { config } }) =>
    new TableStore({
      ...database.options,
      runner: operations,
      eras: shards.times,
      catalog: () => shards.catalog.routes.catalog,
      ledGroups: shards.ledGroups,
      rowsPerSecond: config.sweepRate,
    }),
});
