// The parameter `StreamSpecification` of CreateTable and UpdateTable, and its part of a table's description.
import { flag, oneOf, required, struct } from "../../requests/shapes";
import type { Json, ValueOf } from "../../requests/shapes";
import { DynamoError, NEW_ID, invalid, invalidParameter, openStreamOf } from "../../store/index";
import type { Table } from "../../store/index";
import { labelOf, streamArn } from "./stream-names";

/** Ended streams stay for a day. */
const MAX_STREAMS = 32;

export const STREAM_SPECIFICATION = struct({
  StreamEnabled: required(flag),
  StreamViewType: oneOf("NEW_IMAGE", "OLD_IMAGE", "NEW_AND_OLD_IMAGES", "KEYS_ONLY"),
});

/** Begins or ends a stream. Throws a DynamoError. */
export function withStream(
  table: Table,
  wanted: ValueOf<typeof STREAM_SPECIFICATION> | undefined,
  nowMs: number,
): Table {
  if (wanted === undefined) return table;
  const { name, streams = [] } = table;
  const { StreamEnabled: isEnabled, StreamViewType: view } = wanted;
  const open = openStreamOf(table);
  if (isEnabled !== (view !== undefined))
    throw invalidParameter(
      `StreamViewType must ${isEnabled ? "" : "not "}be specified when StreamEnabled is ${isEnabled}`,
    );
  if (view === undefined) {
    if (open !== undefined) return { ...table, streams: streams.with(-1, { ...open, endedMs: nowMs }) };
    if (table.id === NEW_ID) return table;
    throw invalid(`Table does not have an enabled stream to disable: TableName: ${name}`);
  }
  if (open !== undefined) throw invalid(`Table already has an enabled stream: TableName: ${name}`);
  if (streams.length >= MAX_STREAMS)
    throw new DynamoError("LimitExceededException", `A table can have ${MAX_STREAMS} streams within a day.`);
  const createdMs = Math.max(Math.floor(nowMs), (streams.at(-1)?.createdMs ?? 0) + 1);
  return { ...table, streams: [...streams, { id: NEW_ID, view, createdMs }] };
}

export function describeStreams(region: string, table: Table): Json {
  const latest = table.streams?.at(-1);
  const open = openStreamOf(table);
  return {
    StreamSpecification: open && { StreamEnabled: true, StreamViewType: open.view },
    LatestStreamLabel: latest && labelOf(latest),
    LatestStreamArn: latest && streamArn(region, table.name, latest),
  };
}
