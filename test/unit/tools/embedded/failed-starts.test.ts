// A start that lacks a folder or a program says so, and does not wait forever.
import { spawn } from "node:child_process";
import { join } from "node:path";
import { Background } from "../../../../src/tools/embedded/background";
import { TemporaryFolder } from "../../../../src/tools/embedded/temporary-folder";

const ABSENT = join(__dirname, "absent");

test("a program that is missing ends with the reason", async () => {
  const background = new Background(spawn(ABSENT));
  expect(await background.waitFor(background.ended)).toMatchObject({ code: "ENOENT" });
});

test("a TMPDIR that is missing is named", async () => {
  process.env["TMPDIR"] = ABSENT;
  await expect(TemporaryFolder.make()).rejects.toThrow(/^Basalt has no temporary folder: .*absent/);
});
