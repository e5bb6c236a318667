// The public interface of peers/: the network between nodes.
export { NodeLinks } from "./node-links";
export type { LinkLimits, LinkStatistics, NodeLinksOptions } from "./node-links-options";
export { introduce } from "./introductions";
export type { Introduction, IntroductionPurpose } from "./introductions";

export { slotKey, slotOfRouteKey } from "./admin/distribution-messages";
export type { RouteMessage, RoutesMessage } from "./admin/distribution-messages";
export type { NodeReplicas, ReplicaDescription, ReplicaDigest, Replicas } from "./admin/replicas-service";
export type { ShardList, ShardMessage, Shards } from "./admin/shards-service";
export type { LevelStatus, Upgrades } from "./admin/upgrades-service";
export { BACKUPS_SCHEMA, backupsService } from "./admin/backups-service";
export type { BackupMethods, BackupService, ChunkMessage } from "./admin/backups-service";
export { REPLICATION_SCHEMA, replicationService } from "./admin/replication-service";
export type { PlacedShard, PlacementMessage, ReplicationCalls } from "./admin/replication-service";
export { BALANCER_SCHEMA, balancerService } from "./admin/balancer-service";
export type {
  BalancerCalls,
  BalancerMethods,
  BalancerStatus,
  HealthList,
  NodeList,
  NodeMessage,
} from "./admin/balancer-service";
export { AdminClient } from "./admin/admin-client";
export type { AdminClientOptions, AdminMethods } from "./admin/admin-client";
export { RaftState } from "./admin/raft-admin-messages";
export type { MemberMessage, RaftAdminMethods, StatusResponse } from "./admin/raft-admin-messages";
export type {
  Addition,
  Answer,
  GroupMember,
  GroupStatus,
  Promotion,
  RaftAdministration,
  Refusal,
  Removal,
  Transfer,
  TransferTarget,
} from "./admin/raft-administration";
export {
  CATALOG_PROTOCOL,
  DISTRIBUTION,
  DISTRIBUTION_SCHEMA,
  MAX_BATCH_SIZE,
  KeySpace,
  mutationsOf,
  routeMessage,
  routeMessages,
  snapshotEvent,
  timestampMessage,
} from "./admin/distribution-messages";
export type { CatalogEvent, DistributionMethods, WatchRequest } from "./admin/distribution-messages";
export { RAFT_ADMIN_SCHEMA } from "./admin/raft-admin-messages";
export { raftAdminService } from "./admin/raft-admin-service";
export type { RefusalStatus } from "./admin/raft-administration";
export { REPLICAS_SCHEMA, replicasService } from "./admin/replicas-service";
export { readSchema, schemaText } from "./admin/schema-file";
export { RESHARDING_SCHEMA, reshardingService } from "./admin/resharding-service";
export type {
  JobMessage,
  KeysMessage,
  LegMessage,
  Resharding,
  SubmitJobRequest,
} from "./admin/resharding-service";
export { shardsService } from "./admin/shards-service";
export { definitionOf, streamService, unaryService } from "./admin/unary-service";
export type { Handlers, PortService } from "./admin/unary-service";
export { upgradesService } from "./admin/upgrades-service";
export { CLIENT_HEADER } from "./admin/admin-client";
