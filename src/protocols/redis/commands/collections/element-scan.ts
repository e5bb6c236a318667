// HSCAN, SSCAN and ZSCAN return a page of a collection's elements, in the order of the 32-bit hashes of their names. The cursor
// is the hash at which the next page begins, so the server keeps no state. Elements with equal hashes are returned
// together. An element that exists throughout the scan is returned at least once.
//
// Like Redis, this returns a hash or set whole if Redis would store that as an integer set or a listpack. Here this ends
// at 1,000 elements, whatever the parameters say. A small collection in its header row is always returned whole.
import { keyHashOfString } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { liveHashOf, loaded } from "../../../../database/kv/index";
import type { LiveHash, NamedRows, Reader, Run, Steps } from "../../../../database/kv/index";
import {
  PackedCursor,
  ValueEncoding,
  ValueType,
  fitsHeader,
  u32String,
  unpackStrings,
} from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import { ERR_CURSOR } from "../../errors";
import type { DataContext, DataFunction } from "../../table/data-context";
import { FOUND_MAX_BYTES, FoundItems } from "../keyspace/found-items";
import { cursorOf } from "../keyspace/scan-cursor";
import { scanOptionsOf } from "../keyspace/scan-options";
import { lookUpOr } from "../lookup";
import { elementsOf } from "../strings/string-values";
import type { TypeDefinition } from "../types/type-definition";
import { writeReply } from "../nested-replies";
import { ROW_PAGE } from "../pages";
import { ELEMENTS_A_TURN } from "../pace";
import { eachNamedElement, eachRun } from "./named-runs";

/** One more than the highest hash. */
const HASHES_END = 0x1_0000_0000;

type Found = (names: readonly ByteString[], contents: readonly ByteString[]) => void;

/** How the elements of a type are scanned. */
export interface Scannable {
  readonly type: number;
  /** Follows the prefix of all element rows in those that are named after the elements. */
  readonly namedRows: ByteString;
  /** The content of an element in the reply. Absent if only names are shown. */
  readonly shown?: (content: ByteString) => ByteString;
  /** The name and the content of an element of a packed result, which is one packed string. */
  readonly partsOf?: (element: ByteString) => readonly [name: ByteString, content: ByteString];
  /** Visits all elements and returns true if the reply is to have them all. */
  whole(context: DataContext, value: LiveHash, count: number, found: Found): Steps<boolean>;
}

/** False for a collection with rows, and for the packed result of a STORE command that would have them otherwise. */
export function isSmall({ encoding, length, rest }: ValueHeader): boolean {
  return encoding === ValueEncoding.packed && fitsHeader(length, rest.length);
}

/** `Scannable.whole` of hashes and sets. */
export function wholeIfCompact(encodingName: TypeDefinition["encodingName"]): Scannable["whole"] {
  return function* ({ reader, server }, value, count, found) {
    const { length } = value.stored;
    if (Math.min(length, count) > ELEMENTS_A_TURN) yield "long";
    const isWhole =
      isSmall(value.header) ||
      (length <= ELEMENTS_A_TURN &&
        !value.isFiltered &&
        (yield* loaded(() => encodingName(reader, value, server.settings))) !== "hashtable");
    if (isWhole) yield* eachNamedElement(reader, value, (name, content) => found([name], [content]));
    return isWhole;
  };
}

export function scanCommand(kind: Scannable): DataFunction {
  return function* (context) {
    const { args, reader, reply } = context;
    const cursor = cursorOf(args.string(2), HASHES_END);
    if (cursor === undefined) return reply.error(ERR_CURSOR);
    const stored = yield* loaded(() => lookUpOr(context, kind.type, (to) => writeReply(to, ["0", []])));
    if (stored === undefined) return;
    const options = scanOptionsOf(args, 3, kind.type === ValueType.hash ? "NOVALUES" : undefined);
    if (typeof options === "string") return reply.error(options);
    const { count, glob, withoutValues } = options;

    const found = new FoundItems();
    const add: Found = (names, contents) => {
      const items: ByteString[] = [];
      names.forEach((name, at) => {
        if (glob !== undefined && !glob.matches(name)) return;
        items.push(name);
        if (kind.shown !== undefined && !withoutValues) items.push(kind.shown(contents[at]!));
      });
      found.add(items);
    };
    const value = yield* loaded(() => liveHashOf(reader, stored));
    const prefix = elementsOf(value.database, value.key, value.header) + kind.namedRows;
    const rows = { prefix, hasContents: kind.shown !== undefined };
    const isWhole = yield* kind.whole(context, value, count, add);
    const isAsStored = glob === undefined && !withoutValues && kind.type !== ValueType.sortedSet;
    let next = HASHES_END;
    if (!isWhole) {
      next =
        value.header.encoding === ValueEncoding.packed
          ? findPacked(kind, value.header.rest, cursor, count, add)
          : yield* findElements(value.reader, rows, cursor, count, found, isAsStored ? undefined : add);
    }
    reply.array(2);
    reply.bulk(next >= HASHES_END ? "0" : String(next));
    yield* found.replyWith(reply);
  };
}

/** Finds about `count` elements from a hash on. Returns the hash at which the next page begins. Without `add`, all are shown as they are stored. */
function* findElements(
  reader: Reader,
  rows: NamedRows,
  first: number,
  count: number,
  found: FoundItems,
  add: Found | undefined,
): Steps<number> {
  let next = HASHES_END;
  if (first >= next) return next;
  let left = count;
  let lastHash = -1;
  const visit = (run: Run): boolean => {
    let taken = found.bytes >= FOUND_MAX_BYTES ? 0 : Math.min(run.count, Math.max(0, left));
    if (taken > 0) lastHash = run.hashAt(taken - 1);
    // If the page is full, only elements with the same hash as the last one still belong to it.
    while (taken < run.count && run.hashAt(taken) === lastHash) taken++;
    if (taken < run.count) next = lastHash + 1;
    left -= taken;
    const strings = rows.hasContents ? 2 * taken : taken;
    const cursor = new PackedCursor(run.packed);
    if (add === undefined) {
      cursor.skip(strings);
      found.addPacked(run.packed.slice(0, cursor.end), strings);
    } else {
      const names: ByteString[] = [];
      const contents: ByteString[] = [];
      while (names.length < taken && cursor.next()) {
        names.push(cursor.text);
        if (rows.hasContents && cursor.next()) contents.push(cursor.text);
      }
      add(names, contents);
    }
    return next === HASHES_END;
  };
  const maxRows = Math.min(ROW_PAGE.maxRows, count + 1);
  yield* eachRun(reader, rows, u32String(first), visit, { ...ROW_PAGE, maxRows });
  return next;
}

/** The same for a packed result. Its cursors stay valid when it moves to rows. */
function findPacked(
  { partsOf }: Scannable,
  packed: ByteString,
  first: number,
  count: number,
  add: Found,
): number {
  const elements = unpackStrings(packed).map((element) => partsOf?.(element) ?? ([element, ""] as const));
  const hashes = Uint32Array.from(elements, ([name]) => keyHashOfString(name));
  const left = hashes.filter((hash) => hash >= first).sort();
  const next = count < left.length ? left[count - 1]! + 1 : HASHES_END;
  const page = elements.filter((_, at) => hashes[at]! >= first && hashes[at]! < next);
  add(
    page.map(([name]) => name),
    page.map(([, content]) => content),
  );
  return next;
}
