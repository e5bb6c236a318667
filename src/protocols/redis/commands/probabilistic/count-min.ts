// CMS.*: a count-min sketch (Cormode and Muthukrishnan) has `depth` rows of `width` counters. An item adds to one counter in each row. The
// lowest of them is its estimate, which is never too low.
import type { BasaltError, ByteString } from "../../../../base/primitives/index";
import type { Steps } from "../../../../database/kv/index";
import { ValueType, changedHeader, u32String } from "../../../../storage/engine/index";
import { wrongArity } from "../../dispatch-errors";
import type { DataContext } from "../../table/data-context";
import { Access, Flags, countedKeys, inModule, keyAnd } from "../../table/rows";
import { isPauseDue } from "../many-arguments";
import { writeReply } from "../nested-replies";
import { Pace } from "../pace";
import { beforeWriting } from "../prepared-write";
import { refusal } from "../refusals";
import { elementsOf } from "../strings/string-values";
import type { ItemHash } from "./item-hash";
import {
  ANY_COUNT,
  MAX_SKETCH_BYTES,
  PAGE_BYTES,
  PagedValue,
  isWithin,
  pageOf,
  withoutLastZeros,
} from "./paged-value";
import type { Range, SketchKind } from "./paged-value";
import {
  eachItem,
  existing,
  newSketch,
  numberAt,
  numbersFrom,
  replyWithResults,
  reserve,
  saveSketch,
  sketchAt,
  sketchRow,
  sketchToRead,
} from "./sketch-command";

const COUNTER_BYTES = 4;
const MAX_COUNTER = 2 ** 32 - 1;
const RANGES = { width: [1, MAX_SKETCH_BYTES / COUNTER_BYTES], depth: [1, 1000], count: ANY_COUNT } as const;
const FRACTION: Range = [1e-15, 0.999, "real"];
/** CMS.MERGE holds this much of one source at a time. */
const WINDOW_BYTES = 128 * PAGE_BYTES;
/** CMS.MERGE adds up this many bytes of rows before it writes, so that it need not hold its group meanwhile. Pages of zeros have no row. */
const MAX_HELD_BYTES = 32 * 1024 * 1024;
const ROW_OVERHEAD_BYTES = 80;
type Name = keyof typeof RANGES;
type Source = readonly [sketch: PagedValue<Name>, weight: number];
type Rows = (readonly [page: number, row: ByteString])[];

export const COUNT_MIN: SketchKind<Name> = {
  type: ValueType.countMin,
  name: "CMSk-TYPE",
  letters: "CM",
  ranges: RANGES,
  errors: { absent: "CMS: key does not exist", present: "CMS: key already exists" },
  bytesOf: ({ width, depth }) => width * depth * COUNTER_BYTES,
};

/** The offsets of an item's counters. */
function countersOf({ facts: { width, depth } }: PagedValue<Name>, hash: ItemHash): number[] {
  return Array.from({ length: depth }, (_, row) => (row * width + hash.below(row, width)) * COUNTER_BYTES);
}

/** CMS.INITBYDIM key width depth */
function createByDimensions(context: DataContext): Steps {
  const width = numberAt(context.args, 2, "CMS: the width", RANGES.width);
  const depth = numberAt(context.args, 3, "CMS: the depth", RANGES.depth);
  return reserve(context, COUNT_MIN, { width, depth, count: 0, more: [] });
}

/** CMS.INITBYPROB key error probability. A counter exceeds its item by `error` × the total count at most half of the time. */
function createByProbability(context: DataContext): Steps {
  const width = Math.ceil(2 / numberAt(context.args, 2, "CMS: the error", FRACTION));
  const depth = Math.ceil(-Math.log2(numberAt(context.args, 3, "CMS: the probability", FRACTION)));
  return reserve(context, COUNT_MIN, { width, depth, count: 0, more: [] });
}

/** CMS.INCRBY key item increment [item increment …]. If a counter would overflow, nothing is changed. */
function* increment(context: DataContext): Steps {
  const { args, reply } = context;
  if (args.count % 2 !== 0) return reply.error(wrongArity("cms.incrby"));
  const amounts = yield* numbersFrom(args, 3, "CMS: an increment", [0, MAX_COUNTER], 2);
  const sketch = existing(COUNT_MIN, yield* sketchAt(context, COUNT_MIN));
  const pagesOf = (hash: ItemHash): number[] => countersOf(sketch, hash).map(pageOf);
  const estimates = yield* eachItem(context, sketch, { first: 2, step: 2, pagesOf }, (hash, at) => {
    const amount = amounts[at / 2 - 1]!;
    let estimate = Infinity;
    sketch.facts.count += amount;
    for (const offset of countersOf(sketch, hash)) {
      const sum = sketch.u32(offset) + amount;
      if (sum > MAX_COUNTER || !Number.isSafeInteger(sketch.facts.count))
        throw refusal("CMS: INCRBY overflow");
      sketch.setU32(offset, sum);
      estimate = Math.min(estimate, sum);
    }
    return estimate;
  });
  yield* saveSketch(context, sketch);
  yield* replyWithResults(reply, estimates);
}

function* query(context: DataContext): Steps {
  const sketch = existing(COUNT_MIN, yield* sketchToRead(context, COUNT_MIN));
  const pagesOf = (hash: ItemHash): number[] => countersOf(sketch, hash).map(pageOf);
  const estimates = yield* eachItem(context, sketch, { first: 2, pagesOf }, (hash) =>
    Math.min(...countersOf(sketch, hash).map((offset) => sketch.u32(offset))),
  );
  yield* replyWithResults(context.reply, estimates);
}

/** CMS.MERGE destination numkeys source [source …] [WEIGHTS weight [weight …]]. The weighted sum is a new incarnation, which is staged. */
function* merge(context: DataContext): Steps {
  const { args, reply } = context;
  const end = 3 + numberAt(args, 2, "CMS: the number of keys", [1, args.count - 3]);
  if (end < args.count && (!args.isWord(end, "WEIGHTS") || args.count !== 2 * end - 2))
    throw refusal("CMS: wrong number of keys/weights");
  const weights = yield* numbersFrom(args, end + 1, "CMS: a weight", [-(2 ** 20), 2 ** 20]);
  const old = existing(COUNT_MIN, yield* sketchAt(context, COUNT_MIN));
  const facts = { ...old.facts, count: 0 };
  const sources: Source[] = [];
  for (let at = 3; at < end; at++) {
    const source = existing(COUNT_MIN, yield* sketchToRead(context, COUNT_MIN, at));
    if (source.facts.width !== facts.width || source.facts.depth !== facts.depth)
      throw refusal("CMS: width/depth is not equal");
    const weight = weights[at - 3] ?? 1;
    sources.push([source, weight]);
    facts.count += weight * source.facts.count;
    if (isPauseDue(at)) yield "pause";
  }
  const overflow = (): BasaltError => refusal("CMS: MERGE overflow");
  if (!isWithin(facts.count, ANY_COUNT)) throw overflow();

  const held: Rows[] = [];
  let from = 0;
  for (let bytes = 0; from < old.bytes && bytes < MAX_HELD_BYTES; from += WINDOW_BYTES) {
    if (from > 0) yield "pause";
    const rows = yield* summedRows(sources, from, "pause");
    if (rows === undefined) throw overflow();
    if (rows.length > 0) held.push(rows);
    for (const [, { length }] of rows) bytes += ROW_OVERHEAD_BYTES + length;
  }

  yield* beforeWriting(context);
  const { session } = context;
  const { database, key, header } = old.place;
  const version = session.newVersion();
  const prefix = elementsOf(database, key, version);
  // The sources are unchanged, but their snapshot has ended.
  const current = sources.map(([{ place, facts: own }, weight]): Source => [
    new PagedValue(session, COUNT_MIN, place, own),
    weight,
  ]);
  for (let part = 0; part < held.length || from < old.bytes; part++) {
    if (part > 0) yield "stage";
    const rows = held[part] ?? (yield* summedRows(current, from, "stage"));
    if (part >= held.length) from += WINDOW_BYTES;
    if (rows === undefined) {
      session.abandonElements(database, key, changedHeader(header!, version));
      throw overflow();
    }
    for (const [page, row] of rows) session.put(prefix + u32String(page), row);
  }
  yield* saveSketch(context, newSketch(context, COUNT_MIN, facts, old), version);
  reply.ok();
}

/** The rows with the weighted sums of the window that begins at this byte. undefined after an overflow. */
function* summedRows(
  sources: readonly Source[],
  from: number,
  pause: "pause" | "stage",
): Steps<Rows | undefined> {
  const bytes = Math.min(sources[0]![0].bytes - from, WINDOW_BYTES);
  const sums = new Float64Array((Math.ceil(bytes / PAGE_BYTES) * PAGE_BYTES) / COUNTER_BYTES);
  const pace = new Pace();
  for (const [source, weight] of sources) {
    yield* source.load(from, from + bytes);
    for (let start = 0; start < bytes; start += PAGE_BYTES) {
      const page = source.pageAt(from + start);
      for (let at = 0; at < PAGE_BYTES && start + at < bytes; at += COUNTER_BYTES)
        sums[(start + at) / COUNTER_BYTES]! += weight * page.readUInt32LE(at);
    }
    source.release();
    if (pace.isSpentByItem(4 * bytes)) yield pause;
  }
  for (let at = 0; at < sums.length; at++) if (sums[at]! < 0 || sums[at]! > MAX_COUNTER) return undefined;
  const counters = Buffer.from(new Uint32Array(sums).buffer);
  const rows: Rows = [];
  for (let start = 0; start < bytes; start += PAGE_BYTES) {
    const row = withoutLastZeros(counters.subarray(start, start + PAGE_BYTES));
    if (row !== "") rows.push([pageOf(from + start), row]);
  }
  return rows;
}

function* describe(context: DataContext): Steps {
  const { width, depth, count } = existing(COUNT_MIN, yield* sketchToRead(context, COUNT_MIN)).facts;
  writeReply(context.reply, { width, depth, count });
}

const MODULE = { group: "cms", category: "cms" };

export const COUNT_MIN_COMMANDS = inModule<DataContext>(MODULE, [
  sketchRow("cms.initbydim", 4, Flags.fastAdd, createByDimensions),
  sketchRow("cms.initbyprob", 4, Flags.fastAdd, createByProbability),
  sketchRow("cms.incrby", -4, Flags.add, increment),
  sketchRow("cms.query", -3, Flags.read, query),
  sketchRow("cms.merge", -4, Flags.add, merge, keyAnd(Access.update, countedKeys(Access.read, 2))),
  sketchRow("cms.info", 2, Flags.fastRead, describe),
]);
