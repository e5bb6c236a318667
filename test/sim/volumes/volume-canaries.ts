// Bugs that the simulator of lost volumes must find. Each replaces one method for the length of a run.
import { Disputes } from "../../../src/cluster/control/index";
import { NOT_STARTED } from "../../../src/cluster/control/nodes/node-row";
import { Release } from "../../../src/cluster/control/repair/release";
import { needing, replacing } from "../canary";
import type { MethodCanary } from "../canary";

/** The node stays a voter of its groups, and any directory may join with its id. */
function forgetDirectory(this: Release, node: number): Promise<void> {
  const { directory } = this["options"];
  const row = directory.nodes.get(node);
  if (row !== undefined) directory.tell({ ...row, incarnation: NOT_STARTED });
  return Promise.resolve();
}

export const VOLUME_CANARIES: readonly MethodCanary[] = [
  replacing(
    "an empty node takes the earlier one's place as a voter",
    Release.prototype,
    "release",
    forgetDirectory,
  ),
  ...needing("old-snapshot", [
    replacing(
      "a node does not notice that its leader has another history",
      Disputes.prototype,
      "note",
      () => false,
    ),
  ]),
];
