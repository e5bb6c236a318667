// Serializes and restores a stream with its consumer groups. Unlike other types, streams have only one encoding, which is packed.
import { loaded } from "../../../../database/kv/index";
import type { LiveHash, Steps } from "../../../../database/kv/index";
import {
  RdbType,
  STREAM_PART_ENTRIES,
  StreamReader,
  writeConsumerHead,
  writeDelivery,
  writeGroupHead,
  writeProducerId,
  writeStreamPart,
  writeStreamState,
} from "../../../../formats/rdb/index";
import type { RdbInput, RdbOutput } from "../../../../formats/rdb/index";
import { ValueType, unpackStrings } from "../../../../storage/engine/index";
import { ERR_BAD_DATA } from "../../errors";
import { Pace } from "../pace";
import type { RestoreTarget, RestoredValue } from "../types/type-definition";
import { groupsOf } from "./groups/group-view";
import type { GroupView } from "./groups/group-view";
import { RELEASED, deliveredMs } from "./groups/pending-entries";
import {
  DEFAULT_PRODUCER_FACTS,
  HIGHEST_LIMITS,
  MAX_NAME_BYTES,
  buildProducers,
  producersOf,
} from "./producers";
import type { Producers } from "./producers";
import { ID_BYTES, LOWEST_ID, idAfter } from "./stream-ids";
import { StreamView, idOfEntry } from "./stream-view";
import { StreamBuilder } from "./stream-builder";
import { entriesUpTo } from "./groups/progress";

const IDS_A_PAGE = 1000;
const PARTS_A_STEP = 300;
/** A part is built in one piece, so it has few entries if they may be long. */
const HEAVY_PART_ENTRIES = 4;

function* endOfPart(stream: StreamView, from: number): Steps<number> {
  const to = Math.min(stream.length, from + STREAM_PART_ENTRIES);
  return (yield* loaded(() => stream.isLight(from, to, HEAVY_PART_ENTRIES))) ? to : from + HEAVY_PART_ENTRIES;
}

export function* writeStream(value: LiveHash, output: RdbOutput, flush: () => void): Steps {
  const { reader } = value;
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
  const isExtended = facts.isExtended === true;
  for (const group of groups) yield* writeGroup(group, isExtended, output, flush);
  if (isExtended) yield* writeProducers(yield* producersOf(reader, value), output, flush);
}

function* writeProducers(producers: Producers, output: RdbOutput, flush: () => void): Steps {
  const { durationSeconds, maxIds, added, duplicates } = producers.facts;
  let count = 0;
  yield* producers.eachProducer(() => void count++);
  for (const number of [durationSeconds, maxIds, count]) output.length(number);
  yield* producers.eachProducer((ids) => {
    output.string(ids.producer);
    output.length(ids.to - ids.from);
    return producers.eachId(ids, (id) => {
      writeProducerId(output, id);
      flush();
    });
  });
  output.length(added);
  output.length(duplicates);
}

function* writeGroup(group: GroupView, isExtended: boolean, output: RdbOutput, flush: () => void): Steps {
  const { name, lastId, entriesRead, pending } = group;
  writeGroupHead(output, name, lastId, entriesRead);
  output.length(pending.length);
  yield* pending.eachPage(0, (deliveries) => {
    for (const delivery of deliveries) writeDelivery(output, { ...delivery, atMs: deliveredMs(delivery) });
    flush();
  });
  const consumers = yield* group.allConsumers();
  output.length(consumers.length);
  for (const consumer of consumers) {
    writeConsumerHead(output, consumer);
    if (isExtended) output.int64(consumer.activeMs || -1);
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
  if (!isExtended) return;
  const released = yield* loaded(() => pending.countOf(RELEASED));
  output.length(released);
  for (let from = 0; from < released; from += IDS_A_PAGE) {
    if (from > 0) yield "pause";
    for (const id of yield* loaded(() => pending.releasedIds(from, Math.min(released, from + IDS_A_PAGE))))
      output.raw(id);
    flush();
  }
}

export function* restoredStream(
  target: RestoreTarget,
  input: RdbInput,
  type: number,
): Steps<RestoredValue | string> {
  const { session, prefix, maxResultBytes } = target;
  let isExtended = false;
  const reader = new StreamReader(input, type);
  const builder = new StreamBuilder(session, prefix);
  let [firstId, newestId] = [LOWEST_ID, LOWEST_ID];
  let pages = 0;
  for (const entries of reader.entries()) {
    if (pages++ > 0) yield "stage";
    for (const { id, fields } of entries) {
      if (!builder.add(id, fields)) return ERR_BAD_DATA;
      if (builder.length === 1) firstId = id;
      newestId = id;
    }
  }
  const { length } = builder;
  const state = reader.state();
  if (state.length !== length || state.lastId < newestId) return ERR_BAD_DATA;
  const facts = {
    lastId: state.lastId,
    highestDeletedId: state.highestDeletedId ?? LOWEST_ID,
    entriesAdded: state.entriesAdded ?? BigInt(length),
  };
  const extent = { ...facts, length, firstId, nextGroup: 0 };
  for (const group of reader.groups(maxResultBytes)) {
    if (group === undefined) {
      yield "stage";
      continue;
    }
    // Before Redis 7, nobody counted these entries.
    const entriesRead = type === RdbType.stream ? entriesUpTo(extent, group.lastId) : group.entriesRead;
    isExtended ||= group.released.length > 0;
    yield* builder.addGroup({
      ...group,
      entriesRead,
      consumers: group.consumers.slice(0, group.ownConsumers),
    });
  }
  const producers = yield* restoreProducers(target, reader);
  if (producers === "invalid") return ERR_BAD_DATA;
  isExtended ||= producers === "stored";
  return { type: ValueType.stream, length, ...builder.finish({ ...facts, isExtended }) };
}

/** They are invalid if they exceed the limits. A stream that has never had producers gets no rows for them. */
function* restoreProducers(
  { session, prefix }: RestoreTarget,
  reader: StreamReader,
): Steps<"none" | "stored" | "invalid"> {
  const reading = reader.producers(MAX_NAME_BYTES);
  let next = reading.next();
  for (; next.done !== true; next = reading.next()) yield "stage";
  if (next.value === undefined) return "none";
  const { facts, ids } = next.value;
  const limits = ["durationSeconds", "maxIds"] as const;
  if (limits.some((name) => facts[name] < 1 || facts[name] > HIGHEST_LIMITS[name])) return "invalid";
  const isNeeded =
    ids.length > 0 || facts.added > 0n || limits.some((name) => facts[name] !== DEFAULT_PRODUCER_FACTS[name]);
  if (!isNeeded) return "none";
  yield* buildProducers(session, prefix, facts, ids);
  return "stored";
}
