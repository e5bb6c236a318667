// TOPK.*: finds the most frequent items with HeavyKeeper (Gong and others, 2018). An item has one bucket in each of `depth` rows. A bucket
// counts one fingerprint. Any other item wears that count down, with the probability decay^count, and takes the bucket at 0. So frequent
// items keep their buckets.
//
// The k items with the highest counts form a binary heap, whose root has the lowest. The array begins with it:
//
//   k × (count u32 ‖ hash of the item u64 ‖ number of its text + 1 u32)  ‖  depth × width × (fingerprint u32 ‖ count u32)
import type { ByteString, SeededRandom } from "../../../../base/primitives/index";
import { allReady, loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import { ValueType } from "../../../../storage/engine/index";
import { wrongArity } from "../../dispatch-errors";
import type { DataContext } from "../../table/data-context";
import { Flags, inModule } from "../../table/rows";
import { ARGUMENTS_A_PART } from "../many-arguments";
import { double, writeReply } from "../nested-replies";
import { ELEMENTS_A_TURN, Pace } from "../pace";
import { checkArity, refusal } from "../refusals";
import type { ItemHash } from "./item-hash";
import { MAX_SKETCH_BYTES, pageOf } from "./paged-value";
import type { PagedValue, Range, SketchKind } from "./paged-value";
import {
  eachItem,
  existing,
  numberAt,
  replyWithResults,
  reserve,
  saveSketch,
  sketchAt,
  sketchRow,
  sketchToRead,
} from "./sketch-command";
import type { ItemResult } from "./sketch-command";

const ENTRY_BYTES = 16;
const BUCKET_BYTES = 8;
const MAX_COUNT = 2 ** 32 - 1;
const MAX_ITEM_BYTES = 16 * 1024;
const RANGES = {
  k: [1, 10_000],
  width: [1, MAX_SKETCH_BYTES / BUCKET_BYTES],
  depth: [1, 100],
  decay: [1e-9, 1, "real"],
  /** The entries of the heap that have an item. */
  listed: [0, 10_000],
} as const;
const INCREMENT: Range = [0, 100_000];
/** The hashes after these two choose the buckets. */
const NAMING_HASHES = 2;
type Name = keyof typeof RANGES;
type TopK = PagedValue<Name>;

export const TOP_K: SketchKind<Name> = {
  type: ValueType.topK,
  name: "TopK-TYPE",
  letters: "TK",
  ranges: RANGES,
  errors: { absent: "TopK: key does not exist", present: "TopK: key already exists" },
  bytesOf: ({ k, width, depth }) => k * ENTRY_BYTES + width * depth * BUCKET_BYTES,
  textsOf: ({ k }) => ({ count: k, maxBytes: MAX_ITEM_BYTES }),
};

function bucketsOf({ facts: { k, width, depth } }: TopK, hash: ItemHash): number[] {
  return Array.from(
    { length: depth },
    (_, row) => k * ENTRY_BYTES + (row * width + hash.below(NAMING_HASHES + row, width)) * BUCKET_BYTES,
  );
}

/** Counts an item in its buckets, and returns the highest of their counts. */
function* countIn(
  list: TopK,
  hash: ItemHash,
  amount: number,
  random: SeededRandom,
  pace: Pace,
): Steps<number> {
  const { decay } = list.facts;
  let highest = 0;
  if (amount === 0) return highest;
  for (const bucket of bucketsOf(list, hash)) {
    const isOwn = list.u32(bucket) === hash.at(0);
    const old = list.u32(bucket + 4);
    let [count, left] = [old, amount];
    while (!isOwn && count > 0 && left > 0) {
      // The number of tries that fail before one wears the count down has a geometric distribution.
      left -= Math.floor(Math.log1p(-random.fraction()) / Math.log1p(-(decay ** count))) || 0;
      // The try that takes the bucket counts for the new item.
      if (left > 0 && --count > 0) left--;
    }
    if (isOwn || count === 0) {
      list.setU32(bucket, hash.at(0));
      count = Math.min(MAX_COUNT, count + left);
      highest = Math.max(highest, count);
    }
    if (count !== old) list.setU32(bucket + 4, count);
    if (pace.isSpent(isOwn ? 0 : 64 * Math.min(old, amount))) yield "pause";
  }
  return highest;
}

/** Loads the heap, and returns the offset of the item's entry. */
function* entryOf(list: TopK, hash: ItemHash, pace: Pace): Steps<number | undefined> {
  const end = list.facts.k * ENTRY_BYTES;
  yield* list.load(0, end);
  if (pace.isSpent(2 * end)) yield "pause";
  const [first, second] = [hash.at(0), hash.at(1)];
  for (let at = 0; at < end; at += ENTRY_BYTES)
    if (list.u32(at + 4) === first && list.u32(at + 8) === second && list.u32(at + 12) > 0) return at;
  return undefined;
}

/** Puts an entry at `at`, or below it if its children do not have higher counts. */
function sink(list: TopK, at: number, entry: readonly [count: number, ...rest: number[]]): void {
  const end = list.facts.k * ENTRY_BYTES;
  for (let child = 2 * at + ENTRY_BYTES; child < end; child = 2 * at + ENTRY_BYTES) {
    if (child + ENTRY_BYTES < end && list.u32(child + ENTRY_BYTES) < list.u32(child)) child += ENTRY_BYTES;
    if (list.u32(child) > entry[0]) break;
    for (let word = 0; word < ENTRY_BYTES; word += 4) list.setU32(at + word, list.u32(child + word));
    at = child;
  }
  entry.forEach((word, index) => list.setU32(at + 4 * index, word));
}

/** Returns the item that had to leave the list, or null. */
function* rank(
  list: TopK,
  hash: ItemHash,
  item: ByteString,
  counting: Steps<number>,
  pace: Pace,
): Steps<ByteString | null> {
  const { facts } = list;
  const count = yield* counting;
  if (count === 0 || count < list.u32(0)) return null;
  const known = yield* entryOf(list, hash, pace);
  const at = known ?? 0;
  const oldText = list.u32(at + 12);
  if (oldText === 0) facts.listed = Math.min(facts.k, facts.listed + 1);
  const text = ((oldText || facts.listed) - 1) % facts.k;
  const expelled = known === undefined && oldText > 0 ? yield* loaded(() => list.text(text)) : null;
  if (known === undefined) list.setText(text, item);
  // Other items may have worn the buckets down since the entry got its count.
  sink(list, at, [Math.max(count, list.u32(at)), hash.at(0), hash.at(1), text + 1]);
  return expelled;
}

/** TOPK.RESERVE key k [width depth decay] */
function* reserveList(context: DataContext): Steps {
  const { args, reply } = context;
  if (args.count !== 3 && args.count !== 6) return reply.error(wrongArity("topk.reserve"));
  const facts = { k: 0, width: 8, depth: 7, decay: 0.9, listed: 0, more: [] };
  for (const [at, name] of (["k", "width", "depth", "decay"] as const).slice(0, args.count - 2).entries())
    facts[name] = numberAt(args, 2 + at, `TopK: ${name}`, RANGES[name]);
  yield* reserve(context, TOP_K, facts);
}

/** TOPK.ADD key item [item …], and TOPK.INCRBY key item increment [item increment …] */
function adding(step: 1 | 2): (context: DataContext) => Steps {
  return function* (context) {
    const { args, connection, reply } = context;
    if (args.count % step !== 0) return reply.error(wrongArity("topk.incrby"));
    const list = existing(TOP_K, yield* sketchAt(context, TOP_K));
    const pace = new Pace();
    const pagesOf = (hash: ItemHash): number[] => [0, ...bucketsOf(list, hash).map(pageOf)];
    const expelled = yield* eachItem(context, list, { first: 2, step, pagesOf }, (hash, at) => {
      if (args.length(at) > MAX_ITEM_BYTES)
        throw refusal(`TopK: an item may have at most ${MAX_ITEM_BYTES} bytes`);
      const amount = step === 1 ? 1 : numberAt(args, at + 1, "TopK: an increment", INCREMENT);
      return rank(list, hash, args.string(at), countIn(list, hash, amount, connection.random, pace), pace);
    });
    yield* saveSketch(context, list);
    yield* replyWithResults(reply, expelled);
  };
}

/** TOPK.QUERY and TOPK.COUNT key item [item …] */
function asking(
  ask: (list: TopK, hash: ItemHash, pace: Pace) => Steps<ItemResult>,
): (context: DataContext) => Steps {
  return function* (context) {
    const list = existing(TOP_K, yield* sketchToRead(context, TOP_K));
    const pace = new Pace();
    const pagesOf = (hash: ItemHash): number[] => bucketsOf(list, hash).map(pageOf);
    yield* replyWithResults(
      context.reply,
      yield* eachItem(context, list, { first: 2, pagesOf }, (hash) => ask(list, hash, pace)),
    );
  };
}

function* isListed(list: TopK, hash: ItemHash, pace: Pace): Steps<boolean> {
  return (yield* entryOf(list, hash, pace)) !== undefined;
}

function* countOf(list: TopK, hash: ItemHash): Steps<number> {
  return Math.max(
    ...bucketsOf(list, hash).map((bucket) => (list.u32(bucket) === hash.at(0) ? list.u32(bucket + 4) : 0)),
  );
}

/** TOPK.LIST key [WITHCOUNT]: the most frequent item comes first. */
function* showList(context: DataContext): Steps {
  const { args, reply } = context;
  const withCounts = args.count === 3 && args.isWord(2, "WITHCOUNT");
  checkArity(args, withCounts ? 3 : 2);
  const list = existing(TOP_K, yield* sketchToRead(context, TOP_K));
  const { k } = list.facts;
  if (k > ELEMENTS_A_TURN) yield "long";
  yield* list.load(0, k * ENTRY_BYTES);
  const entries = Array.from({ length: k }, (_, at) => ({
    count: list.u32(at * ENTRY_BYTES),
    text: list.u32(at * ENTRY_BYTES + 12) - 1,
  }))
    .filter(({ text }) => text >= 0)
    .sort((one, other) => other.count - one.count);
  reply.array(entries.length * (withCounts ? 2 : 1));
  for (let from = 0; from < entries.length; from += ARGUMENTS_A_PART) {
    if (from > 0) yield "pause";
    const part = entries.slice(from, from + ARGUMENTS_A_PART);
    const items = yield* loaded(() => allReady(part.map(({ text }) => list.text(text % k))));
    for (const [at, item] of items.entries()) {
      reply.bulk(item);
      if (withCounts) reply.integer(part[at]!.count);
    }
  }
}

function* describe(context: DataContext): Steps {
  const { k, width, depth, decay } = existing(TOP_K, yield* sketchToRead(context, TOP_K)).facts;
  writeReply(context.reply, { k, width, depth, decay: double(decay) });
}

const MODULE = { group: "topk", category: "topk" };

export const TOP_K_COMMANDS = inModule<DataContext>(MODULE, [
  sketchRow("topk.reserve", -3, Flags.fastAdd, reserveList),
  sketchRow("topk.add", -3, Flags.add, adding(1)),
  sketchRow("topk.incrby", -4, Flags.add, adding(2)),
  sketchRow("topk.query", -3, Flags.read, asking(isListed)),
  sketchRow("topk.count", -3, Flags.read, asking(countOf)),
  sketchRow("topk.list", -2, Flags.read, showList),
  sketchRow("topk.info", 2, Flags.fastRead, describe),
]);
