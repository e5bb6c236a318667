// Node's `fetch` has time limits of its own. They are shortened here, in a process of its own, because they are global.
import { execFile } from "node:child_process";
import { promisify } from "node:util";

const PROGRAM = `
  const { defaultFetch } = require(${JSON.stringify(require.resolve("../../../src/client/exchange"))});
  new Headers();
  const name = [2, 1].map((version) => Symbol.for("undici.globalDispatcher." + version)).find((each) => each in globalThis);
  globalThis[name] = new globalThis[name].constructor({ headersTimeout: 1 });
  const waiting = [];
  const server = require("node:http").createServer((_, response) => waiting.push(response));
  server.listen(0, "127.0.0.1", async () => {
    const url = "http://127.0.0.1:" + server.address().port;
    const patient = defaultFetch(url, {});
    const code = await fetch(url).catch((error) => error.cause.code);
    for (const response of waiting) response.end("late");
    console.log(code, await (await patient).text());
    process.exit();
  });`;

test("a request waits longer than Node's own limit", async () => {
  const { stdout } = await promisify(execFile)(process.execPath, ["-e", PROGRAM]);
  expect(stdout).toBe("UND_ERR_HEADERS_TIMEOUT late\n");
});
