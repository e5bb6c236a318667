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
import { Pace } from "../pace";
import { groupsOf } from "../streams/groups/group-view";
import type { GroupView } from "../streams/groups/group-view";
import type { Consumer } from "../streams/groups/group-rows";
import { ID_BYTES, LOWEST_ID, idAfter } from "../streams/stream-ids";
import { StreamView, idOfEntry } from "../streams/stream-view";

const IDS_A_PAGE = 1000;
const PARTS_A_STEP = 300;
/** A part is built in one piece, so it has few entries if they may be long. */
const HEAVY_PART_ENTRIES = 4;

function* endOfPart(stream: StreamView, from: number): Steps<number> {
  const to = Math.min(stream.length, from + STREAM_PART_ENTRIES);
  return (yield* loaded(() => stream.isLight(from, to, HEAVY_PART_ENTRIES))) ? to : from + HEAVY_PART_ENTRIES;
}

export function* writeStream(
  reader: Reader,
  value: StoredValue,
  output: RdbOutput,
  flush: () => void,
): Steps {
  const stream = new StreamView(reader, value);
  const { facts, length } = stream;
  const pace = new Pace();
  // The number of parts precedes them.
  let parts = 0;
  for (let from = 0; from < length; from = yield* endOfPart(stream, from)) {
    if (++parts % PARTS_A_STEP === 0) yield "pause";
  }
  output.length(parts);
  let firstId = LOWEST_ID;
  for (let from = 0; from < length;) {
    const to: number = yield* endOfPart(stream, from);
    const entries = yield* loaded(() => stream.slice(from, to));
    if (from === 0) firstId = idOfEntry(entries[0]!);
    writeStreamPart(
      output,
      entries.map((entry) => ({ id: idOfEntry(entry), fields: unpackStrings(entry.slice(ID_BYTES)) })),
    );
    flush();
    for (const entry of entries) if (pace.isSpentByItem(entry.length)) yield "pause";
    from = to;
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
