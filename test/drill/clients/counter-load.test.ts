import { errorOfOutcome } from "../../../src/protocols/dynamodb/store/errors";
import { DYNAMODB_COUNTERS } from "./counter-load";

function judged(outcome: Parameters<typeof errorOfOutcome>[0]): string {
  const { status, type } = errorOfOutcome(outcome);
  return DYNAMODB_COUNTERS.outcomeOf({ status, __type: `com.amazonaws.dynamodb.v20120810#${type}` });
}

test("an increment with an unknown outcome may have counted, although its status is 400", () => {
  expect(judged({ kind: "unknown" })).toBe("unknown");
});

test.each(["noLeader", "timeout", "overloaded", "noSpace"] as const)(
  "an increment that is refused with %s must not count",
  (reason) => expect(judged({ kind: "notRun", reason })).toBe("notRun"),
);
