// The judge of the bank must notice each kind of wrong snapshot.
import { Ledger, journalKey } from "./ledger";

const entriesOf = (values: Record<string, number>) =>
  Object.entries(values).map(([key, value]) => ({ key, value: String(value) }));
const LINE = journalKey(0);
const DONE = entriesOf({ a: -5, b: 5, [LINE]: 5 });

function begun() {
  const ledger = new Ledger();
  return { ledger, transfer: ledger.begin(100n, "a", "b", 5) };
}

test("a transfer may appear at any one time after its start", () => {
  const { ledger } = begun();
  ledger.checkSnapshot(140n, DONE);
  ledger.checkSnapshot(110n, []);
  ledger.checkSnapshot(120n, DONE);
  expect(() => ledger.checkSnapshot(120n, [])).toThrow("must be present at 120");
  expect(() => begun().ledger.checkSnapshot(100n, DONE)).toThrow("is absent at 100");
});

test.each([
  ["half of a transfer", { a: -5, [LINE]: 5 }],
  ["a transfer without its line", { a: -5, b: 5 }],
  ["a repeated transfer", { a: -10, b: 10, [LINE]: 5 }],
  ["a line of no transfer", { [journalKey(1)]: 5 }],
])("%s is found", (_, values) => {
  expect(() => begun().ledger.checkSnapshot(140n, entriesOf(values))).toThrow("but the journal gives");
});

test("an acknowledged transfer must be present at every later timestamp", () => {
  const { ledger, transfer } = begun();
  ledger.end(transfer, "committed");
  ledger.covers(140n, 1);
  expect(() => ledger.checkSnapshot(140n, [])).toThrow("must be present");
});

test("an aborted transfer must never be present", () => {
  const { ledger, transfer } = begun();
  ledger.checkSnapshot(140n, DONE);
  expect(() => ledger.end(transfer, "aborted")).toThrow("was aborted");
});
