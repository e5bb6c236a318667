// Connects the ordered keys of the gRPC API to a node.
import { OrderedStore } from "../adapters/grpc/ordered/index";
import type { ProtocolMaker } from "../node/index";
import { orderedRangesOf } from "../routing/index";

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
