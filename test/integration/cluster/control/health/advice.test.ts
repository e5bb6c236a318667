// Follows every advice that health can give. For a new kind of problem, add a case to one of these lists; `advice-case.ts` has the form.
import { PROBLEM_KINDS } from "../../../../../src/cluster/control/health/problems";
import { ARCHIVE_CASES } from "./archive-cases";
import { DAMAGE_CASES } from "./damage-cases";
import { FEATURE_CASES } from "./feature-cases";
import { NODE_CASES } from "./node-cases";

const CASES = [...NODE_CASES, ...FEATURE_CASES, ...ARCHIVE_CASES, ...DAMAGE_CASES];

test("every kind of problem has a case", () => {
  expect(new Set(CASES.map(({ kind }) => kind))).toEqual(new Set(PROBLEM_KINDS));
});

test.each(CASES)("$kind goes away by the advice $advice", (each) => each.run());
