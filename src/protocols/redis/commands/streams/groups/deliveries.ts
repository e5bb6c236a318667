// XREADGROUP delivers new entries to a consumer, or shows it the ones that it has not acknowledged.
import type { ByteString } from "../../../../../base/primitives/index";
import { loaded, notReady } from "../../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../../database/kv/index";
import { ValueType } from "../../../../../storage/engine/index";
import {
  ERR_AWAITED_GROUP_GONE,
  ERR_AWAITED_STREAM_GONE,
  ERR_STREAM_ID,
  lastIdInGroup,
  noGroupToRead,
} from "../../../errors";
import { useSteps } from "../../../table/command";
import type { UseSteps } from "../../../table/command";
import type { DataContext } from "../../../table/data-context";
import { awaitData, isPassedOver } from "../../blocking";
import { FIRST_PAGE_ELEMENTS } from "../../collections/counted-tree/leaf-parts";
import { loadHeaders, pauseForHeaders } from "../../lookup";
import { isPauseDue, wordsOf } from "../../many-arguments";
import { BYTES_A_TURN, ELEMENTS_A_TURN, LookupPace } from "../../pace";
import { rankBehind } from "../ranges";
import { readOptionsOf } from "../read-options";
import type { ReadOptions } from "../read-options";
import { replyKey, replyStreams } from "../reads";
import { HIGHEST_ID, LOWEST_ID, idAfter, idOf } from "../stream-ids";
import type { StreamId } from "../stream-ids";
import { StreamView, entryOf, idOfEntry, replyEntry } from "../stream-view";
import { openGroup, saveSeen, seeConsumer, storedStream } from "./group-editor";
import type { GroupEditor } from "./group-editor";
import { idleEntries } from "./idle-entries";
import { oneMore } from "./pending-entries";
import type { Delivery } from "./pending-entries";
import { entriesReadAt } from "./progress";
import type { StreamExtent } from "./progress";
import { ShownEntries } from "./shown-entries";

/** The id ">" stands for entries that were not delivered yet. In Redis, the highest id means the same. */
const NEW_ENTRIES = HIGHEST_ID;

/** A stream that XREADGROUP names, and the entries that it will show. */
interface Source {
  readonly keyAt: number;
  readonly stream: StreamView;
  readonly group: GroupEditor;
  /** Shows the consumer's pending entries behind this id, or new entries. */
  readonly after: StreamId;
  /** An earlier source has the same key, and shares its group. */
  readonly isRepeated: boolean;
}

/** Finds the streams and groups. Returns undefined after replying with an error. */
function* sourcesOf(context: DataContext, options: ReadOptions): Steps<Source[] | undefined> {
  const { args, connection, reply, session } = context;
  const { keysAt, streams } = options;
  const database = session.database(connection.database);
  if (streams > 1) yield* loadHeaders(context, database, keysAt, keysAt + streams);
  const { hasWaited } = connection;
  const sources: Source[] = [];
  // A key may be named several times.
  const groups = streams > 1 ? new Map<ByteString, GroupEditor>() : undefined;
  const fail = (error: string): undefined => reply.error(error) as undefined;
  for (let keyAt = keysAt; keyAt < keysAt + streams; keyAt++) {
    if (isPassedOver(context, keyAt)) continue;
    if (isPauseDue(keyAt)) yield* pauseForHeaders(context, database, keyAt, keysAt + streams);
    const value = yield* loaded(() => {
      const mark = reply.length;
      const stored = storedStream(context, keyAt);
      if (!hasWaited || (stored !== null && stored !== undefined)) return stored;
      reply.rollback(mark);
      return fail(ERR_AWAITED_STREAM_GONE);
    });
    if (value === undefined) return undefined;
    const earlier = value === null ? undefined : groups?.get(value.key);
    const group = earlier ?? (value && (yield* loaded(() => openGroup(session, value, options.group))));
    if (value === null || group === null) {
      return fail(hasWaited ? ERR_AWAITED_GROUP_GONE : noGroupToRead(args.string(keyAt), options.group));
    }
    const text = args.string(keyAt + streams);
    if (text === "$" || text === "+") return fail(lastIdInGroup(text));
    const after = text === ">" ? NEW_ENTRIES : idOf(text);
    if (after === undefined) return fail(ERR_STREAM_ID);
    groups?.set(value.key, group);
    sources.push({
      keyAt,
      stream: new StreamView(session, value),
      group,
      after,
      isRepeated: earlier !== undefined,
    });
  }
  return sources;
}

/** XREADGROUP GROUP group consumer [COUNT count] [BLOCK milliseconds] [CLAIM min-idle-time] [NOACK] STREAMS key [key …] id [id …] */
export function* xreadgroup(context: DataContext): Steps {
  const { args, reply } = context;
  const options = readOptionsOf(args, true);
  if (typeof options === "string") return reply.error(options);
  const sources = yield* sourcesOf(context, options);
  if (sources === undefined) return;
  const isLong = sources.some(({ stream }) => Math.min(stream.length, options.count) > ELEMENTS_A_TURN);
  if (isLong) yield "long";
  const pace = new LookupPace(context.reader);
  const shown = new ShownEntries(context);
  const found: { readonly source: Source; readonly entries: ByteString[]; readonly claimed?: Delivery[] }[] =
    [];
  for (const source of sources) {
    const { stream, group, after } = source;
    if (pace.isSpent()) yield "pause";
    if (after !== NEW_ENTRIES) {
      found.push({ source, entries: yield* pendingOf(context, source, options, shown, pace) });
      continue;
    }
    const { minIdleMs, count } = options;
    const claimed =
      minIdleMs === undefined
        ? undefined
        : yield* idleEntries(
            stream,
            group.pending,
            minIdleMs === 0 ? Infinity : context.session.nowMs - minIdleMs,
            count,
            pace,
          );
    let entries = claimed === undefined ? [] : yield* deliverAgain(context, source, options, shown, claimed);
    const from = yield* loaded(() => rankBehind(stream, group.lastId));
    if (from < stream.length && entries.length < count)
      entries = entries.concat(
        yield* deliver(context, source, { ...options, count: count - entries.length }, shown, from),
      );
    if (entries.length > 0) found.push({ source, entries, ...(claimed && { claimed }) });
  }
  for (const { group, isRepeated } of sources) {
    if (!isRepeated) yield* loaded(() => saveSeen(context, group, options.consumer, group.hasSeen));
    if (pace.isSpent()) yield "pause";
  }
  if (found.length === 0) return awaitEntries(context, options);
  replyStreams(context, found.length);
  for (const { source, entries, claimed } of found) {
    const { keyAt, stream } = source;
    replyKey(context, keyAt);
    yield* shown.reply(stream, entries, claimed);
    if (isPauseDue(keyAt)) yield "pause";
  }
}

/** The usual case: a few new entries of one stream. */
export function xreadgroupShort(context: DataContext): void | NotReady | UseSteps {
  const { args, connection, reply, session } = context;
  const options = readOptionsOf(args, true);
  if (typeof options === "string" || options.streams > 1 || !args.isWord(options.keysAt + 1, ">"))
    return useSteps;
  if (options.minIdleMs !== undefined) return useSteps;
  const database = session.database(connection.database);
  const key = args.string(options.keysAt);
  const header = session.header(database, key);
  if (header === notReady) return notReady;
  if (header?.type !== ValueType.stream || isPassedOver(context, options.keysAt)) return useSteps;
  const value = { database, key, header };
  const group = openGroup(session, value, options.group);
  if (group === notReady) return notReady;
  const stream = new StreamView(session, value);
  if (group === null) return useSteps;
  const from = rankBehind(stream, group.lastId);
  if (from === notReady) return notReady;
  const count = Math.min(stream.length - from, options.count);
  if (count > FIRST_PAGE_ELEMENTS) return useSteps;
  if (count === 0) return saveSeen(context, group, options.consumer, false) ?? awaitEntries(context, options);
  const entries = stream.slice(from, from + count);
  if (entries === notReady) return notReady;
  if (entries.some(({ length }) => length > BYTES_A_TURN / FIRST_PAGE_ELEMENTS)) return useSteps;
  const extent = isCounted(stream, group, from) ? undefined : extentOf(stream);
  if (extent === notReady) return notReady;
  const consumer = seeConsumer(context, group, options.consumer);
  if (consumer === notReady) return notReady;
  for (const entry of entries) {
    const delivery = { id: idOfEntry(entry), consumer: consumer.number, atMs: session.nowMs, count: 1 };
    advance(group, delivery.id, extent);
    if (!options.isAcknowledged && group.pending.put(delivery) === notReady) return notReady;
  }
  group.serve();
  group.save();
  replyStreams(context, 1);
  replyKey(context, options.keysAt);
  reply.array(count);
  for (const entry of entries) replyEntry(reply, entry);
}

/**
 * Without deletions ahead, each delivered entry counts as one more. The first id of the stream is not needed then.
 * If the next entry has rank 0, trimming may have overtaken the group.
 */
function isCounted(stream: StreamView, { entriesRead, lastId }: GroupEditor, nextRank: number): boolean {
  return entriesRead !== undefined && nextRank > 0 && stream.facts.highestDeletedId < lastId;
}

/** `extent` may be missing if `isCounted` holds. */
function advance(group: GroupEditor, id: StreamId, extent: StreamExtent | undefined): void {
  group.moveTo(id, extent === undefined ? group.entriesRead! + 1n : entriesReadAt(extent, id, group));
}

function awaitEntries(context: DataContext, { keysAt, streams, timeoutMs, group }: ReadOptions): void {
  const { args, reply } = context;
  const keys = wordsOf(args, keysAt, keysAt + streams);
  const wait = { type: ValueType.stream, keys, timeoutMs: timeoutMs ?? 0, consumerGroup: group };
  if (timeoutMs === undefined || !awaitData(context, wait)) reply.nullArray();
}

/** Delivers the entries from rank `from` on, which no consumer of the group has got yet. */
function* deliver(
  context: DataContext,
  { stream, group }: Source,
  options: ReadOptions,
  shown: ShownEntries,
  from: number,
): Steps<ByteString[]> {
  const { nowMs } = context.session;
  const { pending } = group;
  const consumer = yield* loaded(() => seeConsumer(context, group, options.consumer));
  const extent = isCounted(stream, group, from) ? undefined : yield* loaded(() => extentOf(stream));
  const delivered: ByteString[] = [];
  yield* stream.eachPage(from, Math.min(stream.length, from + options.count), false, (entries) => {
    for (const entry of entries) delivered.push(shown.keep(entry));
  });
  for (let at = 0; at < delivered.length; at++) {
    if (isPauseDue(at)) yield "pause";
    const id = idOfEntry(delivered[at]!);
    advance(group, id, extent);
    if (!options.isAcknowledged)
      yield* loaded(() => pending.put({ id, consumer: consumer.number, atMs: nowMs, count: 1 }));
  }
  group.serve();
  return delivered;
}

/** Gives pending entries to the consumer. */
function* deliverAgain(
  context: DataContext,
  { stream, group }: Source,
  options: ReadOptions,
  shown: ShownEntries,
  claimed: readonly Delivery[],
): Steps<ByteString[]> {
  const entries: ByteString[] = [];
  const pace = new LookupPace(context.reader);
  for (const { id, count } of claimed) {
    const { number } = yield* loaded(() => seeConsumer(context, group, options.consumer));
    entries.push(shown.keep((yield* loaded(() => entryOf(stream, id)))!));
    yield* loaded(() =>
      group.pending.put({ id, consumer: number, atMs: context.session.nowMs, count: oneMore(count) }),
    );
    group.serve();
    if (pace.isSpent()) yield "pause";
  }
  return entries;
}

/** The entries that the consumer has not acknowledged, from an id on. They count as delivered once more. */
function* pendingOf(
  context: DataContext,
  { stream, group, after }: Source,
  options: ReadOptions,
  shown: ShownEntries,
  pace: LookupPace,
): Steps<ByteString[]> {
  const { nowMs } = context.session;
  const { pending } = group;
  const consumer = yield* loaded(() => seeConsumer(context, group, options.consumer));
  const ids = yield* pendingIds(group, consumer.number, after, options.count);
  const entries: ByteString[] = [];
  for (const id of ids) {
    const entry = yield* loaded(() => entryOf(stream, id));
    entries.push(shown.keep(entry ?? id));
    if (entry !== undefined) {
      const count = oneMore((yield* loaded(() => pending.of(id)))!.count);
      yield* loaded(() => pending.put({ id, consumer: consumer.number, atMs: nowMs, count }));
    }
    if (pace.isSpent()) yield "pause";
  }
  if (ids.length > 0) group.serve();
  return entries;
}

/** The first `count` ids of a consumer's pending entries behind `after`. */
function* pendingIds(
  { pending }: GroupEditor,
  consumer: number,
  after: StreamId,
  count: number,
): Steps<StreamId[]> {
  const ids: StreamId[] = [];
  for (;;) {
    const wanted = Math.min(ELEMENTS_A_TURN, count - ids.length);
    const page = yield* loaded(() => pending.idsOf(consumer, idAfter(ids.at(-1) ?? after), wanted));
    ids.push(...page);
    if (page.length < wanted || ids.length === count || ids.at(-1) === HIGHEST_ID) return ids;
    yield "pause";
  }
}

/** The facts of a stream, with its length and its first id. */
export function extentOf(stream: StreamView): StreamExtent | NotReady {
  const { facts, length } = stream;
  const first = length === 0 ? LOWEST_ID : stream.at(0);
  if (first === notReady) return notReady;
  const { lastId, highestDeletedId, entriesAdded, nextGroup } = facts;
  return { lastId, highestDeletedId, entriesAdded, nextGroup, length, firstId: idOfEntry(first) };
}
