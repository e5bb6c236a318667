// Connects the ordered keys of the gRPC API to a node.
import { OrderedStore } from "../../protocols/grpc/ordered/index";
import type { ProtocolMaker } from "../assembly/index";
import { orderedRangesOf } from "../../database/routing/index";

export const orderedProtocol: ProtocolMaker<OrderedStore> = () => ({
  attach: ({ database, operations, shards, options: { config, tuning } }) =>
    new OrderedStore({
      ...database.options,
      runner: operations,
      routes: () => orderedRangesOf(shards.catalog.routes.catalog),
      ledGroups: shards.ledGroups,
      retentionMs: config.versionRetention * 1000,
      rowsPerSecond: config.sweepRate,
      transactionLifeMs: tuning?.transactionLifeMs,
    }),
});
