// ListStreams, DescribeStream, GetShardIterator and GetRecords. Reading a stream needs the right to read its table.
import { bytesOf, timeInEra } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { checkedTableName, resourceName } from "../../requests/names";
import { checked, integer, json, oneOf, required, struct, text } from "../../requests/shapes";
import type { Json, ValueOf } from "../../requests/shapes";
import {
  DynamoError,
  RETENTION_MS,
  STREAM_SHARDS,
  TRIM_DELAY_MS,
  currentPosition,
  decodeRecord,
  invalid,
  newestPosition,
  notFound,
  positionAt,
  readShard,
  timeOfPosition,
} from "../../store/index";
import type { Flow, Stream, StreamShard, Table } from "../../store/index";
import type { Call } from "../call";
import { describeKey } from "../tables/descriptions";
import {
  decodeIterator,
  encodeIterator,
  labelOf,
  parseStreamArn,
  positionOfSequenceNumber,
  sequenceNumberOf,
  shardIdOf,
  streamArn,
} from "./stream-names";

const MAX_LISTED = 100;
const MAX_RECORDS = 1000;
const ITERATOR_LIFE_MS = 15 * 60_000;
const SHARDS = Array.from({ length: STREAM_SHARDS }, (_, shard) => shard);

const arn = text({ min: 37, max: 1024 });
const shardId = text({ min: 28, max: 65 });
const LIST = struct({
  TableName: resourceName,
  Limit: integer({ min: 1, max: MAX_LISTED }),
  ExclusiveStartStreamArn: arn,
});
const DESCRIBE = struct({
  StreamArn: required(arn),
  Limit: integer({ min: 1, max: MAX_LISTED }),
  ExclusiveStartShardId: shardId,
  ShardFilter: json,
});
const ITERATOR = struct({
  StreamArn: required(arn),
  ShardId: required(shardId),
  ShardIteratorType: required(oneOf("AFTER_SEQUENCE_NUMBER", "LATEST", "AT_SEQUENCE_NUMBER", "TRIM_HORIZON")),
  SequenceNumber: text({ min: 21, max: 40 }),
});
const RECORDS = struct({
  ShardIterator: required(text({ min: 1, max: 2048 })),
  Limit: integer({ min: 1, max: MAX_RECORDS }),
});

interface TableStream {
  readonly table: Table;
  readonly stream: Stream;
}

function* streamOf(
  call: Call,
  name: string,
  isWanted: (stream: Stream) => boolean,
  shown = "",
): Flow<TableStream> {
  const missing = (): DynamoError => notFound(`Stream${shown} not found`);
  const table = yield* call.currentTable(name, "read", missing);
  const stream = table.streams?.find(isWanted);
  if (stream === undefined) throw missing();
  return { table, stream };
}

function streamAt(call: Call, arn: string): Flow<TableStream> {
  const { table, label } = parseStreamArn(arn);
  return streamOf(call, table, (stream) => labelOf(stream) === label, `: ${arn}`);
}

function shardOf({ table: { name, id }, stream }: TableStream, shard: number): StreamShard {
  return { table: { name, id }, streamId: stream.id, shard };
}

/** Without a table, this shows no more than ListTables does, and the labels. */
export function* listStreams(call: Call, body: Json): Flow<Json> {
  const {
    TableName: only,
    Limit: limit = MAX_LISTED,
    ExclusiveStartStreamArn: startArn,
  } = checked(LIST, body);
  const start = startArn === undefined ? { table: "", label: "" } : parseStreamArn(startArn);
  const found: { StreamArn: string; TableName: string; StreamLabel: string }[] = [];
  const add = ({ name, streams = [] }: Table): void => {
    for (const stream of streams) {
      if (name > start.table || (name === start.table && labelOf(stream) > start.label))
        found.push({
          StreamArn: streamArn(call.region, name, stream),
          TableName: name,
          StreamLabel: labelOf(stream),
        });
    }
  };
  if (only !== undefined) add(yield* call.currentTable(checkedTableName(only), "read"));
  else {
    call.authorize("read");
    for (
      let after: string | undefined = start.table, names = [start.table];
      after !== undefined && found.length <= limit;
    ) {
      const page: readonly string[] = yield* call.run(call.operations.listTables, {
        after,
        limit: MAX_LISTED,
      });
      for (const table of yield* call.runAll(call.operations.readTable, [...names.splice(0), ...page]))
        if (table) add(table);
      after = page[MAX_LISTED - 1];
    }
  }
  return {
    Streams: found.slice(0, limit),
    LastEvaluatedStreamArn: found.length > limit ? found[limit - 1]!.StreamArn : undefined,
  };
}

export function* describeStream(call: Call, body: Json): Flow<Json> {
  const request = checked(DESCRIBE, body);
  const { Limit: limit = MAX_LISTED, ExclusiveStartShardId: start = "" } = request;
  const found = yield* streamAt(call, request.StreamArn);
  const { table, stream } = found;
  const hasEnded = stream.endedMs !== undefined;
  // The only filter asks for the children of a shard, and shards never split.
  const shards = request.ShardFilter ? [] : SHARDS.filter((shard) => shardIdOf(stream, shard) > start);
  const described: Json[] = [];
  for (const shard of shards.slice(0, limit)) {
    const ending = hasEnded
      ? sequenceNumberOf(yield* newestPosition(call, shardOf(found, shard)))
      : undefined;
    described.push({
      ShardId: shardIdOf(stream, shard),
      SequenceNumberRange: { StartingSequenceNumber: sequenceNumberOf(), EndingSequenceNumber: ending },
    });
  }
  return {
    StreamDescription: {
      StreamArn: streamArn(call.region, table.name, stream),
      StreamLabel: labelOf(stream),
      StreamStatus: hasEnded ? "DISABLED" : "ENABLED",
      StreamViewType: stream.view,
      CreationRequestDateTime: stream.createdMs / 1000,
      TableName: table.name,
      KeySchema: describeKey(table.key),
      Shards: described,
      LastEvaluatedShardId: shards.length > limit ? shardIdOf(stream, shards[limit - 1]!) : undefined,
    },
  };
}

function horizonOf({ scope: { clock, eras } }: Call, ageMs = RETENTION_MS): ByteString {
  return positionAt(eras.stampAt(clock.wallMs() - ageMs));
}

/** Half the delay is left for clocks that differ. */
function checkNotTrimmed(call: Call, position: ByteString): void {
  if (position >= horizonOf(call, RETENTION_MS + TRIM_DELAY_MS / 2)) return;
  throw new DynamoError(
    "TrimmedDataAccessException",
    "The operation attempted to read past the oldest stream record in a shard.",
  );
}

function* startOf(call: Call, shard: StreamShard, request: ValueOf<typeof ITERATOR>): Flow<ByteString> {
  const { ShardIteratorType: type, SequenceNumber: digits } = request;
  if (type.endsWith("SEQUENCE_NUMBER") !== (digits !== undefined))
    throw invalid(
      `A SequenceNumber must ${digits === undefined ? "" : "not "}be given with ShardIteratorType ${type}`,
    );
  if (type === "LATEST") return yield* currentPosition(call, shard);
  if (digits === undefined || /^0+$/.test(digits)) return horizonOf(call);
  const position = positionOfSequenceNumber(digits);
  checkNotTrimmed(call, position);
  if (position > ((yield* newestPosition(call, shard)) ?? ""))
    throw invalid(`Invalid SequenceNumber for the shard: ${digits}`);
  return type === "AT_SEQUENCE_NUMBER" ? position : `${position}\0`;
}

export function* getShardIterator(call: Call, body: Json): Flow<Json> {
  const request = checked(ITERATOR, body);
  const found = yield* streamAt(call, request.StreamArn);
  const shard = SHARDS.find((each) => shardIdOf(found.stream, each) === request.ShardId);
  if (shard === undefined) throw notFound("Shard does not exist");
  yield* call.confirmTime();
  const from = yield* startOf(call, shardOf(found, shard), request);
  const issuedMs = call.scope.clock.wallMs();
  return {
    ShardIterator: encodeIterator({
      table: found.table.name,
      streamId: found.stream.id,
      shard,
      from,
      issuedMs,
    }),
  };
}

export function* getRecords(call: Call, body: Json): Flow<Json> {
  const { ShardIterator: given, Limit: limit = MAX_RECORDS } = checked(RECORDS, body);
  const iterator = decodeIterator(given);
  const found = yield* streamOf(call, iterator.table, ({ id }) => id === iterator.streamId);
  yield* call.confirmTime();
  const nowMs = call.scope.clock.wallMs();
  if (nowMs - iterator.issuedMs > ITERATOR_LIFE_MS)
    throw new DynamoError("ExpiredIteratorException", "Iterator expired. It is valid for 15 minutes.");
  checkNotTrimmed(call, iterator.from);
  const { records, next, isIdle } = yield* readShard(
    call,
    shardOf(found, iterator.shard),
    iterator.from,
    limit,
  );
  // A consumer of a quiet shard has missed nothing, however old its last record is.
  const from = next !== null && isIdle && next < horizonOf(call) ? horizonOf(call) : next;
  return {
    Records: records.map(([position, value]) => shownRecord(call.region, found.stream, position, value)),
    NextShardIterator: from === null ? undefined : encodeIterator({ ...iterator, from, issuedMs: nowMs }),
  };
}

function shownRecord(region: string, stream: Stream, position: ByteString, value: ByteString): Json {
  const { event, size, keys, before, after } = decodeRecord(value);
  return {
    eventID: bytesOf(position).toString("hex"),
    eventName: event === "EXPIRE" ? "REMOVE" : event,
    eventVersion: "1.1",
    eventSource: "aws:dynamodb",
    awsRegion: region,
    dynamodb: {
      ApproximateCreationDateTime: Math.floor(timeInEra(timeOfPosition(position).ms) / 1000),
      Keys: keys,
      NewImage: after,
      OldImage: before,
      SequenceNumber: sequenceNumberOf(position),
      SizeBytes: size,
      StreamViewType: stream.view,
    },
    userIdentity: event === "EXPIRE" ? { PrincipalId: "dynamodb.amazonaws.com", Type: "Service" } : undefined,
  };
}
