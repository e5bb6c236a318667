// The door of cluster/control/: the control plane: nodes, membership, the catalog and levels.
export { addressOf, endpointOf, isLoopback, redisAddressOf, redisEndpointOf } from "./addresses";
export type { RedisPorts } from "./addresses";
export type { AdministeredNode, OpenPorts } from "./administration/administered-node";
export { listReplicas } from "./administration/group-status";
export type { MemberMessage, NodeReplicas, StatusResponse } from "./administration/group-status";
export type { Fields, JsonSchema } from "./administration/manager/forms";
export { ManagerError } from "./administration/manager/manager";
export type { Manager } from "./administration/manager/manager";
export { listManagerRoutes } from "./administration/manager/routes";
export type { ListedRoute } from "./administration/manager/routes";
export { perform } from "./administration/operation";
export type { AdminOperation } from "./administration/operation";
export { OPERATIONS } from "./administration/operations";
export type { BackupOperation, OperationMethods } from "./administration/operations";
export { protoFiles } from "./administration/proto-files";
export { GroupAdministration } from "./administration/raft-administration";
export { NO_LEADER_NOW, notLeading, refused } from "./administration/refusals";
export type { Refused } from "./administration/refusals";
export { ReplicaDigests } from "./administration/replica-digests";
export { ArchiveAdministration } from "./archive/archive-administration";
export type { ArchiveStatus } from "./archive/archive-administration";
export { archiveHoldOf, watchedArchiveOf } from "./archive/archive-rows";
export type { ArchiveLimits } from "./archive/archive-run";
export { ARCHIVE_SERVICE, Archiving } from "./archive/archiving";
export type { ArchivingOptions } from "./archive/archiving";
export { ARCHIVE_CAUSES } from "./archive/archive-problems";
export { ENTRY_ID, momentBefore } from "./archive/audited-moment";
export { FIELDS_OF_OLD_CLUSTER, restoreDirectory, unplacedRows } from "./archive/restored-directory";
export { Nap } from "./archive/nap";
export { FORCE_ADVICE, OUTCOME_UNKNOWN, PlannedSwitch } from "./archive/planned-switch";
export { holdWritesIfReplaced, reopeningRows } from "./archive/switch-state";
export { STANDBY_CAUSES } from "./archive/standby-control";
export type {
  PrepareRequest,
  PromoteStandbyRequest,
  StandbyCause,
  StandbyControl,
  StandbyStatus,
} from "./archive/standby-control";
export type { RowSum } from "./backups/backup-calls";
export { FRAME_HEAD, FRAME_HEAD_BYTES, NO_ROWS, TABLE_ROWS, addRows, rowsOf } from "./backups/backup-rows";
export { Backups } from "./backups/backups";
export { SHARED_FILE } from "./backups/pinned-backups";
export type { RenewRow } from "./backups/restore-target";
export type { BalancerStatus, HealthList, NodeList, NodeMessage } from "./balancer/balancer-administration";
export { BalancerSettings } from "./balancer/balancer-settings";
export { Balancing } from "./balancer/balancing";
export type { BalancerTuning } from "./balancer/balancing";
export { CatalogCluster } from "./balancer/catalog-cluster";
export {
  UNKNOWN_SPACE,
  getCatalogCapabilities,
  getRoute,
  listRoutes,
  spaceOf,
  splitRange,
} from "./catalog/distribution";
export type { Distribution, SplitRequest } from "./catalog/distribution";
export {
  CATALOG_PROTOCOL,
  DISTRIBUTION,
  DISTRIBUTION_SCHEMA,
  KeySpace,
  MAX_BATCH_SIZE,
  mutationsOf,
  routesPage,
  slotKey,
  slotOfRouteKey,
  snapshotEvent,
} from "./catalog/distribution-messages";
export type { CatalogEvent, RouteMessage, WatchRequest } from "./catalog/distribution-messages";
export { RoutePlacement } from "./catalog/route-placement";
export { ALL_CHANGE_ROWS } from "./catalog/catalog-rows";
export { ShardCatalog } from "./catalog/shard-catalog";
export { AbandonedSlots } from "./catalog/old-formats/abandoned-slots";
export { SharedRowCopies } from "./catalog/shared-row-copies";
export { ClusterLog } from "./cluster-log";
export type { ClusterScope, Needs } from "./cluster-scope";
export { DISK_REPORT } from "./disk-report";
export type { DiskReport } from "./disk-report";
export { problemsOf, worstOf } from "./health/problems";
export { TroubleKind } from "./health/troubles";
export type { Trouble } from "./health/troubles";
export { isFinished, readJobs } from "./jobs/job";
export type { Job } from "./jobs/job";
export { JobAdministration } from "./jobs/job-administration";
export type { JobMessage, KeysMessage, LegMessage, SubmitJobRequest } from "./jobs/job-administration";
export { Jobs } from "./jobs/jobs";
export { GroupRow } from "./group-rows";
export { FirstLevel } from "./level/first-level";
export type { OpenMeetingPort } from "./level/migration";
export { MIGRATION_WAITS } from "./level/old-releases";
export { NodeLevel } from "./level/node-level";
export { PeerLevels, toldLevels } from "./level/peer-levels";
export { Upgrade } from "./level/upgrade";
export type { LevelStatus } from "./level/upgrade";
export { LogTimes } from "./log-times";
export { CONTROL_SERVICE } from "./management/control-calls";
export { Management } from "./management/management";
export type { ManagementOptions } from "./management/management";
export { ShardChanges } from "./management/shard-changes";
export { storeUser } from "./management/store-user";
export type { StoreUserOptions } from "./management/store-user";
export { TRAFFIC_SERIES } from "./management/traffic";
export type { TrafficHistory, TrafficSample, TrafficSeries } from "./management/traffic";
export type {
  ActiveClient,
  HotKey,
  LargeKey,
  LargestKeys,
  NodeActivity,
} from "./administration/node-activity";
export { leave } from "./membership/leaving";
export { PRELOAD_SERVICE, Preloads } from "./membership/preloads";
export { Disputes } from "./membership/disputes";
export { MemberLogs } from "./membership/member-logs";
export { Membership } from "./membership/membership";
export { MembershipUpkeep } from "./membership/membership-upkeep";
export { chunkOf } from "./moves/chunk";
export type { Chunk } from "./moves/chunk";
export type { MoveStatistics } from "./moves/move-scope";
export { MOVE_SERVICE, NodeMoves } from "./moves/node-moves";
export { MemberSearch } from "./nodes/member-search";
export { NodeDirectory } from "./nodes/node-directory";
export { NEW_MEMBER } from "./nodes/node-row";
export type { NodeRow } from "./nodes/node-row";
export { NodeStarts } from "./nodes/node-starts";
export { Bans, banOf } from "./recovery/bans";
export type { Archived } from "./recovery/recovery-messages";
export { lossOf, nodeOfCopy, planRecovery, refusedRecovery } from "./recovery/recovery-plan";
export type { AskNode, RecoveryPlan, ShardState } from "./recovery/recovery-plan";
export { RecoveryRun } from "./recovery/recovery-run";
export { Survivor } from "./recovery/survivor";
export { decodeMemberRecord, encodeMemberRecord } from "./repair/member-record";
export type { Damage, MemberRecord, RepairStage } from "./repair/member-record";
export { Release } from "./repair/release";
export { askForRelease } from "./repair/release-request";
export type { Introduce, ReleaseAnswer } from "./repair/release-request";
export { GroupSites } from "./replicas/group-sites";
export { livesElsewhere } from "./replicas/retirement";
export { JoinPoint } from "./replicas/join-point";
export { ReplicaAdministration } from "./replicas/replica-administration";
export type { PlacedShard, PlacementMessage } from "./replicas/replica-administration";
export type { ReplicaControl } from "./replicas/replica-control";
export { Replication } from "./replicas/replication";
export { ClusterReports, SILENT_MS } from "./reports/cluster-reports";
export type { HeardReport } from "./reports/cluster-reports";
export type { DiskDelays } from "./reports/report-format";
export { Reporter } from "./reports/reporter";
export type { Processor, ReportedDisk, ReporterOptions } from "./reports/reporter";
export { ROUND_SERVICE, RoundQuestions } from "./shards/round-questions";
export { REMOVAL_SERVICE, RemovalChecks } from "./shards/removal-checks";
export { ShardAdministration } from "./shards/shard-administration";
export { ShardDistribution } from "./shards/shard-distribution";
export { foundShards } from "./shards/shard-founding";
export { ShardGroups } from "./shards/shard-groups";
export type { OpenGroup, Replica, ShardGroupsOptions } from "./shards/shard-groups";
export { TransactionGroups } from "./shards/transaction-groups";
export { snapshotLog } from "./snapshot-log";
export { eventually } from "./membership/membership-change";
export { closedPort, clusterStart, grpcPortOf } from "./start/cluster-start";
export type { ClusterStart, StartSurroundings, WhileWaiting } from "./start/cluster-start";
export { FirstMeeting, messageOf } from "./start/first-meeting";
export { completeRestoring, refuseIncompleteCheckpoint, warnOfHalfTransactions } from "./start/restoring";
export { GroupTimes, timeLog } from "./time/group-times";
export { readStandbyRole, writeStandbyRole } from "./start/standby-role";
export type { StandbyRole } from "./start/standby-role";
