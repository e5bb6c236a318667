// Decodes JSON documents, filters and sketches as src/storage/engine/README.md describes them. Every length and every index that
// the rows repeat is checked, and no row may be left over.
import { assert, keyHashOfString, murmur3, xxhash32 } from "../../../src/base/primitives/index";
import type { ByteString } from "../../../src/base/primitives/index";
import { ValueEncoding, ValueType, getU32String, u32String } from "../../../src/storage/engine/index";
import type { ValueHeader } from "../../../src/storage/engine/index";
import { SKETCH_TYPES } from "../reference/sketch-model";
import type { NamedElements } from "../reference/state";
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

/** Undefined for another type. */
export function storedSketch(
  rows: Rows,
  { type, length, rest, expiryMs }: ValueHeader,
): NamedElements | undefined {
  const [name, decode] = SKETCHES[type] ?? [];
  if (name === undefined || decode === undefined) return undefined;
  const facts = Array.from({ length: rest.length >> 3 }, (_, at) =>
    Buffer.from(rest, "latin1").readDoubleBE(1 + 8 * at),
  );
  const [array, texts] = [Buffer.alloc(length), [] as string[]];
  for (const [key, row] of rows) {
    const [number, pages] = [getU32String(key, 0), Math.ceil(length / PAGE_BYTES)];
    if (type === ValueType.topK && number >= pages) texts[number - pages] = row;
    else
      assert(array.write(row, number * PAGE_BYTES, "latin1") === row.length, "a page lies within its array");
  }
  const fields = new Map<string, string>();
  for (const [item, count] of decode(array, facts, texts))
    if (count > 0) fields.set(item, String(Number(fields.get(item) ?? 0) + count));
  return { type: name, fields, expiryMs };
}

/** Finds the items of the workload, with their counts. */
type Decoder = (
  array: Buffer,
  facts: readonly number[],
  texts: readonly string[],
) => (readonly [item: string, count: number])[];

const upTo = (length: number): number[] => Array.from({ length }, (_, at) => at);

/** Each layer of the workload's filters is smaller than a page. */
const bloomItems: Decoder = (array, facts) =>
  upTo((facts.length - 2) / 4).flatMap((layer) => {
    const [, bytes = 0, hashes = 0, count] = facts.slice(2 + 4 * layer);
    const isSet = (bit: number): boolean =>
      (array[layer * PAGE_BYTES + (bit >> 3)]! & (1 << (bit & 7))) !== 0;
    const items = ITEMS.filter((item) => upTo(hashes).every((n) => isSet(hashBelow(item, n + 1, 8 * bytes))));
    assert(items.length === count, "a layer counts its items");
    return items.map((item) => [item, 1] as const);
  });

/** The workload's filters have so much room that an item lies in its first bucket. */
const cuckooItems: Decoder = (array, [buckets = 0, size = 0, , , , count]) => {
  const bucketOf = (item: string): Buffer =>
    array.subarray((hashBelow(item, 0, 2 ** 32) % buckets) * size).subarray(0, size);
  const items = ITEMS.filter((item) => bucketOf(item).includes(1 + hashBelow(item, 1, 255)));
  assert(
    items.length === count && array.filter((byte) => byte > 0).length === count,
    "a cuckoo filter counts its items",
  );
  return items.map((item) => [item, 1]);
};

const countedItems: Decoder = (array, [width = 0, depth = 0]) =>
  ITEMS.map((item) => [
    item,
    Math.min(
      ...upTo(depth).map((row) => array.readUInt32LE(4 * (row * width + hashBelow(item, row, width)))),
    ),
  ]);

const listedItems: Decoder = (array, [k = 0], texts) =>
  upTo(k).map((entry) => [
    texts[array.readUInt32LE(16 * entry + 12) - 1] ?? "",
    array.readUInt32LE(16 * entry),
  ]);

/** The workload adds too few for a compression. */
const observations: Decoder = (array, [, , unmerged = 0]) =>
  upTo(unmerged).map((node) => [String(array.readDoubleLE(16 * node)), array.readDoubleLE(16 * node + 8)]);

const SKETCHES: Readonly<Partial<Record<number, readonly [NamedElements["type"], Decoder]>>> = {
  [ValueType.bloom]: [SKETCH_TYPES.BF, bloomItems],
  [ValueType.cuckoo]: [SKETCH_TYPES.CF, cuckooItems],
  [ValueType.countMin]: [SKETCH_TYPES.CMS, countedItems],
  [ValueType.topK]: [SKETCH_TYPES.TOPK, listedItems],
  [ValueType.tDigest]: [SKETCH_TYPES.TDIGEST, observations],
};
