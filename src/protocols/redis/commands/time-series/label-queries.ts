// The commands that read all series with certain labels. They receive a view of each group, so they work through any node.
import { assert, slotOfString } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { allReady, loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import type { ReplyWriter } from "../../../../formats/resp/index";
import { LABELS_SUB_KEY, changedHeader } from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import type { GroupView } from "../../keyspace/group-view";
import type { DataContext, DataEvaluation } from "../../table/data-context";
import { eachInSteps, eachTextInSteps, wordsOf } from "../many-arguments";
import { writeReply } from "../nested-replies";
import { Pace } from "../pace";
import { checkArity, replyOfRefusal } from "../refusals";
import { sorted } from "../sorted-sets/result-order";
import { withResultSize } from "../sorted-sets/result-size";
import { ChunkCursor } from "./chunk-cursor";
import { filterOf } from "./label-filters";
import { charge, matchingSeries, partsOf } from "./label-search";
import type { LabelSearch, Match } from "./label-search";
import { labelsOf, seriesError, seriesNamed } from "./lookups";
import type { Labels } from "./lookups";
import { MAX_LABELS } from "./options";
import { MGET_OPTIONS, MRANGE_OPTIONS, queryOf, readOptionsOf } from "./range-options";
import type { ReadOptions } from "./range-options";
import { eachRow, spanOf } from "./range-reads";
import type { RangeQuery } from "./range-reads";
import { addOpenBucket, bucketCheck } from "./reads";
import { eachReducedRow } from "./reduced-rows";
import type { GroupRead } from "./reduced-rows";
import { writeLabels, writeRows, writeSampleOrNothing } from "./replies";
import { Series } from "./series";

/** For pacing: opening a series costs as much as this many items of a reply. */
const SERIES_ITEMS = 10;
const SMALL_GROUP = 4;

interface Search extends LabelSearch {
  readonly context: DataContext;
  readonly views: readonly Pick<GroupView, "owned" | "reader">[];
}

interface Member extends Match {
  /** Set if it was read ahead. */
  header?: ValueHeader;
}

/** What a visit of the series needs beside their headers. */
interface Needs {
  readonly labels?: boolean;
  /** A destination gets the open bucket of its rule. */
  readonly latest?: boolean | undefined;
  /** The visit reads these rows. */
  readonly query?: RangeQuery;
}

function overLabels(run: (search: Search) => Steps): DataEvaluation {
  function start(context: DataContext, views: Search["views"]): Steps {
    const { database, isInTransaction } = context.connection;
    return withResultSize(context.server, function* (size) {
      try {
        // A transaction may guess that a header is absent, although a scan has shown it.
        yield* run({ context, views, database, size, mayScanHeaders: !isInTransaction });
      } catch (error) {
        context.reply.error(replyOfRefusal(error));
      }
    });
  }
  return {
    *run(context) {
      yield "long";
      yield* start(context, [{ reader: context.reader }]);
    },
    runOverGroups: start,
    coversCluster: true,
  };
}

/** Like KEYS, it needs no right to the keys that it lists. */
export const queryIndex = overLabels(function* (search) {
  const { args, reply } = search.context;
  checkArity(args, 1 + MAX_LABELS);
  const matches = yield* matchingSeries({ ...search, mayScanHeaders: true }, wordsOf(args, 1).map(filterOf));
  reply.set(matches.length);
  yield* eachInSteps(matches, ({ key }) => reply.bulk(key));
});

export const mget = overLabels(function* (search) {
  const { args, reply } = search.context;
  const options = readOptionsOf(args, 1, MGET_OPTIONS);
  const matches = yield* readableMatches(search, "ts.mget", options);
  writeCount(reply, matches.length);
  const needs = { labels: options.shownLabels !== undefined, latest: options.latest };
  yield* eachSeries(search, matches, needs, (series, labels) => {
    writeHead(reply, series.key, 1, shownOf(options, labels));
    writeSampleOrNothing(reply, series.newest);
    return undefined;
  });
});

export function mranging(name: string, isReversed: boolean): DataEvaluation {
  return overLabels(function* (search) {
    const { args, reply } = search.context;
    const options = readOptionsOf(args, 3, MRANGE_OPTIONS);
    const { latest, shownLabels } = options;
    const query = queryOf(args, 1, options, isReversed);
    const matches = yield* readableMatches(search, name, options);
    if (options.reportsEmpty === true) {
      const check = bucketCheck(query, matches.length);
      yield* eachSeries(search, matches, { latest }, (series, _, oldestMs) => check(series, oldestMs));
    }
    if (options.grouping !== undefined) return yield* replyWithGroups(search, matches, options, query);
    writeCount(reply, matches.length);
    const needs = { labels: shownLabels !== undefined, latest, query };
    yield* eachSeries(search, matches, needs, (series, labels, oldestMs) => {
      writeHead(reply, series.key, reply.protocol === 3 ? 2 : 1, shownOf(options, labels));
      if (reply.protocol === 3) writeReply(reply, { aggregators: query.aggregation?.aggregators ?? [] });
      return writeRows(reply, (visit) => eachRow(series, oldestMs, query, visit));
    });
  });
}

function* readableMatches(
  search: Search,
  command: string,
  { filters }: ReadOptions,
): Steps<readonly Match[]> {
  if (filters === undefined) throw seriesError("missing FILTER argument");
  const matches = yield* matchingSeries(search, filters);
  yield* eachInSteps(matches, ({ key }) => {
    if (!search.context.connection.mayRead(command, key))
      throw seriesError(
        "current user doesn't have read permission to one or more keys that match the specified filter",
      );
  });
  return matches;
}

/** `oldestMs`: the series' samples before this time have expired. A visit may return the number of rows that it has read. */
function* eachSeries(
  { context, database, views }: Search,
  matches: readonly Member[],
  needs: Needs,
  visit: (series: Series, labels: Labels, oldestMs: number) => Steps<number | void> | undefined,
): Steps {
  function* find(key: ByteString): Steps<Series | undefined> {
    for (const { owned, reader } of views) {
      if (owned?.hasSlot(slotOfString(key)) === false) continue;
      const series = yield* seriesNamed(reader, database, key);
      if (series !== undefined) return series;
    }
    return undefined;
  }
  const pace = new Pace();
  for (const part of partsOf(matches)) {
    const opened = yield* seriesOf(part, database);
    const labels = needs.labels === true ? yield* labelsOfAll(opened) : [];
    if (context.connection.isInTransaction && needs.query !== undefined) yield* askAhead(opened, needs.query);
    for (const [at, series] of opened.entries()) {
      const { oldestLiveMs } = series;
      const packed = labels[at] ?? "";
      if (needs.latest === true) yield* addOpenBucket(context, series, find);
      const steps = visit(series, labelsOf(packed), oldestLiveMs);
      const rows = (steps && (yield* steps)) ?? 0;
      const samples = needs.query === undefined ? 0 : Math.min(series.count, series.samplesPerChunk);
      if (pace.isSpentByItem(packed.length, SERIES_ITEMS + rows / 4 + samples / 32)) yield "pause";
    }
  }
}

function* seriesOf(members: readonly Member[], logical: number): Steps<Series[]> {
  const headers = yield* headersOf(members, logical);
  return members.map(({ key, reader }, at) =>
    Series.of(reader, { database: reader.database(logical), key, header: headers[at]! }),
  );
}

function* headersOf(members: readonly Member[], logical: number): Steps<ValueHeader[]> {
  const headers = yield* loaded(() =>
    allReady(
      members.map(({ header, key, reader }) => header ?? reader.header(reader.database(logical), key)),
    ),
  );
  return headers.map((header) => {
    assert(header !== null, "a view keeps the series that it has shown");
    return changedHeader(header, {});
  });
}

function labelsOfAll(opened: readonly Series[]): Steps<readonly (ByteString | null)[]> {
  return loaded(() => allReady(opened.map(({ prefix, reader }) => reader.get(prefix + LABELS_SUB_KEY))));
}

/** All writes wait for a transaction that queries labels. So it fetches the first chunks of many series in one round. */
function* askAhead(opened: readonly Series[], query: RangeQuery): Steps {
  let isReady = true;
  for (const series of opened) {
    const [fromMs, toMs] = spanOf(series.oldestLiveMs, query);
    isReady = new ChunkCursor(series, fromMs, toMs, query.isReversed).hasFirstPage() && isReady;
  }
  if (!isReady) yield "load";
}

function* replyWithGroups(
  search: Search,
  matches: readonly Match[],
  options: ReadOptions,
  query: RangeQuery,
): Steps {
  const { reply } = search.context;
  const { label, reducer } = options.grouping!;
  const groups = yield* groupsOf(search, matches, label);
  const read: GroupRead<Member> = (members, part, visitorOf) => {
    let at = 0;
    return eachSeries(
      search,
      members,
      { latest: options.latest, query: part },
      function* (series, _, oldestMs) {
        const visit = visitorOf(at++);
        let rows = 0;
        yield* eachRow(series, oldestMs, part, (timeMs, values) => {
          rows++;
          visit(timeMs, values);
        });
        return rows;
      },
    );
  };
  writeCount(reply, groups.size);
  const pace = new Pace();
  for (const part of partsOf(yield* sorted([...groups.keys()], (one, other) => (one < other ? -1 : 1)))) {
    // A load for each small group would cost more than its rows.
    const few = part.flatMap((value) => groups.get(value)!.slice(0, SMALL_GROUP));
    const headers = yield* headersOf(few, search.database);
    for (const [at, member] of few.entries()) member.header = headers[at]!;
    for (const value of part) {
      const members = groups.get(value)!;
      groups.delete(value);
      yield* writeGroupHead(reply, options, value, members);
      const rows = yield* writeRows(reply, (visit) => eachReducedRow(members, read, query, reducer, visit));
      if (pace.isSpentByItem(value.length, SERIES_ITEMS * members.length + rows)) yield "pause";
    }
  }
}

function* writeGroupHead(
  reply: ReplyWriter,
  options: ReadOptions,
  value: ByteString,
  members: readonly Match[],
): Steps {
  const { label, reducer } = options.grouping!;
  const keys = members.map(({ key }) => key);
  const labels = new Map([[label, value]]);
  if (reply.protocol === 2 && options.shownLabels !== undefined)
    labels.set("__reducer__", reducer).set("__source__", keys.join());
  writeHead(reply, `${label}=${value}`, reply.protocol === 3 ? 3 : 1, shownOf(options, labels));
  if (reply.protocol === 2) return;
  writeReply(reply, { reducers: [reducer] });
  writeReply(reply, { sources: (to) => to.array(keys.length) });
  yield* eachTextInSteps(keys, new Pace(), (key) => reply.bulk(key));
}

/** The series by their value of a label. */
function* groupsOf(
  search: Search,
  matches: readonly Match[],
  label: ByteString,
): Steps<Map<ByteString, Member[]>> {
  const groups = new Map<ByteString, Member[]>();
  yield* eachSeries(search, matches, { labels: true }, ({ key, reader }, labels) => {
    const value = labels.get(label);
    if (value === undefined || groups.get(value)?.push({ key, reader }) !== undefined) return undefined;
    // The value is a part of the row of labels, and keeps all of it in memory.
    charge(search.size, [...labels].join());
    groups.set(value, [{ key, reader }]);
    return undefined;
  });
  return groups;
}

function shownOf(
  { shownLabels = [] }: ReadOptions,
  labels: Labels,
): (readonly [ByteString, ByteString | undefined])[] {
  return shownLabels === "all" ? [...labels] : shownLabels.map((name) => [name, labels.get(name)]);
}

/** The series are a map in RESP3, and an array of arrays in RESP2. */
function writeCount(reply: ReplyWriter, count: number): void {
  if (reply.protocol === 3) reply.map(count);
  else reply.array(count);
}

/** `furtherParts` follow the labels. */
function writeHead(
  reply: ReplyWriter,
  name: ByteString,
  furtherParts: number,
  labels: Parameters<typeof writeLabels>[1],
): void {
  if (reply.protocol === 2) reply.array(2 + furtherParts);
  reply.bulk(name);
  if (reply.protocol === 3) reply.array(1 + furtherParts);
  writeLabels(reply, labels);
}
