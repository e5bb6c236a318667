// The groups that the targets of an operation lie in.
import type { Placement } from "../../kv/index";
import { FIRST_GROUP, ownerOfRow } from "../../routing/index";
import type { Target } from "./operation";

/** Group 0 stands for a row that nobody serves at the moment. A group may occur several times. */
export function groupsOf(targets: readonly Target[], placement: Placement): readonly number[] {
  const groups: number[] = [];
  for (const target of targets) {
    if (target === "allGroups") for (const { group } of placement.all) groups.push(group);
    else groups.push("row" in target ? ownerOfRow(target.row, placement) : target.group);
  }
  return groups;
}

/** The group of all targets. undefined if they lie in several. Without targets, it is group 1. */
export function onlyGroupOf(targets: readonly Target[], placement: Placement): number | undefined {
  // Even if this node knows only one group: a transaction proves that no other has been added.
  if (targets.includes("allGroups")) return undefined;
  const groups = groupsOf(targets, placement);
  const first = groups[0] ?? FIRST_GROUP;
  return groups.every((group) => group === first) ? first : undefined;
}
