// Serializes a stream with its consumer groups. Unlike other types, streams have only one encoding, which is packed.
import type { ByteString } from "../../../../base/index";
import { loaded } from "../../../../kv/index";
import type { Reader, Steps } from "../../../../kv/index";
import {
  STREAM_PART_ENTRIES,
  writeConsumerHead,
  writeDelivery,
  writeGroupHead,
  writeStreamPart,
  writeStreamState,
} from "../../../../rdb/index";
import type { RdbOutput } from "../../../../rdb/index";
import { unpackStrings } from "../../../../storage/index";
import type { StoredValue } from "../collections/collection-type";
import { groupsOf } from "../streams/groups/group-view";
import type { GroupView } from "../streams/groups/group-view";
import type { Consumer } from "../streams/groups/group-rows";
import { ID_BYTES, LOWEST_ID, idAfter } from "../streams/stream-ids";
import { StreamView, idOfEntry } from "../streams/stream-view";

const IDS_A_PAGE = 1000;
const PARTS_A_STEP = 30;

export function* writeStream(
  reader: Reader,
  value: StoredValue,
  output: RdbOutput,
  flush: () => void,
): Steps {
  const stream = new StreamView(reader, value);
  const { facts, length } = stream;
  const parts = Math.ceil(length / STREAM_PART_ENTRIES);
  output.length(parts);
  let firstId = LOWEST_ID;
  for (let part = 0; part < parts; part++) {
    const from = part * STREAM_PART_ENTRIES;
    const to = Math.min(length, from + STREAM_PART_ENTRIES);
    const entries = yield* loaded(() => stream.slice(from, to));
    if (part === 0) firstId = idOfEntry(entries[0]!);
    writeStreamPart(
      output,
      entries.map((entry) => ({ id: idOfEntry(entry), fields: unpackStrings(entry.slice(ID_BYTES)) })),
    );
    flush();
    if ((part + 1) % PARTS_A_STEP === 0) yield "pause";
  }
  const groups = yield* groupsOf(reader, value);
  writeStreamState(output, { ...facts, length }, firstId, groups.length);
  for (const group of groups) yield* writeGroup(group, output, flush);
}

function* writeGroup(group: GroupView, output: RdbOutput, flush: () => void): Steps {
  const { name, lastId, entriesRead, pending } = group;
  writeGroupHead(output, name, lastId, entriesRead);
  output.length(pending.length);
  yield* pending.eachPage(0, (deliveries) => {
    for (const delivery of deliveries) writeDelivery(output, delivery);
    flush();
  });
  const consumers: (Consumer & { readonly name: ByteString })[] = [];
  yield* group.eachConsumer((consumer, state) => void consumers.push({ ...state, name: consumer }));
  output.length(consumers.length);
  for (const consumer of consumers) {
    writeConsumerHead(output, consumer);
    const { number } = consumer;
    const count = yield* loaded(() => pending.countOf(number));
    output.length(count);
    for (let left = count, from = LOWEST_ID; left > 0;) {
      const ids = yield* loaded(() => pending.idsOf(number, from, IDS_A_PAGE));
      for (const id of ids) output.raw(id);
      from = idAfter(ids[ids.length - 1]!);
      left -= ids.length;
      flush();
      if (left > 0) yield "pause";
    }
  }
}
