// The arithmetic of the gate of counted work.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { FIGURES, exceeded, summary } from "../../../../bench/gate/counts/limits";
import { COUNTED_LOADS } from "../../../../bench/gate/counts/loads";
import { charactersRun } from "../../../../bench/gate/counts/thread-counts";

const range = (startOffset: number, endOffset: number, count: number) => ({ startOffset, endOffset, count });
const called = (...ranges: ReturnType<typeof range>[]) => ({
  functionName: "",
  isBlockCoverage: true,
  ranges,
});

test("a character counts as often as the innermost range around it ran", () => {
  const loop = called(range(0, 100, 2), range(20, 30, 0), range(40, 60, 10));
  const inner = called(range(45, 50, 1));
  expect(charactersRun([{ functions: [inner, loop, called(range(200, 210, 3))] }])).toBe(140 + 150 + 5 + 30);
});

test("each figure fails at a third more, messages at twice as many, and allocations only on the recorded version of Node", () => {
  const recorded = {
    sourceCharacters: 9e4,
    allocatedBytes: 900,
    addonCalls: 3,
    syncs: 1,
    messages: 6,
    loggedBytes: 90,
  };
  expect(exceeded(recorded, recorded, true)).toEqual([]);
  for (const figure of FIGURES) {
    const counts = { ...recorded, [figure]: recorded[figure] * (figure === "messages" ? 2 : 4 / 3) };
    expect(exceeded(counts, recorded, true)).toEqual([figure]);
    expect(exceeded(counts, recorded, false)).toEqual(figure === "allocatedBytes" ? [] : [figure]);
  }
});

test("loads with leaders apart may need a third more syncs, but not twice as many", () => {
  const all = (count: number) => summary([], () => count);
  expect(exceeded(all(4), all(3), true, true)).toEqual(["sourceCharacters", "allocatedBytes"]);
  expect(exceeded(all(6), all(3), true, true)).toEqual(FIGURES);
});

test("every load has a record", () => {
  const { loads } = JSON.parse(readFileSync(join(__dirname, "../../../../../bench/counts.json"), "utf8"));
  expect(Object.keys(loads).sort()).toEqual(Object.keys(COUNTED_LOADS).sort());
});
