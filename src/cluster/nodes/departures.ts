// Remembers which nodes have left a group. Otherwise a leader with an old list of the nodes could let one in again:
//
//   1. Node 3 is being removed. The leader of group 2 notes the departure, and removes node 3 from the group.
//   2. Another node becomes the leader of group 2. It has not heard yet that node 3 is leaving.
//   3. Node 3 is no member of group 2, so the new leader would add it. The note prevents that.
//
// A node that returns has an empty directory, and so another incarnation. The note does not concern it.
import { BasaltError, ByteReader, byteString, bytesOf, putU64 } from "../../base/index";
import type { ByteString } from "../../base/index";
import { MetaField, metaKey } from "../../storage/index";
import type { Storage } from "../../storage/index";
import type { Evaluator } from "../../kv/index";
import { writeRow } from "../../kv/index";

const FORMAT = "\x01";

function u64String(value: number): ByteString {
  const bytes = Buffer.alloc(8);
  putU64(bytes, 0, value);
  return byteString(bytes, 0, bytes.length);
}

function keyOf(node: number): ByteString {
  return metaKey(MetaField.departure) + u64String(node);
}

/** The incarnation with which the node last left the group, as far as this replica knows. Throws BasaltError CORRUPT_ROW. */
export function departedIncarnation(
  storage: Pick<Storage, "get">,
  group: number,
  node: number,
): number | undefined {
  const row = storage.get(group, keyOf(node), "anywhere");
  if (typeof row !== "string") return undefined;
  const reader = new ByteReader(bytesOf(row.slice(FORMAT.length)));
  const incarnation = reader.u64();
  if (!row.startsWith(FORMAT) || reader.failed || reader.remaining > 0) {
    throw new BasaltError(
      "CORRUPT_ROW",
      "The stored departure of a node cannot be decoded. Restore this node from another copy.",
    );
  }
  return incarnation;
}

/** Writes the note. Resolves with true when it is committed, or with false if this node cannot write it now. */
export function noteDeparture(evaluator: Evaluator, node: number, incarnation: number): Promise<boolean> {
  return writeRow(evaluator, keyOf(node), FORMAT + u64String(incarnation));
}
