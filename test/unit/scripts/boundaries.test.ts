// Tests the boundary checker: every rule finds the violation that was written for it. Without this, a clean result
// could also come from a checker that finds nothing.
import {
  CANARIES,
  CYCLE_CANARIES,
  failedCanaries,
  failedCycleCanaries,
} from "../../../scripts/boundaries/canary";
import { ROOMS } from "../../../scripts/boundaries/rooms";
import { violationsOf } from "../../../scripts/boundaries/rules";

test.each(CANARIES.map((canary) => [canary.rule, canary.file, canary.text.trim(), canary] as const))(
  "the canary for rule %s in %s is judged correctly: %s",
  (_rule, _file, _text, canary) => {
    expect(failedCanaries([canary])).toEqual([]);
  },
);

test.each(CYCLE_CANARIES.map((canary) => [canary.name, canary] as const))("cycle: %s", (_name, canary) => {
  expect(failedCycleCanaries([canary])).toEqual([]);
});

test("a search that finds no cycles does not pass the canaries", () => {
  const cycles = CYCLE_CANARIES.filter(({ chains }) => chains.length > 0);
  expect(failedCycleCanaries(CYCLE_CANARIES, () => [])).toHaveLength(cycles.length);
});

test("every rule for single files has a canary", () => {
  const rules = new Set(CANARIES.map(({ rule }) => rule));
  expect([...rules].sort()).toEqual([
    "addon",
    "door",
    "inside",
    "none",
    "order",
    "package",
    "purity",
    "room",
    "state",
  ]);
});

test("a checker that reports nothing, or a violation everywhere, fails the canaries", () => {
  const forbidden = CANARIES.filter(({ rule }) => rule !== "none");
  expect(failedCanaries(CANARIES, () => [])).toHaveLength(forbidden.length);
  const everything = failedCanaries(CANARIES, (file) => [{ rule: "state", file, line: 1, sentence: "" }]);
  expect(everything.length).toBeGreaterThan(CANARIES.length / 2);
});

test("a violation names the file, the line and the forbidden import", () => {
  const [violation] = violationsOf(
    "src/database/kv/session.ts",
    "// one\n\nimport {\n  x,\n} from '../../protocols/redis/index';\n",
  );
  expect(violation).toEqual({
    rule: "order",
    file: "src/database/kv/session.ts",
    line: 3,
    sentence: "imports protocols/redis/, which is not above database/kv/ in the table",
  });
});

test("every room stands once in the table, and all protocol adapters share one line", () => {
  expect(new Set(ROOMS.map(({ folder }) => folder)).size).toBe(ROOMS.length);
  const line = ROOMS.find(({ folder }) => folder === "protocols/redis")?.line;
  expect(ROOMS.filter((room) => room.line === line).map(({ folder }) => folder)).toEqual([
    "protocols/redis",
    "protocols/grpc",
    "protocols/dynamodb",
    "protocols/http",
  ]);
});
