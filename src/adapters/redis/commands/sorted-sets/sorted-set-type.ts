// The facts about sorted sets that commands for all types (RENAME, COPY, OBJECT …) need.
import { notReady } from "../../../../kv/index";
import { formatSeventeenDigits } from "../../../../resp/index";
import { MEMBER_ROWS } from "../../../../storage/index";
import { treeRows } from "../collections/collection-type";
import type { CollectionType } from "../collections/collection-type";
import { decodeRoot } from "../collections/counted-tree/tree-nodes";
import { SCORE_BYTES, memberOf, scoreOf } from "./scores";
import { TREE_ROWS, viewOf } from "./sorted-set-view";

/** Few, because each may have 16 MiB. */
const ELEMENTS_A_SLICE = 16;

export const SORTED_SET_TYPE: CollectionType = {
  isOrdered: false,

  rowKinds: (_, { header }) => [
    { prefix: MEMBER_ROWS, count: header.length },
    treeRows(TREE_ROWS, decodeRoot(header.rest).nextNode),
  ],

  *eachElement(reader, value, visit) {
    const set = viewOf(reader, value);
    yield* set.eachPage(0, set.length, false, (elements) => {
      // Digests are made of these texts, and must be the same before and after an upgrade.
      for (const element of elements) visit(memberOf(element), formatSeventeenDigits(scoreOf(element)));
    });
  },

  encodingName(reader, value, { zsetMaxListpackEntries, zsetMaxListpackValue }) {
    const set = viewOf(reader, value);
    if (set.length > zsetMaxListpackEntries) return "skiplist";
    for (let from = 0; from < set.length; from += ELEMENTS_A_SLICE) {
      const elements = set.slice(from, Math.min(set.length, from + ELEMENTS_A_SLICE));
      if (elements === notReady) return notReady;
      if (elements.some(({ length }) => length - SCORE_BYTES > zsetMaxListpackValue)) return "skiplist";
    }
    return "listpack";
  },
};
