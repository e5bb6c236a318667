// The services of the gRPC port besides the streams between nodes.
import {
  BACKUPS_SCHEMA,
  BALANCER_SCHEMA,
  DISTRIBUTION_SCHEMA,
  RAFT_ADMIN_SCHEMA,
  REPLICAS_SCHEMA,
  REPLICATION_SCHEMA,
  RESHARDING_SCHEMA,
  backupsService,
  balancerService,
  raftAdminService,
  readSchema,
  replicasService,
  replicationService,
  reshardingService,
  shardsService,
  upgradesService,
} from "../../peers/index";
import { distributionService } from "./distribution/distribution-service";
import type { Distribution } from "./distribution/distribution-calls";
import type {
  BackupService,
  BalancerCalls,
  NodeReplicas,
  PortService,
  RaftAdministration,
  Replicas,
  ReplicationCalls,
  Resharding,
  Shards,
  Upgrades,
} from "../../peers/index";
import type { Audit } from "../../access/index";
import { audited } from "./audited-services";
import { reflectionServices } from "./reflection-service";

export interface AdministeredNode {
  readonly audit?: Audit;
  readonly administration: RaftAdministration;
  readonly backups: BackupService;
  readonly balancer: BalancerCalls;
  readonly replicas: Replicas;
  /** All groups of the node. */
  readonly listReplicas: () => NodeReplicas;
  readonly distribution: Distribution;
  readonly shards: Shards;
  readonly replication: ReplicationCalls;
  readonly resharding: Resharding;
  readonly upgrades: Upgrades;
}

/** Pass the result to `NodeLinks`. Callers need the secret, unless it is empty. */
export function adminServices(node: AdministeredNode, secret: string): readonly PortService[] {
  const raftAdmin = readSchema(RAFT_ADMIN_SCHEMA);
  const backups = readSchema(BACKUPS_SCHEMA);
  const balancer = readSchema(BALANCER_SCHEMA);
  const replicas = readSchema(REPLICAS_SCHEMA);
  const replication = readSchema(REPLICATION_SCHEMA);
  const distribution = readSchema(DISTRIBUTION_SCHEMA);
  return [
    raftAdminService(raftAdmin, node.administration, secret),
    backupsService(backups, node.backups, secret),
    balancerService(balancer, node.balancer, secret),
    replicasService(replicas, node.replicas, node.listReplicas, secret),
    replicationService(replication, node.replication, secret),
    shardsService(replicas, node.shards, secret),
    reshardingService(node.resharding, secret),
    upgradesService(replicas, node.upgrades, secret),
    distributionService(distribution, node.distribution, secret),
    ...reflectionServices([
      raftAdmin,
      backups,
      balancer,
      replicas,
      replication,
      readSchema(RESHARDING_SCHEMA),
      distribution,
    ]),
  ].map((service) => (node.audit === undefined ? service : audited(service, node.audit)));
}
