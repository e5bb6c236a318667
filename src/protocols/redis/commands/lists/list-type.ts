// The definition of lists, for the commands that work on all types.
import { bytesOf } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { notReady } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import { bigIntegerOf } from "../../../../formats/resp/index";
import { RdbType, elementPages, kindOf } from "../../../../formats/rdb/index";
import type { RdbInput } from "../../../../formats/rdb/index";
import { PackedCursor, ValueType } from "../../../../storage/engine/index";
import { ERR_BAD_DATA } from "../../errors";
import { MAX_HEAVY_ROWS, eachParts } from "../collections/counted-tree/leaf-parts";
import { packedAsArray } from "../types/feed-texts";
import type { RestoreTarget, RestoredValue, TypeDefinition } from "../types/type-definition";
import { treeRows } from "../types/row-kinds";
import { viewOf } from "./list-view";
import { LIST_COMMANDS } from "./table";
import { LIST_DOCUMENTATION } from "./documentation";
import { isValidSequence } from "./list-ends";
import { ListBuilder } from "./list-builder";

/** The limits that the values -1 to -5 of list-max-listpack-size stand for. */
const BYTE_LIMITS = [4, 8, 16, 32, 64].map((kibibytes) => kibibytes * 1024);
/** Applies if the parameter limits the number of elements. */
const COUNTED_MAX_BYTES = 8192;
/** A listpack's total length, its number of elements, and the byte at its end. */
const LISTPACK_FRAME_BYTES = 7;
/** An element of one byte, and the length of its entry. */
const SHORTEST_ENTRY = 2;
const LONGEST_INTEGER = 20;

/** The lengths of integers in a listpack, with their type: 0 to 127 take one byte, 13 bits two, and so on. */
function integerBytes(value: bigint): number {
  if (value >= 0n && value <= 127n) return 1;
  const bits = [13, 16, 24, 32].findIndex((each) => BigInt.asIntN(each, value) === value);
  return bits < 0 ? 9 : bits + 2;
}

/** The bytes that an element takes in a listpack of Redis. */
function listpackBytes(element: ByteString): number {
  const { length } = element;
  const integer =
    length > 0 && length <= LONGEST_INTEGER ? bigIntegerOf(bytesOf(element), 0, length) : undefined;
  let bytes = length + (length < 64 ? 1 : length < 4096 ? 2 : 5);
  if (integer !== undefined) bytes = integerBytes(integer);
  // The entry ends with its own length, in 7 bits per byte.
  let backwards = 1;
  for (let left = bytes >>> 7; left > 0; left >>>= 7) backwards++;
  return bytes + backwards;
}

export const LIST_TYPE: TypeDefinition = {
  name: "list",
  feedText: packedAsArray,
  commands: LIST_COMMANDS,
  documentation: LIST_DOCUMENTATION,
  rdbType: () => RdbType.list,
  canRestore: (rdbType) => kindOf(rdbType) === "list",
  restore: restoredList,
  isValidHeader: (header) => header.length > 0 && isValidSequence(header, header.rest),

  rowKinds(reader, value) {
    const list = viewOf(reader, value);
    return [treeRows(value, "", list.nodeCount, list, list.treeRanks)];
  },

  digest: (reader, value, digest) =>
    viewOf(reader, value).eachPage(0, value.header.length, false, (elements) => {
      for (const element of elements) digest.addInOrder("", element);
    }),
  serialize(value, output, flush) {
    output.length(value.header.length);
    return eachParts(viewOf(value.reader, value), 0, value.header.length, false, (parts) => {
      for (const { packed, skipped, taken } of parts) {
        const cursor = new PackedCursor(packed);
        cursor.skip(skipped);
        const start = cursor.end;
        cursor.skip(taken);
        output.strings(packed, start, cursor.end);
        flush();
      }
    });
  },
  eachElement(reader, value, { from, to, isReversed }, visit) {
    const { length } = value.header;
    const [first, end] = isReversed ? [length - to, length - from] : [from, to];
    return viewOf(reader, value).eachPage(first, end, isReversed, visit);
  },

  encodingName(reader, value, { listMaxListpackSize }) {
    const list = viewOf(reader, value);
    const maxBytes = listMaxListpackSize >= 0 ? COUNTED_MAX_BYTES : BYTE_LIMITS[-listMaxListpackSize - 1]!;
    const maxElements = listMaxListpackSize >= 0 ? listMaxListpackSize : maxBytes / SHORTEST_ENTRY;
    if (list.length > maxElements) return "quicklist";
    for (let from = 0, bytes = LISTPACK_FRAME_BYTES; from < list.length; from += MAX_HEAVY_ROWS) {
      const elements = list.slice(from, Math.min(list.length, from + MAX_HEAVY_ROWS));
      if (elements === notReady) return notReady;
      for (const element of elements) bytes += listpackBytes(element);
      if (bytes > maxBytes) return "quicklist";
    }
    return "listpack";
  },
};

function* restoredList(
  { session, prefix }: RestoreTarget,
  input: RdbInput,
  rdbType: number,
): Steps<RestoredValue | string> {
  const builder = new ListBuilder(session, prefix);
  let pagesRead = 0;
  for (const { strings } of elementPages(input, rdbType)) {
    // Pages may be empty.
    if (pagesRead++ > 0) yield "stage";
    for (const element of strings) builder.add(element);
  }
  const { length } = builder;
  return length === 0 ? ERR_BAD_DATA : { type: ValueType.list, length, ...builder.finish() };
}
