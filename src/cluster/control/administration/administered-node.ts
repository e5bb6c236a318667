// The parts of a node on which the operations of administration work.
import type { Audit, UserChange } from "../../../database/access/index";
import type { Feeds } from "../../../database/facade/index";
import type { Answer } from "../../peers/index";
import type { ArchiveAdministration } from "../archive/archive-administration";
import type { PlannedSwitch } from "../archive/planned-switch";
import type { StandbyControl } from "../archive/standby-control";
import type { Backups } from "../backups/backups";
import type { BalancerAdministration } from "../balancer/balancer-administration";
import type { Distribution } from "../catalog/distribution";
import type { JobAdministration } from "../jobs/job-administration";
import type { Upgrade } from "../level/upgrade";
import type { ShardChanges } from "../management/shard-changes";
import type { Survivor } from "../recovery/survivor";
import type { ReplicaAdministration } from "../replicas/replica-administration";
import type { ShardAdministration } from "../shards/shard-administration";
import type { GroupTimes } from "../time/group-times";
import type { NodeReplicas } from "./group-status";
import type { NodeActivity } from "./node-activity";
import type { GroupAdministration } from "./raft-administration";
import type { ReplicaDigests } from "./replica-digests";

export interface OpenPorts {
  readonly redis?: number | undefined;
  readonly redisTls?: number | undefined;
  readonly dynamodb?: number | undefined;
  readonly manager?: number | undefined;
  readonly relays?: boolean;
}

export interface AdministeredNode {
  readonly openPorts: () => OpenPorts;
  readonly audit?: Audit;
  /** undefined if nobody watches the clients of this node. */
  readonly activity: () => Promise<NodeActivity> | undefined;
  readonly administration: GroupAdministration;
  readonly archive: ArchiveAdministration;
  /** undefined on a primary. */
  readonly standby: () => StandbyControl | undefined;
  readonly plannedSwitch: PlannedSwitch;
  readonly feeds: () => Feeds | undefined;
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
  readonly survivor: Survivor;
  readonly times: Pick<GroupTimes, "reset">;
  readonly upgrades: Upgrade;
  readonly storeUser: (change: UserChange) => Promise<Answer<undefined>>;
}
