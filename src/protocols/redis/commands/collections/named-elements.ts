// How hashes and sets are stored. Their elements are found by name: the field of a hash, the member of a set.
//
//   small   in the header row (src/storage/engine/packed-strings.ts)
//   large   a row for each element: element prefix ‖ hash of the name (u32) ‖ name → content (src/storage/engine/named-rows.ts)
//
// A collection that outgrows its header row gets element rows, in the same incarnation. It keeps them until it is deleted
// or replaced. The length in the header is the number of elements, and a collection without elements does not exist.
import { prefixEnd } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { notReady } from "../../../../database/kv/index";
import type { NotReady, Page, Reader, Session } from "../../../../database/kv/index";
import {
  PACKED_MAX_ELEMENTS,
  ValueEncoding,
  ValueType,
  changedHeader,
  contentOfName,
  fitsHeader,
  hasLongName,
  nameSubKey,
  namedValue,
} from "../../../../storage/engine/index";
import { elementsOf } from "../strings/string-values";
import { nextHeader } from "../types/stored-value";
import type { StoredValue, ValuePlace } from "../types/stored-value";
import { contentIn, contentsIn, packedWith, packedWithout, unpackElements } from "./packed-elements";

/** The size of a row is not known before it is loaded. So a read that minds the size of its result asks for few at once. */
export const MAX_LOADED_ROWS = 64;

/** The hash (u32) that precedes the name in a row key. */
const NAME_HASH_BYTES = 4;

/** The content of an element; null if there is no such element. */
export function contentOf(
  reader: Reader,
  value: StoredValue,
  name: ByteString,
): ByteString | null | NotReady {
  const { database, key, header } = value;
  if (header.encoding === ValueEncoding.packed) return contentIn(header.type, header.rest, name);
  return contentBehind(reader, elementsOf(database, key, header), name);
}

/** The same for a collection whose rows begin with `prefix`. */
export function contentBehind(
  reader: Reader,
  prefix: ByteString,
  name: ByteString,
): ByteString | null | NotReady {
  const value = reader.get(prefix + nameSubKey(name));
  return typeof value === "string" ? contentOfName(name, value) : value;
}

/** The contents of several elements. Asks for all rows first, so that those on disk are loaded together. */
export function contentsOf(
  reader: Reader,
  { database, key, header }: StoredValue,
  names: readonly ByteString[],
  /** The result may end early when its contents have this size. */
  enoughBytes = Infinity,
): (ByteString | null)[] | NotReady {
  if (header.encoding === ValueEncoding.packed) return contentsIn(header.type, header.rest, names);
  const prefix = elementsOf(database, key, header);
  const contents: (ByteString | null)[] = [];
  let isReady = true;
  let [bytes, missing] = [0, 0];
  for (const name of names) {
    const content = contentBehind(reader, prefix, name);
    if (content === notReady) {
      isReady = false;
      if (enoughBytes !== Infinity && ++missing === MAX_LOADED_ROWS) break;
      continue;
    }
    contents.push(content);
    bytes += content?.length ?? 0;
    if (bytes >= enoughBytes) break;
  }
  return isReady ? contents : notReady;
}

/**
 * Puts elements. A name may occur several times, and then its last content counts. `header` is null for a new
 * collection. Members of a set need no contents. Returns the number of new elements.
 */
export function putElements(
  session: Session,
  type: number,
  { database, key, header }: ValuePlace,
  names: readonly ByteString[],
  contents: readonly ByteString[] = [],
): number | NotReady {
  const isPacked = header === null || header.encoding === ValueEncoding.packed;
  const oldLength = header === null ? 0 : header.length;

  if (isPacked && names.length <= PACKED_MAX_ELEMENTS) {
    const rest = header === null ? "" : header.rest;
    const { packed, count } = packedWith(type, rest, names, contents);
    const length = oldLength + count;
    if (type === ValueType.set && count === 0) return 0;
    if (fitsHeader(length, packed.length)) {
      session.putHeader(
        database,
        key,
        nextHeader(session, header, type, ValueEncoding.packed, length, packed),
      );
      return count;
    }
  }

  if (!isPacked && names.length === 1) {
    return putOneRow(session, { database, key, header }, names[0]!, contents[0] ?? "");
  }

  // All reads precede all writes.
  const next = nextHeader(session, header, type, ValueEncoding.elements, oldLength, "");
  const prefix = elementsOf(database, key, next);
  const moved = unpackElements(type, isPacked && header !== null ? header.rest : "");
  const changed = new Map<ByteString, ByteString>();
  const fresh = new Set<ByteString>();
  let isReady = true;
  names.forEach((name, at) => {
    const row = prefix + nameSubKey(name);
    if (!changed.has(row)) {
      const old = isPacked ? (moved.get(name) ?? null) : session.get(row);
      if (old === notReady) isReady = false;
      else if (old === null) fresh.add(row);
    }
    changed.set(row, namedValue(name, contents[at] ?? ""));
  });
  if (!isReady) return notReady;
  const isSet = type === ValueType.set;
  if (isSet && fresh.size === 0) return 0;

  if (isPacked) session.beginElements(prefix);
  for (const [name, content] of moved) {
    const row = prefix + nameSubKey(name);
    if (!changed.has(row)) session.put(row, namedValue(name, content));
  }
  for (const [row, content] of changed) {
    if (!isSet || isPacked || fresh.has(row)) session.put(row, content);
  }
  const length = oldLength + fresh.size;
  if (isPacked || fresh.size > 0) session.putHeader(database, key, changedHeader(next, { length }));
  return fresh.size;
}

/** Gives the elements of a packed hash or set rows of their own, and puts its header. */
export function convertToRows(session: Session, { database, key, header }: StoredValue): void {
  const prefix = elementsOf(database, key, header);
  session.beginElements(prefix);
  for (const [name, content] of unpackElements(header.type, header.rest))
    session.put(prefix + nameSubKey(name), namedValue(name, content));
  session.putHeader(database, key, changedHeader(header, { encoding: ValueEncoding.elements, rest: "" }));
}

/** The usual case of a collection with element rows. */
function putOneRow(
  session: Session,
  { database, key, header }: StoredValue,
  name: ByteString,
  content: ByteString,
): number | NotReady {
  const row = elementsOf(database, key, header) + nameSubKey(name);
  const old = session.get(row);
  if (old === notReady) return notReady;
  if (old === null || header.type !== ValueType.set) session.put(row, namedValue(name, content));
  if (old !== null) return 0;
  session.putHeader(database, key, changedHeader(header, { length: header.length + 1 }));
  return 1;
}

/** Those of the names that the collection has, each once. Asks for all rows first. */
export function presentNames(
  reader: Reader,
  value: StoredValue,
  names: readonly ByteString[],
): ReadonlySet<ByteString> | NotReady {
  const present = new Set<ByteString>();
  const { database, key, header } = value;
  if (header.encoding === ValueEncoding.packed) {
    const contents = contentsIn(header.type, header.rest, names);
    return new Set(names.filter((_, at) => contents[at] !== null));
  }
  const prefix = elementsOf(database, key, header);
  let isReady = true;
  // The contents are not kept, because together they may have gigabytes.
  for (const name of names) {
    if (present.has(name)) continue;
    const content = contentBehind(reader, prefix, name);
    if (content === notReady) isReady = false;
    else if (content !== null) present.add(name);
  }
  return isReady ? present : notReady;
}

/** Deletes elements that exist, and the key with the last of them. */
export function removePresent(
  session: Session,
  { database, key, header }: StoredValue,
  names: ReadonlySet<ByteString>,
): void {
  if (names.size === 0) return;
  if (names.size === header.length) return session.removeHeader(database, key, header);
  const length = header.length - names.size;
  if (header.encoding === ValueEncoding.packed) {
    const rest = packedWithout(header.type, header.rest, names);
    const next = changedHeader(header, { length, rest });
    if (fitsHeader(length, rest.length)) return session.putHeader(database, key, next);
    return convertToRows(session, { database, key, header: next });
  }
  const prefix = elementsOf(database, key, header);
  for (const name of names) session.delete(prefix + nameSubKey(name));
  session.putHeader(database, key, changedHeader(header, { length }));
}

/**
 * All elements, if there are at most `max` and no name or content is longer than `maxBytes`. Otherwise undefined. Redis
 * stores such collections compactly. A name of more than 64 KiB never counts as small.
 */
export function smallElements(
  reader: Reader,
  { database, key, header }: StoredValue,
  max: number,
  maxBytes: number,
): (readonly [name: ByteString, content: ByteString])[] | undefined | NotReady {
  if (header.length > max) return undefined;
  const isSmall = (elements: readonly (readonly [ByteString, ByteString])[]): boolean =>
    elements.every(([name, content]) => name.length <= maxBytes && content.length <= maxBytes);
  if (header.encoding === ValueEncoding.packed) {
    const elements = [...unpackElements(header.type, header.rest)];
    return isSmall(elements) ? elements : undefined;
  }
  const prefix = elementsOf(database, key, header);
  const valuePrefixBytes = maxBytes + 1;
  const limits = {
    maxRows: max + 1,
    maxBytes: (max + 1) * (prefix.length + NAME_HASH_BYTES + 2 * valuePrefixBytes),
    valuePrefixBytes,
  };
  const elements: (readonly [ByteString, ByteString])[] = [];
  // Removals that are not applied yet leave gaps in a page, so there may be several.
  for (let lower: ByteString | undefined = prefix; lower !== undefined;) {
    const page: Page | NotReady = reader.scan(lower, prefixEnd(prefix)!, limits);
    if (page === notReady) return notReady;
    if (page.keys.some((row) => hasLongName(row, prefix.length))) return undefined;
    page.keys.forEach((row, at) =>
      elements.push([row.slice(prefix.length + NAME_HASH_BYTES), page.values[at]!]),
    );
    if (!isSmall(elements)) return undefined;
    lower = elements.length === header.length ? undefined : page.next;
  }
  return elements;
}
