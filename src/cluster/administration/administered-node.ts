// The parts of a node on which the operations of administration work.
import type { Audit, UserChange } from "../../access/index";
import type { ClusterLevel } from "../../base/index";
import type { Answer, NodeReplicas, Refusal } from "../../peers/index";
import type { Backups } from "../backups/backups";
import type { BalancerAdministration } from "../balancer/balancer-administration";
import type { ShardCatalog } from "../catalog/shard-catalog";
import type { JobAdministration } from "../jobs/job-administration";
import type { Upgrade } from "../level/upgrade";
import type { ShardChanges } from "../management/shard-changes";
import type { ReplicaAdministration } from "../replicas/replica-administration";
import type { ShardAdministration } from "../shards/shard-administration";
import type { GroupTimes } from "../time/group-times";
import type { GroupAdministration } from "./raft-administration";
import type { ReplicaDigests } from "./replica-digests";

/** For the Distribution service, which two ports offer. */
export interface Distribution {
  readonly catalog: ShardCatalog;
  readonly level: Pick<ClusterLevel, "use">;
  /** Why this node cannot change the catalog: it does not lead group 1. */
  whyNotLeading(): Refusal;
}

export interface AdministeredNode {
  readonly audit?: Audit;
  readonly administration: GroupAdministration;
  readonly backups: Backups;
  readonly balancer: BalancerAdministration;
  readonly replicas: ReplicaDigests;
  /** All groups of the node. */
  readonly listReplicas: () => NodeReplicas;
  readonly distribution: Distribution;
  readonly shards: ShardAdministration;
  readonly shardChanges: ShardChanges;
  readonly replication: ReplicaAdministration;
  readonly resharding: JobAdministration;
  readonly times: Pick<GroupTimes, "reset">;
  readonly upgrades: Upgrade;
  readonly storeUser: (change: UserChange) => Promise<Answer<undefined>>;
}
