// The names that clients see: of streams, shards and records, and the iterators. All are computed, so any node understands them.
import { bytesOf } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { tableArn, tableOfArn } from "../../requests/names";
import { POSITION_BYTES, STREAM_SHARDS, invalid } from "../../store/index";
import type { Stream } from "../../store/index";

/** Enough for all times until the year 2200. So sequence numbers also sort as text. */
const SEQUENCE_DIGITS = 37;
const ITERATOR_FORMAT = "1";
const ITERATOR = new RegExp(
  `^${ITERATOR_FORMAT}\\|([\\w.-]{3,255})\\|(\\d{1,10})\\|([0-${STREAM_SHARDS - 1}])\\|((?:[0-9a-f]{2}){8,32})\\|(\\d{1,15})$`,
);

/** The time of creation, as in "2024-02-29T23:59:59.007". */
export function labelOf({ createdMs }: Pick<Stream, "createdMs">): string {
  return new Date(createdMs).toISOString().slice(0, -1);
}

export function streamArn(region: string, table: string, stream: Stream): string {
  return `${tableArn(region, table)}/stream/${labelOf(stream)}`;
}

/** Throws a DynamoError. */
export function parseStreamArn(arn: string): { readonly table: string; readonly label: string } {
  // The table may be named "stream", too.
  const [, ofTable = "", label] = /^(.*)\/stream\/([^/]*)$/.exec(arn) ?? [];
  const table = tableOfArn(ofTable);
  if (table === undefined || label === undefined) throw invalid("Invalid StreamArn");
  return { table, label };
}

export function shardIdOf({ createdMs }: Stream, shard: number): string {
  return `shardId-${String(createdMs).padStart(20, "0")}-${String(shard).padStart(8, "0")}`;
}

/** Without a position, the number that precedes all records. */
export function sequenceNumberOf(position: ByteString = "\0"): string {
  return BigInt(`0x${bytesOf(position).toString("hex")}`)
    .toString()
    .padStart(SEQUENCE_DIGITS, "0");
}

/** Throws a DynamoError. */
export function positionOfSequenceNumber(digits: string): ByteString {
  const hex = /^\d+$/.test(digits) ? BigInt(digits).toString(16) : undefined;
  if (hex === undefined || hex.length > 2 * POSITION_BYTES)
    throw invalid(`Invalid SequenceNumber: ${digits}`);
  return Buffer.from(hex.padStart(2 * POSITION_BYTES, "0"), "hex").toString("latin1");
}

/** It gives no rights. They are checked for each call. */
export interface ShardIterator {
  readonly table: string;
  readonly streamId: number;
  readonly shard: number;
  readonly from: ByteString;
  readonly issuedMs: number;
}

export function encodeIterator({ table, streamId, shard, from, issuedMs }: ShardIterator): string {
  return [ITERATOR_FORMAT, table, streamId, shard, bytesOf(from).toString("hex"), Math.floor(issuedMs)].join(
    "|",
  );
}

/** Throws a DynamoError. */
export function decodeIterator(text: string): ShardIterator {
  const [, table, streamId, shard, hex = "", issuedMs] = ITERATOR.exec(text) ?? [];
  if (table === undefined) throw invalid("Invalid ShardIterator");
  const from = Buffer.from(hex, "hex").toString("latin1");
  return { table, streamId: Number(streamId), shard: Number(shard), from, issuedMs: Number(issuedMs) };
}
