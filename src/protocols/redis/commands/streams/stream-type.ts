// The definition of streams, for the commands that work on all types.
import { loaded } from "../../../../database/kv/index";
import { RdbType, kindOf } from "../../../../formats/rdb/index";
import type { TypeDefinition } from "../types/type-definition";
import { isValidSequence } from "../lists/list-ends";
import { treeRows } from "../types/row-kinds";
import { timeString } from "./groups/group-rows";
import { groupsOf } from "./groups/group-view";
import { deliveredMs } from "./groups/pending-entries";
import { ID_BYTES, bigU64String, idText } from "./stream-ids";
import { ENTRY_TREE, StreamView } from "./stream-view";
import { STREAM_COMMANDS } from "./table";
import { STREAM_DOCUMENTATION } from "./documentation";
import { restoredStream, writeStream } from "./serialized-stream";
import { bodyOf, decodeFacts, isExtendedStream } from "./stream-facts";

const DELIVERIES_A_PAGE = 1000;

export const STREAM_TYPE: TypeDefinition = {
  name: "stream",
  commands: STREAM_COMMANDS,
  documentation: STREAM_DOCUMENTATION,
  rdbType: ({ rest }) => (isExtendedStream(rest) ? RdbType.stream5 : RdbType.stream2),
  canRestore: (rdbType) => kindOf(rdbType) === "stream",
  serialize: writeStream,
  restore: restoredStream,
  isValidHeader(header) {
    decodeFacts(header.rest);
    return isValidSequence(header, bodyOf(header.rest));
  },

  rowKinds(reader, value) {
    const stream = new StreamView(reader, value);
    return [treeRows(value, ENTRY_TREE, stream.nodeCount, stream, stream.treeRanks)];
  },

  /** Also adds the facts of the stream, and its groups with their consumers and pending entries. */
  *digest(reader, value, digest) {
    const stream = new StreamView(reader, value);
    const { lastId, highestDeletedId, entriesAdded } = stream.facts;
    digest.addInOrder("", lastId + highestDeletedId + bigU64String(entriesAdded));
    yield* stream.eachPage(0, stream.length, false, (entries) => {
      for (const entry of entries) digest.addInOrder(idText(entry), entry.slice(ID_BYTES));
    });
    for (const group of yield* groupsOf(reader, value)) {
      const { pending } = group;
      digest.addInOrder(group.name, `${idText(group.lastId)} ${group.entriesRead}`);
      yield* group.eachConsumer(
        ({ name, seenMs, activeMs }) =>
          void digest.addInOrder(name, timeString(seenMs) + timeString(activeMs)),
      );
      for (let rank = 0; rank < pending.length; rank += DELIVERIES_A_PAGE) {
        const to = Math.min(pending.length, rank + DELIVERIES_A_PAGE);
        for (const delivery of yield* loaded(() => pending.slice(rank, to))) {
          const { id, count, consumer } = delivery;
          const name = yield* loaded(() => group.nameOf(consumer));
          digest.addInOrder(idText(id), `${deliveredMs(delivery)} ${count} ${name}`);
        }
        yield "pause";
      }
    }
  },

  encodingName: () => "stream",
};
