import { explore } from "../explore";
import { ROUND_RULES, roundModel } from "./rounds";

const [BOTH, FIRST, SECOND] = [[0, 1], [0], [1]];
/** A connection's write to another group joins the group of the write before it. So two plain batches in a row have the same group. */
const PIPELINES = [
  [BOTH, BOTH, BOTH],
  [BOTH, FIRST, BOTH, SECOND],
  [FIRST, BOTH, SECOND, SECOND],
];

test.each(PIPELINES.map((commands) => [JSON.stringify(commands), commands] as const))(
  "nobody sees a part of a round, or a command without the ones before it: %s",
  (_, commands) => {
    const { failure, states } = explore(roundModel(commands, ROUND_RULES));
    expect(failure).toBeUndefined();
    expect(states).toBeGreaterThan(500);
  },
);

test.each(Object.keys(ROUND_RULES))("without the rule %s, somebody does", (rule) => {
  const failures = PIPELINES.map(
    (commands) => explore(roundModel(commands, { ...ROUND_RULES, [rule]: false })).failure,
  );
  expect(failures.find((failure) => failure !== undefined)?.reason).toMatch(/lacks command/);
});
