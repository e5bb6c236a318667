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
    return failure ? Promise.reject(failure) : Promise.resolve({ attempt: 7, wasStopped: true });
  };
  const admin = { entrance: () => Promise.resolve() };
  const calls = { address: "primary", admin, ask, askLeader: ask } as unknown as ClusterCalls;
  const before = { switchState: "none" } as StandbyStatus;
  await expect(switchOver(calls, calls, before, jest.fn())).rejects.toMatchObject({ message });
  expect(cancellations).toEqual([{ isForced: false, attempt }]);
});
