// Samples the slots of a database through a session. Storage cannot do this, because it does not see the session's own
// effects.
import type { ByteString } from "../../../base/primitives/index";
import {
  HEADER_KEY_PREFIX_BYTES,
  getU32String,
  slotOfHeaderKey,
  slotPrefix,
} from "../../../storage/engine/index";
import type { SlotSample } from "../../../storage/engine/index";
import type { Reader, SlotRange } from "../reader";
import { loaded } from "../steps";
import type { Page, Steps } from "../steps";

const SAMPLE_BYTES = 256 * 1024;

export function* sampleByPages(
  reader: Reader,
  { database, fromSlot, toSlot, maxRows }: SlotRange,
): Steps<readonly SlotSample[]> {
  const samples: SlotSample[] = [];
  const limits = { maxRows, maxBytes: SAMPLE_BYTES, valuePrefixBytes: 1 };
  const upper = slotPrefix(database, toSlot);
  let lower: ByteString | undefined = slotPrefix(database, fromSlot);
  while (lower !== undefined) {
    const from: ByteString = lower;
    const page: Page = yield* loaded(() => reader.scan(from, upper, limits));
    for (const key of page.keys) addTo(samples, key);
    const last = samples[samples.length - 1];
    lower = page.next;
    // Enough rows of this slot were read: continue with the next one.
    if (last !== undefined && last.rows >= maxRows) {
      lower = last.slot + 1 < toSlot ? slotPrefix(database, last.slot + 1) : undefined;
    }
    yield "pause";
  }
  return samples;
}

function addTo(samples: SlotSample[], headerKey: ByteString): void {
  const slot = slotOfHeaderKey(headerKey);
  const rows = samples[samples.length - 1]?.slot === slot ? samples.pop()!.rows : 0;
  samples.push({ slot, rows: rows + 1, lastHash: getU32String(headerKey, HEADER_KEY_PREFIX_BYTES - 4) });
}
