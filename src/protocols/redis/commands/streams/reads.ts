// XREAD returns the entries behind given ids, and waits for new ones if there are none.
import { loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import { ValueType } from "../../../../storage/engine/index";
import { ERR_GREATER_WITHOUT_GROUP, ERR_STREAM_ID } from "../../errors";
import type { DataContext } from "../../table/data-context";
import { awaitData, hasChangedType, isPassedOver } from "../blocking";
import { loadHeaders, pauseForHeaders } from "../lookup";
import { eachInSteps, isPauseDue, wordsOf } from "../many-arguments";
import { LookupPace, Pace } from "../pace";
import { replyEntries } from "./ranges";
import { readOptionsOf } from "./read-options";
import type { ReadOptions } from "./read-options";
import { LOWEST_ID, idAfter, idOf, idText } from "./stream-ids";
import type { StreamId } from "./stream-ids";
import { readStream } from "./stream-view";
import type { StreamView } from "./stream-view";

/** A stream that XREAD names. */
interface Source {
  readonly keyAt: number;
  readonly stream: StreamView | null;
  /** The last entry that the client knows. */
  readonly after: StreamId;
  /** The id is "+": the client wants the last entry, if there is one. */
  readonly wantsLast: boolean;
}

/** Finds the streams; after a wait, only the one that has ended it. Returns undefined after replying with an error. */
function* sourcesOf(context: DataContext, { keysAt, streams }: ReadOptions): Steps<Source[] | undefined> {
  const { args, connection, reader, reply } = context;
  const database = reader.database(connection.database);
  yield* loadHeaders(context, database, keysAt, keysAt + streams);
  const sources: Source[] = [];
  for (let keyAt = keysAt; keyAt < keysAt + streams; keyAt++) {
    if (isPassedOver(context, keyAt)) continue;
    if (isPauseDue(keyAt)) yield* pauseForHeaders(context, database, keyAt, keysAt + streams);
    const isOtherType = yield* loaded(() => hasChangedType(context, keyAt, ValueType.stream));
    const stream = isOtherType ? null : yield* loaded(() => readStream(context, keyAt));
    if (stream === undefined) return undefined;
    const text = args.string(keyAt + streams);
    const wantsLast = text === "+";
    const after = text === "$" || wantsLast ? (stream?.facts.lastId ?? LOWEST_ID) : idOf(text);
    if (after === undefined) {
      reply.error(text === ">" ? ERR_GREATER_WITHOUT_GROUP : ERR_STREAM_ID);
      return undefined;
    }
    sources.push({ keyAt, stream, after, wantsLast });
  }
  return sources;
}

/** XREAD [COUNT count] [BLOCK milliseconds] STREAMS key [key …] id [id …] */
export function* xread(context: DataContext): Steps {
  const { args, reply } = context;
  const options = readOptionsOf(args, false);
  if (typeof options === "string") return reply.error(options);
  const sources = yield* sourcesOf(context, options);
  if (sources === undefined) return;
  const found: { keyAt: number; stream: StreamView; from: number }[] = [];
  const lookups = new LookupPace(context.reader);
  for (const { keyAt, stream, after, wantsLast } of sources) {
    if (lookups.isSpent()) yield "pause";
    if (wantsLast && stream !== null && stream.length > 0)
      found.push({ keyAt, stream, from: stream.length - 1 });
    if (stream === null || after >= stream.facts.lastId) continue;
    const from = yield* loaded(() => stream.rankOf(idAfter(after)));
    if (from < stream.length) found.push({ keyAt, stream, from });
  }
  if (found.length > 0) {
    replyStreams(context, found.length);
    const pace = new Pace();
    for (const { keyAt, stream, from } of found) {
      replyKey(context, keyAt);
      const bytes = yield* replyEntries(context, stream, from, Math.min(stream.length, from + options.count));
      if (pace.isSpentByItem(bytes)) yield "pause";
    }
    return;
  }
  const { keysAt, streams, timeoutMs } = options;
  if (timeoutMs === undefined) return reply.nullArray();
  const keys = wordsOf(args, keysAt, keysAt + streams);
  const lastWords: string[] = [];
  // After a wait, the words are ids already.
  if (sources.length === streams) yield* eachInSteps(sources, ({ after }) => lastWords.push(idText(after)));
  const wait = { type: ValueType.stream, keys, timeoutMs, lastWords };
  if (!awaitData(context, wait)) reply.nullArray();
}

/** Begins the reply of XREAD. In RESP3 it is a map. */
export function replyStreams({ reply }: DataContext, count: number): void {
  if (reply.protocol === 3) reply.map(count);
  else reply.array(count);
}

/** The entries of the stream follow. */
export function replyKey({ args, reply }: DataContext, keyAt: number): void {
  if (reply.protocol === 2) reply.array(2);
  reply.bulk(args.string(keyAt));
}
