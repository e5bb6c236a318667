// HSCAN and SSCAN return a page of a collection's elements, in the order of the 32-bit hashes of their names. The cursor
// is the hash at which the next page begins, so the server keeps no state. Elements with equal hashes are returned
// together. An element that exists throughout the scan is returned at least once.
//
// Like Redis, this returns a collection whole if Redis would store that as an integer set or a listpack. Here this ends
// at 1,000 elements, whatever the parameters say. A collection in its header row is always returned whole.
import { prefixEnd } from "../../../../base/index";
import type { ByteString } from "../../../../base/index";
import { liveHashOf, loaded } from "../../../../kv/index";
import type { LiveHash, Page, Steps } from "../../../../kv/index";
import {
  ValueEncoding,
  ValueType,
  contentInRow,
  getU32String,
  nameInRow,
  u32String,
} from "../../../../storage/index";
import { ERR_CURSOR } from "../../errors";
import type { DataContext } from "../../table/data-context";
import { FOUND_MAX_BYTES, FoundItems } from "../keyspace/found-items";
import { cursorOf } from "../keyspace/scan-cursor";
import { scanOptionsOf } from "../keyspace/scan-options";
import type { ScanOptions } from "../keyspace/scan-options";
import { countLookup, isWrongType } from "../lookup";
import { elementsOf } from "../strings/string-values";
import type { TypeDefinition } from "../types/type-definition";
import { ELEMENTS_A_TURN, eachNamedElement } from "./named-elements";

/** One more than the highest hash. */
const HASHES_END = 0x1_0000_0000;
const PAGE = { maxRows: 1000, maxBytes: 256 * 1024 } as const;

/** Collects the elements whose names match the pattern: fields with their values, or members. */
class ElementFilter {
  readonly found = new FoundItems();
  private readonly withContents: boolean;
  private readonly glob: ScanOptions["glob"];

  constructor(type: number, { glob, withoutValues }: ScanOptions) {
    this.withContents = type === ValueType.hash && !withoutValues;
    this.glob = glob;
  }

  add(names: readonly ByteString[], contents: readonly ByteString[]): void {
    const items: ByteString[] = [];
    names.forEach((name, at) => {
      if (this.glob !== undefined && !this.glob.matches(name)) return;
      items.push(name);
      if (this.withContents) items.push(contents[at]!);
    });
    this.found.add(items);
  }
}

/** The first row with this hash or a higher one. */
function rowAt(prefix: ByteString, hash: number): ByteString {
  return hash >= HASHES_END ? prefixEnd(prefix)! : prefix + u32String(hash);
}

function replyCursor({ reply }: DataContext, next: number): void {
  reply.array(2);
  reply.bulk(next >= HASHES_END ? "0" : String(next));
}

/** HSCAN or SSCAN.  */
export function* scanElements(
  context: DataContext,
  type: number,
  encodingName: TypeDefinition["encodingName"],
): Steps {
  const { args, connection, reader, reply, server } = context;
  const cursor = cursorOf(args.string(2), HASHES_END);
  if (cursor === undefined) return reply.error(ERR_CURSOR);
  const database = reader.database(connection.database);
  const key = args.string(1);
  const header = yield* loaded(() => reader.header(database, key));
  countLookup(context, header !== null);
  if (isWrongType(context, header, type)) return;
  if (header === null) {
    replyCursor(context, HASHES_END);
    return reply.array(0);
  }
  const options = scanOptionsOf(args, 3, type === ValueType.hash ? "NOVALUES" : undefined);
  if (typeof options === "string") return reply.error(options);

  const value = yield* loaded(() => liveHashOf(reader, { database, key, header }));
  const filter = new ElementFilter(type, options);
  if (header.length > ELEMENTS_A_TURN) yield "long";
  const isWhole =
    value.header.encoding === ValueEncoding.packed ||
    (header.length <= ELEMENTS_A_TURN &&
      !value.isFiltered &&
      (yield* loaded(() => encodingName(reader, value, server.settings))) !== "hashtable");
  let next = HASHES_END;
  if (isWhole) yield* eachNamedElement(reader, value, (name, content) => filter.add([name], [content]));
  else next = yield* findElements(value, cursor, options.count, filter);
  replyCursor(context, next);
  yield* filter.found.replyWith(reply);
}

/** Finds about `count` elements from a hash on. Returns the hash at which the next page begins. */
function* findElements(
  { database, key, header, reader }: LiveHash,
  cursor: number,
  count: number,
  filter: ElementFilter,
): Steps<number> {
  const prefix = elementsOf(database, key, header);
  let rowsLeft = count;
  let end = HASHES_END;
  let lower = rowAt(prefix, cursor);
  if (cursor >= end) return end;
  for (;;) {
    const maxRows = rowsLeft > 0 ? Math.min(PAGE.maxRows, rowsLeft) : PAGE.maxRows;
    const page: Page = yield* loaded(() => reader.scan(lower, rowAt(prefix, end), { ...PAGE, maxRows }));
    filter.add(
      page.keys.map((row, i) => nameInRow(row, prefix.length, page.values[i]!)),
      page.keys.map((row, i) => contentInRow(row, prefix.length, page.values[i]!)),
    );
    rowsLeft -= page.keys.length;
    if (page.next === undefined) return end;
    lower = page.next;
    // The page is full. Only elements with the same hash as the last one still belong to it.
    if (rowsLeft <= 0 || filter.found.bytes >= FOUND_MAX_BYTES) end = getU32String(lower, prefix.length) + 1;
    yield "pause";
  }
}
