// UpdateTimeToLive and DescribeTimeToLive. A change takes effect at once. store/jobs/expiry-jobs.ts deletes the items.
import { tableNameOf } from "../../requests/names";
import { checked, flag, required, struct, text } from "../../requests/shapes";
import type { Json } from "../../requests/shapes";
import { invalid } from "../../store/index";
import type { Flow } from "../../store/index";
import type { Call } from "../call";

const UPDATE = struct({
  TimeToLiveSpecification: required(
    struct({ Enabled: required(flag), AttributeName: required(text({ min: 1, max: 255 })) }),
  ),
});

export function* updateTimeToLive(call: Call, body: Json): Flow<Json> {
  const name = tableNameOf(body);
  const request = checked(UPDATE, body);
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
