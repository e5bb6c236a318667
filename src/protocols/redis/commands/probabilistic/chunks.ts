// Moves the rows of a filter or sketch in *chunks*: for DUMP and RESTORE, and for SCANDUMP and LOADCHUNK. A chunk has rows in this form:
//
//   number u32 ‖ length u16 ‖ bytes
import { prefixEnd } from "../../../../base/primitives/index";
import type { BasaltError, ByteString } from "../../../../base/primitives/index";
import { eachPage } from "../../../../database/kv/index";
import type { Page, Reader, Steps } from "../../../../database/kv/index";
import { PACKED_MAX_BYTES, getU32String, u16String, u32String } from "../../../../storage/engine/index";
import type { DataContext } from "../../table/data-context";
import { writeReply } from "../nested-replies";
import type { NestedReply } from "../nested-replies";
import { STEP_BYTES } from "../pace";
import { ROW_PAGE } from "../pages";
import { beforeWriting } from "../prepared-write";
import { refusal } from "../refusals";
import { elementsOf } from "../strings/string-values";
import type { StoredValue } from "../types/stored-value";
import { PAGE_BYTES, areValid, decodeSketchFacts } from "./paged-value";
import type { Facts, SketchKind } from "./paged-value";
import { existing, newSketch, numberAt, saveSketch, sketchAt, sketchToRead } from "./sketch-command";

const ROW_HEAD_BYTES = 6;
/** The iterator of the chunk with the facts. That of any other chunk is 2 more than the number of its last row. */
const FACTS_ITERATOR = 1;

export function chunkOfPage({ keys, values }: Page): ByteString {
  return keys.map((key, at) => key.slice(-4) + u16String(values[at]!.length) + values[at]!).join("");
}

/** Visits the rows of a stored value from a number on, until `visit` returns false. */
export function eachRowPage(
  reader: Reader,
  { database, key, header }: StoredValue,
  visit: (page: Page) => boolean | void,
  first = 0,
): Steps {
  const prefix = elementsOf(database, key, header);
  return eachPage(reader, prefix + u32String(first), prefixEnd(prefix)!, ROW_PAGE, visit);
}

/** The rows of a chunk, by the ends of their keys. Undefined if a value with these facts cannot have them. */
export function rowsOfChunk<Name extends string>(
  kind: SketchKind<Name>,
  facts: Facts<Name>,
  chunk: ByteString,
): [subKey: ByteString, row: ByteString][] | undefined {
  const pages = Math.ceil(kind.bytesOf(facts) / PAGE_BYTES);
  const { count = 0, maxBytes = 0 } = kind.textsOf?.(facts) ?? {};
  const rows: [ByteString, ByteString][] = [];
  for (let at = 0; at < chunk.length;) {
    const start = at + ROW_HEAD_BYTES;
    const [number, length] = [getU32String(chunk, at), getU32String(chunk, at + 2) & 0xffff];
    const most = number < pages ? PAGE_BYTES : number < pages + count ? maxBytes : 0;
    if (length === 0 || length > most || start + length > chunk.length || rows.length === ROW_PAGE.maxRows)
      return undefined;
    rows.push([chunk.slice(at, at + 4), chunk.slice(start, start + length)]);
    at = start + length;
  }
  return rows;
}

export function checkedFacts<Name extends string>(
  kind: SketchKind<Name>,
  text: ByteString,
): Facts<Name> | undefined {
  const facts = text.length > PACKED_MAX_BYTES * 2 ? undefined : decodeSketchFacts(kind, text);
  return facts !== undefined && areValid(kind, facts) ? facts : undefined;
}

/** SCANDUMP key iterator: replies with the next iterator and a chunk. It begins and ends with the iterator 0. */
export function scanningChunks<Name extends string>(kind: SketchKind<Name>): (context: DataContext) => Steps {
  return function* (context) {
    const { args, reader, reply } = context;
    const iterator = numberAt(args, 2, "the iterator", [0, 2 ** 32]);
    const { place } = existing(kind, yield* sketchToRead(context, kind));
    const header = place.header!;
    // The type precedes the facts, so that one kind of filter refuses the chunks of another.
    if (iterator === 0)
      return writeReply(reply, [FACTS_ITERATOR, String.fromCharCode(kind.type) + header.rest]);
    let next: NestedReply = [0, ""];
    const take = (page: Page): boolean => {
      const last = page.keys.at(-1);
      if (last !== undefined) next = [getU32String(last, last.length - 4) + 2, chunkOfPage(page)];
      return last === undefined;
    };
    yield* eachRowPage(reader, { ...place, header }, take, iterator - 1);
    writeReply(reply, next);
  };
}

/** LOADCHUNK key iterator chunk. The first chunk replaces the filter. */
export function loadingChunks<Name extends string>(kind: SketchKind<Name>): (context: DataContext) => Steps {
  return function* (context) {
    const { args, reply } = context;
    const iterator = numberAt(args, 2, "the iterator", [FACTS_ITERATOR, 2 ** 32]);
    const badData = (): BasaltError =>
      refusal("received bad data: the chunk does not come from SCANDUMP of such a filter in Basalt");
    if (args.length(3) > STEP_BYTES) throw badData();
    const chunk = args.string(3);
    const old = yield* sketchAt(context, kind);
    if (iterator === FACTS_ITERATOR) {
      const facts = chunk.charCodeAt(0) === kind.type ? checkedFacts(kind, chunk.slice(1)) : undefined;
      if (facts === undefined) throw badData();
      yield* saveSketch(context, newSketch(context, kind, facts, old));
    } else {
      const value = existing(kind, old);
      const rows = rowsOfChunk(kind, value.facts, chunk);
      if (rows === undefined) throw badData();
      yield* beforeWriting(context);
      for (const [subKey, row] of rows) context.session.put(value.prefix! + subKey, row);
      yield* saveSketch(context, value);
    }
    reply.ok();
  };
}
