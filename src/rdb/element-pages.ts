// Reads the elements of a list, set, hash or sorted set, whatever the encoding. They come in pages, so that a long value
// can be read in steps. Memory follows the bytes that are there, not the lengths that they announce.
import type { ByteString } from "../base/index";
import { damaged, unsupported } from "./errors";
import { RdbType, expiryOf } from "./format";
import { Intset, Listpack, Ziplist, Zipmap } from "./packed-forms";
import type { PackedForm } from "./packed-forms";
import type { RdbInput } from "./rdb-input";

const PAGE_ELEMENTS = 1000;
const PAGE_BYTES = 256 * 1024;
/** The two kinds of parts in the newer quicklist. */
const QuicklistPart = { plain: 1, packed: 2 } as const;

export interface ElementPage {
  /** Elements of a list, members of a set or sorted set, or field, value, field, value … of a hash. */
  readonly strings: ByteString[];
  /** The scores of a sorted set's members. Otherwise empty. */
  readonly scores: number[];
  /** When each field of a hash expires, in milliseconds since the epoch, or 0. Empty unless `hasFieldExpiries(type)`. */
  readonly expiries: number[];
}

/** Reads the value behind the byte of its type. Throws BasaltError RDB_DAMAGED, RDB_CUT_SHORT or RDB_UNSUPPORTED. */
export function* elementPages(input: RdbInput, type: number): Generator<ElementPage, void, void> {
  switch (type) {
    case RdbType.list:
    case RdbType.set:
      return yield* separateStrings(input, 1);
    case RdbType.hash:
      return yield* separateStrings(input, 2);
    case RdbType.sortedSet:
      return yield* scoredMembers(input, () => input.double());
    case RdbType.sortedSetText:
      return yield* scoredMembers(input, () => textScore(input));
    case RdbType.hashZipmap:
      return yield* pagesOf(new Zipmap(input.packed()), 2);
    case RdbType.listZiplist:
      return yield* pagesOf(new Ziplist(input.packed()), 1);
    case RdbType.hashZiplist:
      return yield* pagesOf(new Ziplist(input.packed()), 2);
    case RdbType.hashListpack:
      return yield* pagesOf(new Listpack(input.packed()), 2);
    case RdbType.hashWithExpiries:
      return yield* expiringFields(fieldsOfRedis(input));
    case RdbType.hashListpackWithExpiries:
      return yield* expiringFields(packedFields(input));
    case RdbType.valkeyHashWithExpiries:
      return yield* expiringFields(fieldsOfValkey(input));
    case RdbType.setIntset:
      return yield* pagesOf(new Intset(input.packed()), 1);
    case RdbType.setListpack:
      return yield* pagesOf(new Listpack(input.packed()), 1);
    case RdbType.sortedSetZiplist:
      return yield* scoredPagesOf(new Ziplist(input.packed()));
    case RdbType.sortedSetListpack:
      return yield* scoredPagesOf(new Listpack(input.packed()));
    case RdbType.listQuicklist:
    case RdbType.listQuicklist2:
      return yield* quicklist(input, type === RdbType.listQuicklist2);
    default:
      throw unsupported(`A value of type ${type}`);
  }
}

/** Collects strings and says when a page is full. */
class Page implements ElementPage {
  readonly strings: ByteString[] = [];
  readonly scores: number[] = [];
  readonly expiries: number[] = [];
  private bytes = 0;

  add(text: ByteString): void {
    this.strings.push(text);
    this.bytes += text.length;
  }

  get isFull(): boolean {
    return this.strings.length >= PAGE_ELEMENTS || this.bytes >= PAGE_BYTES;
  }
}

/** Strings one after another. Each element has `width` of them. */
function* separateStrings(input: RdbInput, width: number): Generator<ElementPage, void, void> {
  let page = new Page();
  for (let left = input.length(); left > 0; left--) {
    for (let part = 0; part < width; part++) page.add(input.string());
    if (!page.isFull) continue;
    yield page;
    page = new Page();
  }
  yield page;
}

function* scoredMembers(input: RdbInput, score: () => number): Generator<ElementPage, void, void> {
  let page = new Page();
  for (let left = input.length(); left > 0; left--) {
    page.add(input.string());
    page.scores.push(checkedScore(score()));
    if (!page.isFull) continue;
    yield page;
    page = new Page();
  }
  yield page;
}

function* pagesOf(form: PackedForm, width: number): Generator<ElementPage, void, void> {
  let page = new Page();
  for (let text = form.next(); text !== undefined; text = form.next()) {
    page.add(text);
    if (width === 2) page.add(presentOr(form.next(), "a field of a hash has no value"));
    if (!page.isFull) continue;
    yield page;
    page = new Page();
  }
  yield page;
}

function* scoredPagesOf(form: PackedForm): Generator<ElementPage, void, void> {
  let page = new Page();
  for (let member = form.next(); member !== undefined; member = form.next()) {
    page.add(member);
    page.scores.push(scoreFrom(presentOr(form.next(), "a member of a sorted set has no score")));
    if (!page.isFull) continue;
    yield page;
    page = new Page();
  }
  yield page;
}

type ExpiringField = readonly [field: ByteString, value: ByteString, expiryMs: number];

function* expiringFields(fields: Iterable<ExpiringField>): Generator<ElementPage, void, void> {
  let page = new Page();
  for (const [field, value, expiryMs] of fields) {
    page.add(field);
    page.add(value);
    page.expiries.push(expiryMs);
    if (!page.isFull) continue;
    yield page;
    page = new Page();
  }
  yield page;
}

/** earliest time i64 ‖ count ‖ (distance ‖ field ‖ value) …   A distance of 0 means "never", and 1 the earliest time. */
function* fieldsOfRedis(input: RdbInput): Generator<ExpiringField, void, void> {
  const earliestMs = input.int64();
  for (let left = input.length(); left > 0; left--) {
    const distance = input.length();
    yield [
      input.string(),
      input.string(),
      distance === 0 ? 0 : expiryOf(Math.max(0, earliestMs + distance - 1)),
    ];
  }
}

/** earliest time i64 ‖ a listpack of (field, value, time or 0) … */
function* packedFields(input: RdbInput): Generator<ExpiringField, void, void> {
  input.int64();
  const form = new Listpack(input.packed());
  for (let field = form.next(); field !== undefined; field = form.next()) {
    const value = presentOr(form.next(), "a field of a hash has no value");
    const time = form.next() ?? "";
    if (!/^\d{1,19}$/.test(time)) throw damaged("the expiry of a field is no time");
    yield [field, value, time === "0" ? 0 : expiryOf(Number(time))];
  }
}

/** count ‖ (field ‖ value ‖ time i64 or -1) … */
function* fieldsOfValkey(input: RdbInput): Generator<ExpiringField, void, void> {
  for (let left = input.length(); left > 0; left--)
    yield [input.string(), input.string(), expiryOf(input.int64())];
}

function* quicklist(input: RdbInput, hasPlainParts: boolean): Generator<ElementPage, void, void> {
  for (let left = input.length(); left > 0; left--) {
    const kind = hasPlainParts ? input.length() : QuicklistPart.packed;
    if (kind === QuicklistPart.plain) yield { strings: [input.string()], scores: [], expiries: [] };
    else if (kind !== QuicklistPart.packed) throw damaged("a part of a list has an unknown form");
    else yield* pagesOf(hasPlainParts ? new Listpack(input.packed()) : new Ziplist(input.packed()), 1);
  }
}

function presentOr(text: ByteString | undefined, complaint: string): ByteString {
  if (text === undefined) throw damaged(complaint);
  return text;
}

/** A score as text with its length. Three lengths stand for scores that are no numbers. */
function textScore(input: RdbInput): number {
  const length = input.byte();
  if (length === 255) return -Infinity;
  if (length === 254) return Infinity;
  if (length === 253) return NaN;
  const start = input.skip(length);
  return scoreFrom(input.bytes.toString("latin1", start, start + length));
}

function scoreFrom(text: ByteString): number {
  const infinite = /^([+-]?)inf(inity)?$/i.exec(text);
  if (infinite !== null) return infinite[1] === "-" ? -Infinity : Infinity;
  return checkedScore(text.trim() === "" ? NaN : Number(text));
}

function checkedScore(score: number): number {
  if (Number.isNaN(score)) throw damaged("a score is not a number");
  return score;
}
