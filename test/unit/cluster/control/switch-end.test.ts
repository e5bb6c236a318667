// Only the leader's clock of group 1 is later than all writes, so only the leader may name their end.
import { PlannedSwitch } from "../../../../src/cluster/control/archive/planned-switch";

test.each([
  ["stays the leader", {}, true],
  ["loses its leadership", { available: false }, false],
  ["loses its leadership and regains it", { leadershipTerm: 3 }, false],
])("a node that %s while writes are being stopped", async (_, change, namesEnd) => {
  const evaluator = { available: true, leadershipTerm: 1, hlc: { read: () => ({ ms: 1000 }) } };
  const archiving = {
    poll: jest.fn(),
    switchState: { applied: { phase: "serving" } },
    setting: { cluster: "own" },
    keeper: { passesNow: () => true },
  };
  const plan = new PlannedSwitch({ evaluator, archiving } as never);
  plan["endWrites"] = () => {
    Object.assign(evaluator, change);
    return Promise.resolve(7);
  };
  const answer = await plan.stopWrites({ cluster: "own", willHandOver: true });
  expect(answer).toHaveProperty(namesEnd ? "value" : "refusal");
});
