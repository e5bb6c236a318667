// A planned switch that fails must tell the truth about the primary's writes, and never force a second primary.
import type { ClusterCalls } from "../../../../src/tools/admin-client/index";
import { switchOver } from "../../../../src/tools/admin-client/switch-over";
import { BasaltError } from "../../../../src/base/primitives/index";
import { OUTCOME_UNKNOWN } from "../../../../src/cluster/control/index";
import type { StandbyStatus } from "../../../../src/cluster/control/index";

const refusal = (text: string): BasaltError => new BasaltError("FAILED_PRECONDITION", text);
const SILENT = new BasaltError("UNREACHABLE", "No answer.");
const CANCELLED = "The switch is cancelled, and the primary takes writes.";

test.each<[string, Record<string, BasaltError>, number, string]>([
  ["the primary may have stopped", { stopWrites: SILENT }, 0, `No answer.\n${CANCELLED}`],
  ["the primary is away", { stopWrites: SILENT, cancelSwitch: SILENT }, 0, "No answer."],
  ["the standby refuses", { prepareSwitch: refusal("No.") }, 7, `No.\n${CANCELLED}`],
  [
    "the cancellation does not arrive",
    { prepareSwitch: refusal("No."), cancelSwitch: SILENT },
    7,
    "No.\nThe primary may refuse writes. To allow them, run: basalt standby cancel-switch --address primary",
  ],
  [
    "another standby may be promoted",
    { handOver: refusal("No."), cancelSwitch: refusal(OUTCOME_UNKNOWN) },
    7,
    `No.\n${OUTCOME_UNKNOWN}`,
  ],
])("%s", async (_, failures, attempt, message) => {
  const cancellations: object[] = [];
  const ask = (name: string, request: object): Promise<object> => {
    if (name === "cancelSwitch") cancellations.push(request);
    const failure = failures[name];
    return failure ? Promise.reject(failure) : Promise.resolve({ level: 9, attempt: 7, wasStopped: true });
  };
  const calls = { address: "primary", ask, askLeader: ask } as unknown as ClusterCalls;
  const before = { switchState: "none" } as StandbyStatus;
  await expect(switchOver(calls, calls, before, jest.fn())).rejects.toMatchObject({ message });
  expect(cancellations).toEqual([{ isForced: false, attempt }]);
});

test.each([
  ["an old primary", 6, "none", "Nothing was changed", ["getLevel"]],
  ["an old standby", 9, "", "Nothing was changed", []],
  ["a stop by an older command", 9, "none", OUTCOME_UNKNOWN, ["getLevel", "stopWrites"]],
])("%s ends the switch without a promotion or a cancel", async (_, level, switchState, text, expected) => {
  const ask = jest.fn((_name: string) => Promise.resolve({ level, attempt: 0 }));
  const calls = { address: "primary", ask, askLeader: ask } as unknown as ClusterCalls;
  await expect(switchOver(calls, calls, { switchState } as StandbyStatus, jest.fn())).rejects.toThrow(text);
  expect(ask.mock.calls.map(([name]) => name)).toEqual(expected);
});
