// Reads a range of a list, a sorted set or a stream in pages of packed elements. A reader that only copies or searches them needs no
// string for each.
import type { ByteString } from "../../../../../base/primitives/index";
import { notReady } from "../../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../../database/kv/index";
import { PackedCursor } from "../../../../../storage/engine/index";
import { BYTES_A_TURN } from "../../pace";

/** Packed elements, of which some are wanted. */
export interface LeafPart {
  readonly packed: ByteString;
  readonly skipped: number;
  readonly taken: number;
}

/** A counted tree, or a collection that may have one. counted-tree.ts explains both methods. */
export interface Sliceable {
  parts(from: number, to: number): readonly LeafPart[] | NotReady;
  isLight(from: number, to: number, maxRows: number): boolean | NotReady;
}

/** Receives elements that follow one another. Returns false to end the visit. */
export type PageVisitor = (elements: readonly ByteString[]) => boolean | void;

/** The bytes of elements that a step of a long read may hold, and their number. */
const PAGE_BYTES = 256 * 1024;
const PAGE_ELEMENTS = 1000;
export const FIRST_PAGE_ELEMENTS = 16;
/** The most rows that a command reads at once if each may have 16 MiB. */
export const MAX_HEAVY_ROWS = 64;

export function elementsIn(parts: readonly LeafPart[]): ByteString[] {
  const elements: ByteString[] = [];
  for (const { packed, skipped, taken } of parts) {
    const cursor = new PackedCursor(packed);
    cursor.skip(skipped);
    for (let at = 0; at < taken && cursor.next(); at++) elements.push(cursor.text);
  }
  return elements;
}

/**
 * Visits the ranks [from, to) in pages, the last page first if `isReversed`. The parts within a page always ascend, and `first` is the
 * rank of their first element. Pauses after about 1,000 elements. `visit` returns false to end early, and may return steps.
 */
export function* eachParts(
  source: Sliceable,
  from: number,
  to: number,
  isReversed: boolean,
  visit: (parts: readonly LeafPart[], first: number) => boolean | void | Steps<boolean>,
): Steps {
  // The first page is small, because elements may be long.
  let size = FIRST_PAGE_ELEMENTS;
  let [elements, bytes, bytesTotal] = [0, 0, 0];
  for (let done = 0; from + done < to;) {
    const taken = Math.min(size, to - from - done);
    const start = isReversed ? to - done - taken : from + done;
    const isLight = taken <= MAX_HEAVY_ROWS || source.isLight(start, start + taken, MAX_HEAVY_ROWS);
    if (isLight === false) {
      size = MAX_HEAVY_ROWS;
      continue;
    }
    const parts = isLight === notReady ? notReady : source.parts(start, start + taken);
    if (parts === notReady) {
      yield "load";
      continue;
    }
    const answer = visit(parts, start);
    if ((typeof answer === "object" ? yield* answer : answer) === false) return;
    done += taken;
    let pageBytes = 1;
    for (const { packed } of parts) pageBytes += packed.length;
    size = Math.max(1, Math.min(PAGE_ELEMENTS, size * 8, Math.floor((PAGE_BYTES * taken) / pageBytes)));
    elements += taken;
    bytes += pageBytes;
    if (from + done < to && (elements >= PAGE_ELEMENTS || bytes >= PAGE_BYTES)) {
      if (bytesTotal <= BYTES_A_TURN && bytesTotal + bytes > BYTES_A_TURN) yield "long";
      bytesTotal += bytes;
      elements = 0;
      bytes = 0;
      yield "pause";
    }
  }
}

/** The same with a string for each element, in the order of the visit. A command that visits more than 1,000 yields "long" first. */
export function eachSlice(
  source: Sliceable,
  from: number,
  to: number,
  isReversed: boolean,
  visit: PageVisitor | ((elements: readonly ByteString[]) => Steps<boolean>),
): Steps {
  return eachParts(source, from, to, isReversed, (parts) =>
    visit(isReversed ? elementsIn(parts).reverse() : elementsIn(parts)),
  );
}
