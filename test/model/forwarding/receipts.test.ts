import { explore } from "../explore";
import { RECEIPT_RULES, receiptModel } from "./receipts";

const BOUNDS = { requests: 5, terms: 2, inquiries: 1 };

test("a pipeline runs once and in order, whatever is lost", () => {
  const { failure, states } = explore(receiptModel(BOUNDS, RECEIPT_RULES));
  expect(failure).toBeUndefined();
  expect(states).toBeGreaterThan(10_000);
});

test.each(Object.keys(RECEIPT_RULES))("without the rule %s, it does not", (rule) => {
  const { failure } = explore(receiptModel(BOUNDS, { ...RECEIPT_RULES, [rule]: false }));
  expect(failure?.reason).toMatch(/twice|reply is wrong|is lost/);
});
