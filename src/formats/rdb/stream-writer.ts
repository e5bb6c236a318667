// Writes a stream. stream-reader.ts shows the format.
import type { ByteString } from "../../base/primitives/index";
import { ListpackWriter } from "./listpack-writer";
import type { RdbOutput } from "./rdb-output";
import { shownDeliveries } from "./stream-reader";
import type { ProducerId, StreamConsumer, StreamDelivery, StreamEntry, StreamState } from "./stream-reader";

/** The number of entries in a listpack. Even with the longest possible ones, it is shorter than the longest string. */
export const STREAM_PART_ENTRIES = 30;
const SAME_FIELDS = 2;
/** The flags, and both parts of the id. */
const FIXED_ELEMENTS = 3;
const UNKNOWN = 2n ** 64n - 1n;

/** Up to `STREAM_PART_ENTRIES` entries. The number of parts precedes the first one. */
export function writeStreamPart(output: RdbOutput, entries: readonly StreamEntry[]): void {
  const first = entries[0]!;
  const names = first.fields.filter((_, at) => at % 2 === 0);
  const [firstMs, firstNumber] = partsOfStreamId(first.id);
  const listpack = new ListpackWriter();
  for (const value of [entries.length, 0, names.length]) listpack.integer(BigInt(value));
  for (const name of names) listpack.text(name);
  listpack.integer(0n);
  for (const { id, fields } of entries) {
    const isSame = fields.length === 2 * names.length && names.every((name, at) => fields[2 * at] === name);
    const [ms, number] = partsOfStreamId(id);
    listpack.integer(isSame ? BigInt(SAME_FIELDS) : 0n);
    listpack.integer(BigInt.asIntN(64, ms - firstMs));
    listpack.integer(BigInt.asIntN(64, number - firstNumber));
    const count = fields.length / 2;
    if (!isSame) listpack.integer(BigInt(count));
    for (let at = isSame ? 1 : 0; at < fields.length; at += isSame ? 2 : 1) listpack.text(fields[at]!);
    listpack.integer(BigInt(isSame ? FIXED_ELEMENTS + count : FIXED_ELEMENTS + 2 * count + 1));
  }
  output.string(first.id);
  output.packed(listpack.finish());
}

/** The facts between the entries and the groups. `firstId` is that of the first entry, or zeros. */
export function writeStreamState(
  output: RdbOutput,
  state: Required<StreamState>,
  firstId: ByteString,
  groups: number,
): void {
  output.length(state.length);
  writeId(output, state.lastId);
  writeId(output, firstId);
  writeId(output, state.highestDeletedId!);
  output.length(state.entriesAdded!);
  output.length(groups);
}

/** A group. Its pending entries and consumers follow, each behind their number. */
export function writeGroupHead(
  output: RdbOutput,
  name: ByteString,
  lastId: ByteString,
  entriesRead: bigint | undefined,
): void {
  output.string(name);
  writeId(output, lastId);
  output.length(entriesRead ?? UNKNOWN);
}

export function writeDelivery(
  output: RdbOutput,
  { id, atMs, count }: Omit<StreamDelivery, "consumer">,
): void {
  output.raw(id);
  output.int64(atMs);
  output.length(shownDeliveries(count));
}

/** A consumer. The ids of its entries follow, behind their number. */
export function writeConsumerHead(
  output: RdbOutput,
  { name, seenMs }: Pick<StreamConsumer, "name" | "seenMs">,
): void {
  output.string(name);
  output.int64(seenMs);
}

export function writeProducerId(output: RdbOutput, { givenId, id }: ProducerId): void {
  output.string(givenId);
  writeId(output, id);
}

function writeId(output: RdbOutput, id: ByteString): void {
  for (const part of partsOfStreamId(id)) output.length(part);
}

export function partsOfStreamId(id: ByteString): [ms: bigint, number: bigint] {
  const bytes = Buffer.from(id, "latin1");
  return [bytes.readBigUInt64BE(0), bytes.readBigUInt64BE(8)];
}
