// Runs the tests that start servers again, on servers with three shards. The differential tests and the applications also run on three nodes.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { REPOSITORY } from "../support/processes/basalt-process";

const TESTS = join(REPOSITORY, "build", "test");
const JEST = join(REPOSITORY, "node_modules", "jest", "bin", "jest.js");
/** Such a test chooses its number of shards, or starts joining nodes, which refuse the option. */
const CHOOSES = /--shards|shards:|--join|--cores|ProcessCluster|withCluster/;
/** These do so through their helpers, or open directories that were written with one shard. */
const HAVE_THEIR_OWN =
  /^integration\/(cluster\/(?!control\/(archive|administration|operator))|docs\/|.*(cores\/|embedded\/|several-shards\/|earlier-directory))/;

function filesIn(...folders: string[]): string[] {
  return folders
    .flatMap((folder) =>
      readdirSync(join(TESTS, folder), { recursive: true, encoding: "utf8" }).map((file) =>
        join(folder, file),
      ),
    )
    .filter((file) => file.endsWith(".test.js") && !HAVE_THEIR_OWN.test(file))
    .map((file) => join(TESTS, file))
    .filter((path) => !CHOOSES.test(readFileSync(path, "utf8")));
}

test.each([
  { nodes: 1, files: filesIn("compat", "integration") },
  { nodes: 3, files: filesIn("compat") },
])("the tests pass on three shards and $nodes nodes", async ({ nodes, files }) => {
  const jest = spawn(process.execPath, [JEST, "--ci", "--runTestsByPath", ...files], {
    cwd: REPOSITORY,
    env: { ...process.env, BASALT_SHARDS: "3", BASALT_TEST_NODES: String(nodes), BASALT_TEST_TIER: "" },
    stdio: ["ignore", "inherit", "inherit"],
  });
  expect(await once(jest, "close")).toEqual([0, null]);
});
