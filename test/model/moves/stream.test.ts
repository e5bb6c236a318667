import { explore } from "../explore";
import { STREAM_RULES, streamModel } from "./stream";
import type { StreamRules } from "./stream";

test("the target takes the slot with exactly the source's rows, after any two requests", () => {
  const { failure, states } = explore(streamModel(2, STREAM_RULES));
  expect(failure).toBeUndefined();
  expect(states).toBeGreaterThan(5000);
});

const lostWrite = "an acknowledged write is lost";
const lostTransaction = "a prepared transaction is lost";

const broken: Record<keyof StreamRules, string> = {
  committedOnly: lostWrite,
  positionCheck: lostWrite,
  changesBeforePage: lostWrite,
  viewIsCurrent: lostWrite,
  positionAwaitsCommit: lostWrite,
  freezeAwaitsLocks: lostTransaction,
  freezeStopsWrites: lostWrite,
  freezeStopsPrepares: lostTransaction,
  finalIncludesUncommitted: lostWrite,
  sameTerm: lostTransaction,
  thawEndsFence: lostTransaction,
  noThawAfterRelease: lostTransaction,
  clockOfRelease: "the target can write at a closed time",
};

test.each(Object.entries(broken))("without the rule %s, %s", (rule, reason) => {
  const { failure } = explore(streamModel(1, { ...STREAM_RULES, [rule]: false }));
  expect(failure?.reason).toBe(reason);
});

test("a page from an old view brings back a key whose deletion has overtaken it", () => {
  const model = streamModel(1, { ...STREAM_RULES, viewIsCurrent: false });
  const { failure } = explore({
    ...model,
    steps: (state) => model.steps(state).filter(({ name }) => !name.includes("put")),
  });
  expect(failure?.reason).toBe("a deleted key is back");
  expect(failure?.schedule.filter((name) => /delete|page/.test(name))).toEqual([
    "the source evaluates delete 1",
    "the target stores page 0 as of index 1",
    "the target stores page 1 as of index 0",
  ]);
});
