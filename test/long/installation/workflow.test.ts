// Checks the workflow for GitHub with actionlint.
import { REPOSITORY } from "../../support/processes/basalt-process";
import { checker, run } from "./programs";

test("actionlint accepts the workflow", () => {
  expect(run(REPOSITORY, [checker("actionlint"), ".github/workflows/ci.yml"])).toBe("");
});
