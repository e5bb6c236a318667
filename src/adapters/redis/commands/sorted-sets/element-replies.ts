// Writes elements of a sorted set to a reply, with or without their scores.
import { writeText } from "../../../../base/index";
import type { ByteString, ViewedBytes } from "../../../../base/index";
import type { ReplyWriter } from "../../../../resp/index";
import { PackedCursor } from "../../../../storage/index";
import { elementsIn } from "../collections/counted-tree/leaf-parts";
import type { LeafPart } from "../collections/counted-tree/leaf-parts";
import { replyWithPart } from "../collections/packed-elements";
import { SCORE_BYTES, memberOf, scoreAt, scoreOf } from "./scores";

const LEAF_BYTES = 16 * 1024;
const LEAF_ELEMENTS = 256;
const bytes = Buffer.allocUnsafeSlow(LEAF_BYTES);
/** A copy of a leaf, and the start and the end of each of its elements. Only used within one call. */
const LEAF: ViewedBytes = { bytes, view: new DataView(bytes.buffer) };
const BORDERS = new Int32Array(2 * LEAF_ELEMENTS);

/** Announces `count` elements. In RESP3, each element with its score is an array of two. */
export function replyCount(reply: ReplyWriter, count: number, withScores: boolean): void {
  reply.array(withScores && reply.protocol === 2 ? 2 * count : count);
}

export function replyElements(
  reply: ReplyWriter,
  elements: readonly ByteString[],
  withScores: boolean,
  isNested = withScores && reply.protocol === 3,
): void {
  for (const element of elements) {
    if (isNested) reply.array(2);
    reply.bulk(memberOf(element));
    if (withScores) reply.double(scoreOf(element));
  }
}

/** The same for packed elements, without a string for each. */
export function replyWithParts(
  reply: ReplyWriter,
  parts: readonly LeafPart[],
  isReversed: boolean,
  withScores: boolean,
): void {
  for (let at = 0; at < parts.length; at++) {
    const part = parts[isReversed ? parts.length - 1 - at : at]!;
    if (!isReversed && !withScores) replyWithPart(reply, part, SCORE_BYTES);
    else if (part.packed.length <= LEAF_BYTES && part.taken <= LEAF_ELEMENTS)
      replyWithLeaf(reply, part, isReversed, withScores);
    else replyElements(reply, isReversed ? elementsIn([part]).reverse() : elementsIn([part]), withScores);
  }
}

function replyWithLeaf(
  reply: ReplyWriter,
  { packed, skipped, taken }: LeafPart,
  isReversed: boolean,
  withScores: boolean,
): void {
  writeText(packed, bytes, 0);
  const cursor = new PackedCursor(packed);
  cursor.skip(skipped);
  for (let at = 0; at < taken && cursor.next(); at++) {
    const place = 2 * (isReversed ? taken - 1 - at : at);
    BORDERS[place] = cursor.start;
    BORDERS[place + 1] = cursor.end;
  }
  const isNested = withScores && reply.protocol === 3;
  for (let place = 0; place < 2 * taken; place += 2) {
    const start = BORDERS[place]!;
    if (isNested) reply.array(2);
    reply.bulkViewed(LEAF, start + SCORE_BYTES, BORDERS[place + 1]!);
    if (withScores) reply.double(scoreAt(LEAF.view, start));
  }
}
