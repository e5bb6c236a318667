// Stores a value that Redis or Basalt has serialized. Its rows belong to an incarnation that no header names yet. The caller
// puts the header when the value is complete, or leaves the rows to the sweeper.
import { prefixEnd } from "../../../../base/index";
import type { ByteString } from "../../../../base/index";
import { HashBuilder, eachPage } from "../../../../kv/index";
import type { Session, Steps } from "../../../../kv/index";
import { LzfDecoder, elementPages, hasFieldExpiries, kindOf } from "../../../../rdb/index";
import type { ElementPage, RdbInput } from "../../../../rdb/index";
import { INLINE_STRING_MAX_BYTES, MEMBER_ROWS, ValueEncoding, ValueType } from "../../../../storage/index";
import { ERR_BAD_DATA, resultTooLarge } from "../../errors";
import { NamedBuilder } from "../collections/named-builder";
import { ListBuilder } from "../lists/list-builder";
import { STEP_BYTES } from "../pace";
import { eachSorted } from "../sorted-sets/result-order";
import { ResultSize } from "../sorted-sets/result-size";
import type { ScoredMember } from "../sorted-sets/member-source";
import { storedScore } from "../sorted-sets/scores";
import { SortedSetBuilder, staged } from "../sorted-sets/sorted-set-builder";
import type { RestoreTarget, RestoredValue } from "./restore-target";
import { restoredStream } from "./restored-stream";
import { putChunks } from "../strings/long-strings";

/** The share of `maxResultBytes` for the names that are remembered. */
const NAMES_SHARE = 1 / 4;
const ROWS_A_PAGE = { maxRows: 10_000, maxBytes: STEP_BYTES, valuePrefixBytes: 0 } as const;

/**
 * Reads the value behind the byte of its type and puts its rows. Returns an error reply if the value is damaged or exceeds a
 * limit. Errors of the decoder are thrown.
 */
export function restoredValue(
  target: RestoreTarget,
  type: number,
  input: RdbInput,
): Steps<RestoredValue | string> {
  switch (kindOf(type)) {
    case "string":
      return restoredString(target, input);
    case "list":
      return restoredList(target, elementPages(input, type));
    case "hash":
      if (hasFieldExpiries(type)) return restoredFields(target, elementPages(input, type));
      return restoredNames(target, ValueType.hash, elementPages(input, type));
    case "set":
      return restoredNames(target, ValueType.set, elementPages(input, type));
    case "zset":
      return restoredSortedSet(target, elementPages(input, type));
    case "stream":
      return restoredStream(target, type, input);
    case undefined:
      return refused(ERR_BAD_DATA);
  }
}

function* refused(error: string): Steps<string> {
  return error;
}

function* restoredString({ session, prefix }: RestoreTarget, input: RdbInput): Steps<RestoredValue | string> {
  const type = ValueType.string;
  const blob = input.blob();
  if (blob instanceof LzfDecoder) {
    while (!blob.isComplete) {
      if (!blob.decode(STEP_BYTES)) return ERR_BAD_DATA;
      if (!blob.isComplete) yield "pause";
    }
  }
  const { bytes, start, end } =
    blob instanceof LzfDecoder ? { bytes: blob.target, start: 0, end: blob.target.length } : blob;
  const length = end - start;
  if (length <= INLINE_STRING_MAX_BYTES) {
    return { type, encoding: ValueEncoding.inline, length, rest: bytes.toString("latin1", start, end) };
  }
  yield* putChunks(session, prefix, bytes, start, end);
  return { type, encoding: ValueEncoding.chunked, length, rest: "" };
}

type Pages = Iterable<ElementPage>;

function* restoredList({ session, prefix }: RestoreTarget, pages: Pages): Steps<RestoredValue | string> {
  const builder = new ListBuilder(session, prefix);
  let pagesRead = 0;
  for (const { strings } of pages) {
    // Pages may be empty.
    if (pagesRead++ > 0) yield "stage";
    for (const element of strings) builder.add(element);
  }
  const { length } = builder;
  return length === 0 ? ERR_BAD_DATA : { type: ValueType.list, length, ...builder.finish() };
}

/** A hash or a set. */
function* restoredNames(
  { session, prefix, maxResultBytes, nameRefusal }: RestoreTarget,
  type: number,
  pages: Pages,
): Steps<RestoredValue | string> {
  const builder = new NamedBuilder(session, type, prefix);
  const names = new DistinctNames(maxResultBytes);
  const width = type === ValueType.hash ? 2 : 1;
  for (const { strings } of pages) {
    if (builder.length > 0) yield "stage";
    for (let at = 0; at < strings.length; at += width) {
      const name = strings[at]!;
      const refusal = nameRefusal(name.length);
      if (refusal !== undefined) return refusal;
      if (!names.add(name)) return ERR_BAD_DATA;
      builder.add(name, width === 2 ? strings[at + 1]! : "");
    }
  }
  const { length } = builder;
  if (length === 0 || !(yield* names.areAllDistinct(session, prefix))) return ERR_BAD_DATA;
  return { type, length, ...builder.finish() };
}

/** A hash whose fields may expire. Those that have expired are stored, too, and go like any others. */
function* restoredFields(target: RestoreTarget, pages: Pages): Steps<RestoredValue | string> {
  const { session, prefix, maxResultBytes, nameRefusal, timeRefusal } = target;
  const builder = new HashBuilder(session, prefix);
  const names = new DistinctNames(maxResultBytes);
  for (const { strings, expiries } of pages) {
    if (builder.length > 0) yield "stage";
    for (const [at, expiryMs] of expiries.entries()) {
      const name = strings[2 * at]!;
      const refusal = nameRefusal(name.length) ?? (expiryMs === 0 ? undefined : timeRefusal());
      if (refusal !== undefined) return refusal;
      if (!names.add(name)) return ERR_BAD_DATA;
      builder.add(name, { value: strings[2 * at + 1]!, expiryMs });
    }
  }
  if (builder.length === 0 || !(yield* names.areAllDistinct(session, prefix))) return ERR_BAD_DATA;
  return builder.finish();
}

function* restoredSortedSet(target: RestoreTarget, pages: Pages): Steps<RestoredValue | string> {
  const { session, prefix, maxResultBytes, nameRefusal } = target;
  const members: ScoredMember[] = [];
  const names = new DistinctNames(maxResultBytes);
  const size = new ResultSize(maxResultBytes);
  for (const { strings, scores } of pages) {
    if (members.length > 0) yield "pause";
    for (let at = 0; at < strings.length; at++) {
      const member = strings[at]!;
      const refusal = nameRefusal(member.length);
      if (refusal !== undefined) return refusal;
      if (!size.add(member)) return resultTooLarge(maxResultBytes);
      if (!names.add(member)) return ERR_BAD_DATA;
      members.push({ member, score: scores[at]! });
    }
  }
  const builder = new SortedSetBuilder(session, prefix);
  yield* staged(eachSorted(members, storedScore, (element) => builder.add(element)));
  const { length } = builder;
  if (length === 0 || !(yield* names.areAllDistinct(session, prefix + MEMBER_ROWS))) return ERR_BAD_DATA;
  return { type: ValueType.sortedSet, length, ...builder.finish() };
}

/**
 * Notices a name that occurs twice. Such a collection would have fewer rows than its header says. If there are too many names
 * to remember all, it counts the rows.
 */
class DistinctNames {
  private readonly names = new Set<ByteString>();
  private readonly size: ResultSize;
  private count = 0;

  constructor(maxResultBytes: number) {
    this.size = new ResultSize(maxResultBytes * NAMES_SHARE);
  }

  /** Returns false if the name is known to have occurred. */
  add(name: ByteString): boolean {
    this.count++;
    if (!this.size.add(name)) return !this.names.has(name);
    this.names.add(name);
    return this.names.size === this.count;
  }

  /** `prefix` begins the keys of the rows that are named after the elements. */
  *areAllDistinct(session: Session, prefix: ByteString): Steps<boolean> {
    if (this.count === this.names.size) return true;
    let rows = 0;
    yield* eachPage(
      session,
      prefix,
      prefixEnd(prefix)!,
      ROWS_A_PAGE,
      ({ keys }) => void (rows += keys.length),
    );
    return rows === this.count;
  }
}
