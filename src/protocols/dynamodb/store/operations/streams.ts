// Reads and trims one group's part of a stream's shard. stream-reader.ts merges the parts.
import { prefixEnd } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import type { Rows } from "../../../../database/dispatch/index";
import { loaded } from "../../../../database/kv/index";
import type { HlcTime, Steps } from "../../../../database/kv/index";
import { COMMIT_TIME } from "../../../../storage/engine/index";
import {
  RETENTION_MS,
  STREAM_SHARDS,
  TRIM_DELAY_MS,
  positionAfter,
  positionAt,
  shardPrefix,
} from "../rows/stream-rows";
import type { TableName } from "../rows/table";
import type { OperationScope } from "./definitions";

export interface ShardPart {
  readonly group: number;
  readonly table: TableName;
  readonly streamId: number;
  readonly shard: number;
}

export interface ShardEnd {
  /** The position of the group's last record. */
  readonly newest: ByteString | null;
  /** The group will write no further record. */
  readonly hasEnded: boolean;
  readonly clock: HlcTime;
  readonly routesVersion: number;
}

export interface RecordsRequest extends ShardPart {
  /** The first position that is wanted. */
  readonly from: ByteString;
  /** The last commit time that is wanted. It is closed first. */
  readonly until: HlcTime;
  readonly maxRows: number;
  readonly maxBytes: number;
}

export interface RecordPage {
  readonly records: readonly (readonly [position: ByteString, value: ByteString])[];
  /** The next page's `from`. null at the end. */
  readonly next: ByteString | null;
  /** false if the group has no such stream. */
  readonly isKnown: boolean;
  readonly routesVersion: number;
}

const ONE_KEY = { maxRows: 1, maxBytes: 1, valuePrefixBytes: 1 } as const;

/** Logs nothing, so a consumer that waits for records costs only reads. */
export function* readShardEnd(
  rows: Rows,
  { group, table: name, streamId, shard }: ShardPart,
  { definitions, routesVersion }: OperationScope,
): Steps<ShardEnd> {
  const table = yield* loaded(() => definitions.of(rows, name));
  const stream = table?.streams?.find(({ id }) => id === streamId);
  const prefix = shardPrefix(streamId, shard);
  let newest: ByteString | undefined;
  let upper: ByteString | undefined = prefix + COMMIT_TIME;
  while (newest === undefined && upper !== undefined) {
    const below: ByteString = upper;
    const page = yield* loaded(() => rows.scan(prefix, below, { ...ONE_KEY, reverse: true }));
    // A record that is hidden here exists in another group. Taking it saves a walk over all such records.
    const isHidden = page.next !== undefined && rows.groupOf(page.next) !== group;
    newest = page.keys[0] ?? (isHidden ? page.next : undefined);
    upper = page.next;
  }
  return {
    newest: newest?.slice(prefix.length) ?? null,
    hasEnded: stream === undefined || stream.endedMs !== undefined,
    clock: rows.clock,
    routesVersion: routesVersion(rows, group),
  };
}

export function* readRecords(
  rows: Rows,
  { group, table: name, streamId, shard, from, until, maxRows, maxBytes }: RecordsRequest,
  { definitions, routesVersion }: OperationScope,
): Steps<RecordPage> {
  const prefix = shardPrefix(streamId, shard);
  yield* rows.closeTime(until);
  // Prepared transactions have locked their records under the keys without a time. This waits for those that may commit by `until`.
  yield* loaded(() => rows.scan(prefix + COMMIT_TIME, prefixEnd(prefix)!, ONE_KEY));
  const table = yield* loaded(() => definitions.of(rows, name));
  const isKnown = table?.streams?.some(({ id }) => id === streamId) === true;
  const upper = positionAfter(until);
  if (!isKnown || from >= upper)
    return { records: [], next: null, isKnown, routesVersion: routesVersion(rows, group) };
  const { keys, values, next } = yield* loaded(() =>
    rows.scan(prefix + from, prefix + upper, { maxRows, maxBytes }),
  );
  return {
    records: keys.flatMap((key, at) =>
      rows.groupOf(key) === group ? [[key.slice(prefix.length), values[at]!] as const] : [],
    ),
    next: next?.slice(prefix.length) ?? null,
    isKnown,
    routesVersion: routesVersion(rows, group),
  };
}

/** Deletes the records that are too old, in all shards of a stream. During a move, that may be left to the next run. */
export function* trimStream(
  rows: Rows,
  { streamId }: Pick<ShardPart, "group" | "streamId">,
  { eras }: OperationScope,
): Steps<null> {
  if (!rows.mayDeleteGarbage) return null;
  const horizon = positionAt(eras.stampAt(rows.nowMs - RETENTION_MS - TRIM_DELAY_MS));
  const stale: ByteString[] = [];
  for (let shard = 0; shard < STREAM_SHARDS; shard++) {
    const prefix = shardPrefix(streamId, shard);
    const { keys, next } = yield* loaded(() => rows.scan(prefix, prefix + horizon, ONE_KEY));
    if (keys.length > 0 || next !== undefined) stale.push(prefix);
  }
  for (const prefix of stale) rows.deleteGarbage(prefix, prefix + horizon);
  return null;
}
