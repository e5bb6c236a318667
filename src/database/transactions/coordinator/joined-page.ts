// Joins the pages of one range of headers that different groups have returned.
//
//   group 1   a   c d      and more behind d
//   group 2     b     e    and no more
//   joined    a b c d      and more behind d: the next page begins there, and has e
import { assert } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { ScanPage } from "../../../storage/engine/index";

export function joinedPage(one: ScanPage, other: ScanPage, maxRows: number): ScanPage {
  const values = new Map<ByteString, ByteString>();
  for (const { keys, values: own } of [one, other]) keys.forEach((key, at) => values.set(key, own[at]!));
  const end = earlierEnd(endOf(one), endOf(other));
  const keys = [...values.keys()]
    .filter((key) => end === undefined || key <= end)
    .sort()
    .slice(0, maxRows);
  const done = end === undefined && keys.length === values.size;
  return { keys, values: keys.map((key) => values.get(key)!), done };
}

/** The last key up to which the page is complete. undefined if it reaches the end of the range. */
function endOf({ keys, done }: ScanPage): ByteString | undefined {
  if (done) return undefined;
  const last = keys.at(-1);
  assert(last !== undefined, "a page that is not the last one has rows");
  return last;
}

function earlierEnd(one: ByteString | undefined, other: ByteString | undefined): ByteString | undefined {
  if (one === undefined || other === undefined) return one ?? other;
  return one < other ? one : other;
}
