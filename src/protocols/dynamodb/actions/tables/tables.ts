// DescribeTable, ListTables and DeleteTable, the time to live, and the descriptions of the service.
import { resourceName, tableNameOf } from "../../requests/names";
import { checked, flag, integer, required, struct, text } from "../../requests/shapes";
import type { Json } from "../../requests/shapes";
import { invalid } from "../../store/index";
import type { Flow } from "../../store/index";
import { tableNotFound } from "../call";
import type { Call, Note } from "../call";
import { describeDeleted, describeWithSizes } from "./descriptions";
import { MAX_UNITS } from "./settings";

const MAX_NAMES = 100;
const LIST = struct({ ExclusiveStartTableName: resourceName, Limit: integer({ min: 1, max: MAX_NAMES }) });

export function* describeTable(call: Call, body: Json): Flow<Json> {
  return { Table: yield* describeWithSizes(call, yield* call.currentTable(tableNameOf(body), "read")) };
}

export function* listTables(call: Call, body: Json): Flow<Json> {
  const { ExclusiveStartTableName: after = "", Limit: limit = MAX_NAMES } = checked(LIST, body);
  call.authorize("read");
  const names = yield* call.run(call.operations.listTables, { after, limit: limit + 1 });
  return {
    TableNames: names.slice(0, limit),
    LastEvaluatedTableName: names.length > limit ? names[limit - 1] : undefined,
  };
}

/** The table is gone when the reply is sent. Its rows are deleted in the background. */
export function* deleteTable(call: Call, body: Json, note: Note): Flow<Json> {
  const name = tableNameOf(body);
  note.resourceId = name;
  const { before } = yield* call.changeTable(name, (table) => {
    if (table === null) throw tableNotFound(name);
    if (table.isProtected)
      throw invalid(
        "Resource cannot be deleted as it is currently protected against deletion. Disable deletion protection first.",
      );
    return null;
  });
  return { TableDescription: describeDeleted(call, before!) };
}

export function describeLimits(): Json {
  return {
    AccountMaxReadCapacityUnits: MAX_UNITS,
    AccountMaxWriteCapacityUnits: MAX_UNITS,
    TableMaxReadCapacityUnits: MAX_UNITS,
    TableMaxWriteCapacityUnits: MAX_UNITS,
  };
}

/** Every node serves all tables, so a client may stay where it is. */
export function describeEndpoints({ caller }: Call): Json {
  return { Endpoints: [{ Address: caller.endpoint, CachePeriodInMinutes: 24 * 60 }] };
}

const TIME_TO_LIVE = struct({
  TimeToLiveSpecification: required(
    struct({ Enabled: required(flag), AttributeName: required(text({ min: 1, max: 255 })) }),
  ),
});

/** A change takes effect at once. store/jobs/expiry-jobs.ts deletes the items. */
export function* updateTimeToLive(call: Call, body: Json): Flow<Json> {
  const name = tableNameOf(body);
  const request = checked(TIME_TO_LIVE, body);
  const { Enabled: isEnabled, AttributeName: attribute } = request.TimeToLiveSpecification;
  yield* call.updateTable(name, (table) => {
    const { ttlAttribute: current } = table;
    if (current !== undefined && current !== attribute)
      throw invalid(`TimeToLive is active on a different AttributeName: current AttributeName is ${current}`);
    if (isEnabled === (current !== undefined))
      throw invalid(`TimeToLive is already ${isEnabled ? "enabled" : "disabled"}`);
    return { ...table, ttlAttribute: isEnabled ? attribute : undefined };
  });
  return request;
}

export function* describeTimeToLive(call: Call, body: Json): Flow<Json> {
  const { ttlAttribute } = yield* call.currentTable(tableNameOf(body), "read");
  const TimeToLiveStatus = ttlAttribute === undefined ? "DISABLED" : "ENABLED";
  return { TimeToLiveDescription: { TimeToLiveStatus, AttributeName: ttlAttribute } };
}
