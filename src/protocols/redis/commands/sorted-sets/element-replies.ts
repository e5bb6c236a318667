// Writes elements of a sorted set to a reply, with or without their scores.
import type { ByteString } from "../../../../base/primitives/index";
import type { ReplyWriter } from "../../../../formats/resp/index";
import { BORDERS, LEAF, copyLeaf } from "../collections/copied-leaf";
import { elementsIn } from "../collections/counted-tree/leaf-parts";
import type { LeafPart } from "../collections/counted-tree/leaf-parts";
import { replyWithPart } from "../collections/packed-elements";
import { SCORE_BYTES, memberOf, scoreAt, scoreOf } from "./scores";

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
    else if (copyLeaf(part, isReversed)) replyWithLeaf(reply, part.taken, withScores);
    else replyElements(reply, isReversed ? elementsIn([part]).reverse() : elementsIn([part]), withScores);
  }
}

function replyWithLeaf(reply: ReplyWriter, taken: number, withScores: boolean): void {
  const isNested = withScores && reply.protocol === 3;
  for (let place = 0; place < 2 * taken; place += 2) {
    const start = BORDERS[place]!;
    if (isNested) reply.array(2);
    reply.bulkViewed(LEAF, start + SCORE_BYTES, BORDERS[place + 1]!);
    if (withScores) reply.double(scoreAt(LEAF.view, start));
  }
}
