// The kinds of rows that several types have, and how MEMORY USAGE estimates their size without a scan.
import type { ByteString } from "../../../../base/primitives/index";
import { notReady, runFrom } from "../../../../database/kv/index";
import type { NotReady, Reader } from "../../../../database/kv/index";
import { CHUNK_BYTES, PackedCursor, ValueEncoding } from "../../../../storage/engine/index";
import type { LeafPart, Sliceable } from "../collections/counted-tree/leaf-parts";
import { CHILD_COST_BYTES } from "../collections/counted-tree/tree-nodes";
import { namedRowsOf } from "../collections/named-runs";
import { STEP_BYTES } from "../pace";
import { chunkRowsOf } from "../strings/string-chunks";
import { elementsOf } from "../strings/string-values";
import type { RowKind, StoredValue } from "./stored-value";

/** The hash in the key of a named row, and the number in that of a node or a chunk. */
const NUMBER_BYTES = 4;

/** The fields of a hash, or the members of a set. */
export function namedRows(reader: Reader, value: StoredValue): RowKind {
  const count = value.header.length;
  const estimate = (samples: number): number | undefined | NotReady => {
    const rows = namedRowsOf(value);
    const run = runFrom(reader, rows, "", { maxRows: samples, maxBytes: STEP_BYTES });
    if (run === notReady) return notReady;
    if (run.count < Math.min(samples, count)) return undefined;
    const seen = Math.min(samples, run.count);
    const cursor = new PackedCursor(run.packed);
    let bytes = 0;
    for (let left = rows.hasContents ? 2 * seen : seen; left > 0 && cursor.next(); left--)
      bytes += cursor.end - cursor.start;
    return count * (rows.prefix.length + NUMBER_BYTES + bytes / seen);
  };
  return { prefix: "", count, estimate };
}

/** The chunks of a string, and their patches. */
export function chunkRows(reader: Reader, value: StoredValue): RowKind {
  const { encoding, length } = value.header;
  const chunks = Math.ceil(length / CHUNK_BYTES);
  const estimate = (samples: number): number | undefined | NotReady => {
    const keyBytes = elementsOf(value.database, value.key, value.header).length + NUMBER_BYTES;
    const seen = Math.min(samples, chunks);
    let [bytes, isReady] = [0, true];
    for (let number = 0; number < seen; number++) {
      const rows = chunkRowsOf(reader, value, number);
      if (rows === notReady) isReady = false;
      // A string with holes may have few rows, which only a scan finds.
      else if (rows.chunk.length === 0 && seen < chunks) return undefined;
      else for (const { length } of [rows.chunk, rows.patches]) bytes += length === 0 ? 0 : keyBytes + length;
    }
    if (!isReady) return notReady;
    return seen === chunks ? bytes : (bytes * length) / (seen * CHUNK_BYTES);
  };
  return { prefix: "", count: chunks * (encoding === ValueEncoding.patched ? 2 : 1), estimate };
}

/** The elements of a list, a sorted set or a stream. */
interface Elements extends Sliceable {
  readonly length: number;
}

/** The rows of a counted tree that has had `nodeCount` nodes. It has the elements with the ranks [from, to). */
export function treeRows(
  value: StoredValue,
  prefix: ByteString,
  nodeCount: number,
  elements: Elements,
  { from, to } = { from: 0, to: elements.length },
): RowKind {
  const estimate = (samples: number): number | NotReady => {
    const leaves = sampledLeaves(elements, from, to, samples);
    if (leaves === notReady) return notReady;
    const keyBytes =
      elementsOf(value.database, value.key, value.header).length + prefix.length + NUMBER_BYTES;
    const leafBytes = leaves.bytes + leaves.count * (keyBytes + CHILD_COST_BYTES);
    // The first key is that of the root.
    return keyBytes + (to - from) * (leafBytes / Math.max(1, leaves.elements));
  };
  return { prefix, count: nodeCount, estimate };
}

/** The rows with the scores of a sorted set. Each has the bytes of an element, which the tree has, too. */
export function scoreRows(value: StoredValue, prefix: ByteString, elements: Elements): RowKind {
  const count = elements.length;
  const estimate = (samples: number): number | NotReady => {
    const leaves = sampledLeaves(elements, 0, count, samples);
    if (leaves === notReady) return notReady;
    const keyBytes =
      elementsOf(value.database, value.key, value.header).length + prefix.length + NUMBER_BYTES;
    // A leaf also has the length of each element.
    return count * (keyBytes + leaves.bytes / leaves.elements - 1);
  };
  return { prefix, count, estimate };
}

/** Measures the leaves with `samples` elements in the middle of [from, to). Those at the ends may be nearly empty. */
function sampledLeaves(
  source: Sliceable,
  from: number,
  to: number,
  samples: number,
): { count: number; elements: number; bytes: number } | NotReady {
  const first = from + Math.max(0, (to - from - samples) >> 1);
  const parts: readonly LeafPart[] | NotReady =
    from < to ? source.parts(first, Math.min(to, first + samples)) : [];
  if (parts === notReady) return notReady;
  let [elements, bytes] = [0, 0];
  for (const { packed } of parts) {
    for (const cursor = new PackedCursor(packed); cursor.next();) elements++;
    bytes += packed.length;
  }
  return { count: parts.length, elements, bytes };
}
