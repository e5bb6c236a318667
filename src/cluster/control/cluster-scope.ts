// The surroundings that the parts of a node's control plane share. A part that is tested alone names its few `Needs` instead.
import type { Audit } from "../../database/access/index";
import type { Pacer } from "../../base/primitives/index";
import type { ServerConfig } from "../../base/config/index";
import type { PeerCalls } from "../../database/dispatch/index";
import type { Evaluator, ReadOnlyGroups, Site } from "../../database/kv/index";
import type { RaftGroup } from "../../raft/host/index";
import type { Refused } from "./administration/refusals";
import type { ShardCatalog } from "./catalog/shard-catalog";
import type { NodeLevel } from "./level/node-level";
import type { Ask, UntilAnswered } from "./moves/move-messages";
import type { NodeDirectory } from "./nodes/node-directory";
import type { ClusterReports } from "./reports/cluster-reports";
import type { Replica } from "./shards/shard-groups";
import type { Surroundings } from "./surroundings";

export interface ClusterScope extends Surroundings {
  readonly self: number;
  readonly config: ServerConfig;
  readonly pacer: Pacer;
  /** All groups of this node. Group 1 comes first. Groups come and go while the node runs. */
  readonly replicas: readonly Replica[];
  /** All groups of the cluster. Group 1 comes first. */
  readonly sites: readonly Site[];
  /** Group 1, and its evaluator. */
  readonly group: RaftGroup;
  readonly evaluator: Evaluator;
  readonly catalog: ShardCatalog;
  readonly directory: NodeDirectory;
  readonly reports: ClusterReports;
  readonly level: NodeLevel;
  readonly readOnly: ReadOnlyGroups;
  readonly isConnected: (node: number) => boolean;
  /** Empty if the address is not known. */
  readonly addressOf: (node: number) => string;
  /** The refusal of a node that does not lead group 1. */
  readonly notLeading: () => Refused;
  readonly audit: Audit;
  /** The Raft groups of `replicas`. */
  readonly groups: () => readonly RaftGroup[];
  /** Whether the catalog has the first groups, and new groups have their shared rows. */
  readonly isSettled: () => boolean;
  /** `basalt recover` has begun on this node, and has not ended. */
  readonly isRecovering: () => boolean;
  readonly ask: Ask;
  readonly untilAnswered: UntilAnswered;
  /** Lets a node read the hottest rows of a group before it leads (membership/preloads.ts). */
  readonly preload: (
    group: number,
    to: number,
    done: (hasAnswered: boolean) => void,
    limitMs?: number,
  ) => void;
  /** A call that may be for this node needs `here`, or it is encoded. */
  readonly calls: PeerCalls;
}

export type Needs<Name extends keyof ClusterScope> = Pick<ClusterScope, Name>;
