// This node's own place in its cluster: whether it still has one, and whether it has all its data.
import { machineOf } from "../../../base/primitives/index";
import type { BasaltError } from "../../../base/primitives/index";
import type { ClusterScope, MemberRecord } from "../../../cluster/control/index";
import { replicaOn } from "../../../database/routing/index";
import type { ClusterNetwork } from "./cluster-network";

export interface StandingOptions extends ClusterScope {
  readonly network: ClusterNetwork;
  /** This node cannot stay in the cluster. */
  readonly failed: (error: BasaltError) => void;
}

/** A node that has not heard of a leader for this long asks whether it is excluded. */
const SILENCE_MS = 3000;
/** The connection of a process that has vanished ends sooner than this. */
const TAKEN_MS = 12_000;

export class Standing {
  private readonly startedMs: number;
  private isAsking = false;
  /** Since when the others have said that another process is connected in this node's place. */
  private takenMs: number | undefined;

  constructor(private readonly options: StandingOptions) {
    this.startedMs = options.clock.monotonicMs();
  }

  /** The number by which the other nodes know this process. */
  get processNumber(): number {
    return this.options.network.starts.own.number;
  }

  /** undefined until the node belongs to a cluster. */
  get record(): MemberRecord | undefined {
    const { self, network, directory } = this.options;
    const { clusterId, row } = network;
    if (clusterId === "") return undefined;
    // The other cores of this server have no copy of its shards.
    const others = [...directory.nodes.values()].filter(
      ({ node, isRemoved }) => machineOf(node) !== machineOf(self) && !isRemoved,
    );
    return {
      node: self,
      incarnation: row.incarnation,
      clusterId,
      addresses: others.map(({ address }) => address),
    };
  }

  /** Whether a node that has joined has caught up in all its groups, and has the votes that it should have. */
  get isComplete(): boolean {
    const { self, replicas, catalog, directory, network } = this.options;
    const row = directory.nodes.get(self);
    const { groups } = catalog.routes.catalog;
    if (row?.incarnation !== network.row.incarnation || groups.length === 0) return false;
    const isPlacing = groups.some((group) => group.replicas !== undefined);
    return groups.every(({ id, isRemoved, replicas: set }) => {
      if (isRemoved || (set !== undefined && replicaOn(set, self) === undefined)) return true;
      const raft = replicas.find(({ group }) => group === id)?.raft;
      if (raft === undefined || raft.leader === 0) return false;
      // Among many nodes, only some vote in group 1.
      const votes = row.becomesVoter && (set !== undefined || !isPlacing);
      const { voters, learners } = raft.configuration;
      return raft.status.appliedIndex > 0 && (voters.includes(self) || (!votes && learners.includes(self)));
    });
  }

  /** Call this from time to time. */
  poll(): void {
    const { replicas, network, clock } = this.options;
    const first = replicas[0]!.raft;
    this.noteAcceptance();
    // A leader gets no heartbeats, so its last contact only grows older.
    if (first.status.leading) return;
    const unheardMs =
      first.leader === 0 && network.clusterId !== "" ? clock.monotonicMs() - this.startedMs : 0;
    if ((first.report().lastContactMs ?? unheardMs) > SILENCE_MS && !this.isAsking) void this.ask();
  }

  /** A node that knows a leader was accepted. A stop calls this, too, because a copy of the directory often follows it. */
  noteAcceptance(): void {
    const { replicas, network } = this.options;
    if (replicas[0]!.raft.leader === 0) return;
    network.starts.used();
    this.takenMs = undefined;
  }

  private async ask(): Promise<void> {
    const { network, clock, failed } = this.options;
    this.isAsking = true;
    const exclusion = await network.whyExcluded();
    this.isAsking = false;
    const nowMs = clock.monotonicMs();
    this.takenMs = exclusion?.code === "NODE_TAKEN" ? (this.takenMs ?? nowMs) : undefined;
    if (exclusion !== undefined && (this.takenMs === undefined || nowMs - this.takenMs > TAKEN_MS))
      failed(exclusion);
  }
}
