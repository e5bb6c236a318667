// XINFO describes a stream, its consumer groups and their consumers.
import { loaded } from "../../../../../database/kv/index";
import type { NotReady, Reader, Steps } from "../../../../../database/kv/index";
import { shownDeliveries } from "../../../../../formats/rdb/index";
import { ValueType } from "../../../../../storage/engine/index";
import { ERR_NOT_INTEGER, ERR_NO_SUCH_KEY, noGroup, wrongSubcommandWords } from "../../../errors";
import type { DataContext } from "../../../table/data-context";
import { Access, Flags, Tips, evaluated, key } from "../../../table/rows";
import type { Row } from "../../../table/rows";
import { integerWithin } from "../../integer-arguments";
import { container } from "../../introspection/containers";
import { lookUp } from "../../lookup";
import type { StoredValue } from "../../types/stored-value";
import { writeFields, writeReply } from "../../nested-replies";
import type { NestedReply } from "../../nested-replies";
import { producersOf } from "../producers";
import { replyEntries } from "../ranges";
import { idText } from "../stream-ids";
import { StreamView, replyEntry } from "../stream-view";
import { extentOf } from "./deliveries";
import { groupsOf, viewOfGroup } from "./group-view";
import type { GroupView, NamedConsumer } from "./group-view";
import { RELEASED, deliveredMs } from "./pending-entries";
import { lagOf } from "./progress";
import type { StreamExtent } from "./progress";

const DEFAULT_COUNT = 10;

/** The stream in argument 2. Returns undefined after replying with an error. */
function namedStream(context: DataContext): StoredValue | undefined | NotReady {
  const stream = lookUp(context, ValueType.stream, 2);
  if (stream === null) context.reply.error(ERR_NO_SUCH_KEY);
  return stream ?? undefined;
}

/** XINFO STREAM key [FULL [COUNT count]] */
function* describeStream(context: DataContext): Steps {
  const { args, reader, reply } = context;
  const stored = yield* loaded(() => namedStream(context));
  if (stored === undefined) return;
  const isFull = args.count > 3;
  let count = DEFAULT_COUNT;
  if (isFull) {
    const isWrong = !args.isWord(3, "FULL") || (args.count !== 4 && args.count !== 6);
    if (isWrong || (args.count === 6 && !args.isWord(4, "COUNT"))) {
      return reply.error(wrongSubcommandWords("XINFO", args.string(1)));
    }
    const wanted = args.count === 6 ? integerWithin(args, 5) : DEFAULT_COUNT;
    if (wanted === undefined) return reply.error(ERR_NOT_INTEGER);
    count = wanted === 0 ? Infinity : wanted < 0 ? DEFAULT_COUNT : wanted;
  }
  const stream = new StreamView(reader, stored);
  const extent = yield* loaded(() => extentOf(stream));
  const groups = yield* groupsOf(reader, stored);
  const { facts, length } = stream;
  const blocks = Math.ceil(length / (context.server.settings.streamBlockEntries || length || 1));
  const producers = facts.isExtended === true ? yield* describedProducers(reader, stored) : {};
  reply.map((isFull ? 9 : 10) + Object.keys(producers).length);
  writeFields(reply, {
    length,
    "radix-tree-keys": blocks,
    "radix-tree-nodes": blocks + 1,
    "last-generated-id": idText(facts.lastId),
    "max-deleted-entry-id": idText(facts.highestDeletedId),
    "entries-added": facts.entriesAdded,
    "recorded-first-entry-id": idText(extent.firstId),
    ...producers,
  });
  if (isFull) {
    reply.bulk("entries");
    yield* replyEntries(context, stream, 0, Math.min(length, count));
    reply.bulk("groups");
    reply.array(groups.length);
    for (const group of groups)
      yield* describeFully(context, group, extent, count, facts.isExtended === true);
    return;
  }
  writeFields(reply, { groups: groups.length });
  for (const [name, rank] of [
    ["first-entry", 0],
    ["last-entry", length - 1],
  ] as const) {
    reply.bulk(name);
    if (length === 0) reply.null();
    else replyEntry(reply, yield* loaded(() => stream.at(rank)));
  }
}

function* describedProducers(reader: Reader, stream: StoredValue): Steps<Record<string, NestedReply>> {
  const producers = yield* producersOf(reader, stream);
  const { durationSeconds, maxIds, added, duplicates } = producers.facts;
  let [names, ids] = [0, 0];
  yield* producers.eachProducer(({ from, to }) => {
    names++;
    ids += to - from;
  });
  return {
    "idmp-duration": durationSeconds,
    "idmp-maxsize": maxIds,
    "pids-tracked": names,
    "iids-tracked": ids,
    "iids-added": added,
    "iids-duplicates": duplicates,
  };
}

/** XINFO GROUPS key */
function* describeGroups(context: DataContext): Steps {
  const { reader, reply } = context;
  const stored = yield* loaded(() => namedStream(context));
  if (stored === undefined) return;
  const extent = yield* loaded(() => extentOf(new StreamView(reader, stored)));
  const groups = yield* groupsOf(reader, stored);
  reply.array(groups.length);
  for (const group of groups) {
    let consumers = 0;
    yield* group.eachConsumer(() => void consumers++);
    reply.map(6);
    writeFields(reply, { name: group.name, consumers, pending: group.pending.length });
    writeFields(reply, progress(group, extent));
  }
}

function progress({ lastId, entriesRead }: GroupView, extent: StreamExtent): Record<string, NestedReply> {
  return {
    "last-delivered-id": idText(lastId),
    "entries-read": entriesRead ?? null,
    lag: lagOf(extent, lastId, entriesRead) ?? null,
  };
}

/** With the polls that its row does not show. */
function seenMsOf(
  { reader, server }: DataContext,
  group: GroupView,
  { name, seenMs }: NamedConsumer,
): number {
  return Math.max(seenMs, Math.min(reader.nowMs, server.polls.lastMs(group.rowOfConsumer(name))));
}

/** XINFO CONSUMERS key group */
function* describeConsumers(context: DataContext): Steps {
  const { args, reader, reply } = context;
  const stored = yield* loaded(() => namedStream(context));
  if (stored === undefined) return;
  const group = yield* viewOfGroup(reader, stored, args.string(3));
  if (group === null) return reply.error(noGroup(args.string(3), stored.key));
  const consumers = yield* group.allConsumers();
  reply.array(consumers.length);
  for (const consumer of consumers) {
    const { name, number, activeMs } = consumer;
    const seenMs = seenMsOf(context, group, consumer);
    const pending = yield* loaded(() => group.pending.countOf(number));
    const inactive = activeMs === 0 ? -1 : Math.max(0, reader.nowMs - activeMs);
    writeReply(reply, { name, pending, idle: Math.max(0, reader.nowMs - seenMs), inactive });
  }
}

/** A group with its consumers and their first `count` pending entries. */
function* describeFully(
  context: DataContext,
  group: GroupView,
  extent: StreamExtent,
  count: number,
  isExtended: boolean,
): Steps {
  const { reply } = context;
  const { pending } = group;
  const consumers = yield* group.allConsumers();
  const deliveries = yield* loaded(() => pending.slice(0, Math.min(count, pending.length)));
  reply.map(isExtended ? 8 : 7);
  writeFields(reply, { name: group.name, ...progress(group, extent), "pel-count": pending.length });
  if (isExtended) writeFields(reply, { "nacked-count": yield* loaded(() => pending.countOf(RELEASED)) });
  reply.bulk("pending");
  reply.array(deliveries.length);
  for (const delivery of deliveries) {
    const name = yield* loaded(() => group.nameOf(delivery.consumer));
    writeReply(reply, [idText(delivery.id), name, deliveredMs(delivery), shownDeliveries(delivery.count)]);
  }
  reply.bulk("consumers");
  reply.array(consumers.length);
  for (const consumer of consumers) {
    const { name, number, activeMs } = consumer;
    const seenMs = seenMsOf(context, group, consumer);
    const total = yield* loaded(() => pending.countOf(number));
    const ids = yield* loaded(() => pending.idsOf(number, undefined, count));
    reply.map(5);
    writeFields(reply, { name, "seen-time": seenMs, "active-time": activeMs || -1, "pel-count": total });
    reply.bulk("pending");
    reply.array(ids.length);
    for (const id of ids) {
      const delivery = (yield* loaded(() => pending.of(id)))!;
      writeReply(reply, [idText(id), delivery.atMs, shownDeliveries(delivery.count)]);
    }
  }
}

export const XINFO: Row<DataContext> = container("xinfo", [
  evaluated("consumers", 4, Flags.read, key(Access.read, 2), describeConsumers, Tips.varying),
  evaluated("groups", 3, Flags.read, key(Access.read, 2), describeGroups),
  evaluated("stream", -3, Flags.read, key(Access.read, 2), describeStream),
]);
