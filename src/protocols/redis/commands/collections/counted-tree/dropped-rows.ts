// Deletes the rows of many nodes of a tree. A queue or a stream numbers its nodes in the order of their elements, so a trimmed end has long
// runs of numbers. Each run takes one range deletion. Numbers are never used again, so its rows are garbage.
//
// Example: XTRIM drops the nodes 1 to 70,000, except for the inner node 1,090. That makes two ranges.
import type { ByteString } from "../../../../../base/primitives/index";
import type { Steps } from "../../../../../database/kv/index";
import { nodeKey } from "../../../../../storage/engine/index";
import { isPauseDue } from "../../many-arguments";
import { childrenRow, writeNode } from "./counted-tree";
import type { TreeRows } from "./counted-tree";

/** A range deletion slows down the reads after it, so shorter runs are deleted row by row. */
const RANGE_MIN_ROWS = 256;

/** `dropped` has the numbers of the rows in any order, with both rows of each inner node. */
export function* deleteDropped(rows: TreeRows, prefix: ByteString, dropped: readonly number[]): Steps {
  const numbers = Float64Array.from(dropped).sort();
  const nodeAt = (at: number): number => Math.floor(numbers[at]! / 2);
  let deletions = 0;
  for (let from = 0, to = 1; from < numbers.length; from = to++) {
    while (to < numbers.length && nodeAt(to) <= nodeAt(to - 1) + 1) to++;
    if (to - from >= RANGE_MIN_ROWS && rows.deleteGarbage !== undefined) {
      const keyOf = (node: number): ByteString => nodeKey(prefix, childrenRow(node));
      rows.deleteGarbage(keyOf(nodeAt(from)), keyOf(nodeAt(to - 1) + 1));
      continue;
    }
    for (let at = from; at < to; at++) {
      writeNode(rows, prefix, numbers[at]!, null);
      if (isPauseDue(deletions++)) yield "pause";
    }
  }
}
