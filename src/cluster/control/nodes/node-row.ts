// A node of the cluster, as group 1 stores it. storage/engine/README.md describes the format.
import { Layout, StoredFormat, machineOf } from "../../../base/primitives/index";
import type { ByteString, LaidOut } from "../../../base/primitives/index";
import { MetaField, metaKey } from "../../../storage/engine/index";
import { GroupRow } from "../group-rows";

/** The incarnation of a node that an administrator has added, and that has not started yet. */
export const NOT_STARTED = 0;

const FIELDS = Layout.of({})
  .andBits(Layout.u8, {
    /** The node has left the cluster. Its row stays, so that the node can learn of this. */
    isRemoved: 1,
    /** The node has joined as a learner. The leader makes it a voter when it has caught up. */
    becomesVoter: 2,
    /** The node is being removed. It is a member of each group until the group has let it go. */
    isLeaving: 4,
  })
  .and({
    /** The incarnation of the node's data directory, or NOT_STARTED. */
    incarnation: Layout.u64,
    /** The addresses for other nodes and for Redis clients, as "host:port". */
    address: Layout.utf8(Layout.u16),
    redisAddress: Layout.utf8(Layout.u16),
  });
export type NodeRow = LaidOut<typeof FIELDS> & { readonly node: number };

const SUBJECT = "The stored address of a node";
export const NODE_ROW = new StoredFormat(FIELDS.format(1), SUBJECT);
const NODE_ID = new StoredFormat(Layout.u64, SUBJECT);
const COPY = new StoredFormat(
  Layout.of({ key: Layout.text(Layout.u16), value: Layout.text(Layout.u16) }).list(),
  SUBJECT,
);

export const NEW_MEMBER = { isRemoved: false, isLeaving: false, becomesVoter: false } as const;

// A group remembers which nodes have left it. Otherwise a leader with an old list of the nodes could let one in again:
//
//   1. Node 3 is being removed. The leader of group 2 notes the departure, and removes node 3 from the group.
//   2. Another node becomes the leader of group 2. It has not heard yet that node 3 is leaving.
//   3. Node 3 is no member of group 2, so the new leader would add it. The note prevents that.
//
// A node that returns has an empty directory, and so another incarnation. The note does not concern it.

/** The incarnation with which the node last left the group. */
export function departureRow(node: number): GroupRow<number> {
  const key = metaKey(MetaField.departure) + NODE_ID.encode(node);
  return new GroupRow(key, Layout.u64.format(1), "The stored departure of a node");
}

/** Whether the node is a core, but not the first, of one of these nodes. It then has no vote in group 1. */
export function isFurtherCore(node: number, nodes: ReadonlyMap<number, NodeRow>): boolean {
  return machineOf(node) !== node && nodes.has(machineOf(node));
}

/** All rows of nodes begin with this key. */
export const NODE_ROWS = metaKey(MetaField.node);

export function nodeRowKey(node: number): ByteString {
  return NODE_ROWS + NODE_ID.encode(node);
}

/** Throws BasaltError CORRUPT_ROW. */
export function decodeNodeRow(key: ByteString, value: ByteString): NodeRow {
  return { node: NODE_ID.decode(key.slice(NODE_ROWS.length)), ...NODE_ROW.decode(value) };
}

/** Several rows as one value. */
export function encodeNodeRows(rows: Iterable<NodeRow>): ByteString {
  return COPY.encode(Array.from(rows, (row) => ({ key: nodeRowKey(row.node), value: NODE_ROW.encode(row) })));
}

/** Throws BasaltError CORRUPT_ROW. */
export function decodeNodeRows(text: ByteString): NodeRow[] {
  return COPY.decode(text).map(({ key, value }) => decodeNodeRow(key, value));
}
