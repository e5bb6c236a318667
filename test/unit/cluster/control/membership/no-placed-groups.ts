import type { PlacedGroups } from "../../../../../src/cluster/control/replicas/replication";

/** Every node has every group. */
export const NO_PLACED_GROUPS: PlacedGroups = {
  isPlacing: false,
  hasNoFactor: false,
  isPlaced: () => false,
  governs: () => false,
  advance: () => Promise.resolve(),
  nextVoterStep: () => undefined,
  groupsHolding: () => [],
  groupsAwaiting: () => [],
};
