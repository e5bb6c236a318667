// Everything that a Redis server is made of.
import type { Cores } from "./cluster/cores";
import type { Allocator } from "../../addon/index";
import type { Clock, ClusterLevel, Scheduler, SeededRandom, Tracer } from "../../base/index";
import { SinglePlacement } from "../../kv/index";
import type { CoordinatorOptions } from "../../transactions/index";
import type { Evaluator, Placement } from "../../kv/index";
import type { OutputBlockPool } from "../../resp/index";
import type { Storage } from "../../storage/index";
import type { UserFile, UserSource } from "../../access/index";
import type { Forwarder, LeaderWaits } from "../../dispatch/index";
import type { DiskSpace } from "./accounting/disk-space";
import type { ClusterBus } from "./cluster/cluster-bus";
import type { ClusterView } from "./cluster/cluster-view";
import type { LiveSettings } from "./parameters/live-settings";
import type { Parameter } from "./parameters/parameter";
import type { ConfigRewriter } from "./parameters/parameter-registry";
import type { ScriptLog } from "./scripting/script-engine";
import type { SocketLayerName } from "./sockets/socket-layer";
import type { CommandTable } from "./table/command-table";
import type { CommandContext, ShutdownRequest } from "./table/context";

export interface RedisServerOptions {
  /** The evaluator of group 1. */
  readonly evaluator: Evaluator;
  /** Default: group 1 owns all keys. */
  readonly placement?: Placement;
  readonly storage: Storage;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** The source of all random choices of commands. */
  readonly random: SeededRandom;
  readonly pool: OutputBlockPool;
  readonly table: CommandTable<CommandContext>;
  /** Settings that CONFIG SET may change at any time. Read them when they are used. */
  readonly settings: LiveSettings;
  /** Further parameters for CONFIG, which need more than the settings. */
  readonly parameters?: readonly Parameter[];
  /** Absent when the server was started without a configuration file. */
  readonly rewriteConfig?: ConfigRewriter | undefined;
  readonly configFile?: string | undefined;
  /** The file of ACL LOAD and SAVE. */
  readonly userFile?: UserFile | undefined;
  /** Users that count while the database has none, if there is no such file. */
  readonly configuredUsers?: UserSource | undefined;
  /** For DEBUG SET-ACTIVE-EXPIRE. Absent if nothing reclaims expired keys. */
  readonly setActiveExpiry?: (active: boolean) => void;
  readonly version: string;
  /** Absent if the server has only one. */
  readonly cores?: Cores | undefined;
  readonly nodeId: number;
  readonly dataDirectory: string;
  /** Asks for a clean stop of the process. */
  readonly shutdown: (request: ShutdownRequest) => void;
  /** Forwards commands to the leader. Absent if there is no other node. */
  readonly forwarder?: Forwarder;
  /** Default: waits that no other adapter shares. */
  readonly leaderWaits?: LeaderWaits;
  readonly tracer?: Tracer | undefined;
  /** What this node knows about its cluster. Default: a cluster of this node alone. */
  readonly cluster?: ClusterView;
  /** Decides which rows and messages are allowed. Default: the highest level. */
  readonly level?: ClusterLevel;
  /** Leads to the groups in which transactions take part. Absent if there is only one group. */
  readonly transactions?: TransactionLinks | undefined;
  /** Carries messages to the servers of the other members. Absent if there is no other node. */
  readonly bus?: ClusterBus;
  /** The socket layer that `listen` uses. Default: native. */
  readonly socketLayer?: SocketLayerName;
  /** The allocator of native memory, for INFO. Default: libc. */
  readonly allocator?: Allocator;
  /** Receives the messages of redis.log in scripts. Default: they are dropped. */
  readonly scriptLog?: ScriptLog;
  /** Default: a disk that is never short of space. */
  readonly diskSpace?: DiskSpace;
}

export type TransactionLinks = Pick<CoordinatorOptions, "processNumber" | "transport">;

/** Group 1 owns all keys. */
export function placementOfOneGroup({ cluster, evaluator, nodeId }: RedisServerOptions): Placement {
  return new SinglePlacement({
    group: 1,
    evaluator,
    get leader() {
      return cluster?.leader ?? (evaluator.available ? nodeId : 0);
    },
    get term() {
      return cluster?.term ?? evaluator.leadershipTerm;
    },
  });
}
