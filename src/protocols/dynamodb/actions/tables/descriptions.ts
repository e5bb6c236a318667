// A table as DynamoDB's `TableDescription`.
import { tableArn } from "../../requests/names";
import type { Json } from "../../requests/shapes";
import { attributesOf, isRestoring } from "../../store/index";
import type { Capacity, Flow, Index, KeySchema, Table } from "../../store/index";
import type { Call } from "../call";
import type { Size } from "../sizes";
import { describeStreams } from "../streams/stream-settings";

const DAY_MS = 86_400_000;
/** DynamoDB's figures for a new table. */
const WARM_ON_DEMAND = { readUnits: 12_000, writeUnits: 4000 } as const;
/** The reply to DeleteTable lacks these. */
const GONE_WITH_TABLE = [
  "CreationDateTime",
  "AttributeDefinitions",
  "KeySchema",
  "LocalSecondaryIndexes",
  "GlobalSecondaryIndexes",
  "WarmThroughput",
];

export function* describeWithSizes(call: Call, table: Table): Flow<Json> {
  return describe(call, table, "ACTIVE", yield* call.scope.sizes.ofTable(call, table));
}

export function describeDeleted(call: Call, table: Table): Json {
  const fields = Object.entries(describe(call, table, "DELETING"));
  return Object.fromEntries(fields.filter(([name]) => !GONE_WITH_TABLE.includes(name)));
}

/** `sizes` are by id. A table or index without one is shown as empty. */
export function describe(
  call: Call,
  table: Table,
  status: "ACTIVE" | "DELETING",
  sizes: ReadonlyMap<number, Size> = new Map(),
): Json {
  const { name, indexes, billing, onDemandSinceMs, tableClass, restore } = table;
  const nowMs = call.scope.clock.wallMs();
  const types = new Map(
    [table, ...indexes].flatMap(({ key }) => attributesOf(key).map((each) => [each.name, each.type])),
  );
  const described = (kind: Index["kind"]): readonly Json[] | undefined => {
    const some = indexes.filter((index) => index.kind === kind);
    return some.length === 0
      ? undefined
      : some.map((index) => describeIndex(call.region, table, index, sizes.get(index.id), nowMs));
  };
  return {
    TableName: name,
    TableArn: tableArn(call.region, name),
    TableId: uuidOf(table),
    TableStatus: status === "ACTIVE" && isRestoring(table) ? "CREATING" : status,
    CreationDateTime: secondsOf(table.createdMs),
    AttributeDefinitions: [...types].map(([AttributeName, AttributeType]) => ({
      AttributeName,
      AttributeType,
    })),
    KeySchema: describeKey(table.key),
    ItemCount: sizes.get(table.id)?.items ?? 0,
    TableSizeBytes: sizes.get(table.id)?.bytes ?? 0,
    ...describeCapacity(table.capacity, nowMs),
    BillingModeSummary:
      onDemandSinceMs === undefined
        ? undefined
        : { BillingMode: billing, LastUpdateToPayPerRequestDateTime: secondsOf(onDemandSinceMs) },
    LocalSecondaryIndexes: described("local"),
    GlobalSecondaryIndexes: described("global"),
    ...describeStreams(call.region, table),
    TableClassSummary: tableClass && { TableClass: tableClass },
    DeletionProtectionEnabled: table.isProtected,
    RestoreSummary: restore && {
      SourceTableArn: tableArn(call.region, restore.source),
      RestoreDateTime: secondsOf(restore.momentMs),
      RestoreInProgress: !restore.isDone,
    },
  };
}

export function describeKey({ partition, sort }: KeySchema): readonly Json[] {
  return [
    ...partition.map(({ name }) => ({ AttributeName: name, KeyType: "HASH" })),
    ...sort.map(({ name }) => ({ AttributeName: name, KeyType: "RANGE" })),
  ];
}

function describeIndex(
  region: string,
  table: Table,
  index: Index,
  size: Size | undefined,
  nowMs: number,
): Json {
  const { name, projection, included, isBackfilling } = index;
  return {
    IndexName: name,
    IndexArn: `${tableArn(region, table.name)}/index/${name}`,
    KeySchema: describeKey(index.key),
    Projection: {
      ProjectionType: projection,
      NonKeyAttributes: projection === "INCLUDE" ? included : undefined,
    },
    ItemCount: size?.items ?? 0,
    IndexSizeBytes: size?.bytes ?? 0,
    ...(index.kind === "global" && {
      IndexStatus: isBackfilling || isRestoring(table) ? "CREATING" : "ACTIVE",
      Backfilling: isBackfilling || undefined,
      ...describeCapacity(index.capacity, nowMs),
    }),
  };
}

function describeCapacity(capacity: Capacity, nowMs: number): Json {
  const { maxReadUnits, maxWriteUnits, warmReadUnits, warmWriteUnits } = capacity;
  const isOnDemand = capacity.readUnits === 0;
  return {
    ProvisionedThroughput: {
      ReadCapacityUnits: capacity.readUnits,
      WriteCapacityUnits: capacity.writeUnits,
      NumberOfDecreasesToday: decreasesToday(capacity, nowMs),
      LastIncreaseDateTime: secondsOf(capacity.increasedMs),
      LastDecreaseDateTime: secondsOf(capacity.decreasedMs),
    },
    ...(isOnDemand &&
      (maxReadUnits ?? maxWriteUnits) !== undefined && {
        OnDemandThroughput: { MaxReadRequestUnits: maxReadUnits, MaxWriteRequestUnits: maxWriteUnits },
      }),
    // Terraform waits until this is active.
    WarmThroughput: {
      ReadUnitsPerSecond: Math.max(
        capacity.readUnits,
        warmReadUnits ?? (isOnDemand ? WARM_ON_DEMAND.readUnits : 0),
      ),
      WriteUnitsPerSecond: Math.max(
        capacity.writeUnits,
        warmWriteUnits ?? (isOnDemand ? WARM_ON_DEMAND.writeUnits : 0),
      ),
      Status: "ACTIVE",
    },
  };
}

export function decreasesToday({ decreasedMs = 0, decreases = 0 }: Capacity, nowMs: number): number {
  return Math.floor(decreasedMs / DAY_MS) === Math.floor(nowMs / DAY_MS) ? decreases : 0;
}

export function secondsOf(ms: number | undefined): number | undefined {
  return ms === undefined ? undefined : ms / 1000;
}

/** The id and the time of creation, in the form of a UUID. */
function uuidOf({ id, createdMs }: Table): string {
  const hex = (value: number, digits: number): string => Math.floor(value).toString(16).padStart(digits, "0");
  return `${hex(id, 8)}-0000-4000-8000-${hex(createdMs, 12)}`;
}
