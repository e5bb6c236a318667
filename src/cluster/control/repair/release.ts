// The leader of group 1 releases a node whose files are damaged or lost: it removes the node from all groups, if they can do without it.
import { BasaltError, nodeOfReplica } from "../../../base/primitives/index";
import type { ClusterScope } from "../cluster-scope";
import { eventually } from "../membership/membership-change";
import type { NodeRow } from "../nodes/node-row";

const WAIT_MS = 3000;
/** A node that was told to leave counts as absent for this long, although its row may not show it yet. */
const CHOSEN_MS = 5000;

export class Release {
  private chosen: number | undefined;

  constructor(private readonly options: ClusterScope) {}

  /**
   * Resolves when no group has this incarnation as a member. Rejects with a BasaltError: STILL_LEAVING while the groups are at work,
   * MEMBERSHIP_REFUSED if one needs the node, NO_LEADER if this node cannot tell.
   */
  async release(node: number, incarnation: number): Promise<void> {
    const { replicas, directory, scheduler } = this.options;
    const { lastIndex } = replicas[0]!.raft.status;
    if (!(await eventually(scheduler, WAIT_MS, () => directory.reaches(lastIndex))))
      throw new BasaltError(
        "NO_LEADER",
        "The leader does not know the latest members yet. Are enough nodes up?",
      );
    const row = directory.nodes.get(node);
    if (row?.incarnation !== incarnation)
      throw new BasaltError(
        "MEMBERSHIP_REFUSED",
        `The cluster knows another data directory of node ${node}.`,
      );
    if (row.isRemoved) return;
    const need = this.whyNeeded(node);
    if (need !== undefined) throw new BasaltError("MEMBERSHIP_REFUSED", need);
    if (!row.isLeaving) this.begin(row);
    const isGone = (): boolean => directory.nodes.get(node)?.isRemoved === true;
    if (await eventually(scheduler, WAIT_MS, isGone)) return;
    throw new BasaltError("STILL_LEAVING", `The shards are removing node ${node}.`);
  }

  /** `membership-upkeep.ts` does the rest. The row remembers for the node's return whether it had a vote. */
  private begin(row: NodeRow): void {
    const { replicas, directory, scheduler, logger } = this.options;
    const { node } = row;
    logger.warn(
      { node },
      "the files of a node are damaged or lost: it leaves all shards, and then copies them again",
    );
    const becomesVoter = row.becomesVoter || replicas[0]!.raft.configuration.voters.includes(node);
    directory.tell({ ...row, isLeaving: true, becomesVoter });
    this.chosen = node;
    scheduler.after(CHOSEN_MS, () => {
      if (this.chosen === node) this.chosen = undefined;
    });
  }

  /** Raft itself keeps a removal safe. This check keeps it from costing a group its majority, or from never ending. */
  private whyNeeded(node: number): string | undefined {
    const { self, directory, isConnected } = this.options;
    const isUp = (id: number): boolean => id === self || isConnected(id);
    const stays = (id: number): boolean =>
      isUp(id) && id !== this.chosen && directory.nodes.get(id)?.isLeaving !== true;
    for (const [group, voters] of this.votersByGroup()) {
      if (!voters.includes(node)) continue;
      const others = voters.filter((id) => id !== node);
      if (others.length === 0) return `Shard ${group} has no copy besides that on node ${node}.`;
      if (!isMajority(others, stays) || !isMajority(voters, isUp))
        return `Shard ${group} has no majority without node ${node}. Its voters are the nodes ${voters.join(", ")}.`;
    }
    return undefined;
  }

  private votersByGroup(): Map<number, readonly number[]> {
    const { replicas, catalog } = this.options;
    const voters = new Map<number, readonly number[]>();
    for (const { id, isRemoved, replicas: set } of catalog.routes.catalog.groups) {
      if (isRemoved || set === undefined) continue;
      voters.set(id, [...set.voters, ...set.leaving].map(nodeOfReplica));
    }
    for (const { group, raft } of replicas) voters.set(group, raft.configuration.voters);
    return voters;
  }
}

function isMajority(voters: readonly number[], counts: (node: number) => boolean): boolean {
  return 2 * voters.filter(counts).length > voters.length;
}
