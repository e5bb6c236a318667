// Everything that a node gets from outside.
import type { OpenArchive } from "../../storage/archive-files/index";
import type { Clock, Scheduler, SeededRandom, Tracer } from "../../base/primitives/index";
import type {
  ArchiveLimits,
  BalancerTuning,
  ClusterStart,
  NodeLevel,
  OpenGroup,
  Processor,
  ShardGroupsOptions,
} from "../../cluster/control/index";
import type { ServerConfig } from "../../base/config/index";
import type { DatabaseOptions } from "../../database/facade/index";
import type { StandbyState } from "../../database/kv/index";
import type { Logger } from "../../base/observability/index";
import type { NodeHostOptions } from "../../raft/host/index";
import type { Storage } from "../../storage/engine/index";
import type { NodeNetwork } from "./cluster/links";
import type { DiskReading } from "./disk-space-monitor";

export interface NodeOptions {
  readonly config: ServerConfig;
  readonly logger: Logger;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly random: SeededRandom;
  /** A number that differs between successive processes of this node. */
  readonly processNumber: number;
  /** Without it, the node counts as idle, and its machine as busy. */
  readonly processor?: Processor;
  readonly tracer?: Tracer | undefined;
  readonly disk: NodeDisk;
  /** Absent if the node is alone and listens for no others. */
  readonly network: NodeNetwork | undefined;
  /** undefined unless a certificate in use is about to expire, or has. */
  readonly certificates?: () => "expiring" | "expired" | undefined;
  /** The memory for cached rows of all groups. */
  readonly hotRowsBytes: number;
  readonly maxInFlightBytes: number;
  /** For the entries that large commands make for feeds. Default: no limit. */
  readonly feedBytes?: number;
  readonly users?: Pick<DatabaseOptions, "userFile" | "configuredUsers">;
  /** Without it, the node can reach no archive. */
  readonly openArchive?: OpenArchive;
  /** Only for a standby. Its owner then sets `Node.standby`. It has no network, and does no work that would write. */
  readonly standby?: StandbyState | undefined;
  readonly tuning?: NodeTuning;
}

export interface NodeDisk {
  readonly storage: Storage;
  readonly level: NodeLevel;
  /** To which cluster the data belong: the result of `clusterStart`. */
  readonly start: ClusterStart;
  /** Measures the free space. Without it, the disk is never short of space. */
  readonly readSpace?: () => Promise<DiskReading>;
  /** Gets each reading. */
  readonly keepReserve?: (reading: DiskReading) => void;
  /** undefined while the files are whole. */
  readonly damage?: () => DamageState | undefined;
}

export type DamageState = "repairing" | "unrepairable";

/** For simulators: small limits, which make rare paths common, and hooks for their checks. The server uses none of this. */
export interface NodeTuning {
  readonly host?: Pick<NodeHostOptions, "compaction" | "snapshotLimits" | "snapshotEvent" | "maxLogBytes">;
  readonly evaluator?: ShardGroupsOptions["evaluatorOptions"];
  readonly balancer?: BalancerTuning;
  readonly archive?: ArchiveLimits;
  readonly maxStandIns?: number;
  readonly moves?: { readonly chunkBytes: number; readonly moveBytes: number } | undefined;
  /** How long a client's transaction on ordered keys may live. All nodes need the same value. */
  readonly transactionLifeMs?: number | undefined;
  /** Hears of each group before it does anything. Group 1 comes first. */
  readonly opened?: (group: OpenGroup) => void;
}
