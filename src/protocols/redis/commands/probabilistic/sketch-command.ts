// Helpers for the commands on filters and sketches. These throw a `refusal` for bad input, which is safe until they call `saveSketch`.
import { BasaltError } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import type { Arguments, ReplyWriter } from "../../../../formats/resp/index";
import { ERR_WRONG_TYPE } from "../../errors";
import type { CommandFlag } from "../../table/command";
import type { DataContext } from "../../table/data-context";
import { Access, evaluated, key } from "../../table/rows";
import type { Keys, Row } from "../../table/rows";
import { NotificationClass, notify } from "../key-events";
import { countLookup, placeOfKey } from "../lookup";
import { eachInSteps, isPauseDue } from "../many-arguments";
import { writeReply } from "../nested-replies";
import { STEP_BYTES } from "../pace";
import { beforeWriting, isWorthCopying } from "../prepared-write";
import { refusal, replyOfRefusal, withRefusals } from "../refusals";
import type { Version } from "../sorted-sets/sorted-set-builder";
import { ItemHash } from "./item-hash";
import { MAX_SKETCH_BYTES, PagedValue, areValid, isWithin } from "./paged-value";
import type { Facts, Range, SketchKind } from "./paged-value";

/** About this many pages are loaded together. */
const PAGES_A_STEP = 256;
/** A command with many items loads the pages of a small value only once. */
const KEPT_PAGES = 4096;

/** The number in an argument. `name` is how an error calls it. */
export function numberAt(args: Arguments, at: number, name: string, range: Range): number {
  if (at >= args.count) throw refusal("syntax error");
  const [min, max, kind] = range;
  const number = kind === "real" ? args.float(at) : args.safeInteger(at);
  if (number !== undefined && isWithin(number, range)) return number;
  const bounds = max >= Number.MAX_VALUE ? "" : ` from ${min} to ${max}`;
  throw refusal(
    `${name} must be ${kind === "real" ? `a ${max === Number.MAX_VALUE ? "finite " : ""}number` : "an integer"}${bounds}`,
  );
}

/** The same for every `step`th argument from `first` on. */
export function* numbersFrom(
  args: Arguments,
  first: number,
  name: string,
  range: Range,
  step = 1,
): Steps<number[]> {
  const numbers: number[] = [];
  for (let at = first; at < args.count; at += step)
    if (isPauseDue(numbers.push(numberAt(args, at, name, range)))) yield "pause";
  return numbers;
}

/** The value in argument `keyAt`; null if the key does not exist. */
export function* sketchAt<Name extends string>(
  context: DataContext,
  kind: SketchKind<Name>,
  keyAt = 1,
): Steps<PagedValue<Name> | null> {
  const { database, key, header } = yield* loaded(() => placeOfKey(context, keyAt));
  if (header !== null && header.type !== kind.type)
    throw refusal(ERR_WRONG_TYPE.slice("WRONGTYPE ".length), "WRONGTYPE");
  return header && PagedValue.of(context.reader, kind, { database, key, header });
}

/** The same for a command that only reads it. The lookup is counted. */
export function* sketchToRead<Name extends string>(
  context: DataContext,
  kind: SketchKind<Name>,
  keyAt = 1,
): Steps<PagedValue<Name> | null> {
  const value = yield* sketchAt(context, kind, keyAt);
  countLookup(context, value !== null, keyAt);
  return value;
}

export function existing<Name extends string>(
  kind: SketchKind<Name>,
  value: PagedValue<Name> | null,
): PagedValue<Name> {
  if (value === null) throw refusal(kind.errors.absent);
  return value;
}

/** An empty value for argument 1. It will replace `old`. */
export function newSketch<Name extends string>(
  { args, connection, reader }: DataContext,
  kind: SketchKind<Name>,
  facts: Facts<Name>,
  old: PagedValue<Name> | null = null,
): PagedValue<Name> {
  if (!areValid(kind, facts)) throw tooLargeSketch();
  const place = old?.place ?? {
    database: reader.database(connection.database),
    key: args.string(1),
    header: null,
  };
  return new PagedValue(reader, kind, place, facts, true);
}

export function tooLargeSketch(): BasaltError {
  return refusal(`a filter or sketch may have at most ${MAX_SKETCH_BYTES / 1e6} MB`);
}

/** Creates an empty value, and replies. */
export function* reserve<Name extends string>(
  context: DataContext,
  kind: SketchKind<Name>,
  facts: Facts<Name>,
): Steps {
  if ((yield* sketchAt(context, kind)) !== null) throw refusal(kind.errors.present);
  yield* saveSketch(context, newSketch(context, kind, facts));
  context.reply.ok();
}

/** Writes the changes, and publishes an event with the name of the command. */
export function* saveSketch<Name extends string>(
  context: DataContext,
  value: PagedValue<Name>,
  version?: Version,
): Steps {
  const isCopied =
    value.prefix !== undefined &&
    context.reader !== context.session &&
    isWorthCopying(context, ...(yield* value.encodeChanges()), value.bytes);
  yield* beforeWriting(context);
  yield* isCopied ? value.saveAsCopy(context.session) : value.save(context.session, version);
  notify(context, NotificationClass.module, context.args.string(0).toLowerCase(), value.place.key);
}

/** The items of a command are every `step`th argument from `first` on. */
export interface Items {
  readonly first: number;
  readonly step?: number;
  /** The pages that are loaded before an item is visited. */
  readonly pagesOf: (hash: ItemHash) => readonly number[];
}

/** Returns what `visit` returns for each item. `at` is the position of its argument. */
export function* eachItem<Name extends string, Result>(
  { args }: DataContext,
  value: PagedValue<Name>,
  { first, step = 1, pagesOf }: Items,
  visit: (hash: ItemHash, at: number) => Result | Steps<Result>,
): Steps<Result[]> {
  const results: Result[] = [];
  for (let at = first; at < args.count;) {
    if (at > first) {
      value.release(KEPT_PAGES);
      yield "pause";
    }
    const [hashes, pages]: [ItemHash[], number[]] = [[], []];
    for (
      let next = at, bytes = 0;
      next < args.count && pages.length < PAGES_A_STEP && bytes < STEP_BYTES;
      next += step
    ) {
      const hash = new ItemHash(args.buffer.subarray(args.start(next), args.end(next)));
      hashes.push(hash);
      pages.push(...pagesOf(hash));
      bytes += args.length(next);
    }
    yield* value.loadPages(pages);
    for (const hash of hashes) {
      const result = visit(hash, at);
      results.push(areSteps(result) ? yield* result : result);
      at += step;
    }
  }
  return results;
}

function areSteps<Result>(result: Result | Steps<Result>): result is Steps<Result> {
  return typeof result === "object" && result !== null && "next" in result;
}

/** A boolean is 1 or 0 in RESP2. An error stands for one item. */
export type ItemResult = boolean | number | ByteString | null | BasaltError;

/** Replies with an array, or with the only result if `isSingle`. */
export function* replyWithResults(
  reply: ReplyWriter,
  results: readonly ItemResult[],
  isSingle = false,
): Steps {
  if (!isSingle) reply.array(results.length);
  yield* eachInSteps(results, (result) => {
    if (result instanceof BasaltError) reply.error(replyOfRefusal(result));
    else if (typeof result === "boolean") reply.boolean(result);
    else writeReply(reply, result);
  });
}

/** BF.EXISTS and its relatives. In a filter that does not exist, each item has the result `absent`. */
export function askingFilter<Name extends string>(
  kind: SketchKind<Name>,
  isSingle: boolean,
  absent: ItemResult,
  open: (
    value: PagedValue<Name>,
  ) => Pick<Items, "pagesOf"> & { readonly ask: (hash: ItemHash) => ItemResult },
): (context: DataContext) => Steps {
  return function* (context) {
    const value = yield* sketchToRead(context, kind);
    if (value === null)
      return yield* replyWithResults(
        context.reply,
        new Array<ItemResult>(context.args.count - 2).fill(absent),
        isSingle,
      );
    const { pagesOf, ask } = open(value);
    const results = yield* eachItem(context, value, { first: 2, pagesOf }, ask);
    yield* replyWithResults(context.reply, results, isSingle);
  };
}

/** A row of the table for a command on the key in argument 1. */
export function sketchRow(
  name: string,
  arity: number,
  flags: readonly CommandFlag[],
  run: (context: DataContext) => Steps,
  keys?: Keys,
): Row<DataContext> {
  return evaluated(
    name,
    arity,
    flags,
    keys ?? key(flags.includes("readonly") ? Access.read : Access.modify),
    { run: withRefusals(run), preparesWrite: !flags.includes("readonly") },
  );
}
