// XACK and XPENDING: entries that were delivered but not acknowledged.
import type { ByteString } from "../../../../../base/primitives/index";
import { loaded, notReady } from "../../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../../database/kv/index";
import { shownDeliveries } from "../../../../../formats/rdb/index";
import { ValueType } from "../../../../../storage/engine/index";
import { ERR_NOT_INTEGER, ERR_STREAM_ID, ERR_SYNTAX, noKeyOrGroup } from "../../../errors";
import { useSteps } from "../../../table/command";
import type { UseSteps } from "../../../table/command";
import type { DataContext } from "../../../table/data-context";
import { integerWithin } from "../../integer-arguments";
import { isWrongType, placeOfKey } from "../../lookup";
import { isPauseDue } from "../../many-arguments";
import { writeReply } from "../../nested-replies";
import { ELEMENTS_A_TURN } from "../../pace";
import { idRangeOf } from "../ranges";
import { leadingIds } from "../removals";
import { idAfter, idOf } from "../stream-ids";
import type { StreamId } from "../stream-ids";
import { replyId } from "../stream-view";
import { openGroup, storedStream } from "./group-editor";
import { viewOfGroup } from "./group-view";
import type { GroupView } from "./group-view";
import { RELEASED } from "./pending-entries";
import type { Delivery } from "./pending-entries";

/** The usual case: one id. */
export function xackShort(context: DataContext): void | NotReady | UseSteps {
  const { args, reply, session } = context;
  const id = args.count === 4 ? idOf(args.string(3)) : undefined;
  if (id === undefined) return useSteps;
  const stream = storedStream(context, 1);
  if (stream === undefined || stream === notReady) return stream;
  const group = stream && openGroup(session, stream, args.string(2));
  if (group === notReady) return notReady;
  const isRemoved = group?.pending.remove(id);
  if (isRemoved === notReady) return notReady;
  if (isRemoved === true) group!.save();
  reply.integer(Number(isRemoved === true));
}

/** XACK key group id [id …] */
export function* xack(context: DataContext): Steps {
  const { args, reply, session } = context;
  const stream = yield* loaded(() => storedStream(context, 1));
  if (stream === undefined) return;
  const group = stream === null ? null : yield* loaded(() => openGroup(session, stream, args.string(2)));
  if (group === null) return reply.integer(0);
  const ids = yield* leadingIds(args, 3);
  if (3 + ids.length < args.count) return reply.error(ERR_STREAM_ID);
  if (ids.length > ELEMENTS_A_TURN) yield "long";
  let removed = 0;
  for (let at = 0; at < ids.length; at++) {
    if (yield* loaded(() => group.pending.remove(ids[at]!))) removed++;
    if (isPauseDue(at)) yield "pause";
  }
  if (removed > 0) group.save();
  reply.integer(removed);
}

/** The group that arguments 1 and 2 name. Returns undefined after replying with an error. */
function* namedGroup(context: DataContext): Steps<GroupView | undefined> {
  const { args, reader, reply } = context;
  const { database, key, header } = yield* loaded(() => placeOfKey(context));
  if (isWrongType(context, header, ValueType.stream)) return undefined;
  const name = args.string(2);
  const group = header && (yield* viewOfGroup(reader, { database, key, header }, name));
  return group ?? void reply.error(noKeyOrGroup(key, name));
}

/** XPENDING key group [[IDLE min-idle-time] start end count [consumer]] */
export function* xpending(context: DataContext): Steps {
  const { args, reply } = context;
  if (args.count === 3) return yield* summary(context);
  const isIdle = args.isWord(3, "IDLE");
  const rangeAt = isIdle ? 5 : 3;
  // Redis ignores surplus words up to the length of the longest form.
  if (args.count < rangeAt + 3 || args.count > 9) return reply.error(ERR_SYNTAX);
  const idleMs = isIdle ? integerWithin(args, 4) : 0;
  const count = integerWithin(args, rangeAt + 2);
  if (idleMs === undefined || count === undefined) return reply.error(ERR_NOT_INTEGER);
  const ids = idRangeOf(context, rangeAt, rangeAt + 1);
  if (typeof ids === "string") return reply.error(ids);
  const group = yield* namedGroup(context);
  if (group === undefined) return;
  const consumer = args.count > rangeAt + 3 ? args.string(rangeAt + 3) : undefined;
  const latestMs = idleMs <= 0 ? Infinity : context.reader.nowMs - idleMs;
  const limits = { first: ids.first, last: ids.last, latestMs, count: Math.max(0, count) };
  const found = yield* consumer === undefined ? ofAll(group, limits) : ofOne(group, consumer, limits);
  const { nowMs } = context.reader;
  reply.array(found.length);
  let [named, name] = [-1, ""];
  for (let at = 0; at < found.length; at++) {
    const { id, consumer: number, atMs, count: deliveries } = found[at]!;
    if (number !== named) [named, name] = [number, yield* loaded(() => group.nameOf(number))];
    reply.array(4);
    replyId(reply, id);
    reply.bulk(name);
    reply.integer(number === RELEASED ? -1 : Math.max(0, nowMs - atMs));
    reply.integer(shownDeliveries(deliveries));
    if (isPauseDue(at)) yield "pause";
  }
}

interface Limits {
  readonly first: StreamId;
  readonly last: StreamId;
  /** Only entries that were delivered at this time or before. */
  readonly latestMs: number;
  readonly count: number;
}

function* ofAll(group: GroupView, { first, last, latestMs, count }: Limits): Steps<Delivery[]> {
  const found: Delivery[] = [];
  if (count === 0) return [];
  const from = yield* loaded(() => group.pending.rankOf(first));
  if (Math.min(group.pending.length - from, count) > ELEMENTS_A_TURN) yield "long";
  yield* group.pending.eachPage(from, (deliveries) => {
    for (const delivery of deliveries) {
      if (delivery.id > last) return false;
      if ((delivery.consumer === RELEASED || delivery.atMs <= latestMs) && found.push(delivery) === count)
        return false;
    }
    return true;
  });
  return found;
}

function* ofOne(
  group: GroupView,
  name: ByteString,
  { first, last, latestMs, count }: Limits,
): Steps<Delivery[]> {
  const found: Delivery[] = [];
  const consumer = yield* loaded(() => group.consumer(name));
  if (consumer === null || count === 0) return found;
  for (let from = first; ;) {
    const ids = yield* loaded(() => group.pending.idsOf(consumer.number, from, ELEMENTS_A_TURN));
    for (const id of ids) {
      if (id > last || found.length === count) return found;
      const delivery = yield* loaded(() => group.pending.of(id));
      if (delivery!.atMs <= latestMs) found.push(delivery!);
    }
    // The id after the highest one is the lowest.
    if (ids.length < ELEMENTS_A_TURN || ids.at(-1) === last) return found;
    from = idAfter(ids.at(-1)!);
    yield "pause";
  }
}

/** The number of pending entries, the first and the last one, and the number for each consumer that has some. */
function* summary(context: DataContext): Steps {
  const { reply } = context;
  const group = yield* namedGroup(context);
  if (group === undefined) return;
  const { pending } = group;
  const { length } = pending;
  reply.array(4);
  reply.integer(length);
  if (length === 0) {
    reply.null();
    reply.null();
    return reply.nullArray();
  }
  const [first] = yield* loaded(() => pending.slice(0, 1));
  const [last] = yield* loaded(() => pending.slice(length - 1, length));
  replyId(reply, first!.id);
  replyId(reply, last!.id);
  const shown: [ByteString, number][] = [];
  for (const { name, number } of yield* group.allConsumers()) {
    const count = yield* loaded(() => pending.countOf(number));
    if (count > 0) shown.push([name, count]);
  }
  reply.array(shown.length);
  for (const [name, count] of shown) writeReply(reply, [name, String(count)]);
}
