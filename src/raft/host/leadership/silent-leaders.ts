// Lets the groups of a silent leader hold their elections together.
//
// Each group draws its own election timeout. If one node leads three groups and fails, a command over all three waits for the longest
// of three draws. So when the first timeout ends, the other groups of that leader behave as if they had drawn the shortest possible one.
// That is safe, because they might have drawn it. It also makes one node win them all, so leaders that were together stay together.
import type { NodeId } from "../../core/index";

/** The groups have heard their last heartbeats up to this many ticks apart. */
const TICKS = 3;
/** With many groups, both followers have an early timeout. If each took all groups along, they would split every vote. */
const MAX_GROUPS = 16;

export class SilentLeaders {
  private readonly byNode = new Map<NodeId, { ticksLeft: number; groupsLeft: number }>();

  /** A group's election timeout has ended without a word from this leader. */
  add(leader: NodeId): void {
    if (!this.byNode.has(leader)) this.byNode.set(leader, { ticksLeft: TICKS, groupsLeft: MAX_GROUPS });
  }

  /** Lets a follower campaign early if its leader is silent. */
  join(leader: NodeId, node: { campaignIfAllowed(): boolean }): void {
    const silent = this.byNode.get(leader);
    if (silent !== undefined && silent.groupsLeft > 0 && node.campaignIfAllowed()) silent.groupsLeft--;
  }

  tick(): void {
    for (const [leader, silent] of this.byNode) if (--silent.ticksLeft < 0) this.byNode.delete(leader);
  }
}
