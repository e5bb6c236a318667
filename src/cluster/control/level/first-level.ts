// The level at which a cluster of several machines has first served clients. A default that would break these clients stays as it was.
//
// Unlike the founded level of a directory, it is the same on nodes that have joined later.
import { HIGHEST_LEVEL, Layout, machineCount } from "../../../base/primitives/index";
import type { ClusterLevel } from "../../../base/primitives/index";
import { MetaField, metaKey } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";
import { GroupRow } from "../group-rows";

export const FIRST_LEVEL_ROW = new GroupRow(
  metaKey(MetaField.firstLevel),
  Layout.u32.format(1),
  "The first level of the cluster",
);

/** Levels below 6 are not told apart. A single machine counts as new. */
export function firstLevelOf(
  { storage, level }: { readonly storage: Pick<Storage, "get">; readonly level: ClusterLevel },
  nodes: readonly number[],
): number {
  return (
    FIRST_LEVEL_ROW.read(storage) ??
    (level.isKnown && machineCount(nodes) > 1 ? level.current : HIGHEST_LEVEL)
  );
}
