// Collects the items of an array reply. The reply begins with their number, so they stay in memory, encoded, until all
// are known.
import type { ByteString } from "../../../../base/index";
import type { Steps } from "../../../../kv/index";
import type { ReplyWriter } from "../../../../resp/index";

const PAGES_A_STEP = 16;
/** SCAN and HSCAN end their page here, however large COUNT is. KEYS drops the items and reads them again. */
export const FOUND_MAX_BYTES = 16 * 1024 * 1024;

/** Encodes items as bulk strings. */
export function bulksOf(items: readonly ByteString[]): ByteString {
  return items.map((item) => `$${item.length}\r\n${item}\r\n`).join("");
}

export class FoundItems {
  private pages: ByteString[] = [];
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

  drop(): void {
    this.areDropped = true;
    this.pages = [];
  }

  *replyWith(reply: ReplyWriter, head: "array" | "set" = "array"): Steps {
    reply[head](this.count);
    for (let i = 0; i < this.pages.length; i++) {
      reply.raw(this.pages[i]!);
      if ((i + 1) % PAGES_A_STEP === 0) yield "pause";
    }
  }
}
