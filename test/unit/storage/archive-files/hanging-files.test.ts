// Files that cannot be closed, or whose calls never return.
import { spawnSync } from "node:child_process";
import { readAhead } from "../../../../src/storage/archive-files/read-ahead";
import { temporaryDirectory } from "../../../support/processes/basalt-process";

test("a file that cannot be closed keeps no reader from the next one", async () => {
  async function* read({ name }: { name: string }): AsyncGenerator<string, void, void> {
    try {
      yield name;
    } finally {
      await Promise.reject(new Error("cannot close"));
    }
  }
  const firstParts: unknown[] = [];
  for await (const [, parts] of readAhead([{ name: "a" }, { name: "b" }] as never, read))
    firstParts.push((await parts[Symbol.asyncIterator]().next()).value);
  expect(firstParts).toEqual(["a", "b"]);
});

test("a process exits with its code while a call hangs", () => {
  const directory = temporaryDirectory("hanging-files");
  // A pipe without a writer never opens.
  const program = `child_process.execFileSync("mkfifo", ["pipe"]);
    require(process.argv[1]).limitedFileCalls()(() => fs.promises.open("pipe"));
    setTimeout(() => process.exit(7), 20);`;
  const calls = require.resolve("../../../../src/storage/archive-files/stores/file-calls");
  const { status } = spawnSync(process.execPath, ["-e", program, calls], {
    cwd: directory.path,
    timeout: 20_000,
  });
  directory.remove();
  expect(status).toBe(7);
});
