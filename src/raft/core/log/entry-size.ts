// Sizes of log entries, by which messages and turns are limited.
//
// The encoded size is that of raftpb.Entry in protobuf. Every limit therefore takes effect exactly where it does in
// etcd, which the traces check. The payload size counts only the data. An empty entry has payload size 0, so no limit
// can refuse it.
import { varintLength } from "../../../base/primitives/index";
import type { Entry } from "../types";

export function encodedSize(entry: Entry): number {
  const data = entry.data;
  // Type, term and index have a tag of one byte each. The type itself takes one byte.
  const header = 4 + varintLength(entry.term) + varintLength(entry.index);
  return data === null ? header : header + 1 + varintLength(data.length) + data.length;
}

export function encodedSizeOf(entries: readonly Entry[]): number {
  let size = 0;
  for (let at = 0; at < entries.length; at++) size += encodedSize(entries[at]!);
  return size;
}

export function payloadSizeOf(entries: readonly Entry[]): number {
  let size = 0;
  for (let at = 0; at < entries.length; at++) {
    const data = entries[at]!.data;
    if (data !== null) size += data.length;
  }
  return size;
}
