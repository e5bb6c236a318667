// CF.*: a cuckoo filter (Fan, Andersen, Kaminsky and Mitzenmacher) can also delete items. An item is a fingerprint of one byte in one of two
// buckets. Either bucket follows from the other and the fingerprint, so a fingerprint can give way to a new one without its item.
//
// If no room is found, a further table follows. Its number of buckets is a multiple of the last one's. So two items that look alike in a
// newer table also do in all older ones. That is why a deletion may take the first fingerprint that it finds, beginning with the newest.
import type { SeededRandom } from "../../../../base/primitives/index";
import type { Steps } from "../../../../database/kv/index";
import { ValueType } from "../../../../storage/engine/index";
import type { DataContext } from "../../table/data-context";
import { Flags, inModule } from "../../table/rows";
import { writeReply } from "../nested-replies";
import { Pace } from "../pace";
import { checkArity, refusal } from "../refusals";
import { loadingChunks, scanningChunks } from "./chunks";
import { mix } from "./item-hash";
import type { ItemHash } from "./item-hash";
import { ANY_COUNT, MAX_SKETCH_BYTES, areValid, pageOf } from "./paged-value";
import type { Facts, PagedValue, Range, SketchKind } from "./paged-value";
import {
  askingFilter,
  eachItem,
  existing,
  newSketch,
  numberAt,
  replyWithResults,
  reserve,
  saveSketch,
  sketchAt,
  sketchRow,
  sketchToRead,
} from "./sketch-command";
import type { ItemResult } from "./sketch-command";

const RANGES = {
  /** Of the first table. This and the expansion are powers of two; an expansion of 0 forbids further tables. */
  buckets: [1, 2 ** 29],
  bucketSize: [1, 255],
  maxIterations: [1, 65_535],
  expansion: [0, 32_768],
  tables: [1, 32],
  items: ANY_COUNT,
  deletions: ANY_COUNT,
} as const;
const CAPACITY: Range = [1, MAX_SKETCH_BYTES];
const DEFAULT_CAPACITY = 1024;
/** Reading a slot, and a kick besides its slots, take as long as copying this many bytes. */
const [SLOT_COST, KICK_COST] = [32, 1024];
type Name = keyof typeof RANGES;
type Filter = PagedValue<Name>;

export const CUCKOO: SketchKind<Name> = {
  type: ValueType.cuckoo,
  name: "MBbloomCF",
  letters: "CF",
  ranges: RANGES,
  errors: { absent: "not found", present: "item exists" },
  bytesOf(facts) {
    const { buckets, bucketSize, expansion, tables } = facts;
    const last = tablesOf(facts)[0]!;
    const isValid =
      buckets === powerOfTwo(buckets) &&
      (expansion === 0 ? tables === 1 : expansion === powerOfTwo(expansion));
    return isValid ? last.start + last.buckets * bucketSize : NaN;
  },
};

interface Table {
  readonly start: number;
  readonly buckets: number;
}

/** The newest comes first. */
function tablesOf({ buckets, bucketSize, expansion, tables: count }: Facts<Name>): Table[] {
  const tables = [{ start: 0, buckets }];
  while (tables.length < count)
    tables.unshift({
      start: tables[0]!.start + tables[0]!.buckets * bucketSize,
      buckets: tables[0]!.buckets * expansion,
    });
  return tables;
}

/** The lowest one that is not below `value`. */
function powerOfTwo(value: number): number {
  return 2 ** (32 - Math.clz32(value - 1));
}

/** Never 0, which marks a free slot. */
function fingerprintOf(hash: ItemHash): number {
  return 1 + hash.below(1, 255);
}

function otherBucket({ buckets }: Table, bucket: number, fingerprint: number): number {
  return (bucket ^ mix(fingerprint)) & (buckets - 1);
}

/** Where the buckets of an item begin, in all tables. */
function bucketsOf({ facts }: Filter, hash: ItemHash): number[] {
  return tablesOf(facts).flatMap((table) => {
    const first = hash.at(0) & (table.buckets - 1);
    const second = otherBucket(table, first, fingerprintOf(hash));
    return (first === second ? [first] : [first, second]).map(
      (bucket) => table.start + bucket * facts.bucketSize,
    );
  });
}

function pagesOfItem(filter: Filter, hash: ItemHash): number[] {
  return bucketsOf(filter, hash).flatMap((start) => [
    pageOf(start),
    pageOf(start + filter.facts.bucketSize - 1),
  ]);
}

/** The slots of these buckets that have this fingerprint. */
function slotsWith(filter: Filter, buckets: readonly number[], fingerprint: number): number[] {
  const slots: number[] = [];
  for (const start of buckets) {
    for (let at = start; at < start + filter.facts.bucketSize; at++)
      if (filter.byte(at) === fingerprint) slots.push(at);
  }
  return slots;
}

function slotsOfItem(filter: Filter, hash: ItemHash): number[] {
  return slotsWith(filter, bucketsOf(filter, hash), fingerprintOf(hash));
}

/** Returns 1, or 0 if `onlyNew` has left the item out, or -1 if the filter is full. */
function* put(
  filter: Filter,
  hash: ItemHash,
  onlyNew: boolean,
  random: SeededRandom,
  pace: Pace,
): Steps<number> {
  const { facts } = filter;
  // An earlier item may have added a table.
  yield* filter.loadPages(pagesOfItem(filter, hash));
  if (onlyNew && slotsOfItem(filter, hash).length > 0) return 0;
  const [free] = slotsWith(filter, bucketsOf(filter, hash), 0);
  if (free !== undefined) filter.setByte(free, fingerprintOf(hash));
  else if (!(yield* kick(filter, hash, random, pace))) {
    if (!areValid(CUCKOO, { ...facts, tables: facts.tables + 1 })) return -1;
    facts.tables++;
    yield* filter.loadPages(pagesOfItem(filter, hash));
    filter.setByte(bucketsOf(filter, hash)[0]!, fingerprintOf(hash));
  }
  facts.items++;
  return 1;
}

/** Makes room in the newest table by moving fingerprints to their other buckets. Changes nothing if that fails. */
function* kick(filter: Filter, hash: ItemHash, random: SeededRandom, pace: Pace): Steps<boolean> {
  const { bucketSize, maxIterations } = filter.facts;
  const table = tablesOf(filter.facts)[0]!;
  const moved = new Map<number, number>();
  let [bucket, homeless] = [hash.at(0) & (table.buckets - 1), fingerprintOf(hash)];
  for (let kicks = 1; kicks <= maxIterations; kicks++) {
    const slot = table.start + bucket * bucketSize + random.below(bucketSize);
    const victim = moved.get(slot) ?? filter.byte(slot);
    moved.set(slot, homeless);
    [bucket, homeless] = [otherBucket(table, bucket, victim), victim];
    const start = table.start + bucket * bucketSize;
    yield* filter.load(start, start + bucketSize);
    const [free] = slotsWith(filter, [start], 0);
    if (free !== undefined) {
      for (const [at, fingerprint] of moved.set(free, homeless)) filter.setByte(at, fingerprint);
      return true;
    }
    if (pace.isSpent(KICK_COST + SLOT_COST * bucketSize)) yield "pause";
  }
  return false;
}

function factsOf(capacity: number, bucketSize = 2, maxIterations = 20, expansion = 1): Facts<Name> {
  const buckets = powerOfTwo(Math.ceil(capacity / bucketSize));
  return {
    buckets,
    bucketSize,
    maxIterations,
    expansion: expansion && powerOfTwo(expansion),
    tables: 1,
    items: 0,
    deletions: 0,
    more: [],
  };
}

/** CF.RESERVE key capacity [BUCKETSIZE size] [MAXITERATIONS count] [EXPANSION expansion] */
function reserveFilter(context: DataContext): Steps {
  const { args } = context;
  checkArity(args, 9);
  const given: Partial<Record<Name, number>> = {};
  for (let at = 3; at < args.count; at += 2) {
    const name = (["bucketSize", "maxIterations", "expansion"] as const).find((each) =>
      args.isWord(at, each.toUpperCase()),
    );
    if (name === undefined) throw refusal("syntax error");
    given[name] = numberAt(args, at + 1, name.toUpperCase(), RANGES[name]);
  }
  return reserve(
    context,
    CUCKOO,
    factsOf(
      numberAt(args, 2, "the capacity", CAPACITY),
      given.bucketSize,
      given.maxIterations,
      given.expansion,
    ),
  );
}

/** Adds the items from argument `first` on. */
function* add(
  context: DataContext,
  first: number,
  onlyNew: boolean,
  capacity: number | undefined,
): Steps<number[]> {
  const old = yield* sketchAt(context, CUCKOO);
  const filter =
    capacity === undefined ? existing(CUCKOO, old) : (old ?? newSketch(context, CUCKOO, factsOf(capacity)));
  const pagesOf = (hash: ItemHash): number[] => pagesOfItem(filter, hash);
  const pace = new Pace();
  const results = yield* eachItem(context, filter, { first, pagesOf }, (hash) =>
    put(filter, hash, onlyNew, context.connection.random, pace),
  );
  if (results.includes(1)) yield* saveSketch(context, filter);
  return results;
}

/** CF.ADD and CF.ADDNX key item */
function adding(onlyNew: boolean): (context: DataContext) => Steps {
  return function* (context) {
    const [result] = yield* add(context, 2, onlyNew, DEFAULT_CAPACITY);
    if (result === -1) throw refusal("Filter is full");
    context.reply.boolean(result === 1);
  };
}

/** CF.INSERT and CF.INSERTNX key [CAPACITY capacity] [NOCREATE] ITEMS item [item …] */
function inserting(onlyNew: boolean): (context: DataContext) => Steps {
  return function* (context) {
    const { args, reply } = context;
    let [at, capacity, mayCreate] = [2, DEFAULT_CAPACITY, true];
    for (; at < Math.min(args.count, 5); at++) {
      if (args.isWord(at, "CAPACITY")) capacity = numberAt(args, ++at, "the capacity", CAPACITY);
      else if (args.isWord(at, "NOCREATE")) mayCreate = false;
      else break;
    }
    if (at + 1 >= args.count || !args.isWord(at, "ITEMS")) throw refusal("syntax error");
    const results = yield* add(context, at + 1, onlyNew, mayCreate ? capacity : undefined);
    yield* replyWithResults(reply, onlyNew ? results : results.map((result) => result === 1 || result));
  };
}

function* remove(context: DataContext): Steps {
  const filter = yield* sketchAt(context, CUCKOO);
  // In Redis, this command's error has a capital letter.
  if (filter === null) throw refusal("Not found");
  const [slot] = yield* eachItem(
    context,
    filter,
    { first: 2, pagesOf: (hash) => pagesOfItem(filter, hash) },
    (hash) => slotsOfItem(filter, hash)[0],
  );
  if (slot !== undefined) {
    const { facts } = filter;
    filter.setByte(slot, 0);
    facts.items = Math.max(0, facts.items - 1);
    facts.deletions++;
    yield* saveSketch(context, filter);
  }
  context.reply.boolean(slot !== undefined);
}

/** CF.COMPACT key. Moves fingerprints to the room that deletions have left in older tables, and drops the newest tables that become empty. */
function* compact(context: DataContext): Steps {
  const filter = existing(CUCKOO, yield* sketchAt(context, CUCKOO));
  const { facts } = filter;
  const pace = new Pace();
  while (facts.tables > 1 && (yield* emptyNewest(filter, pace))) facts.tables--;
  facts.deletions = 0;
  yield* saveSketch(context, filter);
  context.reply.ok();
}

/** Returns false if some fingerprint has found no free slot in an older table. */
function* emptyNewest(filter: Filter, pace: Pace): Steps<boolean> {
  const { bucketSize } = filter.facts;
  const [newest, ...older] = tablesOf(filter.facts) as [Table, ...Table[]];
  let isEmpty = true;
  for (let slot = 0; slot < newest.buckets * bucketSize; slot++) {
    const at = newest.start + slot;
    if (slot === 0 || pageOf(at) !== pageOf(at - 1)) {
      filter.release();
      yield* filter.load(at, at + 1);
    }
    const fingerprint = filter.byte(at);
    if (pace.isSpent(fingerprint === 0 ? SLOT_COST : (KICK_COST + SLOT_COST * bucketSize) * older.length))
      yield "pause";
    if (fingerprint === 0) continue;
    const buckets = older.toReversed().flatMap((table) => {
      const first = Math.floor(slot / bucketSize) & (table.buckets - 1);
      return [first, otherBucket(table, first, fingerprint)].map(
        (bucket) => table.start + bucket * bucketSize,
      );
    });
    yield* filter.loadPages(buckets.flatMap((start) => [pageOf(start), pageOf(start + bucketSize - 1)]));
    const [free] = slotsWith(filter, buckets, 0);
    if (free === undefined) isEmpty = false;
    else {
      filter.setByte(free, fingerprint);
      filter.setByte(at, 0);
    }
  }
  return isEmpty;
}

function asking(isSingle: boolean, resultOf: (count: number) => ItemResult): (context: DataContext) => Steps {
  return askingFilter(CUCKOO, isSingle, resultOf(0), (filter) => ({
    pagesOf: (hash) => pagesOfItem(filter, hash),
    ask: (hash) => resultOf(slotsOfItem(filter, hash).length),
  }));
}

function* describe(context: DataContext): Steps {
  const { facts, bytes } = existing(CUCKOO, yield* sketchToRead(context, CUCKOO));
  writeReply(context.reply, {
    Size: bytes,
    "Number of buckets": facts.buckets,
    "Number of filters": facts.tables,
    "Number of items inserted": facts.items,
    "Number of items deleted": facts.deletions,
    "Bucket size": facts.bucketSize,
    "Expansion rate": facts.expansion,
    "Max iterations": facts.maxIterations,
  });
}

const MODULE = { group: "cf", category: "cuckoo" };

export const CUCKOO_COMMANDS = inModule<DataContext>(MODULE, [
  sketchRow("cf.reserve", -3, Flags.fastAdd, reserveFilter),
  sketchRow("cf.add", 3, Flags.add, adding(false)),
  sketchRow("cf.addnx", 3, Flags.add, adding(true)),
  sketchRow("cf.insert", -4, Flags.add, inserting(false)),
  sketchRow("cf.insertnx", -4, Flags.add, inserting(true)),
  sketchRow("cf.del", 3, Flags.fastWrite, remove),
  sketchRow("cf.compact", 2, Flags.write, compact),
  sketchRow("cf.exists", 3, Flags.fastRead, asking(true, Boolean)),
  sketchRow("cf.mexists", -3, Flags.read, asking(false, Boolean)),
  sketchRow("cf.count", 3, Flags.fastRead, asking(true, Number)),
  sketchRow("cf.info", 2, Flags.fastRead, describe),
  sketchRow("cf.scandump", 3, Flags.read, scanningChunks(CUCKOO)),
  sketchRow("cf.loadchunk", 4, Flags.add, loadingChunks(CUCKOO)),
]);
