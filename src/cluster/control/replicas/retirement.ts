// A node can hear of its replica's retirement after the new replicas are lost. Then it has the best copy for a recovery, so it keeps that
// until the group shows signs of life.
import { settledNodesOf } from "../../../database/routing/index";
import type { ReplicaSet } from "../../../database/routing/index";

/** `connected` are other nodes. `leader` is the reported one. It counts, too, because the group may be ahead of its set. */
export function livesElsewhere(set: ReplicaSet, leader: number, connected: readonly number[]): boolean {
  const { voters } = settledNodesOf(set);
  return (
    connected.includes(leader) || 2 * voters.filter((node) => connected.includes(node)).length > voters.length
  );
}
