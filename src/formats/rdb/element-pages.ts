// Reads the elements of a list, set, hash or sorted set, whatever the encoding. They come in pages, so that a long value
// can be read in steps. Memory follows the bytes that are there, not the lengths that they announce.
import type { ByteString } from "../../base/primitives/index";
import { damaged, unsupported } from "./errors";
import { RdbType, expiryOf } from "./format";
import { Intset, Listpack, Ziplist, Zipmap } from "./packed-forms";
import type { PackedForm } from "./packed-forms";
import type { RdbInput } from "./rdb-input";

const PAGE_ELEMENTS = 1000;
const PAGE_BYTES = 256 * 1024;
/** The two kinds of parts in the newer quicklist. */
const QuicklistPart = { plain: 1, packed: 2 } as const;

/** Collects strings and says when it is full. */
export class ElementPage {
  /** Elements of a list, members of a set or sorted set, or field, value, field, value … of a hash. */
  readonly strings: ByteString[] = [];
  /** The scores of a sorted set's members. Otherwise empty. */
  readonly scores: number[] = [];
  /** When each field of a hash expires, in milliseconds since the epoch, or 0. Empty unless `hasFieldExpiries(type)`. */
  readonly expiries: number[] = [];
  private bytes = 0;

  add(text: ByteString): this {
    this.strings.push(text);
    this.bytes += text.length;
    return this;
  }

  get isFull(): boolean {
    return this.strings.length >= PAGE_ELEMENTS || this.bytes >= PAGE_BYTES;
  }
}

type Pages = Generator<ElementPage, void, void>;

/** Reads the value behind the byte of its type. Throws BasaltError RDB_DAMAGED, RDB_CUT_SHORT or RDB_UNSUPPORTED. */
export function* elementPages(input: RdbInput, type: number): Pages {
  switch (type) {
    case RdbType.list:
    case RdbType.set:
      return yield* separateElements(input);
    case RdbType.hash:
      return yield* separateElements(input, (page) => page.add(input.string()));
    case RdbType.sortedSet:
      return yield* separateElements(input, (page) => page.scores.push(checkedScore(input.double())));
    case RdbType.sortedSetText:
      return yield* separateElements(input, (page) => page.scores.push(checkedScore(textScore(input))));
    case RdbType.hashZipmap:
      return yield* packedElements(new Zipmap(input.packed()), addValue);
    case RdbType.listZiplist:
      return yield* packedElements(new Ziplist(input.packed()));
    case RdbType.hashZiplist:
      return yield* packedElements(new Ziplist(input.packed()), addValue);
    case RdbType.hashListpack:
      return yield* packedElements(new Listpack(input.packed()), addValue);
    case RdbType.hashWithExpiries:
      return yield* fieldsOfRedis(input);
    case RdbType.hashListpackWithExpiries:
      return yield* packedFields(input);
    case RdbType.valkeyHashWithExpiries:
      return yield* fieldsOfValkey(input);
    case RdbType.setIntset:
      return yield* packedElements(new Intset(input.packed()));
    case RdbType.setListpack:
      return yield* packedElements(new Listpack(input.packed()));
    case RdbType.sortedSetZiplist:
      return yield* packedElements(new Ziplist(input.packed()), addScore);
    case RdbType.sortedSetListpack:
      return yield* packedElements(new Listpack(input.packed()), addScore);
    case RdbType.listQuicklist:
    case RdbType.listQuicklist2:
      return yield* quicklist(input, type === RdbType.listQuicklist2);
    default:
      throw unsupported(`A value of type ${type}`);
  }
}

/** `addNext` adds one element to the page. It returns false if there is none left. */
function* paged(addNext: (page: ElementPage) => boolean): Pages {
  let page = new ElementPage();
  while (addNext(page)) {
    if (!page.isFull) continue;
    yield page;
    page = new ElementPage();
  }
  yield page;
}

/** Elements behind their number. Each begins with a string, and `addRest` adds what follows it. */
function separateElements(input: RdbInput, addRest?: (page: ElementPage) => void): Pages {
  let left = input.length();
  return paged((page) => {
    if (left-- === 0) return false;
    page.add(input.string());
    addRest?.(page);
    return true;
  });
}

/** The same for a packed collection. */
function packedElements(form: PackedForm, addRest?: (page: ElementPage, form: PackedForm) => void): Pages {
  return paged((page) => {
    const text = form.next();
    if (text === undefined) return false;
    page.add(text);
    addRest?.(page, form);
    return true;
  });
}

function addValue(page: ElementPage, form: PackedForm): void {
  page.add(presentOr(form.next(), "a field of a hash has no value"));
}

function addScore(page: ElementPage, form: PackedForm): void {
  page.scores.push(scoreFrom(presentOr(form.next(), "a member of a sorted set has no score")));
}

/** earliest time i64 ‖ count ‖ (distance ‖ field ‖ value) …   A distance of 0 means "never", and 1 the earliest time. */
function fieldsOfRedis(input: RdbInput): Pages {
  const earliestMs = input.int64();
  let left = input.length();
  return paged((page) => {
    if (left-- === 0) return false;
    const distance = input.length();
    page.add(input.string());
    page.add(input.string());
    page.expiries.push(distance === 0 ? 0 : expiryOf(Math.max(0, earliestMs + distance - 1)));
    return true;
  });
}

/** earliest time i64 ‖ a listpack of (field, value, time or 0) … */
function packedFields(input: RdbInput): Pages {
  input.int64();
  return packedElements(new Listpack(input.packed()), (page, form) => {
    addValue(page, form);
    const time = form.next() ?? "";
    if (!/^\d{1,19}$/.test(time)) throw damaged("the expiry of a field is no time");
    page.expiries.push(time === "0" ? 0 : expiryOf(Number(time)));
  });
}

/** count ‖ (field ‖ value ‖ time i64 or -1) … */
function fieldsOfValkey(input: RdbInput): Pages {
  return separateElements(input, (page) => {
    page.add(input.string());
    page.expiries.push(expiryOf(input.int64()));
  });
}

function* quicklist(input: RdbInput, hasPlainParts: boolean): Pages {
  for (let left = input.length(); left > 0; left--) {
    const kind = hasPlainParts ? input.length() : QuicklistPart.packed;
    if (kind === QuicklistPart.plain) yield new ElementPage().add(input.string());
    else if (kind !== QuicklistPart.packed) throw damaged("a part of a list has an unknown form");
    else yield* packedElements(hasPlainParts ? new Listpack(input.packed()) : new Ziplist(input.packed()));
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
