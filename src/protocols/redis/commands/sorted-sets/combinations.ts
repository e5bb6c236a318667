// ZUNION, ZINTER, ZDIFF, their STORE forms, and ZINTERCARD.
//
// ZINTER and ZDIFF read one input and look its members up in the others. ZUNION reads all of them. The result is sorted in
// memory before it is sent or stored, so its size is limited.
import type { ByteString } from "../../../../base/primitives/index";
import type { Reader, Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import { ValueType } from "../../../../storage/engine/index";
import { ERR_LIMIT_NEGATIVE, ERR_NOT_INTEGER, ERR_SYNTAX, ERR_WEIGHT, noInputKeys } from "../../errors";
import type { DataContext } from "../../table/data-context";
import { matchesAmong, unmatched } from "../collections/member-lookup";
import type { Matches } from "../collections/member-lookup";
import { ranksOf } from "../collections/named-runs";
import { lookUpAll } from "../lookup";
import { eachInSteps, isPauseDue } from "../many-arguments";
import { COPIED_A_TURN, Pace, combinedATurn } from "../pace";
import { MemberSource, scoreIn } from "./member-source";
import type { ScoredMember, ScoredPage } from "./member-source";
import { replyCount, replyElements } from "./element-replies";
import { eachSorted } from "./result-order";
import { withResultSize } from "./result-size";
import type { ResultSize } from "./result-size";
import { scoreBytes, storedScore } from "./scores";
import { storeSortedSet } from "./sorted-set-builder";

type Operation = "union" | "inter" | "diff";

interface Aggregate {
  /** The score that an input contributes for a member. */
  readonly weighted: (weight: number, score: number) => number;
  readonly combined: (total: number, score: number) => number;
}

/** How a command replies with its result. */
type Outcome = "reply" | "store" | "count";

const product = (weight: number, score: number): number => weight * score;
/** Like Redis, the sum of both infinities is 0. */
const sum = (total: number, score: number): number => numberOr0(total + score);

const AGGREGATES: Readonly<Record<string, Aggregate>> = {
  SUM: { weighted: product, combined: sum },
  MIN: { weighted: product, combined: (total, score) => (score < total ? score : total) },
  MAX: { weighted: product, combined: (total, score) => (score > total ? score : total) },
  COUNT: { weighted: (weight) => weight, combined: sum },
};

function numberOr0(score: number): number {
  return Number.isNaN(score) ? 0 : score;
}

interface Input {
  readonly source: MemberSource;
  weight: number;
}

interface Options {
  aggregate: Aggregate;
  withScores: boolean;
  /** ZINTERCARD stops counting here. */
  limit: number;
}

/** Parses the arguments behind the keys, and sets the weights. Returns the error if they are wrong. */
function* optionsOf(
  args: Arguments,
  from: number,
  inputs: readonly Input[],
  operation: Operation,
  outcome: Outcome,
): Steps<Options | string> {
  const options: Options = { aggregate: AGGREGATES["SUM"]!, withScores: false, limit: 0 };
  const combinesScores = operation !== "diff" && outcome !== "count";
  for (let i = from; i < args.count; i++) {
    const left = args.count - i - 1;
    if (combinesScores && left >= inputs.length && args.isWord(i, "WEIGHTS")) {
      for (const input of inputs) {
        const weight = args.float(++i);
        if (weight === undefined) return ERR_WEIGHT;
        input.weight = weight;
        if (isPauseDue(i)) yield "pause";
      }
    } else if (combinesScores && left >= 1 && args.isWord(i, "AGGREGATE")) {
      const aggregate = AGGREGATES[args.string(++i).toUpperCase()];
      if (aggregate === undefined) return ERR_SYNTAX;
      options.aggregate = aggregate;
    } else if (outcome === "reply" && args.isWord(i, "WITHSCORES")) {
      options.withScores = true;
    } else if (outcome === "count" && left >= 1 && args.isWord(i, "LIMIT")) {
      const limit = args.bigInteger(++i);
      if (limit === undefined || limit < 0n) return ERR_LIMIT_NEGATIVE;
      options.limit = Number(limit);
    } else {
      return ERR_SYNTAX;
    }
  }
  return options;
}

/** Returns undefined if the result is too large. */
function* unionOf(
  inputs: readonly Input[],
  aggregate: Aggregate,
  size: ResultSize,
): Steps<ScoredMember[] | undefined> {
  let isTooLarge = false;
  const found = new Map<ByteString, { member: ByteString; score: number }>();
  const pace = new Pace();
  for (const { source, weight } of inputs) {
    if (isTooLarge) return undefined;
    if (pace.isSpentByItem(0, 1 + source.length)) yield "pause";
    yield* source.eachPage(({ names, scores }) => {
      names.forEach((member, at) => {
        const weighted = numberOr0(aggregate.weighted(weight, scores[at]!));
        const known = found.get(member);
        if (known !== undefined) known.score = aggregate.combined(known.score, weighted);
        else found.set(member, { member, score: weighted });
        if (known === undefined && !size.add(member)) isTooLarge = true;
      });
      return !isTooLarge;
    });
  }
  return isTooLarge ? undefined : [...found.values()];
}

/**
 * Visits the members of the first input that all others have, with their common score. Without `aggregate`, it visits those that no other
 * input has, with their own score.
 */
function eachAccepted(
  reader: Reader,
  [first, ...others]: readonly Input[],
  aggregate: Aggregate | undefined,
  visit: (member: ByteString, score: number) => boolean | void,
): Steps {
  const pace = new Pace();
  return first!.source.eachPage((page) =>
    acceptedIn(reader, page, first!.weight, others, aggregate, pace, visit),
  );
}

function* acceptedIn(
  reader: Reader,
  page: ScoredPage,
  firstWeight: number,
  others: readonly Input[],
  aggregate: Aggregate | undefined,
  pace: Pace,
  visit: (member: ByteString, score: number) => boolean | void,
): Steps<boolean> {
  const totals = page.scores.map((score) =>
    aggregate === undefined ? score : numberOr0(aggregate.weighted(firstWeight, score)),
  );
  let left: readonly number[] | undefined;
  for (const { source, weight } of others) {
    if (left?.length === 0) break;
    const matches: Matches = yield* matchesAmong(reader, page, left, source.members);
    if (pace.isSpentByItem(0, left?.length ?? page.count)) yield "pause";
    left = aggregate === undefined ? unmatched(page, left, matches) : matches.ranks;
    if (aggregate === undefined) continue;
    left.forEach((rank, at) => {
      totals[rank] = aggregate.combined(
        totals[rank]!,
        aggregate.weighted(weight, scoreIn(matches.contents[at]!)),
      );
    });
  }
  return (left ?? ranksOf(page)).every((rank) => visit(page.names[rank]!, totals[rank]!) !== false);
}

/** Returns undefined if the result is too large. */
function* resultOf(
  reader: Reader,
  operation: Operation,
  inputs: readonly Input[],
  { aggregate }: Options,
  size: ResultSize,
): Steps<ScoredMember[] | undefined> {
  const sorted = byLength(inputs);
  if (operation === "union") return yield* unionOf(sorted, aggregate, size);
  const result: ScoredMember[] = [];
  let isTooLarge = false;
  const add = (member: ByteString, score: number): boolean => {
    result.push({ member, score });
    isTooLarge = !size.add(member);
    return !isTooLarge;
  };
  yield* operation === "inter"
    ? eachAccepted(reader, sorted, aggregate, add)
    : eachAccepted(reader, inputs, undefined, add);
  return isTooLarge ? undefined : result;
}

/** Like Redis, add scores in the order of the inputs' lengths, because sums of floating-point numbers depend on it. */
function byLength(inputs: readonly Input[]): Input[] {
  return [...inputs].sort((a, b) => a.source.length - b.source.length);
}

function* replyWithCount(
  { reader, reply }: DataContext,
  inputs: readonly Input[],
  { limit, aggregate }: Options,
): Steps {
  let count = 0;
  yield* eachAccepted(reader, byLength(inputs), aggregate, () => ++count !== limit);
  reply.integer(count);
}

function replyWith({ reply }: DataContext, result: readonly ScoredMember[], withScores: boolean): Steps {
  replyCount(reply, result.length, withScores);
  return eachSorted(result, scoreBytes, (element) => replyElements(reply, [element], withScores));
}

/** The work that decides whether the command takes several turns. */
function workOf(operation: Operation, inputs: readonly Input[]): number {
  const lengths = inputs.map(({ source }) => source.length);
  if (operation === "union") return lengths.reduce((sum, length) => sum + length, 0);
  return (
    inputs.length *
    (operation === "inter" ? lengths.reduce((one, other) => Math.min(one, other)) : lengths[0]!)
  );
}

export function combination(operation: Operation, outcome: Outcome): (context: DataContext) => Steps {
  const name = `z${operation}${{ reply: "", store: "store", count: "card" }[outcome]}`;
  const countAt = outcome === "store" ? 2 : 1;
  function* answer(
    context: DataContext,
    inputs: readonly Input[],
    options: Options,
    size: ResultSize,
  ): Steps {
    const result = yield* resultOf(context.reader, operation, inputs, options, size);
    if (result === undefined) return context.reply.error(size.error);
    if (outcome === "reply") return yield* replyWith(context, result, options.withScores);
    yield* storeSortedSet(context, context.args.string(1), name, (builder) =>
      eachSorted(result, storedScore, (element) => builder.add(element)),
    );
  }
  return function* (context) {
    const { args, reply } = context;
    const keys = args.bigInteger(countAt);
    if (keys === undefined) return reply.error(ERR_NOT_INTEGER);
    if (keys < 1n) return reply.error(noInputKeys(name));
    if (keys >= args.count - countAt) return reply.error(ERR_SYNTAX);
    const optionsAt = countAt + 1 + Number(keys);
    const values = yield* lookUpAll(context, [ValueType.sortedSet, ValueType.set], countAt + 1, optionsAt);
    if (values === undefined) return;
    const inputs: Input[] = [];
    yield* eachInSteps(values, (value) =>
      inputs.push({ source: new MemberSource(context.reader, value), weight: 1 }),
    );
    const options = yield* optionsOf(args, optionsAt, inputs, operation, outcome);
    if (typeof options === "string") return reply.error(options);
    if (
      workOf(operation, inputs) >
      (operation === "union" ? combinedATurn(context.connection) : COPIED_A_TURN / 2)
    )
      yield "long";
    if (outcome === "count") return yield* replyWithCount(context, inputs, options);
    yield* withResultSize(context.server, (size) => answer(context, inputs, options, size));
  };
}
