// Remembers which nodes have left a group. Otherwise a leader with an old list of the nodes could let one in again:
//
//   1. Node 3 is being removed. The leader of group 2 notes the departure, and removes node 3 from the group.
//   2. Another node becomes the leader of group 2. It has not heard yet that node 3 is leaving.
//   3. Node 3 is no member of group 2, so the new leader would add it. The note prevents that.
//
// A node that returns has an empty directory, and so another incarnation. The note does not concern it.
import { Layout } from "../../base/index";
import { MetaField, metaKey } from "../../storage/index";
import { GroupRow } from "../group-rows";

/** The incarnation with which the node last left the group. */
export function departureRow(node: number): GroupRow<number> {
  const key = metaKey(MetaField.departure) + Layout.u64.encode(node);
  return new GroupRow(key, Layout.u64.format(1), "The stored departure of a node");
}
