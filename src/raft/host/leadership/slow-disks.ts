// Keeps leadership away from nodes whose disks are much slower than the others. The node's owner judges the disks.
//
// A slow leader is better than none. So a slow node stands back only if the group can do without it.
import { nodeOfReplica } from "../../../base/primitives/index";
import { VoteResult, jointVote } from "../../core/index";
import type { ConfState, NodeId } from "../../core/index";

/** `absent`: the node does not answer. */
export type DiskState = "well" | "slow" | "absent";

export interface DiskJudge {
  stateOf(node: NodeId): DiskState;
  /** How long a small sync takes on this node at present. */
  syncMs(): number;
}

const ALL_WELL: DiskJudge = { stateOf: () => "well", syncMs: () => 0 };
/** An election needs two syncs in a row. The usual timeout is enough for syncs up to this time. */
const USUAL_SYNC_MS = 100;

export class SlowDisks {
  constructor(private readonly judge: DiskJudge = ALL_WELL) {}

  /** An election may take this many times as long as usual. Otherwise each one would be cut short by the next. */
  get electionStretch(): number {
    return 1 + Math.floor(this.judge.syncMs() / USUAL_SYNC_MS);
  }

  isSlow(member: NodeId): boolean {
    return this.judge.stateOf(nodeOfReplica(member)) === "slow";
  }

  /** True if the member is slow, the other voters are a quorum without it, and one of them is well. */
  shouldNotLead(member: NodeId, { voters, votersOutgoing }: ConfState): boolean {
    if (!this.isSlow(member)) return false;
    const stateOf = (id: NodeId): DiskState =>
      id === member ? "absent" : this.judge.stateOf(nodeOfReplica(id));
    const votes = new Map([...voters, ...votersOutgoing].map((id) => [id, stateOf(id) !== "absent"]));
    return (
      jointVote(voters, votersOutgoing, votes) === VoteResult.won &&
      voters.some((id) => stateOf(id) === "well")
    );
  }
}
