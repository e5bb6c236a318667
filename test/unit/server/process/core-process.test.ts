// The supervisor's side of a core whose process cannot start.
import { join } from "node:path";
import { CoreProcess } from "../../../../src/server/process/cores/core-process";
import { createLogger } from "../../../../src/base/observability/index";

test("a core without a program ends with the reason", async () => {
  const { execPath } = process;
  process.execPath = join(__dirname, "absent");
  try {
    const core = new CoreProcess(2, 0, { askAll: jest.fn(), requestStop: jest.fn() }, createLogger("silent"));
    await core.ended;
    expect([core.failure, core.isAnswering]).toEqual([expect.stringContaining("ENOENT"), false]);
  } finally {
    process.execPath = execPath;
  }
});
