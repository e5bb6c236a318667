import { ProblemWatch } from "../../../../../src/cluster/control/archive/archive-problems";
import type { Logger } from "../../../../../src/base/observability/index";

test("a warning about the store is logged once, and again if it comes back", () => {
  const logged: string[] = [];
  const warn = ({ warning }: { warning: string }): number => logged.push(warning);
  const watch = new ProblemWatch({ warn } as unknown as Logger);
  for (const warnings of [["a"], ["a", "b"], ["b"], ["a", "b"]]) watch.warn(warnings);
  expect(logged).toEqual(["a", "b", "a"]);
});
