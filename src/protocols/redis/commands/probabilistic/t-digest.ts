// TDIGEST.*: estimates quantiles and ranks. centroids.ts has the arithmetic.
//
// The array has nodes of two doubles, a mean and a weight. New observations follow the compressed ones, so an addition writes one page.
// When the array is full, all nodes are compressed.
import type { Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import { ValueType } from "../../../../storage/engine/index";
import type { DataContext } from "../../table/data-context";
import { Access, Flags, countedKeys, inModule, keyAnd } from "../../table/rows";
import { eachInSteps, isPauseDue } from "../many-arguments";
import { writeReply } from "../nested-replies";
import { checkArity, refusal } from "../refusals";
import { Distribution, compressed } from "./centroids";
import type { Centroid } from "./centroids";
import { ANY_COUNT } from "./paged-value";
import type { Facts, PagedValue, Range, SketchKind } from "./paged-value";
import {
  existing,
  newSketch,
  numberAt,
  numbersFrom,
  reserve,
  saveSketch,
  sketchAt,
  sketchRow,
  sketchToRead,
} from "./sketch-command";

const NODE_BYTES = 16;
const FINITE: Range = [-Number.MAX_VALUE, Number.MAX_VALUE, "real"];
const RANGES = {
  compression: [1, 10_000],
  merged: ANY_COUNT,
  unmerged: ANY_COUNT,
  mergedWeight: ANY_COUNT,
  /** Both are 0 while there is no observation. */
  min: FINITE,
  max: FINITE,
  compressions: ANY_COUNT,
} as const;
const DEFAULT_COMPRESSION = 100;
const FRACTION: Range = [0, 1, "real"];
const ANY_NUMBER: Range = [-Infinity, Infinity, "real"];
type Name = keyof typeof RANGES;
type TDigest = PagedValue<Name>;

export const T_DIGEST: SketchKind<Name> = {
  type: ValueType.tDigest,
  name: "TDIS-TYPE",
  letters: "TD",
  ranges: RANGES,
  errors: { absent: "T-Digest: key does not exist", present: "T-Digest: key already exists" },
  bytesOf: (facts) =>
    facts.merged + facts.unmerged <= capacityOf(facts) && facts.min <= facts.max
      ? capacityOf(facts) * NODE_BYTES
      : NaN,
};

function capacityOf({ compression }: Facts<Name>): number {
  return 6 * compression + 10;
}

function emptyFacts(compression: number): Facts<Name> {
  return { compression, merged: 0, unmerged: 0, mergedWeight: 0, min: 0, max: 0, compressions: 0, more: [] };
}

/** Pages that came from RESTORE may have any bytes, so nodes that are impossible are left out. */
function* nodesOf(digest: TDigest): Steps<Centroid[]> {
  const { merged, unmerged, min, max } = digest.facts;
  const end = (merged + unmerged) * NODE_BYTES;
  yield* digest.load(0, end);
  const nodes: Centroid[] = [];
  for (let at = 0; at < end; at += NODE_BYTES) {
    const [mean, weight] = [digest.double(at), digest.double(at + 8)];
    if (mean >= min && mean <= max && weight > 0 && Number.isSafeInteger(weight))
      nodes.push({ mean, weight });
  }
  return nodes;
}

function* putNode(digest: TDigest, index: number, { mean, weight }: Centroid): Steps {
  yield* digest.load(index * NODE_BYTES, (index + 1) * NODE_BYTES);
  digest.setDouble(index * NODE_BYTES, mean);
  digest.setDouble(index * NODE_BYTES + 8, weight);
  if (isPauseDue(index)) yield "pause";
}

/** Replaces all nodes by the compressed form of these. */
function* compress(digest: TDigest, nodes: readonly Centroid[]): Steps {
  const { facts } = digest;
  const centroids = yield* compressed(nodes, facts.compression);
  for (const [index, centroid] of centroids.entries()) yield* putNode(digest, index, centroid);
  const mergedWeight = centroids.reduce((sum, { weight }) => sum + weight, 0);
  Object.assign(facts, {
    merged: centroids.length,
    unmerged: 0,
    mergedWeight,
    compressions: facts.compressions + 1,
  });
  if (!Number.isSafeInteger(mergedWeight + capacityOf(facts)))
    throw refusal("T-Digest: overflow of the number of observations");
}

/** Call this before the observations are added. */
function widen(facts: Facts<Name>, min: number, max: number): void {
  const isEmpty = facts.merged + facts.unmerged === 0;
  facts.min = isEmpty ? min : Math.min(facts.min, min);
  facts.max = isEmpty ? max : Math.max(facts.max, max);
}

/** TDIGEST.CREATE key [COMPRESSION compression] */
function create(context: DataContext): Steps {
  const { args } = context;
  const isGiven = args.count === 4 && args.isWord(2, "COMPRESSION");
  checkArity(args, isGiven ? 4 : 2);
  return reserve(context, T_DIGEST, emptyFacts(isGiven ? compressionAt(args, 3) : DEFAULT_COMPRESSION));
}

function compressionAt(args: Arguments, at: number): number {
  return numberAt(args, at, "T-Digest: the compression", RANGES.compression);
}

function* reset(context: DataContext): Steps {
  const old = existing(T_DIGEST, yield* sketchAt(context, T_DIGEST));
  yield* saveSketch(context, newSketch(context, T_DIGEST, emptyFacts(old.facts.compression), old));
  context.reply.ok();
}

/** TDIGEST.ADD key value [value …] */
function* add(context: DataContext): Steps {
  const values = yield* numbersFrom(context.args, 2, "T-Digest: a value", FINITE);
  const digest = existing(T_DIGEST, yield* sketchAt(context, T_DIGEST));
  const { facts } = digest;
  for (const [at, mean] of values.entries()) {
    if (facts.merged + facts.unmerged === capacityOf(facts)) yield* compress(digest, yield* nodesOf(digest));
    widen(facts, mean, mean);
    yield* putNode(digest, facts.merged + facts.unmerged++, { mean, weight: 1 });
    if (isPauseDue(at)) yield "pause";
  }
  yield* saveSketch(context, digest);
  context.reply.ok();
}

/** TDIGEST.MERGE destination numkeys source [source …] [COMPRESSION compression] [OVERRIDE] */
function* merge(context: DataContext): Steps {
  const { args, reply } = context;
  const end = 3 + numberAt(args, 2, "T-Digest: the number of keys", [1, args.count - 3]);
  checkArity(args, end + 3);
  let [compression, overrides]: [number | undefined, boolean] = [undefined, false];
  for (let at = end; at < args.count; at++) {
    if (args.isWord(at, "COMPRESSION")) compression = compressionAt(args, ++at);
    else if (args.isWord(at, "OVERRIDE")) overrides = true;
    else throw refusal("syntax error");
  }
  const old = yield* sketchAt(context, T_DIGEST);
  const sources = old === null || overrides ? [] : [old];
  compression ??= sources[0]?.facts.compression;
  for (let at = 3; at < end; at++) {
    sources.push(existing(T_DIGEST, yield* sketchToRead(context, T_DIGEST, at)));
    if (isPauseDue(at)) yield "pause";
  }
  compression ??= sources.reduce((highest, { facts }) => Math.max(highest, facts.compression), 1);
  const digest = newSketch(context, T_DIGEST, emptyFacts(compression), old);
  for (const source of sources) {
    const nodes = yield* nodesOf(source);
    source.release();
    if (nodes.length === 0) continue;
    widen(digest.facts, source.facts.min, source.facts.max);
    yield* compress(digest, nodes.concat(yield* nodesOf(digest)));
    yield "pause";
  }
  yield* saveSketch(context, digest);
  reply.ok();
}

/** Undefined if there is no observation. */
function* distributionOf(context: DataContext): Steps<Distribution | undefined> {
  const digest = existing(T_DIGEST, yield* sketchToRead(context, T_DIGEST));
  const { compression, min, max } = digest.facts;
  const centroids = yield* compressed(yield* nodesOf(digest), compression);
  return centroids.length === 0 ? undefined : new Distribution(centroids, min, max);
}

/** A command that answers each of its arguments with a double. */
function estimating(
  name: string,
  range: Range,
  estimate: (of: Distribution, given: number) => number,
): (context: DataContext) => Steps {
  return function* (context) {
    const numbers = yield* numbersFrom(context.args, 2, `T-Digest: ${name}`, range);
    const distribution = yield* distributionOf(context);
    context.reply.array(numbers.length);
    yield* eachInSteps(numbers, (number) =>
      context.reply.double(distribution === undefined ? NaN : estimate(distribution, number)),
    );
  };
}

/** TDIGEST.RANK and TDIGEST.REVRANK. The rank is -1 before the first observation, and -2 if there is none. */
function ranking(isReversed: boolean): (context: DataContext) => Steps {
  function rankOf(distribution: Distribution, value: number): number {
    const { min, max, total } = distribution;
    if (isReversed ? value > max : value < min) return -1;
    const position = distribution.positionOf(value);
    return Math.min(
      Number.MAX_SAFE_INTEGER,
      Math.max(0, Math.ceil((isReversed ? total - position : position) - 0.5)),
    );
  }
  return function* (context) {
    const values = yield* numbersFrom(context.args, 2, "T-Digest: a value", ANY_NUMBER);
    const distribution = yield* distributionOf(context);
    context.reply.array(values.length);
    yield* eachInSteps(values, (value) =>
      context.reply.integer(distribution === undefined ? -2 : rankOf(distribution, value)),
    );
  };
}

function extreme(which: "min" | "max"): (context: DataContext) => Steps {
  return function* (context) {
    const { facts } = existing(T_DIGEST, yield* sketchToRead(context, T_DIGEST));
    context.reply.double(facts.merged + facts.unmerged === 0 ? NaN : facts[which]);
  };
}

/** TDIGEST.TRIMMED_MEAN key low high. An observation that a bound cuts counts whole. */
function* trimmedMean(context: DataContext): Steps {
  const [low, high] = [2, 3].map((at) => numberAt(context.args, at, "T-Digest: a quantile", FRACTION)) as [
    number,
    number,
  ];
  if (low >= high) throw refusal("T-Digest: the low quantile must be below the high one");
  const distribution = yield* distributionOf(context);
  context.reply.double(
    distribution?.meanBetween(Math.floor(low * distribution.total), Math.ceil(high * distribution.total)) ??
      NaN,
  );
}

function* describe(context: DataContext): Steps {
  const { facts, bytes } = existing(T_DIGEST, yield* sketchToRead(context, T_DIGEST));
  writeReply(context.reply, {
    Compression: facts.compression,
    Capacity: capacityOf(facts),
    "Merged nodes": facts.merged,
    "Unmerged nodes": facts.unmerged,
    "Merged weight": facts.mergedWeight,
    "Unmerged weight": facts.unmerged,
    Observations: BigInt(facts.mergedWeight + facts.unmerged),
    "Total compressions": facts.compressions,
    "Memory usage": bytes,
  });
}

const MODULE = { group: "tdigest", category: "tdigest" };

export const T_DIGEST_COMMANDS = inModule<DataContext>(MODULE, [
  sketchRow("tdigest.create", -2, Flags.fastAdd, create),
  sketchRow("tdigest.reset", 2, Flags.fastWrite, reset),
  sketchRow("tdigest.add", -3, Flags.add, add),
  sketchRow("tdigest.merge", -4, Flags.add, merge, keyAnd(Access.update, countedKeys(Access.read, 2))),
  sketchRow("tdigest.min", 2, Flags.fastRead, extreme("min")),
  sketchRow("tdigest.max", 2, Flags.fastRead, extreme("max")),
  sketchRow(
    "tdigest.quantile",
    -3,
    Flags.read,
    estimating("a quantile", FRACTION, (of, share) => of.valueAt(share * of.total)),
  ),
  sketchRow(
    "tdigest.cdf",
    -3,
    Flags.read,
    estimating("a value", ANY_NUMBER, (of, value) => of.positionOf(value) / of.total),
  ),
  sketchRow(
    "tdigest.byrank",
    -3,
    Flags.read,
    estimating("a rank", ANY_COUNT, (of, rank) => (rank < of.total ? of.valueAt(rank + 0.5) : Infinity)),
  ),
  sketchRow(
    "tdigest.byrevrank",
    -3,
    Flags.read,
    estimating("a rank", ANY_COUNT, (of, rank) =>
      rank < of.total ? of.valueAt(of.total - rank - 0.5) : -Infinity,
    ),
  ),
  sketchRow("tdigest.rank", -3, Flags.read, ranking(false)),
  sketchRow("tdigest.revrank", -3, Flags.read, ranking(true)),
  sketchRow("tdigest.trimmed_mean", 4, Flags.read, trimmedMean),
  sketchRow("tdigest.info", 2, Flags.fastRead, describe),
]);
