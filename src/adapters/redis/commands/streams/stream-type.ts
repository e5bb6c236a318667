// The facts about streams that commands for all types (RENAME, COPY, OBJECT …) need.
import { loaded } from "../../../../kv/index";
import { treeRows } from "../collections/collection-type";
import type { CollectionType } from "../collections/collection-type";
import { timeString } from "./groups/group-rows";
import { groupsOf } from "./groups/group-view";
import { ID_BYTES, bigU64String, idText } from "./stream-ids";
import { ENTRY_TREE, StreamView } from "./stream-view";

const DELIVERIES_A_PAGE = 1000;

export const STREAM_TYPE: CollectionType = {
  isOrdered: true,

  rowKinds: (reader, value) => [treeRows(ENTRY_TREE, new StreamView(reader, value).nodeCount)],

  /** Also visits the facts of the stream, and its groups with their consumers and pending entries. */
  *eachElement(reader, value, visit) {
    const stream = new StreamView(reader, value);
    const { lastId, highestDeletedId, entriesAdded } = stream.facts;
    visit("", lastId + highestDeletedId + bigU64String(entriesAdded));
    yield* stream.eachPage(0, stream.length, false, (entries) => {
      for (const entry of entries) visit(idText(entry), entry.slice(ID_BYTES));
    });
    for (const group of yield* groupsOf(reader, value)) {
      const { pending } = group;
      visit(group.name, `${idText(group.lastId)} ${group.entriesRead}`);
      yield* group.eachConsumer((name, { seenMs, activeMs }) =>
        visit(name, timeString(seenMs) + timeString(activeMs)),
      );
      for (let rank = 0; rank < pending.length; rank += DELIVERIES_A_PAGE) {
        const to = Math.min(pending.length, rank + DELIVERIES_A_PAGE);
        for (const { id, atMs, count, consumer } of yield* loaded(() => pending.slice(rank, to))) {
          const name = yield* loaded(() => group.nameOf(consumer));
          visit(idText(id), `${atMs} ${count} ${name}`);
        }
        yield "pause";
      }
    }
  },

  encodingName: () => "stream",
};
