// Decodes stored values as src/storage/engine/README.md describes them. It shares only the decoders of headers and packed strings with
// src/. Every count and every order that the rows repeat is checked.
import { assert } from "../../../src/base/primitives/index";
import type { ByteString } from "../../../src/base/primitives/index";
import { PART_BYTES } from "../../../src/protocols/redis/commands/sorted-sets/parted-rows";
import {
  ValueEncoding,
  ValueType,
  elementPrefix,
  PackedCursor,
  nameSubKey,
  u32String,
  unpackStrings,
  versionBytes,
} from "../../../src/storage/engine/index";
import type { ValueHeader } from "../../../src/storage/engine/index";
import { hashedSubKey } from "../../../src/storage/engine/keys";
import { LABELS_SUB_KEY, labelKeys } from "../../../src/storage/engine/label-rows";
import { storedSeries } from "./stored-series";
import { scoreText } from "../reference/collections";
import { documentValue } from "../reference/documents";
import { endOf } from "../reference/state";
import type { Value } from "../reference/state";
import { storedDocument, storedSketch } from "./stored-documents";
import { longList, treeElements } from "./stored-lists";
import type { Rows } from "./stored-lists";
import { storedStream } from "./stored-streams";

const SCORE_BYTES = 8;
const MEMBERS = "\x01";
const TREE = "\x02";

/**
 * Decodes the value with this header. `used` gets the keys of all rows that belong to it, without the header. Fields that have expired by
 * `unsweptMs` may still be there.
 */
export function decodeValue(
  rows: ReadonlyMap<ByteString, ByteString>,
  { database, userKey, header }: { database: number; userKey: ByteString; header: ValueHeader },
  used: (key: ByteString) => void,
  unsweptMs = 0,
): Value {
  const { type, encoding, expiryMs, length, rest } = header;
  if (type === ValueType.string && encoding === ValueEncoding.inline) {
    assert(rest.length === length, `${userKey} has the length in its header`);
    return { type: "string", value: rest, expiryMs };
  }
  const prefix = elementPrefix(database, userKey, versionBytes(header.versionMs, header.versionCounter));
  const rowsBehind = (start: ByteString): Rows => {
    const found = [...rows].filter(([key]) => key.startsWith(start));
    for (const [key] of found) used(key);
    return new Map(found.map(([key, row]) => [key.slice(start.length), row]));
  };
  const own = rowsBehind(prefix);
  if (type === ValueType.string) return { type: "string", value: chunkedString(header, own), expiryMs };
  if (encoding === ValueEncoding.packedWithTimes || encoding === ValueEncoding.elementsWithTimes) {
    const companion = elementPrefix(
      database,
      userKey,
      versionBytes(header.versionMs + 2 ** 47, header.versionCounter),
    );
    return hashWithTimes(header, own, rowsBehind(companion), unsweptMs);
  }
  if (type === ValueType.json) return documentValue(storedDocument(joined(own), header), expiryMs);
  if (type === ValueType.timeSeries) {
    for (const key of labelKeys(prefix, own.get(LABELS_SUB_KEY)!)) {
      assert(rows.has(key), `the index has the labels of ${userKey}`);
      used(key);
    }
    return storedSeries(own, header);
  }
  const sketch = storedSketch(own, header);
  if (sketch !== undefined) return sketch;
  const isPacked = encoding === ValueEncoding.packed;
  assert(!isPacked || own.size === 0, `the packed value ${userKey} has no rows beside its header`);
  if (type === ValueType.stream) {
    const stream = storedStream(own, rest, isPacked);
    assert(stream.entries.size === length, `the header of ${userKey} has the number of its entries`);
    return { ...stream, expiryMs };
  }
  const packed = isPacked ? unpackStrings(rest) : undefined;
  const value = { ...elementsOf(type, own, rest, packed), expiryMs };
  const count = value.type === "list" ? value.items.length : value.fields.size;
  assert(count > 0 && count === length, `${userKey} has ${count} elements, but its header says ${length}`);
  return value;
}

function chunkedString({ encoding, length }: ValueHeader, rows: Rows): ByteString {
  const bytes = Buffer.alloc(length);
  const put = (at: number, text: ByteString): void => {
    assert(at + text.length <= length, "the rows of a string end with it");
    bytes.write(text, at, "latin1");
  };
  for (const subKey of [...rows.keys()].sort()) {
    const [start, row] = [Buffer.from(subKey, "latin1").readUInt32BE(0) * 65536, rows.get(subKey)!];
    if (subKey.length === 4) {
      put(start, row);
      continue;
    }
    assert(encoding === ValueEncoding.patched && subKey.slice(4) === "\0", "the header announces patches");
    for (let at = 0; at < row.length;) {
      const end = at + 4 + row.charCodeAt(at + 2);
      assert(end <= row.length, "a patch is whole");
      put(start + row.charCodeAt(at) * 256 + row.charCodeAt(at + 1), row.slice(at + 3, end));
      at = end;
    }
  }
  return bytes.toString("latin1");
}

type Elements =
  | { readonly type: "hash" | "set" | "zset"; readonly fields: ReadonlyMap<string, string> }
  | { readonly type: "list"; readonly items: readonly string[] };

function elementsOf(
  type: number,
  rows: Rows,
  rest: ByteString,
  packed: readonly ByteString[] | undefined,
): Elements {
  switch (type) {
    case ValueType.hash:
      return { type: "hash", fields: packed === undefined ? named(rows) : pairs(packed) };
    case ValueType.set:
      return {
        type: "set",
        fields: packed === undefined ? named(rows) : new Map(packed.map((each) => [each, ""])),
      };
    case ValueType.list:
      return { type: "list", items: packed ?? longList(rows, rest) };
    case ValueType.sortedSet:
      return { type: "zset", fields: packed === undefined ? largeSortedSet(rows, rest) : scores(packed) };
    default:
      throw new Error(`no command of the workload stores values of type ${type}`);
  }
}

function pairs(strings: readonly ByteString[]): Map<string, string> {
  assert(strings.length % 2 === 0, "each field has a value");
  const fields = new Map<string, string>();
  for (let at = 0; at < strings.length; at += 2) fields.set(strings[at]!, strings[at + 1]!);
  return fields;
}

/** Elements with rows of their own: hash of the name ‖ name → content. A long name goes on in the value. */
function named(rows: Rows): Map<string, string> {
  const fields = new Map<string, string>();
  for (const [subKey, value] of rows) {
    let [name, content] = [subKey.slice(4), value];
    if (subKey !== hashedSubKey(name)) {
      const tail = new PackedCursor(value);
      tail.next();
      [name, content] = [name.slice(33) + tail.text, value.slice(tail.end)];
    }
    assert(subKey === nameSubKey(name), "an element lies at the hash of its name");
    fields.set(name, content);
  }
  return fields;
}

// ── Hashes with expiring fields ─────────────────────────────────────────────────────────────────────────────────────────

const FACTS_BYTES = 41;

function hashWithTimes(
  { encoding, expiryMs, length, rest }: ValueHeader,
  rows: Rows,
  companion: Rows,
  unsweptMs: number,
): Value {
  const u64At = (text: ByteString, at: number): number =>
    Number(Buffer.from(text, "latin1").readBigUInt64BE(at));
  const isPacked = encoding === ValueEncoding.packedWithTimes;
  const fields = isPacked ? pairs(unpackStrings(rest.slice(FACTS_BYTES + 8 * length))) : named(rows);
  const times = new Map<string, number>();
  /** Time and hash of each field, as they sort. */
  const places: ByteString[] = [];
  [...fields.keys()].forEach((name, at) => {
    const subKey = nameSubKey(name);
    const time = isPacked ? rest.slice(FACTS_BYTES + 8 * at).slice(0, 8) : companion.get(`\x01${subKey}`);
    if (time === undefined || u64At(time, 0) === 0) return;
    assert(isPacked || companion.get(`\x02${time}${subKey}`) === "", "a time is in the order of times, too");
    times.set(name, u64At(time, 0));
    places.push(time + (isPacked ? u32String(0) : subKey.slice(0, 4)));
  });
  assert(companion.size === (isPacked ? 0 : 2 * times.size), "a companion has two rows for each time");
  assert(!isPacked || rows.size === 0, "a packed hash has no rows beside its header");
  assert(
    fields.size === length && times.size === u64At(rest, 33) && times.size > 0,
    "the header counts fields and times",
  );
  assert(
    places.every((place) => place >= rest.slice(1, 13)),
    "no field comes before the first time",
  );
  assert(
    Math.max(...times.values()) <= unsweptMs ||
      (places.includes(rest.slice(13, 25)) && u64At(rest, 13) === Math.max(...times.values())),
    "the header names a last field",
  );
  const value = { type: "hash", fields, times, expiryMs: u64At(rest, 25) } as const;
  assert(expiryMs === endOf(value), "the header expires with the key or with its last field");
  return value;
}

// ── Sorted sets ─────────────────────────────────────────────────────────────────────────────────────────────────────────

function scoreOf(element: ByteString): string {
  const bytes = Buffer.from(element.slice(0, SCORE_BYTES), "latin1");
  if ((bytes[0]! & 0x80) === 0) for (let at = 0; at < SCORE_BYTES; at++) bytes[at]! ^= 0xff;
  else bytes[0]! ^= 0x80;
  return scoreText(bytes.readDoubleBE());
}

function scores(elements: readonly ByteString[]): Map<string, string> {
  assert(
    elements.every((element, at) => at === 0 || elements[at - 1]! < element),
    "the elements of a sorted set are in order",
  );
  return new Map(elements.map((element) => [element.slice(SCORE_BYTES), scoreOf(element)]));
}

/** Appends the further parts of each node to its first one. A part that belongs to no node stays, as a row too many. */
function joined(tree: Rows): Rows {
  const nodes = new Map(tree);
  for (const key of nodes.keys()) {
    for (let part = 1; nodes.get(key)!.length === part * PART_BYTES; part++) {
      const partKey = `${key}\x01${u32String(part)}`;
      if (!nodes.has(partKey)) break;
      nodes.set(key, nodes.get(key)! + nodes.get(partKey)!).delete(partKey);
    }
  }
  return nodes;
}

/** Holds each member twice: in a row of its own, and in a tree. */
function largeSortedSet(rows: Rows, root: ByteString): Map<string, string> {
  const part = (kind: ByteString): Map<ByteString, ByteString> =>
    new Map([...rows].flatMap(([subKey, row]) => (subKey.startsWith(kind) ? [[subKey.slice(1), row]] : [])));
  const [members, tree] = [named(part(MEMBERS)), part(TREE)];
  assert(members.size + tree.size === rows.size, "a sorted set has no other rows");
  const elements = treeElements(joined(tree), root);
  const fields = scores(elements);
  for (const element of elements) {
    const member = element.slice(SCORE_BYTES);
    assert(
      members.get(member) === element.slice(0, SCORE_BYTES),
      `${member} has the same score in both places`,
    );
  }
  assert(members.size === fields.size, "the tree has all members");
  return fields;
}
