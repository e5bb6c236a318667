// Writes a part of packed elements to a reply, without a string for each.
import type { ReplyWriter } from "../../../../resp/index";
import { PackedCursor } from "../../../../storage/index";
import type { LeafPart } from "./counted-tree/counted-tree";

/** The first `dropped` bytes of each element are left out. */
export function replyWithPart(reply: ReplyWriter, { packed, skipped, taken }: LeafPart, dropped = 0): void {
  const cursor = new PackedCursor(packed);
  for (let at = 0; at < skipped; at++) cursor.next();
  const start = cursor.end;
  for (let at = 0; at < taken; at++) cursor.next();
  reply.packedBulks(packed, start, cursor.end, taken, dropped);
}
