// BF.*: a Bloom filter tells whether an item may have been added. bloom-layers.ts has its structure.
import type { BasaltError } from "../../../../base/primitives/index";
import type { Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import { ValueType } from "../../../../storage/engine/index";
import type { DataContext } from "../../table/data-context";
import { Flags, inModule } from "../../table/rows";
import { mapOf, writeReply } from "../nested-replies";
import { checkArity, refusal } from "../refusals";
import {
  LAYER_FACTS,
  MAX_LAYERS,
  isInLayer,
  isValidLayer,
  layersOf,
  newLayer,
  pageInLayer,
  setInLayer,
} from "./bloom-layers";
import type { Layer } from "./bloom-layers";
import { loadingChunks, scanningChunks } from "./chunks";
import type { ItemHash } from "./item-hash";
import { PAGE_BYTES, areValid } from "./paged-value";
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
  tooLargeSketch,
} from "./sketch-command";
import type { ItemResult } from "./sketch-command";

/** An expansion of 0 means that the filter does not grow. */
const RANGES = { errorRate: [1e-15, 1 - 1e-9, "real"], expansion: [0, 32_768] } as const;
const CAPACITY: Range = [1, 2 ** 40];
type Name = keyof typeof RANGES;

export const BLOOM: SketchKind<Name> = {
  type: ValueType.bloom,
  name: "MBbloom--",
  letters: "BF",
  ranges: RANGES,
  errors: { absent: "not found", present: "item exists" },
  bytesOf({ more }) {
    const layers = layersOf(more);
    const last = layers.at(-1);
    return last === undefined || layers.length > MAX_LAYERS || !layers.every(isValidLayer)
      ? NaN
      : last.firstPage * PAGE_BYTES + last.bytes;
  },
};

interface Options {
  capacity: number;
  errorRate: number;
  /** Undefined if it is not given. */
  expansion: number | undefined;
  isFixed: boolean;
  mayCreate: boolean;
}

const DEFAULTS: Readonly<Options> = {
  capacity: 100,
  errorRate: 0.01,
  expansion: undefined,
  isFixed: false,
  mayCreate: true,
};
const DEFAULT_EXPANSION = 2;

function factsOf({ capacity, errorRate, expansion, isFixed }: Options): Facts<Name> {
  const growth = isFixed ? 0 : (expansion ?? DEFAULT_EXPANSION);
  return { errorRate, expansion: growth, more: newLayer(capacity, growth === 0 ? errorRate : errorRate / 2) };
}

/** Reads options from `at` on, up to the word ITEMS if `isInsert`. Returns the position where they end. */
function readOptions(args: Arguments, at: number, options: Options, isInsert: boolean): number {
  const last = Math.min(args.count, at + 16);
  for (; at < last && !(isInsert && args.isWord(at, "ITEMS")); at++) {
    if (args.isWord(at, "EXPANSION"))
      options.expansion = numberAt(args, ++at, "the expansion", RANGES.expansion);
    else if (args.isWord(at, "NONSCALING")) options.isFixed = true;
    else if (isInsert && args.isWord(at, "CAPACITY"))
      options.capacity = numberAt(args, ++at, "the capacity", CAPACITY);
    else if (isInsert && args.isWord(at, "ERROR"))
      options.errorRate = numberAt(args, ++at, "the error rate", RANGES.errorRate);
    else if (isInsert && args.isWord(at, "NOCREATE")) options.mayCreate = false;
    else break;
  }
  if (isInsert ? at + 1 >= args.count || !args.isWord(at, "ITEMS") : at < args.count)
    throw refusal("syntax error");
  if (options.isFixed && (options.expansion ?? 0) > 0) throw refusal("nonscaling filters cannot expand");
  return at;
}

/** BF.RESERVE key error_rate capacity [EXPANSION expansion] [NONSCALING] */
function reserveFilter(context: DataContext): Steps {
  const { args } = context;
  const errorRate = numberAt(args, 2, "the error rate", RANGES.errorRate);
  const options = { ...DEFAULTS, errorRate, capacity: numberAt(args, 3, "the capacity", CAPACITY) };
  readOptions(args, 4, options, false);
  return reserve(context, BLOOM, factsOf(options));
}

/** BF.INSERT key [CAPACITY capacity] [ERROR error] [EXPANSION expansion] [NOCREATE] [NONSCALING] ITEMS item [item …] */
function insert(context: DataContext): Steps {
  const options = { ...DEFAULTS };
  return add(context, readOptions(context.args, 2, options, true) + 1, options);
}

/** Adds the items from argument `first` on. The result of each is whether it was new. */
function* add(context: DataContext, first: number, options: Options, isSingle = false): Steps {
  const old = yield* sketchAt(context, BLOOM);
  const value = options.mayCreate
    ? (old ?? newSketch(context, BLOOM, factsOf(options)))
    : existing(BLOOM, old);
  const filter: OpenFilter = { value, layers: layersOf(value.facts.more), full: undefined };
  const results = yield* eachItem(
    context,
    value,
    { first, pagesOf: (hash) => pagesOf(filter.layers, hash) },
    (hash) => put(filter, hash),
  );
  if (results.includes(true)) yield* saveSketch(context, value);
  yield* replyWithResults(context.reply, results, isSingle);
}

interface OpenFilter {
  readonly value: PagedValue<Name>;
  layers: readonly Layer[];
  /** Why the filter could not grow. */
  full: BasaltError | undefined;
}

function pagesOf(layers: readonly Layer[], hash: ItemHash): number[] {
  return layers.map((layer) => pageInLayer(layer, hash));
}

function* put(filter: OpenFilter, hash: ItemHash): Steps<ItemResult> {
  const { value } = filter;
  const { more } = value.facts;
  // An earlier item may have added a layer.
  yield* value.loadPages(pagesOf(filter.layers, hash));
  if (filter.layers.some((layer) => isInLayer(value, layer, hash))) return false;
  if (more.at(-1) === filter.layers.at(-1)!.capacity) {
    filter.full ??= grow(value.facts);
    if (filter.full !== undefined) return filter.full;
    filter.layers = layersOf(more);
    yield* value.loadPages(pagesOf(filter.layers, hash));
  }
  setInLayer(value, filter.layers.at(-1)!, hash);
  more[more.length - 1]!++;
  return true;
}

/** Adds a layer, or returns why that is impossible. */
function grow(facts: Facts<Name>): BasaltError | undefined {
  const { errorRate, expansion, more } = facts;
  if (expansion === 0) return refusal("non scaling filter is full");
  const count = more.length / LAYER_FACTS;
  if (count === MAX_LAYERS) return refusal("Maximum expansions reached");
  const layer = newLayer(more.at(-LAYER_FACTS)! * expansion, errorRate / ((count + 1) * (count + 2)));
  if (!areValid(BLOOM, { ...facts, more: [...more, ...layer] })) return tooLargeSketch();
  more.push(...layer);
  return undefined;
}

function asking(isSingle: boolean): (context: DataContext) => Steps {
  return askingFilter(BLOOM, isSingle, false, (value) => {
    const layers = layersOf(value.facts.more);
    return {
      pagesOf: (hash) => pagesOf(layers, hash),
      ask: (hash) => layers.some((layer) => isInLayer(value, layer, hash)),
    };
  });
}

function totalOf(value: PagedValue<Name> | null, figure: "capacity" | "bytes" | "items"): number {
  return layersOf(value?.facts.more ?? []).reduce((sum, layer) => sum + layer[figure], 0);
}

function* cardinality(context: DataContext): Steps {
  context.reply.integer(totalOf(yield* sketchToRead(context, BLOOM), "items"));
}

/** BF.INFO key [CAPACITY | SIZE | FILTERS | ITEMS | EXPANSION] */
function* describe(context: DataContext): Steps {
  const { args, reply } = context;
  checkArity(args, 3);
  const value = existing(BLOOM, yield* sketchToRead(context, BLOOM));
  const figures = [
    ["CAPACITY", "Capacity", totalOf(value, "capacity")],
    ["SIZE", "Size", totalOf(value, "bytes")],
    ["FILTERS", "Number of filters", value.facts.more.length / LAYER_FACTS],
    ["ITEMS", "Number of items inserted", totalOf(value, "items")],
    ["EXPANSION", "Expansion rate", value.facts.expansion || null],
  ] as const;
  const shown = figures.filter(([word]) => args.count === 2 || args.isWord(2, word));
  if (shown.length === 0) throw refusal("Invalid information value");
  if (shown.length === 1 && reply.protocol === 2) writeReply(reply, [shown[0]![2]]);
  else writeReply(reply, mapOf(shown.map(([, name, figure]) => [name, figure])));
}

function* describeLayers(context: DataContext): Steps {
  const value = existing(BLOOM, yield* sketchToRead(context, BLOOM));
  const lines = layersOf(value.facts.more).map(
    ({ bytes, hashes, capacity, items }) =>
      `bytes:${bytes} bits:${8 * bytes} hashes:${hashes} capacity:${capacity} size:${items}`,
  );
  writeReply(context.reply, [`size:${totalOf(value, "items")}`, ...lines]);
}

const MODULE = { group: "bf", category: "bloom" };

export const BLOOM_COMMANDS = inModule<DataContext>(MODULE, [
  sketchRow("bf.reserve", -4, Flags.fastAdd, reserveFilter),
  sketchRow("bf.add", 3, Flags.fastAdd, (context) => add(context, 2, DEFAULTS, true)),
  sketchRow("bf.madd", -3, Flags.add, (context) => add(context, 2, DEFAULTS)),
  sketchRow("bf.insert", -4, Flags.add, insert),
  sketchRow("bf.exists", 3, Flags.fastRead, asking(true)),
  sketchRow("bf.mexists", -3, Flags.read, asking(false)),
  sketchRow("bf.card", 2, Flags.fastRead, cardinality),
  sketchRow("bf.info", -2, Flags.fastRead, describe),
  sketchRow("bf.debug", 2, Flags.read, describeLayers),
  sketchRow("bf.scandump", 3, Flags.read, scanningChunks(BLOOM)),
  sketchRow("bf.loadchunk", 4, Flags.add, loadingChunks(BLOOM)),
]);
