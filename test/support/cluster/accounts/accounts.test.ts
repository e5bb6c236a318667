import { brokenTransfers } from "./accounts";
import type { Transfer } from "./accounts";

const transfer = (outcome: Transfer["outcome"]): Transfer => ({
  number: 7,
  from: 0,
  to: 2,
  means: "multi",
  outcome,
});

test.each([
  { what: "an answered transfer in both lists", outcome: "answered", lists: [[7], [], [7]], isRight: true },
  { what: "a lost transfer", outcome: "answered", lists: [[], [], []], isRight: false },
  { what: "half of a transfer", outcome: "answered", lists: [[7], [], []], isRight: false },
  { what: "a repeated transfer", outcome: "answered", lists: [[7, 7], [], [7]], isRight: false },
  { what: "a transfer to another account", outcome: "answered", lists: [[7], [7], []], isRight: false },
  { what: "a refused transfer in no list", outcome: "notRun", lists: [[], [], []], isRight: true },
  { what: "a refused transfer that took place", outcome: "notRun", lists: [[7], [], [7]], isRight: false },
  { what: "an unknown transfer in no list", outcome: "unknown", lists: [[], [], []], isRight: true },
  { what: "an unknown transfer in both lists", outcome: "unknown", lists: [[7], [], [7]], isRight: true },
  { what: "half of an unknown transfer", outcome: "unknown", lists: [[], [], [7]], isRight: false },
] as const)("$what keeps the promise: $isRight", ({ outcome, lists, isRight }) => {
  expect(brokenTransfers([transfer(outcome)], lists)).toHaveLength(isRight ? 0 : 1);
});
