import { explore } from "../explore";
import { SWITCH_RULES, switchModel } from "./switch";

const BOUNDS = { standbys: 2, commands: 2, hasCopies: true, hasStops: false };
const WITH_STOPS = { ...BOUNDS, hasCopies: false, hasStops: true };

test.each([BOUNDS, WITH_STOPS, { ...BOUNDS, standbys: 3, hasCopies: false }])(
  "no order of commands gives two primaries or loses a write, and one primary can always be reached: %j",
  (bounds) => {
    const { failure, states } = explore(switchModel(bounds, SWITCH_RULES));
    expect(failure).toBeUndefined();
    expect(states).toBeGreaterThan(1000);
  },
);

test.each(Object.keys(SWITCH_RULES))("without the rule %s, one does", (rule) => {
  const bounds = rule === "stopMarksTheWindow" ? WITH_STOPS : BOUNDS;
  const { failure } = explore(switchModel(bounds, { ...SWITCH_RULES, [rule]: false }));
  expect(failure?.reason).toMatch(/two primaries|loses writes/);
});
