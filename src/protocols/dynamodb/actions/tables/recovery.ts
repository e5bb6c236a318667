// Point-in-time recovery, on top of the cluster's archive. The archive has all tables anyway. A table's setting only says which of
// its moments these actions restore. store/jobs/restore-job.ts brings the items.
import { checkedTableName, resourceName, tableNameOf } from "../../requests/names";
import { checked, flag, integer, list, required, struct, time } from "../../requests/shapes";
import type { Json, ValueOf } from "../../requests/shapes";
import { DynamoError, NEW_ID, attributesOf, invalid, invalidParameter, isRestoring } from "../../store/index";
import type { Capacity, Flow, Index, Table, TimeSpan } from "../../store/index";
import { audited } from "../call";
import type { Action, Call, Note } from "../call";
import { describe, describeKey, secondsOf } from "./descriptions";
import {
  CAPACITY,
  GLOBAL_INDEX,
  LOCAL_INDEX,
  NO_CAPACITY,
  TABLE_SETTINGS,
  checkEncryption,
  checkTable,
  indexOf,
  withCapacity,
} from "./settings";

const MAX_DAYS = 35;
const DAY_MS = 86_400_000;
/** How long a restore of the latest time waits for the window to reach the time of the request. */
const CATCH_UP = { looks: 25, pauseMs: 200 } as const;
const IS_OFF = "The cluster has no continuous backup. Turn it on with `basalt archive start`.";

const UPDATE = struct({
  PointInTimeRecoverySpecification: required(
    struct({
      PointInTimeRecoveryEnabled: required(flag),
      RecoveryPeriodInDays: integer({ min: 1, max: MAX_DAYS }),
    }),
  ),
});

const RESTORE = struct({
  TargetTableName: required(resourceName),
  UseLatestRestorableTime: flag,
  RestoreDateTime: time,
  BillingModeOverride: TABLE_SETTINGS.BillingMode,
  GlobalSecondaryIndexOverride: list(GLOBAL_INDEX),
  LocalSecondaryIndexOverride: list(LOCAL_INDEX),
  ProvisionedThroughputOverride: CAPACITY.ProvisionedThroughput,
  OnDemandThroughputOverride: CAPACITY.OnDemandThroughput,
  SSESpecificationOverride: TABLE_SETTINGS.SSESpecification,
});

function* describeContinuousBackups(call: Call, body: Json): Flow<Json> {
  const table = yield* tableNamed(call, tableNameOf(body));
  return describeRecovery(call, table, yield* windowsOf(call));
}

function* updateContinuousBackups(call: Call, body: Json): Flow<Json> {
  const name = tableNameOf(body);
  const { PointInTimeRecoveryEnabled: isEnabled, RecoveryPeriodInDays: days = MAX_DAYS } = checked(
    UPDATE,
    body,
  ).PointInTimeRecoverySpecification;
  call.authorize("manage", name);
  const windows = yield* windowsOf(call);
  yield* call.confirmTime();
  const { after } = yield* call.changeTable(name, (table) => {
    if (table === null) throw tableNotFound(name);
    if (!isEnabled) return table.recovery === undefined ? table : { ...table, recovery: undefined };
    if (windows === undefined) throw new DynamoError("ContinuousBackupsUnavailableException", IS_OFF);
    if (isRestoring(table))
      throw new DynamoError("ContinuousBackupsUnavailableException", `The table ${name} is being restored.`);
    return { ...table, recovery: { sinceMs: table.recovery?.sinceMs ?? call.scope.clock.wallMs(), days } };
  });
  return describeRecovery(call, after!, windows);
}

function* restoreTableToPointInTime(call: Call, body: Json, note: Note): Flow<Json> {
  const request = checked(RESTORE, body);
  const { TargetTableName: name, RestoreDateTime: givenMs } = request;
  const sourceName = checkedTableName(body["SourceTableName"] ?? body["SourceTableArn"], "sourceTableName");
  if ((givenMs === undefined) !== (request.UseLatestRestorableTime === true))
    throw invalidParameter("Give either RestoreDateTime or UseLatestRestorableTime");
  checkEncryption({ SSESpecification: request.SSESpecificationOverride });
  Object.assign(note, { resourceId: name, detail: `from ${sourceName}` });
  call.authorize("manage", name);
  const source = yield* tableNamed(call, sourceName);
  yield* call.confirmTime();
  const table = definitionOf(source, request, call.scope.clock.wallMs());
  const restore = { source: sourceName, momentMs: yield* momentOf(call, source, givenMs), isDone: false };
  const { after } = yield* call.changeTable(name, (existing) => {
    if (existing === null) return { ...table, restore };
    throw new DynamoError("TableAlreadyExistsException", `Table already exists: ${name}`);
  });
  return { TableDescription: describe(call, after!, "ACTIVE") };
}

/** Without a given time, it is the time of the request, unless the archive is behind. */
function* momentOf(call: Call, source: Table, givenMs: number | undefined): Flow<number> {
  const nowMs = call.scope.clock.wallMs();
  for (let look = 1; ; look++) {
    const windows = yield* windowsOf(call);
    if (windows === undefined || source.recovery === undefined) {
      const why = windows ? `Point in time recovery is not enabled for table '${source.name}'` : IS_OFF;
      throw new DynamoError("PointInTimeRecoveryUnavailableException", why);
    }
    const spans = restorable(source, windows, nowMs);
    const ms = givenMs ?? spans.at(-1)?.toMs ?? 0;
    if (givenMs === undefined && ms <= nowMs && look < CATCH_UP.looks) yield* call.pause(CATCH_UP.pauseMs);
    else if (spans.some(({ fromMs, toMs }) => fromMs <= ms && ms <= toMs)) return ms;
    else {
      const texts = spans.map(({ fromMs, toMs }) => `from ${textOf(fromMs)} to ${textOf(toMs)}`);
      const window = texts.length === 0 ? "to no moment yet" : `only ${texts.join(", and ")}`;
      throw new DynamoError("InvalidRestoreTimeException", `The table can be restored ${window}.`);
    }
  }
}

/** As in DynamoDB, the table gets the current keys, indexes and capacities of its source, but no stream, tags or time to live. */
function definitionOf(source: Table, request: ValueOf<typeof RESTORE>, nowMs: number): Table {
  const { BillingModeOverride: billing = source.billing } = request;
  const kept = (capacity: Capacity): Capacity => (billing === source.billing ? capacity : NO_CAPACITY);
  const types = new Map(
    [source, ...source.indexes].flatMap(({ key }) => attributesOf(key).map(({ name, type }) => [name, type])),
  );
  const indexesOf = (
    kind: Index["kind"],
    overrides: readonly ValueOf<typeof LOCAL_INDEX>[] | undefined,
  ): Index[] => {
    const own = source.indexes.filter((index) => index.kind === kind);
    const copy = (index: Index): Index => ({
      ...index,
      id: NEW_ID,
      capacity: kept(index.capacity),
      isBackfilling: false,
    });
    return overrides?.map((given) => checkedOverride(indexOf(kind, given, types), own)) ?? own.map(copy);
  };
  const table: Table = {
    name: request.TargetTableName,
    id: NEW_ID,
    revision: 0,
    createdMs: nowMs,
    key: source.key,
    billing,
    indexes: [
      ...indexesOf("local", request.LocalSecondaryIndexOverride),
      ...indexesOf("global", request.GlobalSecondaryIndexOverride),
    ],
    onDemandSinceMs: billing === "PAY_PER_REQUEST" ? nowMs : undefined,
    capacity: withCapacity(kept(source.capacity), {
      ProvisionedThroughput: request.ProvisionedThroughputOverride,
      OnDemandThroughput: request.OnDemandThroughputOverride,
    }),
    tableClass: source.tableClass,
    isProtected: false,
    tags: [],
  };
  checkTable(table);
  return table;
}

function checkedOverride(index: Index, own: readonly Index[]): Index {
  const keyOf = ({ key }: Index): string => JSON.stringify(describeKey(key));
  if (own.some((each) => each.name === index.name && keyOf(each) === keyOf(index))) return index;
  throw invalid(`Index ${index.name} does not match a secondary index of the source table`);
}

function describeRecovery(call: Call, table: Table, windows: readonly TimeSpan[] | undefined): Json {
  const spans = restorable(table, windows ?? [], call.scope.clock.wallMs());
  const PointInTimeRecoveryDescription =
    windows === undefined || table.recovery === undefined
      ? { PointInTimeRecoveryStatus: "DISABLED" }
      : {
          PointInTimeRecoveryStatus: "ENABLED",
          RecoveryPeriodInDays: table.recovery.days,
          EarliestRestorableDateTime: secondsOf(spans[0]?.fromMs),
          LatestRestorableDateTime: secondsOf(spans.at(-1)?.toMs),
        };
  const ContinuousBackupsStatus = windows === undefined ? "DISABLED" : "ENABLED";
  return { ContinuousBackupsDescription: { ContinuousBackupsStatus, PointInTimeRecoveryDescription } };
}

function restorable({ recovery }: Table, windows: readonly TimeSpan[], nowMs: number): readonly TimeSpan[] {
  const firstMs =
    recovery === undefined ? Infinity : Math.max(recovery.sinceMs, nowMs - recovery.days * DAY_MS);
  return windows
    .map(({ fromMs, toMs }) => ({ fromMs: Math.max(fromMs, firstMs), toMs }))
    .filter(({ fromMs, toMs }) => fromMs <= toMs);
}

/** undefined while the archive is off. */
function* windowsOf(call: Call): Flow<readonly TimeSpan[] | undefined> {
  const { archive } = call.scope;
  return archive && (yield* call.awaited(archive.windows()));
}

function tableNamed(call: Call, name: string): Flow<Table> {
  return call.currentTable(name, "read", () => tableNotFound(name));
}

/** Other actions have another name for this error. */
function tableNotFound(name: string): DynamoError {
  return new DynamoError("TableNotFoundException", `Table not found: ${name}`);
}

function textOf(ms: number): string {
  return new Date(ms).toISOString();
}

export const RECOVERY: Readonly<Record<string, Action>> = {
  DescribeContinuousBackups: describeContinuousBackups,
  RestoreTableToPointInTime: audited("table.restore", restoreTableToPointInTime),
  UpdateContinuousBackups: updateContinuousBackups,
};
