// Collects the items of an array reply. The reply begins with their number, so they stay in memory, encoded, until all
// are known.
import type { ByteString } from "../../../../base/primitives/index";
import type { Steps } from "../../../../database/kv/index";
import type { ReplyWriter } from "../../../../formats/resp/index";

const PAGES_A_STEP = 16;
/** SCAN and HSCAN end their page here, however large COUNT is. KEYS drops the items and reads them again. */
export const FOUND_MAX_BYTES = 16 * 1024 * 1024;

/** Encodes items as bulk strings. */
export function bulksOf(items: readonly ByteString[]): ByteString {
  return items.map((item) => `$${item.length}\r\n${item}\r\n`).join("");
}

export class FoundItems {
  /** Bulk strings, or packed strings with their number. */
  private pages: (ByteString | { readonly packed: ByteString; readonly count: number })[] = [];
  count = 0;
  /** The size of the items in memory. */
  bytes = 0;
  /** The items were dropped, and only their number is known. */
  areDropped = false;

  add(items: readonly ByteString[]): void {
    this.count += items.length;
    if (items.length === 0 || this.areDropped) return;
    const page = bulksOf(items);
    this.bytes += page.length;
    this.pages.push(page);
  }

  /** The same for packed strings, which is several times faster. */
  addPacked(packed: ByteString, count: number): void {
    this.count += count;
    if (count === 0 || this.areDropped) return;
    this.bytes += packed.length;
    this.pages.push({ packed, count });
  }

  drop(): void {
    this.areDropped = true;
    this.pages = [];
  }

  *replyWith(reply: ReplyWriter, head: "array" | "set" = "array"): Steps {
    reply[head](this.count);
    for (let i = 0; i < this.pages.length; i++) {
      const page = this.pages[i]!;
      if (typeof page === "string") reply.raw(page);
      else reply.packedBulks(page.packed, 0, page.packed.length, page.count);
      if ((i + 1) % PAGES_A_STEP === 0) yield "pause";
    }
  }
}
