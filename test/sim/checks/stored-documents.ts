// Decodes JSON documents, Bloom filters and count-min sketches as src/storage/README.md describes them. Every length and every index that
// the rows repeat is checked, and no row may be left over.
import { assert, keyHashOfString, murmur3, xxhash32 } from "../../../src/base/index";
import type { ByteString } from "../../../src/base/index";
import { ValueEncoding, ValueType, getU32String, u32String } from "../../../src/storage/index";
import type { ValueHeader } from "../../../src/storage/index";
import { ITEMS } from "../workload/document-workload";
import { treeElements } from "./stored-lists";
import type { Rows } from "./stored-lists";

const ID_BYTES = 6;
const PAGE_BYTES = 512;

export function storedDocument(rows: Rows, { encoding, length, rest }: ValueHeader): string {
  const left = new Map(rows);
  const textOf = (value: ByteString): string => {
    if (value[1] !== "\0") return value;
    const id = value.slice(2, 2 + ID_BYTES);
    assert(id < rest.slice(1, 1 + ID_BYTES), "a stored value has an id below the next one");
    const own = new Map(
      [...left].flatMap(([key, row]) =>
        key.startsWith(id) && left.delete(key) ? [[key.slice(ID_BYTES), row]] : [],
      ),
    );
    const elements = value[0] === '"' ? [] : treeElements(own, value.slice(6 + ID_BYTES));
    const text =
      value[0] === '"'
        ? own.get("")!
        : value[0] === "["
          ? `[${elements.map(textOf).join()}]`
          : objectText(elements, textOf);
    assert(text.length === getU32String(value, 2 + ID_BYTES), "a reference has the length of its text");
    return text;
  };
  const text = textOf(encoding === ValueEncoding.packed ? rest : rest.slice(1 + ID_BYTES));
  assert(left.size === 0, "every row of a document belongs to a value");
  assert(text.length === length, "the header has the length of the document");
  return text;
}

function objectText(elements: readonly ByteString[], textOf: (value: ByteString) => string): string {
  assert(
    elements.every((element, at) => at === 0 || elements[at - 1]! < element),
    "the tree of an object is in order",
  );
  const members = elements
    .slice(0, elements.length / 2)
    .map((element) => /^.(.{6})("[^"]*")(.*)$/s.exec(element)!);
  const names = members.map(([, number, name]) => `\x02${u32String(keyHashOfString(name!))}${number}`).sort();
  assert(names.join() === elements.slice(members.length).join(), "each member can be found by its name");
  return `{${members.map(([, , name, value]) => `${name}:${textOf(value!)}`).join()}}`;
}

function hashBelow(item: string, n: number, bound: number): number {
  const mix = (word: number): number => {
    word = Math.imul(word ^ (word >>> 16), 0x85ebca6b);
    word = Math.imul(word ^ (word >>> 13), 0xc2b2ae35);
    return (word ^ (word >>> 16)) >>> 0;
  };
  const bytes = Buffer.from(item);
  const hash = mix(mix(murmur3(bytes, 0, bytes.length, 0) + n * 0x9e3779b9) ^ xxhash32(bytes, 0));
  return Math.floor((hash * bound) / 2 ** 32);
}

/** The items of the workload in a filter, or those in a count-min sketch with their counts. */
export function storedItems(rows: Rows, { type, length, rest }: ValueHeader): Map<string, string> {
  const facts = Array.from({ length: rest.length >> 3 }, (_, at) =>
    Buffer.from(rest, "latin1").readDoubleBE(1 + 8 * at),
  );
  const array = Buffer.alloc(length);
  for (const [key, row] of rows)
    assert(
      array.write(row, getU32String(key, 0) * PAGE_BYTES, "latin1") === row.length,
      "a page lies within its array",
    );
  if (type === ValueType.countMin) {
    const [width, depth] = facts as [number, number];
    const countOf = (item: string): number =>
      Math.min(
        ...Array.from({ length: depth }, (_, row) =>
          array.readUInt32LE(4 * (row * width + hashBelow(item, row, width))),
        ),
      );
    return new Map(ITEMS.filter((item) => countOf(item) > 0).map((item) => [item, String(countOf(item))]));
  }
  // Each layer of the workload's filters is smaller than a page.
  const found = Array.from({ length: (facts.length - 2) / 4 }, (_, layer) => {
    const [, bytes, hashes, count] = facts.slice(2 + 4 * layer) as [number, number, number, number];
    const isSet = (bit: number): boolean =>
      (array[layer * PAGE_BYTES + (bit >> 3)]! & (1 << (bit & 7))) !== 0;
    const items = ITEMS.filter((item) =>
      Array.from({ length: hashes }, (_, n) => hashBelow(item, n + 1, 8 * bytes)).every(isSet),
    );
    assert(items.length === count, "a layer counts its items");
    return items;
  });
  return new Map(found.flat().map((item) => [item, ""]));
}
