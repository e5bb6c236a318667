// Counts the elections that a member has seen. Metrics show them: many elections mean a bad network or slow disks.
import { NO_NODE, StateType } from "../../core/index";
import type { NodeId } from "../../core/index";

export class ElectionCounter {
  /** Times that this node asked the others for their votes. */
  campaignsTotal = 0;
  /** Times that a node was found to lead, also if the same node had led before an interruption. */
  leadersTotal = 0;
  /** Whether the leader had asked for this node's latest campaign. Only such a campaign begins without a pre-vote. */
  wasHandedOver = false;
  private isCampaigning = false;
  private leader: NodeId = NO_NODE;

  /** Call this whenever the role of this node or the leader that it knows has changed. */
  observe(state: StateType, leader: NodeId): void {
    const isCampaigning = state === StateType.preCandidate || state === StateType.candidate;
    if (isCampaigning && !this.isCampaigning) {
      this.campaignsTotal++;
      this.wasHandedOver = true;
    }
    if (state === StateType.preCandidate) this.wasHandedOver = false;
    if (leader !== NO_NODE && leader !== this.leader) this.leadersTotal++;
    this.isCampaigning = isCampaigning;
    this.leader = leader;
  }
}
