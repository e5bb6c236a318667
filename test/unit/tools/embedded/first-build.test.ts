// The build before the first start of a source package, in a package whose scripts are stand-ins.
import { execFile } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { REPOSITORY, temporaryDirectory } from "../../../support/processes/basalt-process";

const ENTRY = "src/tools/embedded/entry.js";
const FAILS_ONCE = `#!/bin/sh
[ -e tried ] && exec pwd
touch tried
printf 'setup: one\\nsetup: two\\nno compiler\\n' >&2
exit 1`;
const FAILED = "BUILD_FAILED Basalt could not be built.\nsetup: one\nsetup: two\nno compiler\nstarted\n";

async function startTwice(options: string, script: string) {
  const directory = temporaryDirectory("first-build");
  const files = {
    "scripts/check-system.js": "exports.whyUnsupported = () => undefined;",
    "scripts/build-for-program": script,
    "build/src/tools/node_modules/embedded.js": "exports.start = () => 'started';",
  };
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory.path, name)), { recursive: true });
    writeFileSync(join(directory.path, name), text, { mode: 0o700 });
  }
  // The real file runs as if it lay in that package.
  const program = `const [filename, place, entry] = [process.argv[1], path.resolve("${ENTRY}"), {}];
    const load = vm.compileFunction(fs.readFileSync(filename, "utf8"), ["exports", "require", "__dirname"], { filename });
    load(entry, require("module").createRequire(place), path.dirname(place));
    const start = () => entry.start(${options})
    .then(console.log, (error) => console.log(error.code, error.message));
    start().then(start);`;
  return promisify(execFile)(process.execPath, ["-e", program, join(REPOSITORY, ENTRY)], {
    cwd: directory.path,
  }).finally(() => directory.remove());
}

test.each([
  ["{}", /^Basalt compiles .*\nsetup: one\nsetup: two\n$/],
  ["{ logLevel: 'silent' }", /^$/],
  ["{ log: console.error }", /^(\{"level":"info",.*\}\n){3}$/],
])(
  "a build with %s shows its steps accordingly, and is tried again after a failure",
  async (options, steps) => {
    const { stdout, stderr } = await startTwice(options, FAILS_ONCE);
    expect([stdout, stderr]).toEqual([FAILED, expect.stringMatching(steps)]);
  },
);

test("a script that cannot run is named", async () => {
  expect((await startTwice("{}", "#!/absent\n")).stdout).toMatch(
    /^BUILD_FAILED .*\n.*build-for-program ENOENT/,
  );
});
