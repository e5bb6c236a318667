// The service that shows and changes which nodes have which shards. replication.proto explains it.
import type { ServiceSchema } from "../../proto/index";
import { unaryService } from "./unary-service";
import type { Handlers, PortService } from "./unary-service";

export const REPLICATION_SCHEMA = "replication.proto";
export const REPLICATION = "basalt.replication.v1.Replication";

export interface PlacedShard {
  readonly shard: number;
  readonly leader: number;
  readonly address: string;
  readonly isEverywhere: boolean;
  readonly voters: readonly number[];
  readonly learners: readonly number[];
  readonly leaving: readonly number[];
  readonly isChanging: boolean;
}

export interface PlacementMessage {
  readonly factor: number;
  readonly votingNodes: readonly number[];
  readonly shards: readonly PlacedShard[];
}

export type ReplicationMethods = {
  readonly getPlacement: { request: object; response: PlacementMessage };
  readonly setReplicationFactor: { request: { readonly factor: number }; response: PlacementMessage };
  readonly moveReplica: {
    request: Readonly<Record<"shard" | "from" | "to", number>>;
    response: PlacementMessage;
  };
};

/** The node implements this. */
export type ReplicationCalls = Handlers<ReplicationMethods>;

export function replicationService(
  schema: ServiceSchema,
  node: ReplicationCalls,
  secret: string,
): PortService {
  const handlers: ReplicationCalls = {
    getPlacement: (request) => node.getPlacement(request),
    setReplicationFactor: (request) => node.setReplicationFactor(request),
    moveReplica: (request) => node.moveReplica(request),
  };
  return unaryService<ReplicationMethods>(schema, REPLICATION, handlers, secret);
}
