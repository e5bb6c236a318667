import { spawn } from "node:child_process";
import { once } from "node:events";
import { constants, getPriority } from "node:os";
import { lowerPriority } from "../../../src/cli/priority";

const ABOVE_ALL_IDS = 2 ** 22 + 1;

test("a thread that has ended is left out, and the others get a lower priority", async () => {
  const child = spawn("cat");
  try {
    lowerPriority([String(ABOVE_ALL_IDS), String(child.pid)]);
    expect(getPriority(child.pid)).toBeGreaterThanOrEqual(constants.priority.PRIORITY_BELOW_NORMAL);
  } finally {
    child.kill();
    await once(child, "exit");
  }
});
