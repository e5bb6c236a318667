// The records that all processes of a run share: the log and the permanent checks of each group, the clients' history, and its observed order.
import type { StoredEntry } from "../../../../src/storage/engine/types";
import { Proposals } from "../../checks/proposals";
import type { NodeLimits } from "../../node-limits";
import { GlobalOrder } from "../../shards/global-order";
import { MOST_GROUPS } from "../../shards/shard-keys";
import { TransactionNotes } from "../../shards/transaction-notes";
import { ClusterHistory } from "../clients/cluster-history";
import type { Replica } from "../nodes/replica";
import type { SimulatedCluster } from "../simulated-cluster";
import { RaftChecks } from "./raft-checks";
import { StateChecks } from "./state-checks";

export interface GroupRecords {
  readonly raft: RaftChecks;
  readonly states: StateChecks;
  readonly proposals: Proposals;
}

export class RunRecords {
  readonly groups = new Map<number, GroupRecords>();
  readonly order: GlobalOrder;
  readonly transactions: TransactionNotes;
  readonly history: ClusterHistory;

  constructor(
    readonly world: SimulatedCluster,
    limits: NodeLimits,
  ) {
    for (let id = 1; id <= MOST_GROUPS; id++)
      this.groups.set(id, {
        raft: new RaftChecks(id),
        states: new StateChecks(id),
        proposals: new Proposals(),
      });
    this.order = new GlobalOrder(this.groups, world.agenda);
    this.transactions = new TransactionNotes(this.order, () => world.processes);
    this.history = new ClusterHistory(world.agenda, (order) => this.order.survived(order), limits);
  }

  committed(replica: Replica, entry: StoredEntry): void {
    const { records, evaluator, group } = replica;
    const isNew = entry.index > records.raft.committed.lastIndex;
    records.raft.record(replica, entry);
    // A deposed leader answers its clients as soon as it hears of the commit, perhaps before the next one serves.
    if (evaluator["leads"] || entry.term === evaluator.leadershipTerm)
      this.order.committed(group.id, entry.index);
    if (!isNew) return;
    records.states.record(entry);
    this.history.committedIn(entry.term, group.id);
  }

  leading({ node, group, appliedIndex }: Replica, term: number): void {
    this.order.committed(group.id, appliedIndex);
    this.world.note(`n${node.nodeId}: leads group ${group.id} in term ${term}`);
    this.history.decideBefore(term, group.id);
  }

  lost({ process, node, group }: Replica): void {
    process.lastLossStep = this.world.agenda.step;
    this.world.note(`n${node.nodeId}: leadership of group ${group.id} lost`);
  }
}
