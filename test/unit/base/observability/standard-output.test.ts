import { spawnSync } from "node:child_process";

test.each([
  [false, /^\{.*"msg":"last words"\}\n$/],
  [true, /^[^{]*last words.*\n$/],
])("a line before an abrupt exit is written in its form (terminal: %p)", (isTerminal, line) => {
  const program = `process.stdout.isTTY = ${isTerminal};
    require(process.argv[1]).createLogger("info").info("last words");
    process.exit();`;
  const logger = require.resolve("../../../../src/base/observability/logger");
  expect(spawnSync(process.execPath, ["-e", program, logger], { encoding: "utf8" }).stdout).toMatch(line);
});
