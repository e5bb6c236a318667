// Lays the overlay over a page of storage's rows, so that a session sees one ordered page:
//
//   storage   a=1   b=2             c=3
//   overlay         b deleted  bb=7
//   result    a=1              bb=7 c=3
import type { ByteString } from "../../../base/primitives/index";
import type { ScanPage, ScanRequest } from "../../../storage/engine/index";
import type { Overlay } from "./overlay";
import { changedRows, earlyEnd } from "./overlay/changed-rows";

/** `maxRows` counts the rows of storage. The overlay can make the result somewhat longer or shorter. */
export type ScanLimits = Omit<ScanRequest, "lower" | "upper" | "snapshot">;

export interface ScanResult {
  readonly keys: ByteString[];
  readonly values: ByteString[];
  /** Where the next page begins: its `lower`, or its `upper` if reversed. undefined at the end of the range. */
  readonly next: ByteString | undefined;
  /** The highest batch on which the result depends. 0 if it comes from storage alone. */
  readonly observedSequence: number;
}

/** Names a request for a page. Requests that may get different pages have different names. */
export function scanName(lower: ByteString, upper: ByteString, limits: ScanLimits): string {
  const { maxRows, maxBytes, valuePrefixBytes = "all", reverse = false } = limits;
  return `${lower.length} ${maxRows} ${maxBytes} ${valuePrefixBytes} ${reverse} ${lower}${upper}`;
}

export function mergeScan(
  overlay: Overlay,
  committed: boolean,
  lower: ByteString,
  upper: ByteString,
  limits: ScanLimits,
  page: ScanPage,
): ScanResult {
  const reverse = limits.reverse ?? false;
  const last = page.keys[page.keys.length - 1];
  // The page covers [from, to): the whole range if it is the last page, else the part up to its last row.
  let from = lower;
  let to = upper;
  if (!page.done && last !== undefined) {
    if (reverse) from = last;
    else to = last + "\0";
  }
  const end = reverse ? undefined : earlyEnd(overlay, from, to);
  if (end !== undefined) {
    const keys = page.keys.filter((key) => key < end);
    const shorter = { keys, values: page.values.slice(0, keys.length), done: true };
    return { ...mergeScan(overlay, committed, lower, end, limits, shorter), next: end };
  }
  const next = page.done || last === undefined ? undefined : reverse ? from : to;

  const overlaid = changedRows(overlay, from, to, committed);
  if (overlaid.length === 0 && overlay.ranges.isEmpty) {
    return { keys: page.keys, values: page.values, next, observedSequence: 0 };
  }
  if (reverse) overlaid.reverse();
  const before = (a: ByteString, b: ByteString): boolean => (reverse ? a > b : a < b);
  const keys: ByteString[] = [];
  const values: ByteString[] = [];
  let observedSequence = overlay.ranges.newestSequence;
  let row = 0;
  const take = (key: ByteString, value: ByteString | null): void => {
    if (value === null) return;
    keys.push(key);
    values.push(limits.valuePrefixBytes === undefined ? value : value.slice(0, limits.valuePrefixBytes));
  };
  for (const { key, value, sequence } of overlaid) {
    if (sequence > observedSequence) observedSequence = sequence;
    for (; row < page.keys.length && before(page.keys[row]!, key); row++) {
      if (!overlay.ranges.hides(page.keys[row]!, committed)) take(page.keys[row]!, page.values[row]!);
    }
    if (row < page.keys.length && page.keys[row] === key) row++;
    take(key, value);
  }
  for (; row < page.keys.length; row++) {
    if (!overlay.ranges.hides(page.keys[row]!, committed)) take(page.keys[row]!, page.values[row]!);
  }
  return { keys, values, next, observedSequence };
}
