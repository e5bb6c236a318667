// CMS.*: a count-min sketch (Cormode and Muthukrishnan) has `depth` rows of `width` counters. An item adds to one counter in each row. The
// lowest of them is its estimate, which is never too low.
import type { BasaltError } from "../../../../base/index";
import type { Steps } from "../../../../kv/index";
import { ValueType, changedHeader, u32String } from "../../../../storage/index";
import { wrongArity } from "../../dispatch-errors";
import type { DataCommand, DataContext } from "../../table/data-context";
import { Access, Flags, countedKeys, inGroup, keyAnd } from "../../table/rows";
import { isPauseDue } from "../many-arguments";
import { writeReply } from "../nested-replies";
import { Pace } from "../pace";
import { beforeWriting } from "../prepared-write";
import { refusal } from "../refusals";
import { elementsOf } from "../strings/string-values";
import type { ItemHash } from "./item-hash";
import { ANY_COUNT, MAX_SKETCH_BYTES, PAGE_BYTES, isWithin, pageOf, withoutLastZeros } from "./paged-value";
import type { PagedValue, Range, SketchKind } from "./paged-value";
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
/** Up to this size, CMS.MERGE adds everything up before it writes, so that it need not hold its group meanwhile. */
const MAX_HELD_BYTES = 32 * 1024 * 1024;
type Name = keyof typeof RANGES;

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
  const isHeld = old.bytes <= MAX_HELD_BYTES;
  if (!isHeld) yield* beforeWriting(context);
  const facts = { ...old.facts, count: 0 };
  const sources: (readonly [source: PagedValue<Name>, weight: number])[] = [];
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

  /** undefined after an overflow. */
  function* windowAt(from: number): Steps<Buffer | undefined> {
    const sums = yield* sumsOf(sources, from, Math.min(old.bytes, from + WINDOW_BYTES));
    return sums.some((sum) => sum < 0 || sum > MAX_COUNTER)
      ? undefined
      : Buffer.from(Uint32Array.from(sums).buffer);
  }
  const held: Buffer[] = [];
  for (let from = 0; isHeld && from < old.bytes; from += WINDOW_BYTES) {
    if (from > 0) yield "pause";
    const bytes = yield* windowAt(from);
    if (bytes === undefined) throw overflow();
    held.push(bytes);
  }

  yield* beforeWriting(context);
  const { session } = context;
  const { database, key, header } = old.place;
  const version = session.newVersion();
  const prefix = elementsOf(database, key, version);
  for (let from = 0; from < old.bytes; from += WINDOW_BYTES) {
    if (from > 0) yield "stage";
    const bytes = held[from / WINDOW_BYTES] ?? (yield* windowAt(from));
    if (bytes === undefined) {
      if (from > 0) session.abandonElements(database, key, changedHeader(header!, version));
      throw overflow();
    }
    for (let at = 0; at < bytes.length; at += PAGE_BYTES) {
      const row = withoutLastZeros(bytes.subarray(at, at + PAGE_BYTES));
      if (row !== "") session.put(prefix + u32String(pageOf(from + at)), row);
    }
  }
  yield* saveSketch(context, newSketch(context, COUNT_MIN, facts, old), version);
  reply.ok();
}

/** The weighted sums of the counters in the bytes [from, to). */
function* sumsOf(
  sources: readonly (readonly [PagedValue<Name>, number])[],
  from: number,
  to: number,
): Steps<Float64Array> {
  const sums = new Float64Array((to - from) / COUNTER_BYTES);
  const pace = new Pace();
  for (const [source, weight] of sources) {
    yield* source.load(from, to);
    for (let at = 0; at < sums.length; at++) sums[at]! += weight * source.u32(from + at * COUNTER_BYTES);
    source.release();
    if (pace.isSpentByItem(8 * (to - from))) yield "pause";
  }
  return sums;
}

function* describe(context: DataContext): Steps {
  const { width, depth, count } = existing(COUNT_MIN, yield* sketchToRead(context, COUNT_MIN)).facts;
  writeReply(context.reply, { width, depth, count });
}

export const COUNT_MIN_COMMANDS: readonly DataCommand[] = inGroup("cms", [
  sketchRow("cms.initbydim", 4, Flags.fastAdd, createByDimensions),
  sketchRow("cms.initbyprob", 4, Flags.fastAdd, createByProbability),
  sketchRow("cms.incrby", -4, Flags.add, increment),
  sketchRow("cms.query", -3, Flags.read, query),
  sketchRow("cms.merge", -4, Flags.add, merge, keyAnd(Access.update, countedKeys(Access.read, 2))),
  sketchRow("cms.info", 2, Flags.fastRead, describe),
]);
