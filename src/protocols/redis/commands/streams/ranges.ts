// Commands that read entries by their ids: XRANGE and XREVRANGE.
import { loaded } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import type { ReplyWriter } from "../../../../formats/resp/index";
import { PackedCursor } from "../../../../storage/engine/index";
import {
  ERR_NOT_INTEGER,
  ERR_STREAM_ID,
  ERR_STREAM_RANGE_END,
  ERR_STREAM_RANGE_START,
  ERR_SYNTAX,
} from "../../errors";
import type { DataContext, DataFunction } from "../../table/data-context";
import { integerWithin } from "../integer-arguments";
import type { ListView } from "../lists/list-view";
import { BORDERS, LEAF, copyLeaf } from "../collections/copied-leaf";
import { eachParts, elementsIn } from "../collections/counted-tree/leaf-parts";
import type { LeafPart } from "../collections/counted-tree/leaf-parts";
import { COPIED_A_TURN } from "../pace";
import { ID_BYTES, HIGHEST_ID, idAfter, noSuchId, rangeEndOf, idText } from "./stream-ids";
import type { StreamId } from "./stream-ids";
import { readStream, replyEntry } from "./stream-view";

/** The first and the last id of a range in arguments `startAt` and `endAt`, or the error to reply with. */
export function idRangeOf(
  { args }: DataContext,
  startAt: number,
  endAt: number,
): { readonly first: StreamId; readonly last: StreamId } | string {
  const first = rangeEndOf(args.string(startAt), true);
  if (first === undefined) return ERR_STREAM_ID;
  if (first === noSuchId) return ERR_STREAM_RANGE_START;
  const last = rangeEndOf(args.string(endAt), false);
  if (last === undefined) return ERR_STREAM_ID;
  return last === noSuchId ? ERR_STREAM_RANGE_END : { first, last };
}

/** The number of entries before `id`, with the entry itself. */
export function rankBehind(stream: ListView, id: StreamId): number | NotReady {
  return id === HIGHEST_ID ? stream.length : stream.rankOf(idAfter(id));
}

/** XRANGE key start end [COUNT count], or XREVRANGE key end start [COUNT count] */
export function range(isReversed: boolean): DataFunction {
  return function* (context) {
    const { args, reply } = context;
    const ids = isReversed ? idRangeOf(context, 3, 2) : idRangeOf(context, 2, 3);
    if (typeof ids === "string") return reply.error(ids);
    let count = Infinity;
    for (let at = 4; at < args.count; at += 2) {
      if (!args.isWord(at, "COUNT") || at + 1 === args.count) return reply.error(ERR_SYNTAX);
      const wanted = integerWithin(args, at + 1);
      if (wanted === undefined) return reply.error(ERR_NOT_INTEGER);
      count = Math.max(0, wanted);
    }
    const stream = yield* loaded(() => readStream(context));
    if (stream === undefined) return;
    if (stream === null) return reply.array(0);
    if (count === 0) return reply.nullArray();
    let from: number = yield* loaded(() => stream.rankOf(ids.first));
    let to = Math.max(from, yield* loaded(() => rankBehind(stream, ids.last)));
    if (isReversed) from = Math.max(from, to - count);
    else to = Math.min(to, from + count);
    yield* replyEntries(context, stream, from, to, isReversed);
  };
}

/** Replies with the entries whose ranks are in [from, to). Returns their size. */
export function* replyEntries(
  { reply }: DataContext,
  stream: ListView,
  from: number,
  to: number,
  isReversed = false,
): Steps<number> {
  if (to - from > COPIED_A_TURN / 5) yield "long";
  reply.array(to - from);
  let bytes = 0;
  yield* eachParts(stream, from, to, isReversed, (parts) => {
    for (const part of isReversed ? [...parts].reverse() : parts) {
      bytes += part.packed.length;
      if (copyLeaf(part, isReversed)) replyWithLeaf(reply, part);
      else
        for (const entry of isReversed ? elementsIn([part]).reverse() : elementsIn([part]))
          replyEntry(reply, entry);
    }
  });
  return bytes;
}

/** The same as `replyEntry` for each entry of a leaf that was just copied. */
function replyWithLeaf(reply: ReplyWriter, { packed, taken }: LeafPart): void {
  const { view } = LEAF;
  const u64At = (at: number): number => view.getUint32(at) * 2 ** 32 + view.getUint32(at + 4);
  const cursor = new PackedCursor(packed);
  for (let place = 0; place < 2 * taken; place += 2) {
    const start = BORDERS[place]!;
    const end = BORDERS[place + 1]!;
    const ms = u64At(start);
    const number = u64At(start + ID_BYTES / 2);
    reply.array(2);
    if (Math.max(ms, number) <= Number.MAX_SAFE_INTEGER) reply.bulkOfTwo(ms, number);
    else reply.bulk(idText(packed.slice(start, start + ID_BYTES)));
    let count = 0;
    for (cursor.end = start + ID_BYTES; cursor.end < end; count++) cursor.skip(1);
    reply.array(count);
    for (cursor.end = start + ID_BYTES; cursor.end < end && cursor.next();)
      reply.bulkViewed(LEAF, cursor.start, cursor.end);
  }
}
