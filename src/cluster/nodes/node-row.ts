// A node of the cluster, as group 1 stores it. storage/README.md describes the format.
import { BasaltError, ByteReader, byteString, bytesOf, putU16, putU64, machineOf } from "../../base/index";
import type { ByteString } from "../../base/index";
import { MetaField, metaKey, u16String } from "../../storage/index";

const FORMAT = 1;
const IS_REMOVED = 1;
const BECOMES_VOTER = 2;
const IS_LEAVING = 4;
const HEAD_BYTES = 10;

/** The incarnation of a node that an administrator has added, and that has not started yet. */
export const NOT_STARTED = 0;

export interface NodeRow {
  readonly node: number;
  /** The incarnation of the node's data directory, or NOT_STARTED. */
  readonly incarnation: number;
  /** The addresses for other nodes and for Redis clients, as "host:port". */
  readonly address: string;
  readonly redisAddress: string;
  /** The node has left the cluster. Its row stays, so that the node can learn of this. */
  readonly isRemoved: boolean;
  /** The node is being removed. It is a member of each group until the group has let it go. */
  readonly isLeaving: boolean;
  /** The node has joined as a learner. The leader makes it a voter when it has caught up. */
  readonly becomesVoter: boolean;
}

/** Whether the node is a core, but not the first, of one of these nodes. It then has no vote in group 1. */
export function isFurtherCore(node: number, nodes: ReadonlyMap<number, NodeRow>): boolean {
  return machineOf(node) !== node && nodes.has(machineOf(node));
}

/** All rows of nodes begin with this key. */
export const NODE_ROWS = metaKey(MetaField.node);

export function nodeRowKey(node: number): ByteString {
  const id = Buffer.alloc(8);
  putU64(id, 0, node);
  return NODE_ROWS + byteString(id, 0, id.length);
}

export function encodeNodeRow(row: NodeRow): ByteString {
  const head = Buffer.alloc(HEAD_BYTES);
  head[0] = FORMAT;
  head[1] =
    (row.isRemoved ? IS_REMOVED : 0) |
    (row.becomesVoter ? BECOMES_VOTER : 0) |
    (row.isLeaving ? IS_LEAVING : 0);
  putU64(head, 2, row.incarnation);
  const bytes = Buffer.concat([head, withLength(row.address), withLength(row.redisAddress)]);
  return byteString(bytes, 0, bytes.length);
}

function withLength(text: string): Buffer {
  const bytes = Buffer.from(`  ${text}`, "utf8");
  putU16(bytes, 0, bytes.length - 2);
  return bytes;
}

/** Throws BasaltError CORRUPT_ROW. */
export function decodeNodeRow(key: ByteString, value: ByteString): NodeRow {
  const id = new ByteReader(bytesOf(key.slice(NODE_ROWS.length)));
  const node = id.u64();
  const bytes = bytesOf(value);
  const reader = new ByteReader(bytes);
  const format = reader.u8();
  const flags = reader.u8();
  const incarnation = reader.u64();
  const text = (): string => {
    const length = reader.u16();
    const start = reader.skip(length);
    return start < 0 ? "" : bytes.toString("utf8", start, start + length);
  };
  const [address, redisAddress] = [text(), text()];
  if (id.failed || id.remaining > 0 || reader.failed || reader.remaining > 0 || format !== FORMAT) {
    throw new BasaltError(
      "CORRUPT_ROW",
      "The stored address of a node cannot be decoded. Restore this node from another copy.",
    );
  }
  return {
    node,
    incarnation,
    address,
    redisAddress,
    isRemoved: (flags & IS_REMOVED) !== 0,
    isLeaving: (flags & IS_LEAVING) !== 0,
    becomesVoter: (flags & BECOMES_VOTER) !== 0,
  };
}

/** Several rows as one value. */
export function encodeNodeRows(rows: Iterable<NodeRow>): ByteString {
  const parts = [...rows].flatMap((row) => [nodeRowKey(row.node), encodeNodeRow(row)]);
  return parts.map((part) => u16String(part.length) + part).join("");
}

/** Throws BasaltError CORRUPT_ROW. */
export function decodeNodeRows(text: ByteString): NodeRow[] {
  const parts: ByteString[] = [];
  for (let at = 0; at < text.length;) {
    const length = text.charCodeAt(at) * 256 + text.charCodeAt(at + 1);
    parts.push(text.slice(at + 2, at + 2 + length));
    at += 2 + length;
  }
  return Array.from({ length: parts.length / 2 }, (_, at) =>
    decodeNodeRow(parts[2 * at]!, parts[2 * at + 1]!),
  );
}
