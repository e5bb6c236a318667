// The messages of administration that both the node and the command line name. The schemas in src/proto/ explain the fields.

export interface StatusResponse {
  readonly state: number;
  readonly leaderId: string;
  readonly leaderAddress: string;
  readonly term: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly lastLogIndex: number;
  readonly lastSnapshotIndex: number;
  readonly fsmPending: number;
  readonly numPeers: number;
  readonly lastContactNanos: number;
  readonly configurationIndex: number;
  readonly pendingConfChange: boolean;
}

export interface MemberMessage {
  readonly id: string;
  readonly address: string;
  readonly suffrage: string;
}

export interface NodeMessage {
  readonly node: number;
  readonly address: string;
  readonly zone: string;
  readonly state: "up" | "silent" | "lost";
  readonly silentMs: number;
  readonly drain: "" | "draining" | "drained";
  readonly diskBytes: number;
  readonly freeBytes: number;
  readonly isShort: boolean;
  readonly busyPercent: number;
  readonly replicas: number;
  readonly leaders: number;
  readonly dataBytes: number;
}

export interface NodeList {
  readonly copies: number;
  readonly nodes: readonly NodeMessage[];
}

export interface HealthList {
  readonly shards: readonly {
    readonly shard: number;
    readonly health: "healthy" | "degraded" | "unhealthy";
    readonly reason: string;
    readonly leader: number;
    readonly replicas: readonly number[];
    readonly bytes: number;
    readonly rowsPerSecond: number;
  }[];
  readonly failovers: readonly Readonly<
    Record<"atMs" | "shard" | "term" | "from" | "to" | "leaderlessMs", number>
  >[];
  readonly problems: readonly {
    readonly state: "degraded" | "unhealthy";
    readonly text: string;
    readonly nextStep: string;
  }[];
}

export interface BalancerStatus {
  readonly isOn: boolean;
  readonly node: number;
  readonly hasJob: boolean;
  readonly changingShards: readonly number[];
  readonly obstacles: readonly { readonly reason: string; readonly shards: readonly number[] }[];
  readonly latestSteps: readonly { readonly atMs: number; readonly text: string }[];
}

export interface ReplicaDigest {
  readonly digest: Uint8Array;
  readonly rows: number;
}

/** One of the groups of a node, as that node sees it. */
export interface ReplicaDescription {
  readonly groupId: number;
  /** 0 if the node knows none. */
  readonly leader: number;
  readonly term: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly voters: readonly number[];
  readonly learners: readonly number[];
}

export interface NodeReplicas {
  readonly node: number;
  readonly replicas: readonly ReplicaDescription[];
}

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

export interface KeysMessage {
  readonly slots: readonly { readonly first: number; readonly last: number }[];
  readonly ordered: readonly { readonly start: Uint8Array; readonly end: Uint8Array }[];
}

export interface SubmitJobRequest {
  readonly kind: string;
  readonly shard: number;
  readonly into: number;
  readonly job: number;
  readonly keys?: KeysMessage | null | undefined;
  readonly bytesPerSecond: number;
  readonly unlimited: boolean;
  readonly dryRun: boolean;
}

export interface LegMessage {
  readonly source: number;
  readonly target: number;
  readonly keys: KeysMessage;
  readonly estimatedBytes: number;
}

export interface JobMessage {
  readonly id: number;
  readonly kind: string;
  readonly origin: string;
  readonly state: string;
  readonly phase: string;
  readonly progress: number;
  readonly movedBytes: number;
  readonly moved: readonly LegMessage[];
  readonly remaining: readonly LegMessage[];
  readonly addedShard: number;
  readonly removedShard: number;
  readonly rolledBackJob: number;
  readonly failure: string;
  readonly waitsForSpace: boolean;
  readonly createdMs: number;
  readonly endedMs: number;
}

export interface ShardMessage {
  readonly groupId: number;
  readonly slots: number;
  /** The slots that the ring gives to the group. */
  readonly fairSlots: number;
  readonly routes: number;
}

export interface ShardList {
  readonly catalogVersion: number;
  readonly shards: readonly ShardMessage[];
}

export interface LevelStatus {
  readonly level: number;
  /** `highestLevel` is the highest that the node's release can run; 0 if the node is not connected. */
  readonly nodes: readonly { readonly node: number; readonly highestLevel: number }[];
}
